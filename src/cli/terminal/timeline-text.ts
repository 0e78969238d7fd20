/** Changed answers as text for a terminal. */
import type { TimelineEntry } from '../../projections/explain/timeline.ts';
import { movedAddressesText } from './answer-text.ts';
import { style } from './colours.ts';
import { moment, plain } from './table.ts';

/** Two lines, so that many addresses and a long reason both fit a terminal. */
export function entryLines(entry: TimelineEntry, begin: number): string {
  const { at, cause } = entry;
  const position = cause.position === null ? '' : `#${cause.position} `;
  const since = `+${((at - begin) / 1000).toFixed(3)} s`.padStart(12);
  return [`${moment(at).slice(11)}  ${movedAddressesText(entry)}`, style.dim(`${since}  ${position}${plain(cause.sentence)}`)].join('\n');
}
