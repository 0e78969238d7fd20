/**
 * Backends that their agents are draining. A drain lasts until the agent ends it, even if the agent is stale. It also
 * ends when the server is removed or another agent takes the server over.
 */

import { deleteNested } from '../../base/maps.ts';
import type { Mutable } from '../../base/mutable.ts';
import { andCommandCheckFails, commandCheckFails, containerFailures } from '../../events/agents/heartbeats.ts';
import type { EventOf } from '../../events/event.ts';
import { endpointText } from '../servers/endpoint.ts';

export interface AgentDrain {
  readonly agent: string;
  readonly reason: string;
  readonly at: number;
  /** Set while a check with a command fails during a real drain. */
  readonly failingSince?: number | undefined;
  readonly position: number;
}

/** service -> endpoint -> drain. */
export type AgentDrains = ReadonlyMap<string, ReadonlyMap<string, AgentDrain>>;

/** Returns whether the drain of the backend changed. An agent cannot end the drain of another agent. */
export function evolveAgentDrain(
  drains: Mutable<AgentDrains>,
  { type, data, at, position }: EventOf<'drain.started' | 'drain.ended'>,
): boolean {
  const { agent, service, address, port, reason } = data;
  const key = endpointText(address, port);
  const known = drains.get(service)?.get(key);
  if (type === 'drain.ended') return known?.agent === agent && forgetAgentDrain(drains, service, address, port);
  const times = timesAfter(known?.agent === agent ? known : undefined, reason, at);
  drains.getOrInsertComputed(service, () => new Map<string, AgentDrain>()).set(key, { agent, reason, ...times, position });
  return true;
}

/** A drain and a failure each keep their start while the other begins or ends. */
function timesAfter(known: AgentDrain | undefined, reason: string, now: number): Pick<AgentDrain, 'at' | 'failingSince'> {
  if (reason === commandCheckFails) return { at: known?.failingSince ?? known?.at ?? now };
  if (!reason.endsWith(andCommandCheckFails)) return { at: known?.at ?? now };
  const at = known === undefined || known.reason === commandCheckFails ? now : known.at;
  return { at, failingSince: (known && commandFailsSince(known)) ?? now };
}

/** Undefined: no check with a command fails. */
export function commandFailsSince({ reason, at, failingSince }: AgentDrain): number | undefined {
  return reason === commandCheckFails ? at : failingSince;
}

/** Whether nobody has requested the drain: it ends as soon as the container works. */
export function endsWithRecovery({ reason }: AgentDrain): boolean {
  return Object.values(containerFailures).some((beginning) => reason.startsWith(beginning));
}

export function agentDrainOn(drains: AgentDrains, service: string, address: string, port: number): AgentDrain | undefined {
  return drains.get(service)?.get(endpointText(address, port));
}

/** Returns whether a drain was removed. */
export function forgetAgentDrain(drains: Mutable<AgentDrains>, service: string, address: string, port: number): boolean {
  return deleteNested(drains, service, endpointText(address, port));
}

/** Removes all drains of an agent that is no longer trusted. Returns the affected services. */
export function forgetDrainsOf(drains: Mutable<AgentDrains>, agent: string): readonly string[] {
  const services = new Set<string>();
  for (const [service, ofService] of drains)
    for (const [key, drain] of ofService) if (drain.agent === agent && deleteNested(drains, service, key)) services.add(service);
  return [...services];
}
