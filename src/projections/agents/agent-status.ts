/**
 * Tracks which agents send heartbeats. Staleness is not an event: the deadline `agent-stale` fires when an agent has missed as many
 * of its intervals as it announced, and the agent is stale until its next heartbeat.
 *
 *     agent                      then                                                    deadline
 *     active                     heartbeat                                               at + limit
 *     active                     the deadline fires, or the agent leaves                 none: stale
 *     active                     first start of the node since the last heartbeat        not before start + limit
 *     active                     another start without a heartbeat in between            unchanged
 *     active                     the node stalls from now on                             later by the same time
 *     stale                      heartbeat                                               at + limit
 *     stale since the node was   first start of the node since the last heartbeat        start + limit: active
 *     stale before that, left    anything but a heartbeat                                none: stale
 *
 * So a restart of the node changes no answer by itself, except for containers (`container-servers.ts`): it received no heartbeats
 * while it was down, and agents that were stale stay stale.
 *
 * The status in lists of agents follows from that; answers use `read-sources.ts`:
 *
 *     pin      heartbeats  and           status
 *     revoked  any         -             revoked
 *     trusted  none        -             unknown
 *     trusted  some        left          left
 *     trusted  some        is stale      stale
 *     trusted  some        is not stale  healthy
 */
import { durationMs } from '../../base/values/duration.ts';
import type { agentStatuses } from '../../base/values/vocabulary.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type MutableDeadlines, setDeadline } from '../deadlines.ts';
import type { Pin } from './trust.ts';

export type Liveness = Readonly<MutableLiveness>;

export interface MutableLiveness {
  /** The time of the last heartbeat, and its event. */
  heardAt: number;
  position: number;
  /** The heartbeat interval that the agent announced. */
  intervalMs: number;
  /** Time without a heartbeat after which the agent is stale. */
  limitMs: number;
  /** When the agent becomes stale; null: it is stale. */
  until: number | null;
  /** null: the agent is not stale. */
  staleSince: number | null;
  /**
   * The last event before the agent became stale, or the event of its leave. Later events in the log came after it.
   * null: it is not stale.
   */
  stalePosition: number | null;
  /** Whether the agent left in order. */
  left: boolean;
  /** Whether the node has started since the last heartbeat. Only the first such start extends the deadline. */
  graced: boolean;
}

/** agent -> liveness. An agent without any heartbeat has no entry. */
export type Livenesses = ReadonlyMap<string, Liveness>;
export type MutableLivenesses = Map<string, MutableLiveness>;

/** Legacy agents send a heartbeat at least every 30 s and do not announce the interval. Two may be lost. */
const legacyLimitMsMin = 75_000;
export const missedThresholdDefault = 3;

/**
 * Time without a heartbeat after which an agent is stale. The overwatch configures it for legacy agents; others
 * announce it.
 */
export function limitMsOf(
  active: ActiveConfiguration | undefined,
  { legacy, intervalMs, missedThreshold }: { readonly legacy: boolean; readonly intervalMs: number; readonly missedThreshold: number },
): number {
  if (!legacy) return missedThreshold * intervalMs;
  const threshold = active?.configuration.overwatch.stale.threshold;
  return Math.max(threshold === undefined ? 0 : durationMs(threshold), legacyLimitMsMin);
}

type ReceivedHeartbeat = Pick<Liveness, 'heardAt' | 'position' | 'intervalMs' | 'limitMs'>;

/** Applies a heartbeat. Returns whether the agent was stale before. */
export function recordHeartbeat(
  livenesses: MutableLivenesses,
  deadlines: MutableDeadlines,
  agent: string,
  heartbeat: ReceivedHeartbeat,
): boolean {
  const { heardAt, position, intervalMs, limitMs } = heartbeat;
  const until = heardAt + limitMs;
  const known = livenesses.get(agent);
  const wasStale = known !== undefined && known.staleSince !== null;
  if (known === undefined) {
    livenesses.set(agent, {
      heardAt,
      position,
      intervalMs,
      limitMs,
      until,
      staleSince: null,
      stalePosition: null,
      left: false,
      graced: false,
    });
  } else {
    // Heartbeats are the most frequent observations, and single assignments cost a fraction of `Object.assign`.
    known.heardAt = heardAt;
    known.position = position;
    known.intervalMs = intervalMs;
    known.limitMs = limitMs;
    known.until = until;
    known.staleSince = null;
    known.stalePosition = null;
    known.left = false;
    known.graced = false;
  }
  setDeadline(deadlines, 'agent-stale', agent, until);
  return wasStale;
}

/** The deadline `agent-stale` fired, after the event at `position`. */
export function markStale(livenesses: Livenesses, agent: string, at: number, position: number): void {
  const liveness = livenesses.get(agent);
  if (liveness === undefined || liveness.staleSince !== null) return;
  Object.assign(liveness, { until: null, staleSince: at, stalePosition: position });
}

/** The agent left in order. */
export function leave(livenesses: Livenesses, deadlines: MutableDeadlines, agent: string, at: number, position: number): void {
  const liveness = livenesses.get(agent);
  if (liveness === undefined) return;
  const { staleSince, stalePosition } = liveness;
  Object.assign(liveness, { until: null, staleSince: staleSince ?? at, stalePosition: stalePosition ?? position, left: true, position });
  setDeadline(deadlines, 'agent-stale', agent, null);
}

export function forgetLiveness(livenesses: MutableLivenesses, deadlines: MutableDeadlines, agent: string): void {
  livenesses.delete(agent);
  setDeadline(deadlines, 'agent-stale', agent, null);
}

/** The node started; it was running until `livedAt`. Returns the agents that are no longer stale. */
export function extendDeadlines(
  livenesses: MutableLivenesses,
  deadlines: MutableDeadlines,
  at: number,
  livedAt: number,
): readonly string[] {
  const revived: string[] = [];
  for (const [agent, liveness] of livenesses) {
    const { staleSince, graced, left, limitMs } = liveness;
    liveness.graced = true;
    if (graced || left || (staleSince !== null && staleSince <= livedAt)) continue;
    postpone(liveness, deadlines, agent, Math.max(liveness.until ?? 0, at + limitMs));
    if (staleSince !== null) revived.push(agent);
  }
  return revived;
}

/** The node stalls for this duration from now on and receives nothing meanwhile. */
export function extendDuringStall(livenesses: MutableLivenesses, deadlines: MutableDeadlines, forMs: number): void {
  for (const [agent, liveness] of livenesses) {
    if (liveness.until !== null) postpone(liveness, deadlines, agent, liveness.until + forMs);
  }
}

function postpone(liveness: MutableLiveness, deadlines: MutableDeadlines, agent: string, until: number): void {
  liveness.until = until;
  liveness.staleSince = null;
  liveness.stalePosition = null;
  setDeadline(deadlines, 'agent-stale', agent, until);
}

/** Since when an agent has been stale; null: it is not, or it never sent a heartbeat. */
export function staleSinceOf(livenesses: Livenesses, agent: string): number | null {
  return livenesses.get(agent)?.staleSince ?? null;
}

export type AgentStatus = (typeof agentStatuses)[number];

export function agentStatusOf(
  { liveness }: { readonly liveness: Livenesses },
  { agent, revokedAt }: Pick<Pin, 'agent' | 'revokedAt'>,
): AgentStatus {
  if (revokedAt !== null) return 'revoked';
  const known = liveness.get(agent);
  if (known === undefined) return 'unknown';
  if (known.left) return 'left';
  return known.staleSince === null ? 'healthy' : 'stale';
}
