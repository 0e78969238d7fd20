/**
 * What is certain about an address whose servers are containers, on one overwatch (`docs/reference/containers.md`). Only the agent knows
 * whose address it is, so passing checks are not enough. In all cases but these, the overwatch may answer the address or not:
 *
 *     the container    its agent                          the checks of the overwatch        the address
 *     is healthy       is heard, and reaches the engine   have had one result for a while    is confirmed
 *     is healthy       has not removed it by a drain      have passed since it was confirmed is confirmed
 *     is stopped       is heard, and reaches the engine   any                                stays out: stopped
 *     any              is silent, and stale               failed or began in that silence    stays out: unconfirmed
 */

import type { ContainerStatus } from '../world/container-engine.ts';
import type { Condition } from '../world/servers.ts';
import type { Address, CheckLimits, SeenContainer } from './addresses.ts';
import { grown, type ObservingContext } from './ledger.ts';
import { agentReconnectsMs, diskDelayMs } from './truth.ts';

interface ContainerEvidence extends CheckLimits {
  readonly agent: string;
  /** One for each port that is a container. */
  readonly statuses: readonly ContainerStatus[];
  /** Whether the name has the address only through these containers. */
  readonly isOnlyContainers: boolean;
  /** Whether it would be listed as a server of `agent.backends`. */
  readonly isListed: boolean;
  readonly sight: Condition;
}

/** The agent sends a change at once. */
const sentWithinMs = 2_000;
/** With the defaults of an agent, and a margin. */
const heartbeatMs = 12_000;
const staleAfterMs = 35_000;
const engineReconnectsMs = 35_000;

export function observeContainer(context: ObservingContext, evidence: ContainerEvidence, before: Address | undefined): SeenContainer {
  const { truth, links, overwatch, hasStarted } = context;
  const { agent, statuses, sight, timeoutMs, leavesMs } = evidence;
  const last = hasStarted ? undefined : before?.container;
  const areAll = (state: ContainerStatus['state']): boolean =>
    statuses.every((each) => each.state === state && truth.now() - each.since > sentWithinMs + diskDelayMs(truth, overwatch));
  const { engine } = statuses[0] as ContainerStatus;
  const isReported = links(agent, overwatch) > agentReconnectsMs && engine.isRunning && truth.now() - engine.since > engineReconnectsMs;
  const isKept = sight === 'works' && before?.sight === 'works' && !mayBeRemoved(context, agent, engine) && (last?.listedMs ?? -1) >= 0;
  const listedMs = grown(context, last?.listedMs, evidence.isListed && areAll('healthy') && (isReported || isKept));
  const steadyMs = grown(context, last?.steadyMs, sight !== 'unsteady' && sight === before?.sight);
  const isSettled = steadyMs > (sight === 'works' ? timeoutMs : leavesMs) + heartbeatMs;
  const silentMs = grown(context, last?.silentMs, truth.isSilent(agent, overwatch));
  const isNewProcess = hasStarted && !truth.wasPaused(overwatch);
  const hasFailed = (isNewProcess && silentMs >= 0) || (sight === 'fails' && Math.min(steadyMs, silentMs) > leavesMs);
  const hasFailedInSilence = hasFailed || (silentMs > 0 && last?.hasFailedInSilence === true);
  const isUnconfirmed = hasFailedInSilence && silentMs > staleAfterMs ? 'unconfirmed' : undefined;
  const staysOut = isReported && areAll('stopped') ? 'stopped' : isUnconfirmed;
  return {
    isReported,
    listedMs,
    isConfirmed: listedMs >= 0 && ((isReported && isSettled) || (isKept && last?.isConfirmed === true)),
    staysOut: evidence.isOnlyContainers ? staysOut : undefined,
    hasEngine: engine.isRunning,
    steadyMs,
    silentMs,
    hasFailedInSilence,
  };
}

/** An agent that has not listed its containers cannot drain them, so its drain removes them. */
function mayBeRemoved({ truth, reader }: ObservingContext, agent: string, engine: ContainerStatus['engine']): boolean {
  const mayNotKnow = engine.isRunning
    ? truth.now() - engine.since <= engineReconnectsMs
    : (truth.runningSince(agent) ?? Infinity) >= engine.since - sentWithinMs;
  return mayNotKnow && reader.possible('agent-drain', '', agent).some(Boolean);
}

/** Whether the overwatch may leave the address out because it is a container, or may have forgotten it within this time. */
export function mayBeWithheld({ container }: Pick<Address, 'container'>, withinMs = 0): boolean {
  return container !== undefined && !(container.isConfirmed && container.listedMs >= withinMs);
}
