/**
 * Runs the plain checks of a large fleet in a thread of their own (ADR 47), where they cost a fraction and a busy main thread cannot delay
 * them. The other implementation defines the results, and takes over whenever this one is in doubt:
 *
 *     check                                                                 runs
 *     TCP, or HTTP with GET or HEAD that depends on the status alone        in the thread
 *     the same, after its server has sent an unusual response               again at once, and from then on, in the main thread
 *     the same, after the thread crashed or hung                            in the main thread, until a new thread starts
 *     any other; or any if the thread cannot start, as on other systems     in the main thread
 */

import { isIP } from 'node:net';
import { getSystemErrorName } from 'node:util';
import { assertNever } from '../../../base/assert-never.ts';
import { closeDescriptors, createDescriptorSet } from '../../../native/descriptor-set.ts';
import { kernelAddress } from '../../../native/kernel-address.ts';
import { hasKoffi } from '../../../native/load-koffi.ts';
import type { Logger } from '../../../platform/logger.ts';
import { WatchedThread } from '../../../platform/threads/watched-thread.ts';
import { workerUrl } from '../../../platform/worker-url.ts';
import { closedBy, timedOut } from '../attempt.ts';
import type { Check, CheckTarget, FullResult } from '../check.ts';
import { type Checks, userAgent } from '../checks/check-kinds.ts';
import { hasConditions, wrongStatus } from '../checks/conditions.ts';
import { hasCheckSubscribers, publishCheckConnection } from '../connection/check-connections.ts';
import { hostHeader } from '../connection/connection.ts';
import { printableReason, reasonOfCode } from '../failure-reasons.ts';
import type { Connected, Ending, Order, Outcome } from './check-loop.ts';

export interface ThreadedChecks {
  readonly checks: Checks;
  /** Starts the thread, if it does not run yet. Until then all checks run in the main thread. */
  enable(): void;
  /** No check may be running. */
  close(): Promise<void>;
}

interface Pending {
  readonly target: CheckTarget;
  readonly signal: AbortSignal;
  readonly cancel: () => void;
  readonly resolve: (result: FullResult | Promise<FullResult>) => void;
}

type Plan = readonly [address: string, request: string];

/** After a thread crashed or hung. */
const restartDelayMs = 5_000;

export function createThreadedChecks(others: Checks, logger: Pick<Logger, 'warn'>): ThreadedChecks {
  /** Null: the check runs in the main thread. */
  const plans = new WeakMap<CheckTarget, Plan | null>();
  const pending = new Map<number, Pending>();
  let orders: (Order | number)[] = [];
  let lastId = 0;
  let worker: WatchedThread | undefined;
  let isClosed = false;
  let restart: NodeJS.Timeout | undefined;
  let wasEnabled = process.platform !== 'linux';

  function send(order: Order | number): void {
    if (orders.push(order) > 1) return;
    queueMicrotask(() => {
      worker?.postMessage(orders);
      orders = [];
    });
  }

  /** Without an outcome, the check runs in the main thread. */
  function settle(id: number, outcome?: Outcome): void {
    const { target, signal, cancel, resolve } = pending.get(id) as Pending;
    pending.delete(id);
    signal.removeEventListener('abort', cancel);
    const result = outcome && resultFrom(target, outcome);
    if (outcome !== undefined && result === undefined) plans.set(target, null);
    resolve(result ?? others[target.type](target, signal));
  }

  function connected([id, sourcePort]: Connected): void {
    const { address, port } = (pending.get(id) as Pending).target;
    if (sourcePort !== 0) publishCheckConnection({ address, port, sourcePort });
  }

  const check: Check = (target, signal) => {
    let plan = worker === undefined || signal.aborted ? null : plans.get(target);
    if (plan === undefined) plans.set(target, (plan = planOf(target)));
    if (plan === null) return others[target.type](target, signal);
    const id = ++lastId;
    const cancel = () => send(id);
    signal.addEventListener('abort', cancel);
    send([id, plan[0], plan[1], target.timeoutMs, hasCheckSubscribers()]);
    return new Promise((resolve) => pending.set(id, { target, signal, cancel, resolve }));
  };

  /** Checks run in the main thread from now on, and the pending ones again. */
  function leaveThread(): void {
    worker = undefined;
    orders = [];
    for (const id of pending.keys()) settle(id);
  }

  function unavailable(error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error);
    logger.warn({ reason, effect: 'health checks run in the main thread, and need more CPU time' }, 'check thread unavailable');
    leaveThread();
  }

  function receive(outcomes: readonly (Outcome | Connected)[]): void {
    for (const outcome of outcomes) {
      if (outcome.length === 2) connected(outcome);
      else settle(outcome[0], outcome);
    }
  }

  function start(): void {
    const descriptors = createDescriptorSet();
    const options = { workerData: descriptors, resourceLimits: { maxYoungGenerationSizeMb: 3 } };
    let started: WatchedThread;
    try {
      started = new WatchedThread('checks', workerUrl(import.meta.url, 'check-thread'), options);
    } catch (error) {
      unavailable(error);
      return;
    }
    let hasWorked = false;
    worker = started;
    started.once('message', () => (hasWorked = true)).on('message', receive);
    started.on('error', (error) => {
      started.off('message', receive);
      if (worker !== started) return;
      if (!hasWorked) return unavailable(error);
      logger.warn({ err: error, retryMs: restartDelayMs }, 'check thread failed, restarting');
      leaveThread();
      // Not before it has ended, so that threads that cannot end do not add up.
      started.once('exit', () => {
        if (!isClosed) restart = setTimeout(start, restartDelayMs).unref();
      });
    });
    started.once('exit', () => closeDescriptors(descriptors));
  }

  return {
    checks: { ...others, tcp: check, http: check },
    enable() {
      if (wasEnabled) return;
      wasEnabled = true;
      // The DNS server has logged that koffi is missing.
      if (hasKoffi()) start();
    },
    async close() {
      clearTimeout(restart);
      const running = worker;
      [worker, wasEnabled, isClosed] = [undefined, true, true];
      await running?.terminate();
    },
  };
}

