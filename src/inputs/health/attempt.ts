/**
 * One attempt of a check: one deadline for all stages, and exactly one result. `connection.ts` opens its connections.
 * The result is returned after the socket is closed or handed over, so that a finished check holds no resources.
 *
 *     0 ── dns ──┬── connect ──┬── tls ──┬── firstByte ──┬── transfer ──┐     the stages are contiguous,
 *                └─────────────┴─────────┴───────────────┴──────────────┘     so totalUs is the time of the end
 *
 * A stage that is entered again, as after a redirect, continues: the result contains the sum.
 */
import type { Socket } from 'node:net';
import { durationText } from '../../base/values/duration.ts';
import { noAnswer, stageWords } from '../../events/health/check-errors.ts';
import type { Host } from '../../platform/host/host.ts';
import { machine } from '../../platform/host/machine.ts';
import type { Time, Timer } from '../../platform/host/time.ts';
import { type CheckTarget, checkLimits, type FullResult, type TlsSession } from './check.ts';
import { printableReason, reasonOf } from './failure-reasons.ts';

type Stage = keyof typeof stageWords;

/** What a check finds out besides durations, about its last connection. The certificate is the first to expire of all connections. */
type Findings = Pick<FullResult, 'status' | 'address' | 'certificateExpiresAt' | 'certificateValidFrom' | 'certificate' | 'response'>;
const noFindings: Findings = { status: null, address: null, certificateExpiresAt: null, response: null };

function certificateDatesOf({ certificateExpiresAt, certificateValidFrom }: Findings): Partial<Findings> {
  return { certificateExpiresAt, ...(certificateValidFrom !== undefined && { certificateValidFrom }) };
}

export interface Attempt {
  readonly host: Host;
  readonly target: CheckTarget;
  /** Names that were resolved: a redirect to the same host does not resolve it again. */
  readonly addresses: Map<string, readonly string[]>;
  /** Whole microseconds since the start of the attempt. */
  elapsedUs(): number;
  /** Ends the previous stage at `atUs` (default: now) and starts this one. The first stage starts with the attempt. */
  enter(stage: Stage, atUs?: number): void;
  /** Replaces the socket by one that uses it, such as that of TLS, or by that of the next connection. */
  use(socket: Socket): void;
  /** Closes the connection, because another one follows, and discards its findings except the certificate. */
  disconnect(): void;
  /** Calls `release` before the present connection is closed: at `disconnect`, or when the attempt ends. */
  atDisconnect(release: () => void): void;
  /**
   * Until the next call, an error or a close of the connection first goes to `recover`, with its reason. If that returns true, it has
   * opened another connection or ended the attempt itself. A timeout is never recovered from.
   */
  recoverWith(recover: ((reason: string) => boolean) | undefined): void;
  /** Calls `release` when the attempt ends, at once if it has ended. For resources other than the socket. */
  atEnd(release: () => void): void;
  /** Stores findings, which the result includes from then on. */
  found(findings: Partial<Findings>): void;
  /** Adds a TLS session to the result, also after the end: the server may send it last. */
  keepSession(session: TlsSession): void;
  /** For a dialogue that takes longer than a check may, and has deadlines of its own. */
  clearDeadline(): void;
  /** The response is complete, though not evaluated yet: from now on the server may close the connection. */
  received(): void;
  /** The connection can serve another request. When the attempt has succeeded, `keep` receives the socket; a failure closes it. */
  handOver(keep: (socket: Socket) => void): void;
  /**
   * Ends the attempt, successfully if the reason is null. Later calls have no effect. Closing a socket that holds unread data resets
   * the connection, which servers log as an error; therefore the rest is read first, within limits.
   */
  end(reason: string | null, atUs?: number): void;
  /** Ends the attempt with an error, and closes the connection at once. */
  fail(error: unknown): void;
}

