/**
 * Reads one access log, passes on the requests of clients, and knows what is wrong with the log. The first row that matches is its state:
 *
 *     the log                                                         state
 *     cannot be read                                                  unreadable
 *     lets clients write lines, most are unknown, or all are too old  not-understood
 *     has a proxy or a CDN as its clients                             proxy
 *     has only requests for other host names                          not-understood
 *     has shown our checks several times, and then none for long      no-checks
 */
import type { LogSign } from '../../cluster/identity/request-fields.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Files } from '../../platform/host/files.ts';
import { createCaddyDurations } from './caddy-durations.ts';
import { followFile } from './follow-file.ts';
import { type LogProblem, logProblems } from './log-problems.ts';
import { hasCheckAgent, markOf } from './own-checks.ts';
import { isServerError, type LogFormat, type LoggedRequest, parseLine } from './parse-line.ts';
import { createPromptPaths } from './prompt-paths.ts';
import { createProxySigns, isPrivate } from './proxy-signs.ts';

export interface LogReader {
  problem(): LogProblem | undefined;
  sign(): LogSign | undefined;
  isProxied(): boolean;
  readonly totals: Readonly<LineTotals>;
  format(): LogFormat | undefined;
  skippedBytes(): number;
  /** After this call, a log without checks has no problem until it has shown them again. */
  forgetChecks(): void;
  stop(): void;
}

/** The lines since the start. `unmatched`: their host name belongs to no name of an overwatch. `ignored`: all lines that do not fit elsewhere. */
export type LineTotals = Record<'counted' | 'checks' | 'unmatched' | 'ignored', number>;

export interface LogReaderOptions {
  readonly clock: Clock;
  readonly path: string;
  /** Whether an overwatch or this host has the address. */
  readonly isChecker: (address: string) => boolean;
  readonly isCheckMark: (mark: string) => boolean;
  /** Returns whether the request counts for a name. */
  readonly count: (request: LoggedRequest, atMs: number) => boolean;
  readonly countCheck: (request: LoggedRequest, atMs: number) => void;
  /** Called when it turns out that a client may have written the requests that were counted. */
  readonly discard: () => void;
}

const lateMs = 10 * 60_000;
const slowErrorMs = 10_000;
/** A false line is followed by the end of the real one, so a log is trusted again only some time after its last such end. */
const forgeableForMs = 60_000;
const recentLines = { min: 5, max: 100 } as const;
/** After so many pages for other host names, and none for ours, the visitors probably use a name that the overwatches do not know. */
const unmatchedMax = 1_000;
const checkSilence = { arrivals: 3, minMs: 40_000, maxMs: 60 * 60_000, gaps: 3, gapDecay: 0.98 } as const;
/** This time bridges the interval of a slow check. */
const passedCheckMs = 5 * 60_000;
const noChecks = { arrivals: 0, lastAt: 0, longestGapMs: 0 };

