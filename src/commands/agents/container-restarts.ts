/**
 * Decides which restarts of containers become events. An agent repeats its newest restarts with each claim, so the time of the newest
 * recorded one separates those that are new.
 *
 *     restart                                  event
 *     not later than the newest recorded one   none: it was recorded
 *     over a day later than now                none: the agent's clock is wrong, and no correct time would be later
 *     any other                                container.restarted
 */

import type { AgentClaims } from '../../events/agents/heartbeats.ts';
import type { NewEvent } from '../../events/event.ts';
import type { State } from '../../projections/state.ts';

const clockSkewMs = 24 * 60 * 60 * 1_000;

export function newRestarts({ claims, at: now }: Pick<State, 'claims' | 'at'>, agent: string, { host }: AgentClaims): readonly NewEvent[] {
  const recordedAt = claims.get(agent)?.restartedAt ?? -1;
  return (host?.restarts ?? [])
    .filter(({ at }) => at > recordedAt && at <= now + clockSkewMs)
    .sort((one, other) => one.at - other.at)
    .map((restart) => ({ type: 'container.restarted', data: { agent, ...restart } }));
}
