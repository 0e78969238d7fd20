/**
 * `opengslb replay FILE|DIR|URL`: replays events and shows how answers changed, why, and for how long clients were
 * affected.
 */

import { Command } from 'commander';
import { formatTime } from '../../../base/format-time.ts';
import type { ReplaySource } from '../../../engine/log/offline-log.ts';
import { type ReplayReport, replay } from '../../../engine/replay.ts';
import { isAfter } from '../../../history/moments/moment.ts';
import { notRunningAt } from '../../../history/not-running.ts';
import { stateAt } from '../../../history/past-state.ts';
import { periodStartOf, recomputedBetween } from '../../../history/recomputed.ts';
import { whatIf } from '../../../history/what-if/what-if.ts';
import { version } from '../../../platform/version.ts';
import type { ServiceSummary } from '../../../projections/explain/timeline.ts';
import { counted } from '../../../projections/problems/words.ts';
import { initialState } from '../../../projections/state.ts';
import type { Io } from '../../io.ts';
import { emptyPeriodText, openRecordedLog, readShareText, recordedChanges, recordedPeriod, restoreIn } from '../../recorded-log.ts';
import { style } from '../../terminal/colours.ts';
import { changeList } from '../../terminal/effects/differences.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument } from '../../terminal/moment-flag.ts';
import { hint, reportIncomplete, warn } from '../../terminal/node-flags.ts';
import { notRunningText, recomputedText } from '../../terminal/past.ts';
import { progress } from '../../terminal/progress.ts';
import { writeReportPage } from '../../terminal/report-page.ts';
import { moment, plain, seconds } from '../../terminal/table.ts';
import { entryLines } from '../../terminal/timeline-text.ts';
import { type PolicyOptions, policiesOf, printWhatIf } from './what-if.ts';

interface ReplayOptions extends PolicyOptions {
  readonly json?: true;
  readonly skipBad?: true;
  readonly service?: string;
  readonly html?: string;
  readonly from?: string;
  readonly to?: string;
}

export function replayCommand(io: Io): Command {
  return new Command('replay')
    .description('Replay an event log')
    .argument(
      '<path>',
      'bundle, NDJSON file, - for standard input, data directory of a stopped node, or URL of a PostgreSQL database with events',
    )
    .option('--json', 'output as JSON')
    .option('--skip-bad', 'skip and count invalid lines')
    .option('--service <name>', 'only this name')
    .option('--html <file>', 'also write a page that shows the bundle or NDJSON file without a server')
    .option('--from <moment>', 'first moment: time, duration before now, or position', momentArgument)
    .option('--to <moment>', 'last moment', momentArgument)
    .option('--set <path=value>', 'what-if: replace a setting (repeatable)', collect)
    .option('--config <file>', 'what-if: replace the configuration')
    .option('--sweep <path=values>', 'what-if: compare values of a setting, such as 1..5')
    .addHelpText(
      'after',
      [
        '\nExample:',
        '  opengslb replay fixtures/outage.ndjson',
        '  opengslb replay /var/lib/opengslb --since 03:00 --until 03:15',
        '  opengslb replay fixtures/outage.ndjson --set failure_threshold=5',
        '  opengslb replay fixtures/outage.ndjson --sweep failure_threshold=1..5',
        "  opengslb replay 'postgres://reader@db/history?node=ow-1&from=2026-12-23T10:00Z'\n",
      ].join('\n'),
    )
    .action((path: string, options: ReplayOptions) => run(io, path, options));
}

function collect(setting: string, before: readonly string[] = []): readonly string[] {
  return [...before, setting];
}

async function run(io: Io, path: string, options: ReplayOptions): Promise<void> {
  const policies = policiesOf(io, options);
  const opened = await openRecordedLog(io, path, { skipBad: options.skipBad === true });
  const { name, source, log } = opened;
  const line = progress(io);
  const restore = log && restoreIn(io, path, log);
  const restoring = restore === undefined ? {} : { restore };
  try {
    if (options.html !== undefined) rejectReport(opened, options);
    const { from, to } = await recordedPeriod(options, opened);
    if (policies !== undefined) {
      const report = await whatIf(source, {
        policies,
        from,
        to,
        ...restoring,
        onProgress: (events) => line.show(() => progressText(events, opened.progress())),
      });
      line.clear();
      if (report.events === 0) reportIncomplete(io, await emptyPeriodText(opened));
      printWhatIf(io, name, report, options);
      return;
    }
    const state = from === undefined ? initialState() : await stateAt(source, from, restoring);
    const start = periodStartOf(state);
    const replayed = await replay(source, {
      onProgress: (events) => line.show(() => progressText(events, opened.progress())),
      state,
      isIncluded: (event) => !isAfter(event, to),
    });
    const isPart = (options.from ?? options.to) !== undefined;
    // The digests about a part can be before and after it.
    const hasOtherVersion = [start, state].some((edge) => edge.position > 0 && edge.version !== version);
    const report =
      isPart && hasOtherVersion ? { ...replayed, recomputed: await recomputedBetween(source, start, state, restoring) } : replayed;
    line.clear();
    if (report.events === 0 && isPart) reportIncomplete(io, await emptyPeriodText(opened));
    const shown = options.service === undefined ? report : onlyOf(report, options.service);
    const bad = opened.bad();
    const atEnd = options.to !== undefined && 'at' in to ? await notRunningAt(source, { ...state, at: to.at }) : undefined;
    if (atEnd !== undefined) warn(io, notRunningText(atEnd));
    const changes = recordedChanges(state, { name: options.service, from: report.from ?? Infinity });
    if (options.json) io.stdout.write(`${JSON.stringify({ source: name, ...shown, changes, badLines: bad })}\n`);
    else io.stdout.write(reportText(name, shown, changeList('changes', changes)));
    if (bad.count > 0 && !options.json) io.stdout.write(invalidLinesText(bad));
    if (options.service !== undefined && shown.services.length === 0)
      throw new CommandFailure(`the log has no name ${options.service}`, exitCodes.failed, 'run the command without --name to see all');
    if (options.html !== undefined) {
      await writeReportPage(io, opened.file ?? path, options.html);
      hint(io, `${options.html} shows this in a browser, without a server`);
    }
    const bundle = opened.bundle?.();
    const isSame = bundle?.end === undefined || bundle.end.position !== report.position || bundle.end.digest === report.digest;
    if (!isSame) warn(io, `the state differs from that in the bundle, which version ${bundle.header.version} wrote`);
    // Another version may have had other rules. The same one must give the same result.
    if (!isSame && bundle.header.version === version) io.setExitCode(exitCodes.difference);
    else if (report.recomputed.some((period) => period.version === version)) io.setExitCode(exitCodes.difference);
  } finally {
    line.clear();
    await opened.close();
  }
}