/** `open` starts the first connection. Checks run only on the machine; notifications pass their host. */
export function attempt(
  target: CheckTarget,
  signal: AbortSignal,
  open: (attempt: Attempt) => void,
  host: Host = machine,
): Promise<FullResult> {
  const { time } = host;
  return new Promise((resolve) => {
    let socket: Socket | undefined;
    let findings = noFindings;
    let session: TlsSession | undefined;
    let isComplete = false;
    let ended = false;
    let keep: ((socket: Socket) => void) | undefined;
    let afterHandOver: (() => void) | undefined;
    let recover: ((reason: string) => boolean) | undefined;
    let releaseConnection: (() => void) | undefined;
    const releases: (() => void)[] = [];
    const stopwatch = startStopwatch(time);

    const end = (reason: string | null, atUs = stopwatch.elapsedUs()) => {
      if (ended) return;
      ended = true;
      for (const release of releases) release();
      releaseConnection?.();
      const isStalled = timeout.stop();
      const error = reason === null ? null : printableReason(reason);
      const result = { ok: error === null, error, ...findings, ...stopwatch.stop(atUs), ...(isStalled && { isStalled }) };
      const closed = () => {
        signal.removeEventListener('abort', cancel);
        resolve(session === undefined ? result : { ...result, session });
      };
      if (socket === undefined || socket.closed) return closed();
      const last = socket.once('close', closed);
      const stopReading = readRest(time, last);
      afterHandOver = () => {
        if (error !== null || !last.writable) return last.destroySoon();
        stopReading();
        keep?.(last.off('close', closed).off('close', endIfCurrent).off('error', fail));
        closed();
      };
      if (keep !== undefined) afterHandOver();
    };
    const handOver = (receiver: (socket: Socket) => void) => {
      keep = receiver;
      afterHandOver?.();
    };
    const abandon = (reason: string) => {
      end(reason);
      socket?.destroy();
    };
    const fail = (error: unknown) => {
      // Node reports a connection closed during a handshake or a response as a reset, which it is not.
      const closed = socket?.readableEnded === true && (error as { code?: unknown } | null)?.code === 'ECONNRESET';
      const reason = closed ? closedBy(stopwatch.stage()) : reasonOf(error);
      if (!recovers(reason)) abandon(reason);
    };
    const recovers = (reason: string): boolean => {
      const once = recover;
      recover = undefined;
      return !ended && once?.(reason) === true;
    };
    const cancel = () => abandon('cancelled');
    // After a stall of this process the timer fires before responses in the kernel buffer are read: read them first.
    const expire = () =>
      setImmediate(() => {
        const stage = stopwatch.stage();
        // A response that is only a little late is still read, so that the server can finish it.
        const stop = stage === 'connect' || stage === 'tls' ? abandon : end;
        stop(timedOut(target, stage));
      });
    const received = () => {
      isComplete = true;
    };
    const keepSession = (latest: TlsSession) => {
      session = latest;
    };
    const use = (next: Socket) => {
      socket = next.on('error', fail).on('close', endIfCurrent);
    };
    function endIfCurrent(this: Socket): void {
      const reason = closedBy(stopwatch.stage());
      if (socket === this && !isComplete && !recovers(reason)) end(reason);
    }
    const disconnect = () => {
      const previous = socket;
      socket = undefined;
      findings = { ...noFindings, ...certificateDatesOf(findings) };
      releaseConnection?.();
      [releaseConnection, recover, isComplete] = [undefined, undefined, false];
      previous?.off('error', fail).on('error', ignore).destroy();
    };
    const atEnd = (release: () => void) => {
      if (ended) release();
      else releases.push(release);
    };
    const found = (more: Partial<Findings>) => {
      const isLater = (more.certificateExpiresAt ?? -Infinity) > (findings.certificateExpiresAt ?? Infinity);
      findings = { ...findings, ...more, ...(isLater && certificateDatesOf(findings)) };
    };
    const timeout = startTimeout(time, Math.min(target.timeoutMs, checkLimits.timeoutMsMax), expire);

    if (signal.aborted) return end('cancelled', 0);
    signal.addEventListener('abort', cancel, { once: true });
    try {
      const { elapsedUs, enter } = stopwatch;
      const clearDeadline = timeout.stop;
      open({
        host,
        target,
        addresses: new Map(),
        elapsedUs,
        enter,
        use,
        disconnect,
        atDisconnect: (release) => void (releaseConnection = release),
        recoverWith: (handler) => void (recover = handler),
        atEnd,
        found,
        keepSession,
        clearDeadline,
        received,
        handOver,
        end,
        fail,
      });
    } catch (error) {
      fail(error);
    }
  });
}