/** Headers that Node's client adds to, or that change the exchange. */
const specialHeader = /^(?:connection|content-length|transfer-encoding|trailer|expect|upgrade|keep-alive)$/i;
/** It fits into the send buffer of any socket. */
const requestBytesMax = 4_096;

/** The same request as `http-check.ts` sends. Null: the check is not plain. */
function planOf(target: CheckTarget): Plan | null {
  const { type, address, port, method, path, headers, monitor, proxyProtocol } = target;
  if (monitor !== undefined || proxyProtocol !== undefined || isIP(address) === 0 || address.includes('%')) return null;
  if (target.proxy !== undefined || !(port >= 1 && port <= 65_535)) return null;
  const peer = Buffer.from(kernelAddress(address, port)).toString('latin1');
  if (type === 'tcp') return [peer, ''];
  const fields = Object.entries({ Host: hostHeader(target), 'User-Agent': userAgent, Accept: '*/*', ...headers });
  const isPlain = ([name, value]: readonly [string, string]) =>
    /^[a-z][\w-]*$/i.test(name) && !specialHeader.test(name) && /^[ -~]+$/.test(value);
  if (hasConditions(target) || !/^(?:GET|HEAD)$/.test(method) || !/^[!-~]+$/.test(path) || !fields.every(isPlain)) return null;
  const lines = new Map(fields.map(([name, value]) => [name.toLowerCase(), `${name}: ${value}`]));
  const request = [`${method} ${path} HTTP/1.1`, ...lines.values(), 'Connection: close', '', ''].join('\r\n');
  return request.length <= requestBytesMax ? [peer, request] : null;
}

function resultFrom(target: CheckTarget, [, ending, status, connectUs, firstByteUs, isStalled]: Outcome): FullResult | undefined {
  if (ending === 'unusual') return undefined;
  const reason = reasonFor(target, ending, status, firstByteUs === null ? 'connect' : 'firstByte');
  return {
    ok: reason === null,
    error: reason === null ? null : printableReason(reason),
    status,
    address: target.address,
    certificateExpiresAt: null,
    response: null,
    dnsUs: null,
    connectUs,
    tlsUs: null,
    firstByteUs,
    transferUs: null,
    totalUs: connectUs + (firstByteUs ?? 0),
    ...(isStalled && { isStalled }),
  };
}

function reasonFor(
  target: CheckTarget,
  ending: Exclude<Ending, 'unusual'>,
  status: number | null,
  stage: 'connect' | 'firstByte',
): string | null {
  if (typeof ending === 'number') return reasonOfCode(getSystemErrorName(ending));
  switch (ending) {
    case 'done':
      return status === null ? null : wrongStatus(status, target.expectedStatus);
    case 'timeout':
      return timedOut(target, stage);
    case 'closed':
      return closedBy(stage);
    case 'cancelled':
      return ending;
    default:
      return assertNever(ending);
  }
}
