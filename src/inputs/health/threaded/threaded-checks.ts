/**
 * Runs the checks of an overwatch outside its main thread (ADR 47, 66), where they cannot delay the API and the log, nor the reverse. The
 * connection client defines the results. Plain checks cost a fraction on the epoll loop, which leaves them to the client when in doubt.
 *
 *     check                                                        runs
 *     plain: TCP, or GET or HEAD that depends on the status alone  in the main thread; after `movePlainChecks`, on the loop
 *     the same, after its server has sent an unusual response      again at once, and from then on, in a client thread
 *     the same, while there is no loop, as on other systems        in a client thread
 *     any other                                                    in a client thread
 *     any whose thread crashed or hung                             again, in another thread
 *     any while there is no thread                                 in the main thread
 */

import { checkTypes } from '../../../base/values/check-types.ts';
import { closeDescriptors, createDescriptorSet } from '../../../native/descriptor-set.ts';
import { hasKoffi } from '../../../native/load-koffi.ts';
import { usableProcessors } from '../../../platform/control-groups.ts';
import type { Logger } from '../../../platform/logger.ts';
import { workerUrl } from '../../../platform/worker-url.ts';
import type { Check, CheckTarget, FullResult, KeepingCheck, KeptConnection } from '../check.ts';
import { createChecks } from '../checks/check-kinds.ts';
import { hasCheckSubscribers } from '../connection/check-connections.ts';
import type { TlsContext, TlsContexts } from '../connection/tls-contexts.ts';
import { lateMsMin } from '../scheduling/lateness.ts';
import type { Order, Outcome } from './check-loop.ts';
import { type CheckThread, startCheckThread, type ThreadEvents } from './check-thread.ts';
import type { ClientOrder, ClientOutcome } from './client-thread.ts';
import { pacedChecks } from './paced-checks.ts';
import { type Plan, plainPlanOf, resultFrom } from './plain-check.ts';
import { createThreadPool } from './thread-pool.ts';

export interface ThreadedChecks {
  readonly check: Check;
  readonly keepingCheck: KeepingCheck;
  /** From now on, plain checks leave the main thread too. */
  movePlainChecks(): void;
  /** Checks that still run in a thread are repeated in the main thread, as are later ones. */
  close(): Promise<void>;
}

export interface ThreadedChecksOptions {
  /** The threads receive their content, so all trust the same, whenever they started. */
  readonly tlsContexts: TlsContexts;
  readonly logger: Pick<Logger, 'warn'>;
}

/** The main thread cannot schedule and record the checks of more. */
const clientThreadsMax = 8;

export function createThreadedChecks({ tlsContexts, logger }: ThreadedChecksOptions): ThreadedChecks {
  const inMainThread = createChecks(tlsContexts);
  const withoutThread = pacedChecks(inMainThread);
  const loops = createThreadPool({ start: startLoop, threadsMax: 1, logger });
  const clients = createThreadPool({ start: startClient, threadsMax: Math.min(usableProcessors(), clientThreadsMax), logger });
  /** Null: its server has sent an unusual response. */
  const plans = new WeakMap<CheckTarget, Plan | null>();
  let plainChecksRun: 'inMainThread' | 'onLoop' | 'inClient' = 'inMainThread';
  let lastId = 0;
  const threadFailures = (): number => loops.failures() + clients.failures();

  function planFor(target: CheckTarget): Plan | null {
    let plan = plans.get(target);
    if (plan === undefined && (plan = plainPlanOf(target)) !== null) plans.set(target, plan);
    return plan;
  }

  async function onLoop(target: CheckTarget, signal: AbortSignal, plan: Plan): Promise<FullResult> {
    const { address, port, timeoutMs } = target;
    const server = hasCheckSubscribers() ? { address, port } : undefined;
    const outcome = await loops.pick()?.run([++lastId, plan[0], plan[1], timeoutMs, server], signal);
    const result = outcome && resultFrom(target, outcome);
    if (outcome !== undefined && result === undefined) plans.set(target, null);
    return result ?? inClient(target, signal);
  }

  async function inClient(target: CheckTarget, signal: AbortSignal, keep?: (connection: KeptConnection) => void): Promise<FullResult> {
    const context = checkTypes[target.type].usesTls ? tlsContexts.find(target) : null;
    // Both end without a connection.
    if (signal.aborted || context === undefined) return inMainThread(target, signal);
    const thread = clients.pick();
    if (thread === undefined) return withoutThread(target, signal);
    const options = context === null || thread.contexts.has(context) ? undefined : context.options;
    if (context !== null) thread.contexts.add(context);
    const outcome = await thread.run([++lastId, target, hasCheckSubscribers(), options, keep !== undefined], signal);
    if (outcome?.[2]) keep?.(connectionIn(thread, outcome[0]));
    return outcome?.[1] ?? inClient(target, signal, keep);
  }

  const connectionIn = (thread: ClientThread, id: number): KeptConnection => ({
    check: (signal) => withWait(async () => (await thread.run([id, 'reuse'], signal))?.[1]),
    close: () => void thread.run([id, 'close']),
  });

  async function withWait<Result extends FullResult | undefined>(run: () => Promise<Result>): Promise<Result> {
    const [requestedAt, failuresBefore] = [performance.now(), threadFailures()];
    const result = await run();
    const waitedMs = result === undefined ? 0 : Math.floor(performance.now() - requestedAt - result.totalUs / 1_000);
    if (waitedMs <= lateMsMin) return result;
    return { ...result, waitedMs, ...(threadFailures() > failuresBefore && { hasThreadFailed: true as const }) };
  }

  return {
    check(target, signal) {
      const plan = planFor(target);
      if (plan !== null && plainChecksRun === 'inMainThread') return inMainThread(target, signal);
      const isForLoop = plan !== null && plainChecksRun === 'onLoop' && !signal.aborted;
      return withWait(() => (isForLoop ? onLoop(target, signal, plan) : inClient(target, signal)));
    },
    async keepingCheck(target, signal) {
      let connection: KeptConnection | undefined;
      const result = await withWait(() => inClient(target, signal, (kept) => (connection = kept)));
      return connection === undefined ? { result } : { result, connection };
    },
    movePlainChecks() {
      // The DNS server has logged that koffi is missing.
      plainChecksRun = process.platform === 'linux' && hasKoffi() ? 'onLoop' : 'inClient';
    },
    async close() {
      await Promise.all([loops.close(), clients.close()]);
    },
  };
}

function startLoop({ failed, exited }: ThreadEvents): CheckThread<Order, Outcome> {
  const descriptors = createDescriptorSet();
  return startCheckThread({
    url: workerUrl(import.meta.url, 'loop-thread'),
    workerData: descriptors,
    resourceLimits: { maxYoungGenerationSizeMb: 3 },
    failed,
    exited() {
      closeDescriptors(descriptors);
      exited();
    },
  });
}

interface ClientThread extends CheckThread<ClientOrder, ClientOutcome> {
  /** Those that it has received. */
  readonly contexts: WeakSet<TlsContext>;
}

function startClient(events: ThreadEvents): ClientThread {
  const options = { url: workerUrl(import.meta.url, 'client-thread'), resourceLimits: { maxYoungGenerationSizeMb: 12 }, ...events };
  return { ...startCheckThread<ClientOrder, ClientOutcome>(options), contexts: new WeakSet() };
}
