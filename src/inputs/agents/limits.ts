/**
 * All limits on the load that agents, and other holders of the gossip key, can cause on an overwatch (I9), and the rate limits
 * that enforce some of them.
 */
import { type CommandEnvelope, isRejection } from '../../commands/command.ts';
import type { Outcome } from '../../engine/engine.ts';
import type { Clock } from '../../platform/clock.ts';

export const agentLimits = {
  /** Queued messages; more are dropped. Agents repeat important messages. */
  messagesQueuedMax: 65_536,
  /** Total size of queued messages: one member may send 20 MiB at once. Full claims of ten thousand agents stay far below. */
  messagesQueuedBytesMax: 64 * 1024 * 1024,
  /** Longest time that message processing may block the event loop. */
  dispatchMs: 2,
  /** Burst and rate of processed hellos: each costs two elliptic curve operations. More are counted and dropped. */
  enrollmentBurst: 1_000,
  enrollmentsPerSecond: 500,
  /** Burst and rate of new agents: enough for a whole fleet at once, then few, since one token can enroll any number. */
  newAgentBurst: 20_000,
  newAgentsPerSecond: 1,
  /** Burst and rate of hints that ask an unknown sender to enroll: each opens a connection. */
  hintBurst: 1_000,
  hintsPerSecond: 500,
  /** Agent commands in the engine at the same time; the rest of its 1,024 slots is reserved for people and tools. */
  commandsInFlight: 64,
  /** Agents with a waiting command; a newer command replaces the waiting one. More are dropped, and the agents retry. */
  commandsQueuedMax: 20_000,
  /** Heartbeats in one event. */
  heartbeatsPerEventMax: 10_000,
  /** How long a heartbeat without changes may wait to be batched. */
  heartbeatBatchMs: 20,
  /**
   * Burst and rate of what one agent may add to the log. An agent with 1,000 backends can change all of them twice. An agent with
   * 50 backends, a heartbeat per second and a change per minute uses a twentieth.
   */
  budgetEvents: 4_000,
  budgetEventsPerSecond: 10,
  budgetBytes: 2 * 1024 * 1024,
  budgetBytesPerSecond: 4 * 1024,
  /** The names of a cluster count so many times less. It can add 10,000 of them with two addresses, and drain all twice. */
  clusterBudgetTimes: 25,
  /** Agents with a stored budget; beyond, the agent that used its budget least recently gets a full budget again. */
  budgetsMax: 20_000,
  /** Minimum interval between two `agent.rejected` events for the same agent and reason. */
  rejectionIntervalMs: 60_000,
  /** Tracked pairs of agent and reason, for pinned names and for all others. More are counted in the metrics only. */
  rejectionsOfPinnedMax: 512,
  rejectionsOfOthersMax: 128,
  /** Concurrent attempts to reconnect to known agents, and the delays between attempts. */
  joinsInFlight: 16,
  joinFirstMs: 1_000,
  joinMostMs: 60_000,
  /** Interval of the search for stale agents to remove. */
  removalIntervalMs: 1_000,
  /** Delay before the removal of an agent is retried. */
  removalRetryMs: 60_000,
  /** Delays between the repetitions of a list of peers that an agent does not confirm. */
  announcementRetry: { firstMs: 500, maxMs: 300_000 },
  /** Delays between the tests of an agent's address, and how long each lasts. An agent enrolls at most every five seconds. */
  addressTestRetry: { firstMs: 5_500, maxMs: 300_000 },
  addressTestMs: 3_000,
  /** Each test opens a connection, which may wait for its timeout behind NAT. */
  addressTestsPerSecond: 5,
  /** Delay before a failed gossip is restarted. */
  restartDelayMs: 5_000,
  /** How long a stop waits for the leave to spread. */
  leaveMs: 1_000,
} as const;

/** Returns a function that takes a token, and returns false if none is left: limits an operation to a burst and a rate. */
export function createTokenBucket(clock: Pick<Clock, 'now'>, burst: number, perSecond: number): () => boolean {
  let tokens = burst;
  let countedAt = clock.now();
  return () => {
    const now = clock.now();
    tokens = Math.min(burst, tokens + ((now - countedAt) / 1_000) * perSecond);
    countedAt = now;
    if (tokens < 1) return false;
    tokens -= 1;
    return true;
  };
}

/**
 * Limits how much of the log each agent may fill, so that no agent can push out the events of its earlier actions. Events
 * are counted when they are in the log. Messages of an agent over its budget are rejected until the budget has refilled.
 *
 *     budget of the agent            changes, enrollment        heartbeats without changes
 *     not used up                    accepted                   accepted
 *     exceeded                       rejected: over-budget      accepted
 *     exceeded by the same again     rejected: over-budget      rejected: over-budget
 */
export interface LogBudget {
  allows(agent: string, kind: 'change' | 'heartbeat'): boolean;
  /** Counts events that are in the log, with their approximate size in bytes. */
  spend(agent: string, events: number, bytes: number): void;
}

interface Account {
  events: number;
  bytes: number;
  countedAt: number;
}

export function createLogBudget(clock: Pick<Clock, 'now'>): LogBudget {
  const { budgetEvents, budgetEventsPerSecond, budgetBytes, budgetBytesPerSecond, budgetsMax } = agentLimits;
  /** Agents that used their budget recently, least recent first. */
  const accounts = new Map<string, Account>();

  /** The remaining budget at this moment. */
  function accountOf(agent: string): Account {
    const now = clock.now();
    const { events, bytes, countedAt } = accounts.get(agent) ?? { events: budgetEvents, bytes: budgetBytes, countedAt: now };
    const seconds = (now - countedAt) / 1_000;
    return {
      events: Math.min(budgetEvents, events + seconds * budgetEventsPerSecond),
      bytes: Math.min(budgetBytes, bytes + seconds * budgetBytesPerSecond),
      countedAt: now,
    };
  }

  return {
    allows(agent, kind) {
      if (!accounts.has(agent)) return true;
      const { events, bytes } = accountOf(agent);
      const reserve = kind === 'heartbeat' ? 1 : 0;
      return events > -reserve * budgetEvents && bytes > -reserve * budgetBytes;
    },
    spend(agent, events, bytes) {
      const left = accountOf(agent);
      accounts.delete(agent);
      accounts.set(agent, { ...left, events: left.events - events, bytes: left.bytes - bytes });
      const [oldest] = accounts.keys();
      if (accounts.size > budgetsMax && oldest !== undefined) accounts.delete(oldest);
    },
  };
}

type Execute = (envelope: CommandEnvelope) => Promise<Outcome>;

/** Executes commands and counts the events of agent commands in the budget of the agent. */
export function executeOnBudget(budget: Pick<LogBudget, 'spend'>, execute: Execute): Execute {
  return async (envelope) => {
    const outcome = await execute(envelope);
    const { kind, name } = envelope.actor;
    if (kind === 'agent' && !isRejection(outcome) && outcome.events.length > 0) {
      const times = envelope.command.kind === 'receiveNames' ? agentLimits.clusterBudgetTimes : 1;
      budget.spend(name, outcome.events.length / times, JSON.stringify(outcome.events).length / times);
    }
    return outcome;
  };
}
