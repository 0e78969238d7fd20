/**
 * Agents that are known, but absent. The overwatch contacts them after it was away itself, and removes the servers of those
 * that stay stale.
 */

import { durationMs } from '../../base/values/duration.ts';
import type { Gossip } from '../../cluster/gossip/host/gossip.ts';
import { isRejection } from '../../commands/command.ts';
import { unusedDomains } from '../../commands/configuration/discovered-domains.ts';
import { backoffMs } from '../../platform/backoff.ts';
import type { Clock, RandomSource } from '../../platform/clock.ts';
import { isReachable } from '../../projections/agents/agent-terms.ts';
import { claimedServers } from '../../projections/agents/claims.ts';
import type { Pin } from '../../projections/agents/trust.ts';
import type { State } from '../../projections/state.ts';
import type { AgentMessenger } from './agent-messenger.ts';
import type { CommandQueue } from './command-queue.ts';
import { agentLimits } from './limits.ts';

export interface PeriodicTask {
  start(): void;
  stop(): void;
}

/** `overwatch.stale.remove_after`; undefined: stale agents keep their servers. */
function removeAfterMs({ configuration }: State): number | undefined {
  const removeAfter = configuration?.configuration.overwatch.stale.remove_after;
  return removeAfter === undefined ? undefined : durationMs(removeAfter);
}

export interface RejoinOptions {
  readonly state: State;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly isConnected: AgentMessenger['isConnected'];
  readonly join: Gossip['join'];
}

/** State of an agent without attempts. */
const noAttempts = { failures: 0, dueAt: 0 };

/**
 * Contacts known agents that are not gossip members at their last address, with exponential backoff. Agents connect to overwatches
 * themselves, but an agent with an outdated DNS name for this node, or an agent of the original OpenGSLB, would not return.
 *
 *     the agent                                                     attempts
 *     is a member                                                   none
 *     is revoked, has left, or is stale for `remove_after`          none
 *     was never reached: its address has no port                    none
 *     any other                                                     at once, after 1 s, 2, 4 .. 60, each with 50 to 100 % of the delay
 */
export function createRejoin({ state, clock, random, isConnected, join }: RejoinOptions): PeriodicTask {
  const attempts = new Map<string, { failures: number; dueAt: number }>();
  let cancel: (() => void) | undefined;
  let stopped = false;

  function isAbsent({ agent, address, revokedAt }: Pin, staleMsMax: number): boolean {
    if (revokedAt !== null || !isReachable(address) || isConnected(agent, address)) return false;
    const liveness = state.liveness.get(agent);
    if (liveness?.left === true) return false;
    const isStale = liveness !== undefined && liveness.staleSince !== null;
    return !isStale || clock.now() - liveness.heardAt < staleMsMax;
  }

  /** Returns the due agents with the longest wait, and counts an attempt for each. */
  function takeDue(): readonly string[] {
    const now = clock.now();
    const staleMsMax = removeAfterMs(state) ?? Number.POSITIVE_INFINITY;
    for (const agent of attempts.keys()) if (!state.trust.has(agent)) attempts.delete(agent);
    const first: { readonly agent: string; readonly address: string; readonly failures: number; readonly dueAt: number }[] = [];
    for (const pin of state.trust.values()) {
      const { agent, address } = pin;
      if (!isAbsent(pin, staleMsMax)) {
        attempts.delete(agent);
        continue;
      }
      const { failures, dueAt } = attempts.get(agent) ?? noAttempts;
      const last = first[agentLimits.joinsInFlight - 1];
      if (dueAt > now || (last !== undefined && last.dueAt <= dueAt)) continue;
      // Thousands may be due, but only a few are returned: only these are sorted.
      const index = first.findIndex((other) => other.dueAt > dueAt);
      first.splice(index === -1 ? first.length : index, 0, { agent, address, failures, dueAt });
      first.length = Math.min(first.length, agentLimits.joinsInFlight);
    }
    for (const { agent, failures } of first) {
      const delayMs = backoffMs({ firstMs: agentLimits.joinFirstMs, maxMs: agentLimits.joinMostMs }, failures, random());
      attempts.set(agent, { failures: failures + 1, dueAt: now + Math.round(delayMs) });
    }
    return first.map(({ address }) => address);
  }

  async function joinDue(): Promise<void> {
    const addresses = takeDue();
    // Failed attempts are repeated; overwatch-gossip.ts handles a failure of the gossip.
    if (addresses.length > 0) await join(addresses).catch(() => {});
    if (!stopped) cancel = clock.schedule(clock.now() + agentLimits.joinFirstMs / 2, () => void joinDue());
  }

  return {
    start: () => void joinDue(),
    stop() {
      stopped = true;
      cancel?.();
    },
  };
}

export interface StaleAgentRemovalOptions {
  readonly state: State;
  readonly clock: Clock;
  readonly commands: CommandQueue;
}

/**
 * Removes the servers of agents that have been stale for `overwatch.stale.remove_after`, and the domains that no agent has claimed for so
 * long. The command decides whether a server may be removed. If none could be removed, the command is repeated a minute later.
 */
export function createStaleAgentRemoval({ state, clock, commands }: StaleAgentRemovalOptions): PeriodicTask {
  const retryAt = new Map<string, number>();
  let cancel: (() => void) | undefined;

  function removeDue(): void {
    const now = clock.now();
    if (unusedDomains(state, now).length > 0) {
      // Uses its own lane: no agent has this name.
      const envelope = { command: { kind: 'removeUnusedDomains' }, actor: { kind: 'system', name: 'overwatch' } } as const;
      commands.submit('\0unused domains', envelope, () => {});
    }
    for (const agent of retryAt.keys()) if (!state.liveness.has(agent)) retryAt.delete(agent);
    const staleMsMax = removeAfterMs(state);
    if (staleMsMax !== undefined) {
      for (const [agent, { staleSince, heardAt }] of state.liveness) {
        if (staleSince === null || now - heardAt < staleMsMax) {
          if (retryAt.size > 0) retryAt.delete(agent);
        } else if ((retryAt.get(agent) ?? 0) <= now && claimedServers(state.claims, state.registry, agent).length > 0) remove(agent, now);
      }
    }
    cancel = clock.schedule(now + agentLimits.removalIntervalMs, removeDue);
  }

  function remove(agent: string, now: number): void {
    retryAt.set(agent, now + agentLimits.removalRetryMs);
    const envelope = { command: { kind: 'forgetAgent', agent }, actor: { kind: 'system', name: 'overwatch' } } as const;
    commands.submit(agent, envelope, (outcome) => {
      // After a failed disk write, the command is repeated immediately.
      if (isRejection(outcome) && outcome.rejected === 'log-unavailable') retryAt.delete(agent);
    });
  }

  return {
    start: removeDue,
    stop: () => cancel?.(),
  };
}
