/** The table as it is printed: a row for each event, and a column for each set-up. */
import { tableText } from '../bench/lost-requests/text.ts';
import { type Cell, cellName, cells } from './cells.ts';
import { events } from './events.ts';
import { wordsOf } from './record.ts';
import { setUps } from './set-ups.ts';
import { isBad, type Outcome } from './verdicts.ts';

const widths = [5, 5, 4];
const legend = 'All figures are seconds. "!" marks a bad cell, and "-" an event that the set-up cannot have.';

function cellText(name: string, outcomes: readonly Outcome[]): string {
  const outcome = outcomes.find((each) => each.name === name);
  if (outcome === undefined) return cells.some((cell) => cell.name === name) ? 'error  ' : '-  ';
  const figures = wordsOf(outcome).map((word, index) => word.padStart(widths[index]));
  return [...figures, isBad(outcome) ? '!' : ' '].join(' ');
}

/** A selected cell without an outcome could not be played. */
export function gridText(selected: readonly Cell[], outcomes: readonly Outcome[]): string {
  const columns = setUps.filter((setUp) => selected.some((cell) => cell.setUp === setUp));
  const rows = events.filter((event) => selected.some((cell) => cell.event === event));
  const table = tableText([
    ['event', ...columns.map(({ name }) => `${name}  `)],
    ['', ...columns.map(() => 'lost plain chat  ')],
    ...rows.map((event) => [event.name, ...columns.map((setUp) => cellText(cellName(event, setUp), outcomes))]),
  ]);
  return `${table.replace(/ +$/gm, '')}\n${legend}`;
}
