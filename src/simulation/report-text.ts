/** The result of a simulation for people. */
import { durationText } from '../base/values/duration.ts';
import { changedAnswerText, shownAnswerText } from '../cli/terminal/answer-text.ts';
import { style } from '../cli/terminal/colours.ts';
import { columns, plain, seconds } from '../cli/terminal/table.ts';
import type { ClientExperience } from './clients.ts';
import { type GuaranteeId, guarantees, type Judgements, laws, type Violation } from './judge/laws.ts';
import type { SimulationReport, StepEntry } from './simulation.ts';
import { type MergedChange, mergeTimeline } from './timeline.ts';

export const repeatText = (repeat: string): string => `${style.dim('to repeat:')} ${plain(repeat)}`;

const entriesMax = 200;

export function reportText(report: SimulationReport, repeat: string): string {
  const { from, to, logs, clients, violations } = report;
  const events = logs.reduce((sum, { end }) => sum + end.position, 0);
  const timeline = mergeTimeline(report.timeline);
  const shown = timeline.slice(0, entriesMax).map((entry) => entryText(entry, from));
  const rest = timeline.length - shown.length;
  return [
    `${style.strong(`${durationText(to - from)} on ${logs.length} overwatch${logs.length === 1 ? '' : 'es'}`)}, ${events.toLocaleString('en')} events`,
    '',
    ...shown,
    ...(rest > 0 ? [style.dim(`and ${rest} more; --json prints all`)] : []),
    '',
    columns(
      ['clients of', 'requests', 'failed', 'without address', 'from', 'to'],
      clients.map((one) => clientRow(one, from)),
    ),
    '',
    ...excusedLines(report.judgements),
    ...violations.map((violation) => violationText(violation, from)),
    violations.length === 0 ? holdingText(report) : repeatText(repeat),
    '',
  ].join('\n');
}

/** A guarantee whose premise never held has not been tested, so it does not count. */
function holdingText({ reached, isReturnJudged }: SimulationReport): string {
  const count = Object.keys(guarantees).filter((each) => reached.has(each as GuaranteeId)).length;
  const hint = isReturnJudged
    ? ''
    : `${style.dim('The return of servers and the end of alerts were not judged. To judge them, add "heal: 1m".')}\n`;
  return `${hint}${style.good(`of the guarantees that applied, all ${count} hold`)}`;
}

/** A table of the share that each exception has excused, and an empty line. Nothing if no judgement was excused. */
export function excusedLines(judgements: Judgements): readonly string[] {
  const rows = Object.entries(judgements).flatMap(([guarantee, { checked = 0, ...excused }]) => {
    const total = Object.values(excused).reduce((sum, count) => sum + count, checked);
    return Object.entries(excused).map(([exception, count]) => [exception, guarantee, String(total), shareText(count, total)]);
  });
  return rows.length === 0 ? [] : [columns(['exception', 'guarantee', 'judgements', 'excused'], rows.sort()), ''];
}

function shareText(count: number, total: number): string {
  return count === 0 ? '0' : `${count} (${((100 * count) / total).toFixed(1)} %)`;
}

/** Hours, minutes, seconds and milliseconds since the beginning. */
function clockText(ms: number): string {
  return new Date(ms).toISOString().slice(11, 23);
}

function entryText(entry: MergedChange | StepEntry, from: number): string {
  const time = clockText(entry.at - from);
  if ('step' in entry) return `${time}  ${style.odd(plain(entry.step))}`;
  const { service, cause, overwatches } = entry;
  const names = overwatches.map(({ name, afterMs }) => (afterMs === 0 ? name : `${name} +${seconds(afterMs)}`)).join(', ');
  const change = changedAnswerText(entry);
  return `${time}  ${plain(service)}: ${entry.from === null ? style.strong(shownAnswerText(entry.to)) : change}\n${' '.repeat(14)}${style.dim(`${plain(cause)}; ${names}`)}`;
}

function clientRow(
  { service, requests, failed, unresolved, firstFailure, lastFailure }: ClientExperience,
  from: number,
): readonly string[] {
  const share = (count: number) => shareText(count, requests);
  const time = (at: number | null) => (at === null ? '' : clockText(at - from));
  return [plain(service), String(requests), share(failed), share(unresolved), time(firstFailure), time(lastFailure)];
}

export function violationText({ at, law, guarantee, overwatch, service, reason }: Violation, from: number): string {
  const place = service === null ? overwatch : `${overwatch}, ${plain(service)}`;
  return `${clockText(at - from)}  ${style.bad(guarantee)}: ${plain(reason)} (${place}). This breaks law ${law}, ${laws[law - 1]}`;
}