export function openLogReader(files: Files, options: LogReaderOptions): LogReader {
  const { clock, path, isChecker, isCheckMark, count, countCheck, discard } = options;
  const totals: LineTotals = { counted: 0, checks: 0, unmatched: 0, ignored: 0 };
  const signs = createProxySigns();
  const durations = createCaddyDurations();
  const judgeWait = createPromptPaths();
  /** The numbers are halved now and then, so that they follow a change of the format. */
  const recent = { usable: 0, unknown: 0, late: 0 };
  let format: LogFormat | undefined;
  let forgeableAt: number | undefined;
  let checks = noChecks;
  let passedCheckAt = Number.NEGATIVE_INFINITY;
  let unmatchedSuccesses = 0;
  let lastGoodAt = Number.NEGATIVE_INFINITY;

  function note(kind: keyof typeof recent): void {
    recent[kind] += 1;
    if (recent.usable + recent.unknown + recent.late < recentLines.max) return;
    for (const each of ['usable', 'unknown', 'late'] as const) recent[each] >>= 1;
  }

  /** A buffered log shows its checks in bursts, and the gaps between these are what a silence is compared with. That of an outage fades. */
  function noteCheck(now: number): void {
    const { arrivals, lastAt, longestGapMs } = checks;
    if (now - lastAt < 500) return;
    checks = {
      arrivals: arrivals + 1,
      lastAt: now,
      longestGapMs: arrivals === 0 ? 0 : Math.max(checkSilence.gapDecay * longestGapMs, now - lastAt),
    };
  }

  /**
   * Apache writes the time at which a request began, so a timeout would seem to be long over. It has ended after the line before it.
   * The newest time of the log would not do, because each worker of nginx has its own buffer of old lines.
   */
  function endOf({ at, status }: LoggedRequest, systemNow: number): number {
    const written = Math.min(at ?? systemNow, systemNow);
    if (!isServerError(status)) lastGoodAt = written;
    return lastGoodAt - written > slowErrorMs ? Math.min(lastGoodAt, systemNow) : written;
  }

  function read(line: string, now: number, systemNow: number): keyof LineTotals {
    const request = parseLine(line, durations);
    if (request === 'forgeable') {
      if (forgeableAt === undefined) discard();
      forgeableAt = now;
    }
    if (request === 'unknown') note('unknown');
    if (typeof request === 'string' || now < (forgeableAt ?? Number.NEGATIVE_INFINITY) + forgeableForMs) return 'ignored';
    forgeableAt = undefined;
    format = request.format;
    const ageMs = systemNow - endOf(request, systemNow);
    note(ageMs > lateMs ? 'late' : 'usable');
    const isOfChecker = isChecker(request.client);
    if (hasCheckAgent(request) || (isOfChecker && isCheckMark(markOf(request)))) {
      // Anybody can send our User-Agent, and would cause a problem by stopping.
      if (isOfChecker || isPrivate(request.network)) {
        noteCheck(now);
        if (request.mark === 'passed') passedCheckAt = now;
      }
      countCheck(request, now);
      return 'checks';
    }
    if (ageMs > lateMs) return 'ignored';
    signs.add(request, now - ageMs);
    if (count(judgeWait(request, now - ageMs), now - ageMs)) return 'counted';
    if (request.status < 300) unmatchedSuccesses += 1;
    return 'unmatched';
  }

  const file = followFile(files, clock, path, (lines) => {
    const [now, systemNow] = [clock.now(), clock.systemNow()];
    for (const line of lines) if (line !== '') totals[read(line, now, systemNow)] += 1;
  });

  function problemOfLines(): LogProblem | undefined {
    const { usable, unknown, late } = recent;
    if (forgeableAt !== undefined) return logProblems.forgeable;
    if (unknown >= recentLines.min && unknown > usable + late) return logProblems.unknown;
    // Apache writes the time at which a request began, so a slow client can cause some old lines.
    if (late >= recentLines.min && usable === 0) return logProblems.late;
    if (signs.isProxy()) return logProblems.proxy;
    if (totals.counted === 0 && unmatchedSuccesses >= unmatchedMax) return logProblems.otherHosts;
    const silenceMs = Math.min(checkSilence.maxMs, Math.max(checkSilence.minMs, checkSilence.gaps * checks.longestGapMs));
    return checks.arrivals >= checkSilence.arrivals && clock.now() - checks.lastAt > silenceMs ? logProblems.noChecks : undefined;
  }

  return {
    problem: () => file.problem() ?? problemOfLines(),
    sign() {
      if (totals.counted + totals.checks === 0) return 'empty';
      return clock.now() < passedCheckAt + passedCheckMs ? 'passed-check' : undefined;
    },
    isProxied: signs.isProxy,
    totals,
    format: () => format,
    skippedBytes: file.skippedBytes,
    forgetChecks() {
      checks = noChecks;
    },
    stop: file.stop,
  };
}