function ignore(): void {}

/** Reads and discards what the server still sends until it closes the connection, or until a limit is reached. The result stops that. */
function readRest(time: Time, socket: Socket): () => void {
  const { restBytesMax, restMsMax } = checkLimits;
  const bytesBefore = socket.bytesRead;
  const timer = time.setTimeout(() => socket.destroy(), restMsMax);
  const count = () => socket.bytesRead - bytesBefore > restBytesMax && socket.destroy();
  const stop = () => {
    time.clear(timer);
    socket.off('close', stop).off('data', count);
  };
  socket.on('close', stop).on('data', count);
  return stop;
}

export function timedOut({ timeoutMs }: CheckTarget, stage: Stage): string {
  return `${noAnswer} within ${durationText(timeoutMs)} (${stageWords[stage]})`;
}

export function closedBy(stage: Stage): string {
  return `connection closed by the server (${stageWords[stage]})`;
}

/**
 * Waits in intervals of a tenth of the timeout. A timer that fires late shows that the process did not run, which reduced the
 * time for the server. `stop` returns whether the stalls exceeded a quarter of the timeout.
 */
function startTimeout(time: Time, timeoutMs: number, expire: () => void): { readonly stop: () => boolean } {
  const endsAt = time.monotonic() + timeoutMs;
  let dueAt = 0;
  let stalledMs = 0;
  let timer: Timer;
  const measure = () => {
    const now = Math.max(dueAt, time.monotonic());
    stalledMs += now - dueAt;
    dueAt = now;
  };
  const wait = () => {
    const now = time.monotonic();
    const waitMs = Math.ceil(Math.min(timeoutMs / 10, endsAt - now));
    dueAt = now + waitMs;
    timer = time.setTimeout(() => {
      measure();
      if (time.monotonic() < endsAt) wait();
      else expire();
    }, waitMs);
  };
  wait();
  return {
    stop() {
      time.clear(timer);
      measure();
      return stalledMs > timeoutMs / 4;
    },
  };
}

/** Measures contiguous stages. Without any stage, all durations are null and the total is 0: the check did not start. */
function startStopwatch(time: Time) {
  const startedAt = time.monotonic();
  const lapsesUs: Partial<Record<Stage, number>> = {};
  let current: Stage | undefined;
  let enteredUs = 0;
  const elapsedUs = () => Math.round((time.monotonic() - startedAt) * 1000);
  const endStage = (atUs: number) => {
    if (current === undefined) return;
    lapsesUs[current] = (lapsesUs[current] ?? 0) + atUs - enteredUs;
    enteredUs = atUs;
  };
  return {
    elapsedUs,
    enter(stage: Stage, atUs = elapsedUs()) {
      endStage(atUs);
      current = stage;
    },
    stage: (): Stage => current ?? 'connect',
    stop(atUs: number) {
      endStage(atUs);
      return {
        dnsUs: lapsesUs.dns ?? null,
        connectUs: lapsesUs.connect ?? null,
        tlsUs: lapsesUs.tls ?? null,
        firstByteUs: lapsesUs.firstByte ?? null,
        transferUs: lapsesUs.transfer ?? null,
        totalUs: enteredUs,
      };
    },
  };
}
