/** The table of single events. `README.md` has the method and the commands. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { mendedFaults, putBack } from '../torture/laws/mended-faults.ts';
import { cells, cellsWith } from './cells.ts';
import { events } from './events.ts';
import { gridText } from './grid.ts';
import { listText, parseList, parseRecord, recordText } from './record.ts';
import { setUps } from './set-ups.ts';
import { isBad, listFindings, nextList, type Outcome, recordFindings } from './verdicts.ts';

const [recordFile, listFile] = ['record.txt', 'bad-cells.txt'].map((name) => new URL(name, import.meta.url));
const options = { record: { type: 'boolean' }, timeline: { type: 'boolean' }, fault: { type: 'string' } } as const;
const { values: flags, positionals: words } = parseArgs({ options, allowPositionals: true });

function refuse(message: string): never {
  console.error(`test:events: ${message}`);
  process.exit(2);
}

const namesText = (all: readonly { readonly name: string }[]): string => all.map(({ name }) => name).join(', ');

/** Returns the findings that fail the test. */
function judge(outcomes: readonly Outcome[]): readonly string[] {
  const readList = () => parseList(readFileSync(listFile, 'utf8'));
  if (flags.record && outcomes.length === cells.length) {
    writeFileSync(recordFile, recordText(new Map(outcomes.map((outcome) => [outcome.name, outcome]))));
    writeFileSync(listFile, listText(nextList(outcomes, readList())));
  }
  const [record, listed] = [parseRecord(existsSync(recordFile) ? readFileSync(recordFile, 'utf8') : ''), readList()];
  const unknown = [...new Set([...record.keys(), ...listed])].filter((name) => !cells.some((cell) => cell.name === name));
  return [
    ...outcomes.flatMap((outcome) => [...listFindings(outcome, listed), ...recordFindings(outcome, record.get(outcome.name))]),
    ...unknown.map((name) => `${name} is recorded, but does not exist: remove its line`),
  ];
}

const selected = cellsWith(words);
if (selected.length === 0 || words.some((word) => cellsWith([word]).length === 0))
  refuse(`no cell has the words "${words.join(' ')}"; the set-ups are ${namesText(setUps)}, and the events are ${namesText(events)}`);
if (flags.record && (words.length > 0 || flags.fault !== undefined))
  refuse('--record plays all cells of the unchanged product, so it takes no word and no --fault');
if (flags.fault !== undefined) {
  if (!Object.hasOwn(mendedFaults, flags.fault))
    refuse(`unknown fault "${flags.fault}"; the faults are ${Object.keys(mendedFaults).join(', ')}`);
  putBack(flags.fault);
}

// The product must not be loaded before the fault is put back, so no static import of this file may reach it.
const play = (await import('./play.ts')).createPlayer();
const outcomes: Outcome[] = [];
const errors: string[] = [];
for (const cell of selected) {
  try {
    const { figures, timeline } = await play(cell);
    const { earlier, ...alone } = cell.event;
    const isDecided = cell.event.decidedIn?.includes(cell.setUp.name) === true;
    const { plain } = earlier === undefined || isDecided ? figures : (await play({ ...cell, event: alone })).figures;
    outcomes.push({ name: cell.name, isHarmless: cell.event.isHarmless === true && !isDecided, ...figures, plain });
    if (flags.timeline) console.log(`${cell.name}\n${timeline}`);
  } catch (error) {
    errors.push(`${cell.name} cannot be played: ${(error as Error).stack}`);
  }
}
const { user, system } = process.cpuUsage();
console.log(gridText(selected, outcomes));
console.log(
  `${outcomes.filter(isBad).length} of ${selected.length} cells are bad. The run took ${((user + system) / 1e6).toFixed(0)} s of processor time`,
);
const findings = [...errors, ...judge(outcomes)];
for (const finding of findings) console.log(`FAILED ${finding}`);
process.exitCode = findings.length > 0 ? 1 : 0;