const comparesItself = 'omit it: the page can compare settings itself';
const containsAll = 'omit it: the page contains the whole file; save a part of the log with "opengslb bundle" to show less';

/** The page contains the whole file, and must not look shorter than it is. */
const withoutReport: Readonly<Record<string, string>> = {
  set: comparesItself,
  config: comparesItself,
  sweep: comparesItself,
  from: containsAll,
  to: containsAll,
  service: containsAll,
};

function rejectReport({ name, bundle }: ReplaySource, options: ReplayOptions): void {
  const option = Object.keys(options).find((each) => each in withoutReport);
  if (option !== undefined) throw new CommandFailure(`--html cannot be used with --${option}`, exitCodes.usage, withoutReport[option]);
  if (bundle === undefined)
    throw new CommandFailure(
      `${name} is no file`,
      exitCodes.usage,
      'save a part of the log with "opengslb bundle" first, and pass that file',
    );
}

function progressText(events: number, bytes: { read: number; all: number } | undefined): string {
  return `replaying: ${events.toLocaleString('en')} events${readShareText(bytes)}`;
}

function onlyOf(report: ReplayReport, service: string): ReplayReport {
  const isIt = (entry: { readonly service: string }) => entry.service === service;
  return { ...report, timeline: report.timeline.filter(isIt), services: report.services.filter(isIt) };
}

function reportText(path: string, report: ReplayReport, changes: string): string {
  if (report.from === null || report.to === null) return `${path}: no events\n`;
  const { from, to } = report;
  const span = `${moment(from)} to ${moment(to)} (${seconds(to - from)})`;
  const parts = [`${style.strong(path)}: ${report.events.toLocaleString('en')} events of ${plain(report.node ?? '')}, ${span}`];
  for (const { since, until } of report.notRunning)
    parts.push(style.bad(notRunningText({ since: formatTime(since), until: formatTime(until) })));
  for (const { since, until, version } of report.recomputed)
    parts.push(style.odd(recomputedText({ version, since: formatTime(since), until: formatTime(until ?? to) })));
  for (const summary of report.services) {
    const proxied = summary.behind === undefined ? '' : ` (servers behind ${plain(summary.behind)})`;
    parts.push(`\n${style.strong(plain(summary.service))}${proxied}: ${counted(summary.changes, 'change')}, ${availabilityText(summary)}`);
    for (const entry of report.timeline) if (entry.service === summary.service) parts.push(entryLines(entry, from));
  }
  return `${parts.join('\n')}\n${changes}${comparisonText(report)}`;
}

function availabilityText({ outages, withoutHealthyMs, beforeFirstHealthyMs, uncheckedMs, answer }: ServiceSummary): string {
  const isHealthy = answer === null || Object.values(answer).some((family) => family?.tier === 'healthy');
  const isUnchecked = uncheckedMs > 0 && uncheckedMs === withoutHealthyMs;
  if (outages === 0 && !isHealthy) return isUnchecked ? style.odd('not checked yet') : style.bad('no healthy server');
  const first = beforeFirstHealthyMs === 0 ? '' : `first healthy server after ${roundedSeconds(beforeFirstHealthyMs)}, `;
  if (outages === 0) return `${first}${style.good('no outage')}`;
  const outageMs = withoutHealthyMs - beforeFirstHealthyMs;
  return `${first}${style.bad(`${counted(outages, 'outage')}, ${roundedSeconds(outageMs)} without a healthy server`)}`;
}

/** Tenths of a second are precise enough for a summary. */
function roundedSeconds(ms: number): string {
  return ms < 60_000 ? `${(ms / 1_000).toFixed(1)} s` : seconds(ms);
}

function comparisonText({ recordedDigests: { firstDifference: first, compared } }: ReplayReport): string {
  if (first !== null)
    return `\n${style.odd(`answers differ from those recorded by the node since position ${first.position} (${moment(first.at)})`)}\n`;
  return compared === 0 ? '' : `\nanswers match those recorded by the node (${counted(compared, 'comparison')})\n`;
}

function invalidLinesText(bad: {
  readonly count: number;
  readonly first: readonly { readonly line: number; readonly problem: string }[];
}): string {
  const lines = bad.first.slice(0, 10).map(({ line, problem }) => `  line ${line}: ${plain(problem)}`);
  return `${style.odd(`${bad.count} invalid lines skipped`)}\n${lines.join('\n')}\n`;
}
