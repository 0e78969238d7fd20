/**
 * Waits for a question about the past or an applied file, which can take longer than other requests. Meanwhile the client requests the version
 * of the node, so that a node at work is not mistaken for one that cannot be reached:
 *
 *     the node answers those requests   the question ends
 *     no                                after the timeout, as any other request does
 *     yes                               after the timeout for the past, with an error that says that the node runs
 */
import { durationText } from '../../base/values/duration.ts';
import { timeoutError } from '../../platform/host/time.ts';
import type { Io } from '../io.ts';
import { progress } from '../terminal/progress.ts';
import { NodeError, unknownResult } from './node-error.ts';

const probeEveryMsMax = 2_000;
const tickMsMax = 250;

const works = {
  past: { doing: 'reading its log', remedy: 'raise --timeout, or select a shorter period' },
  file: { doing: 'processing the file', remedy: 'raise --timeout, or divide the file' },
} as const;

export interface Timeout {
  readonly timeoutMs: number;
  /** Whether the user has set none. */
  readonly isDefault: boolean;
}

/**
 * Returns a function that receives the amount of work that is left, and returns the time that is left. A default timeout begins again when
 * the amount falls. Each amount counts once, so a flapping server cannot prolong the wait forever.
 */
export function createCountdown(time: Pick<Io['time'], 'monotonic'>, { timeoutMs, isDefault }: Timeout): (workLeft: number) => number {
  const seen = new Set<number>();
  let [since, previous] = [time.monotonic(), 0];
  return (workLeft) => {
    if (isDefault && workLeft < previous && !seen.has(workLeft)) since = time.monotonic();
    seen.add(workLeft);
    previous = workLeft;
    return since + timeoutMs - time.monotonic();
  };
}

export interface LongWait {
  readonly work: keyof typeof works;
  /** The idempotency key of a command. */
  readonly key?: string | undefined;
  readonly endpoint: string;
  readonly timeoutMs: number;
  readonly pastTimeoutMs: number;
  /** Resolves if the node sends any response. */
  readonly probe: (signal: AbortSignal) => Promise<unknown>;
}

export async function waitForWork<T>(io: Io, wait: LongWait, ask: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { endpoint, timeoutMs, pastTimeoutMs } = wait;
  const [ending, line, startedAt] = [new AbortController(), progress(io), io.time.monotonic()];
  const probeEveryMs = Math.min(timeoutMs / 4, probeEveryMsMax);
  let probeAt = startedAt + probeEveryMs;
  let heardAt: number | undefined;

  async function probe(): Promise<void> {
    probeAt = Number.POSITIVE_INFINITY;
    const hasAnswered = await wait.probe(ending.signal).then(
      () => true,
      () => false,
    );
    if (hasAnswered) heardAt = io.time.monotonic();
    probeAt = io.time.monotonic() + probeEveryMs;
  }

  function tick(): void {
    const now = io.time.monotonic();
    const doing = heardAt === undefined ? `waiting for ${endpoint}` : `${endpoint} is ${works[wait.work].doing}`;
    line.show(() => `${doing} (${Math.floor((now - startedAt) / 1_000)} s of at most ${durationText(pastTimeoutMs)})`);
    if (now - (heardAt ?? startedAt) >= timeoutMs) ending.abort(timeoutError());
    else if (now - startedAt >= pastTimeoutMs) ending.abort(unfinished(wait));
    else if (now >= probeAt) void probe();
  }

  const timer = io.time.setInterval(tick, Math.min(probeEveryMs, tickMsMax));
  try {
    return await ask(ending.signal);
  } catch (error) {
    throw ending.signal.reason instanceof NodeError ? ending.signal.reason : error;
  } finally {
    io.time.clear(timer);
    line.clear();
    ending.abort();
  }
}

function unfinished({ work, key, endpoint, pastTimeoutMs }: LongWait): NodeError {
  const message = `${endpoint} runs, but has not finished ${works[work].doing} within ${durationText(pastTimeoutMs)}`;
  return key === undefined ? new NodeError('unreachable', endpoint, message, works[work].remedy) : unknownResult(endpoint, message, key);
}
