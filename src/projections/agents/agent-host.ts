/** The hosts that agents describe in their claims. Overwatches do not share them: each has those of the agents that report to it. */

import type { HostDescription } from '../../events/agents/heartbeats.ts';
import type { Event } from '../../events/event.ts';
import type { State } from '../state.ts';

/** The newest description, also of an agent that is stale. Undefined: there is none. */
export function agentHostOf({ claims }: Pick<State, 'claims'>, agent: string): HostDescription | undefined {
  return claims.get(agent)?.host;
}

/** Whether a host may be described otherwise after this event. */
export function mayChangeHosts(event: Event): boolean {
  return event.type === 'heartbeat.received' && event.data.heartbeats.some(({ claims }) => claims !== undefined);
}
