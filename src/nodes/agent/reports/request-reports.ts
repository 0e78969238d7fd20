/**
 * Reads the access logs, and sends their counts to every overwatch: at least as often as heartbeats, and every two seconds while a name
 * has trouble. Each report is complete, so none is repeated.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { durationMs } from '../../../base/values/duration.ts';
import type { MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { loggedNamesMax, type NameRequests, namesWithSuccessesMax, sendablePath } from '../../../cluster/identity/request-fields.ts';
import { type LogReader, openLogReader } from '../../../inputs/access-logs/log-reader.ts';
import { createNameCounts, type NameCount } from '../../../inputs/access-logs/name-counts.ts';
import { checkMarksOf } from '../../../inputs/access-logs/own-checks.ts';
import { type Clock, every } from '../../../platform/clock.ts';
import { createFileWriter, followText } from '../../../platform/host/background-files.ts';
import type { Files } from '../../../platform/host/files.ts';
import type { Logger } from '../../../platform/logger.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { passedLatelyMs } from '../../../projections/outliers/passed-requests.ts';
import type { AgentSettings } from '../agent-settings.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import type { RequestReport } from '../links/outgoing-messages.ts';
import type { OverwatchLinks } from '../links/overwatch-links.ts';

export interface RequestReports {
  /** It has no fields while no log is configured. */
  status(): Pick<AgentStatus, 'access_logs' | 'requests'>;
  receiveNames(message: Pick<MessageOf<'request-names'>, 'overwatch' | 'digest' | 'names'>): void;
  /** Sends a report now, to which a new overwatch responds with its names. */
  send(): void;
  /** A log that is still configured keeps its position and its counts. */
  apply(settings: AgentSettings): void;
  stop(): void;
}

export interface RequestReportOptions {
  readonly settings: AgentSettings;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly links: Pick<OverwatchLinks, 'reportRequests' | 'enrolled'>;
  /** The state folder of the agent. */
  readonly folder: string;
}

interface OpenLog {
  readonly path: string;
  names: readonly string[] | undefined;
  readonly reader: LogReader;
  /** The problem that the agent's own log has reported last. */
  loggedReason?: string | undefined;
}

const failingIntervalMs = 2_000;
const intervalMsMax = 10_000;
const unloggedMax = 20;

