/**
 * Agents whose host receives no new traffic, because an operator cordoned it. All of their backends drain, also those that they report
 * later. Only `agent.uncordoned` and the revocation of the agent end a cordon.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { Actor, EventOf } from '../../events/event.ts';

export interface Cordon {
  readonly reason: string;
  readonly actor: Actor | undefined;
  /** When the agent was cordoned. A later event with another reason does not change it. */
  readonly at: number;
  readonly position: number;
}

/** agent -> cordon. */
export type Cordons = ReadonlyMap<string, Cordon>;

export function evolveCordons(cordons: Mutable<Cordons>, event: EventOf<'agent.cordoned' | 'agent.uncordoned'>): void {
  const { agent, reason } = event.data;
  if (event.type === 'agent.uncordoned') cordons.delete(agent);
  else cordons.set(agent, { reason, actor: event.actor, at: cordons.get(agent)?.at ?? event.at, position: event.position });
}

/** The cordon as a sentence with its actor and reason. */
export function cordonText(agent: string, { reason, actor }: Cordon): string {
  return `agent ${agent} cordoned${actor === undefined ? '' : ` by ${actor.name}`}: ${reason}`;
}
