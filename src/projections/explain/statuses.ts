/** The status of a server in words, and the report of its agent that this status overrules. */

import { runSteps, type Steps } from '../../base/steps.ts';
import type { claimedStatuses } from '../../base/values/vocabulary.ts';
import { commandCheckFails } from '../../events/agents/heartbeats.ts';
import { agentDrainOn } from '../agents/agent-drains.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { claimOn } from '../agents/claims.ts';
import { servicesInScope } from '../freezes/freezes.ts';
import { effectiveStatusOf, observedStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { EffectiveStatus } from '../servers/status.ts';
import type { State } from '../state.ts';

const sources: Readonly<Record<EffectiveStatus['decidedBy'], string | undefined>> = {
  'human-override': 'a human override',
  'tool-override': 'a tool override',
  'agent-drain': 'its agent',
  validation: 'health checks',
  // Their reasons name the source.
  'region-drain': undefined,
  'address-drain': undefined,
  cordon: undefined,
  liveness: undefined,
  'agent-claim': undefined,
  registration: undefined,
  nothing: undefined,
};

/** Such as `unhealthy by health checks: connection refused`. It has no brackets, because reasons may have some. */
export function statusText({
  status,
  decidedBy,
  reason,
  origin,
}: Pick<EffectiveStatus, 'status' | 'decidedBy' | 'reason' | 'origin'>): string {
  const source = sources[decidedBy];
  const text = source === undefined ? `${status}, ${reason}` : `${status} by ${source}${reason === 'passing' ? '' : `: ${reason}`}`;
  return origin === undefined ? text : `${text}, set with ${origin}`;
}

export interface OverruledClaim {
  readonly claim: (typeof claimedStatuses)[number];
  readonly since: number;
  readonly position: number;
  /** One sentence without a full stop. */
  readonly text: string;
}

/**
 *     the agent of the server    status of the server                    overruled
 *     is stale, or there is none any                                     no: there is no claim
 *     reports a status           the same                                no
 *     reports a status           another, by an override or by checks    yes
 *     reports a status           another, by any other source            no: the agent or its whole region is concerned
 */
export function overruledClaimOf(state: State, server: Server, { status, decidedBy }: EffectiveStatus): OverruledClaim | undefined {
  const { agent, service, address, port } = server;
  if (agent === undefined || staleSinceOf(state.liveness, agent) !== null) return undefined;
  if (decidedBy !== 'validation' && !decidedBy.endsWith('override')) return undefined;
  const [drain, reported] = [agentDrainOn(state.agentDrains, service, address, port), claimOn(state.claims, server)];
  const found: Omit<OverruledClaim, 'text'> | undefined =
    drain?.agent === agent
      ? { claim: drain.reason === commandCheckFails ? 'unhealthy' : 'draining', since: drain.at, position: drain.position }
      : reported && { claim: reported.healthy ? 'healthy' : 'unhealthy', since: reported.since, position: reported.position };
  if (found === undefined || found.claim === status) return undefined;
  const takes = decidedBy === 'validation' ? 'take' : 'takes';
  return { ...found, text: `agent ${agent} reports it ${found.claim}, but ${sources[decidedBy]} ${takes} precedence` };
}

export interface MaskedServer {
  readonly server: Server;
  /** What answers use. */
  readonly held: EffectiveStatus['status'];
  readonly observed: EffectiveStatus;
}

/** The servers whose status would be another one without a freeze. `scope`: a service; undefined: all. */
export function maskedByFreezeIn(state: State, scope: string | undefined): readonly MaskedServer[] {
  return runSteps(maskedByFreezeInSteps(state, scope));
}

export function* maskedByFreezeInSteps(state: State, scope: string | undefined): Steps<readonly MaskedServer[]> {
  const found: MaskedServer[] = [];
  for (const service of servicesInScope(state, scope)) {
    for (const server of serversOf(state.registry, service)) {
      const { status, heldBack } = effectiveStatusOf(state, server);
      if (heldBack !== undefined) found.push({ server, held: status, observed: observedStatusOf(state, server) });
    }
    yield;
  }
  return found;
}