export function startRequestReports(files: Files, options: RequestReportOptions): RequestReports {
  const { settings: initial, clock, logger, links, folder } = options;
  const unfiltered = openUnfilteredNames(files, folder, logger);
  const intervalMs = Math.min(intervalMsMax, durationMs(initial.heartbeat.interval));
  const tickMs = Math.min(failingIntervalMs, intervalMs);
  const counts = createNameCounts(unfiltered.add);
  const logs = new Map<string, OpenLog>();
  const served = new Map<string, Pick<MessageOf<'request-names'>, 'digest' | 'names'>>();
  let settings = initial;
  let configured: ReadonlySet<string> = new Set();
  let checkers: ReadonlySet<string> = new Set();
  let checkMarks: ReadonlySet<string> = new Set();
  let ticks = 0;
  /** It is set from the first log on, so that the overwatches also learn that the last log was removed. */
  let stopTimer: (() => void) | undefined;

  function updateNames(): void {
    const names = [...served.values()].flatMap((own) => own.names);
    configured = new Set([...logs.values()].flatMap((log) => log.names ?? []));
    const ownMarks = settings.backends.flatMap(({ health_check: check }) => checkMarksOf(check ?? {}));
    checkMarks = new Set([...names.flatMap((name) => name.checkMarks ?? []), ...ownMarks]);
    counts.setNames(names, configured);
  }

  function open(path: string): OpenLog {
    const reader = openLogReader(files, {
      clock,
      path,
      isChecker: (address) => checkers.has(address),
      isCheckMark: (mark) => checkMarks.has(mark),
      count: (request, atMs) => counts.add(log, request, atMs),
      countCheck: (request, atMs) => counts.addCheck(log, request, atMs),
      discard: () => counts.discard(path),
    });
    const log: OpenLog = { path, names: undefined, reader };
    return log;
  }

  function apply(next: AgentSettings): void {
    settings = next;
    const wanted = new Map(next.access_logs?.map(({ path, names }) => [path, names && [...new Set(names)]]));
    for (const { path, names, reader } of logs.values()) {
      reader.forgetChecks();
      if (!wanted.has(path) || String(wanted.get(path)) !== String(names)) counts.discard(path);
      if (wanted.has(path)) continue;
      reader.stop();
      logs.delete(path);
    }
    for (const [path, names] of wanted) logs.set(path, Object.assign(logs.get(path) ?? open(path), { names }));
    updateNames();
    if (logs.size > 0) stopTimer ??= every(clock, tickMs, tick);
  }

  function tick(): void {
    const isFailing = () => counts.list().some(({ isUrgent }) => isUrgent);
    const isDue = ++ticks % Math.floor(intervalMs / tickMs) === 0;
    const wasFailing = isFailing();
    counts.update(clock.now(), isDue ? 'all' : 'failing');
    for (const log of logs.values()) logChange(logger, log);
    unfiltered.store();
    if (isDue || wasFailing || isFailing()) send();
  }

  function entryOf(
    { name, paths, requestsTotal, errorsTotal, counts: recent, visits, receivedAt }: NameCount,
    index: number,
  ): NameRequests {
    const isProxied = [...paths].some((path) => logs.get(path)?.reader.isProxied());
    const entry = {
      name,
      isProxied,
      requestsTotal,
      errorsTotal,
      counts: recent,
      servesPassed: clock.now() < receivedAt + passedLatelyMs || undefined,
    };
    const finding = unfiltered.has(name) ? visits.finding : 'filtered';
    return { ...entry, ...visits, finding, successes: index < namesWithSuccessesMax ? visits.successes : undefined };
  }

  function send(): void {
    if (stopTimer === undefined) return;
    const enrolled = links.enrolled();
    checkers = new Set([...enrolled, ...settings.backends, { address: '127.0.0.1' }, { address: '::1' }].map(({ address }) => address));
    const gone = [...served.keys()].filter((name) => !enrolled.some(({ overwatch }) => overwatch === name));
    for (const overwatch of gone) served.delete(overwatch);
    if (gone.length > 0) updateNames();
    const urgentFirst = counts.list().toSorted((one, other) => Number(other.isUrgent) - Number(one.isUrgent));
    const [all, unlogged] = [urgentFirst.map(entryOf), counts.unlogged()];
    const states = Array.from(logs.values(), (log) => ({ ...stateOf(log), path: sendablePath(log.path), sign: log.reader.sign() }));
    links.reportRequests((overwatch): RequestReport => {
      const own = served.get(overwatch);
      const listed = new Set(own?.names.map(({ name }) => name));
      const known = all.filter(({ name }) => name === null || listed.has(name) || configured.has(name));
      const report = { namesDigest: own?.digest ?? '', logs: states, names: known.slice(0, loggedNamesMax + 1) };
      return { ...report, unlogged: unlogged.filter((name) => listed.has(name)).slice(0, unloggedMax) };
    });
  }

  apply(initial);
  return {
    status() {
      if (logs.size === 0) return {};
      return {
        access_logs: Array.from(logs.values(), (log) => {
          const { format, totals, skippedBytes } = log.reader;
          return { ...stateOf(log), format: format() ?? null, lines: { ...totals }, skipped_bytes: skippedBytes() };
        }),
        requests: counts
          .list()
          .map(({ name, requestsTotal, errorsTotal }) => ({ name, requests_total: requestsTotal, errors_total: errorsTotal })),
      };
    },
    receiveNames({ overwatch, digest, names }) {
      served.set(overwatch, { digest, names });
      updateNames();
    },
    send,
    apply,
    stop() {
      stopTimer?.();
      for (const { reader } of logs.values()) reader.stop();
    },
  };
}

function stateOf({ path, reader }: OpenLog): RequestReport['logs'][number] {
  return { path, ...(reader.problem() ?? { state: 'read', reason: null, remedy: null }) };
}

function logChange(logger: RequestReportOptions['logger'], log: OpenLog): void {
  const problem = log.reader.problem();
  if (problem?.reason === log.loggedReason) return;
  log.loggedReason = problem?.reason;
  if (problem === undefined) logger.info({ path: log.path }, 'access log problem ended');
  else logger.warn({ path: log.path, ...problem }, 'access log has a problem');
}

const fileSchema = z.object({ unfiltered: z.array(z.string().nullable()) });
/** Names that the host no longer serves leave when there are more. */
const namesMax = 2 * loggedNamesMax;

/** Null stands for the lines and checks without a host name, whose success counts for all names. */
interface UnfilteredNames {
  has(name: string | null): boolean;
  add(name: string | null): void;
  /** Begins to store the names, if some are new. */
  store(): void;
}

/**
 * Remembers the names for which the access logs have shown a success. The lines of any other name may be filtered to errors, so those move no
 * clients. The agent may restart while all pages fail, and must still trust its logs then. A lost file is rebuilt by the next successes.
 */
function openUnfilteredNames(files: Files, folder: string, logger: Pick<Logger, 'warn'>): UnfilteredNames {
  const file = join(folder, 'access-logs.json');
  const writer = createFileWriter(files, file, (reason) => logger.warn({ path: file, reason }, 'cannot store state of access logs'));
  let names = new Set(fileSchema.safeParse(parseJson(followText(files, file)())).data?.unfiltered);
  let storedSize = names.size;
  return {
    has: (name) => names.has(name) || names.has(null),
    add: (name) => void names.add(name),
    store() {
      if (names.size === storedSize) return;
      const unfiltered = [...names].slice(-namesMax);
      [names, storedSize] = [new Set(unfiltered), unfiltered.length];
      writer.write(`${JSON.stringify({ unfiltered })}\n`);
    },
  };
}
