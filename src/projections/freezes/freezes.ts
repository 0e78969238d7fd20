/**
 * Freezes, and what this node holds because of them. A freeze is the same on all overwatches; the held statuses are those that each of
 * them had observed. `update-holds.ts` decides which servers are held.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import type { Actor, DataOf, EventOf } from '../../events/event.ts';
import { remainingTenths, type WeightReductions } from '../agents/weight-reduction.ts';
import { type ActiveConfiguration, servicesOf } from '../configuration/configuration.ts';
import { type DiscoveredDomains, derivedFrom, namesDerivedFrom } from '../configuration/discovered-domains.ts';
import { type Deadlines, type MutableDeadlines, setDeadline } from '../deadlines.ts';
import { type Health, healthOf } from '../health/health.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { Server } from '../servers/registry.ts';
import { allServices } from '../traffic-moves/traffic-moves.ts';

export type Freeze = Readonly<DataOf<'freeze.started'>> & {
  readonly actor?: Actor | undefined;
  readonly at: number;
  readonly position: number;
};

/** service, or `allServices` -> its freeze. */
export type Freezes = ReadonlyMap<string, Freeze>;

/** All that observations contribute to the place of a server in an answer. */
export interface Hold {
  readonly status: (typeof healthStatuses)[number];
  readonly decidedBy: (typeof statusSources)[number];
  readonly since: number;
  readonly causes: readonly number[];
  /** See `family-failures.ts`. */
  readonly confirmed: boolean;
  /** See `weight-reduction.ts`. */
  readonly tenths: number;
}

export interface ServiceHolds {
  /** When the service was frozen on this node, and by which event. A longer freeze that replaces that one changes neither. */
  readonly at: number;
  readonly position: number;
  /** By endpoint. */
  readonly servers: ReadonlyMap<string, Hold>;
}

export interface MutableServiceHolds extends ServiceHolds {
  readonly servers: Map<string, Hold>;
}

/** service -> its holds. Exactly the frozen services have an entry. */
export type Holds = ReadonlyMap<string, ServiceHolds>;
export type MutableHolds = Map<string, MutableServiceHolds>;

/** The part of the state that freezes use. */
interface FreezeState {
  readonly at: number;
  readonly configuration: ActiveConfiguration | undefined;
  readonly discovered: DiscoveredDomains;
  readonly deadlines: Deadlines;
  readonly health: Health;
  readonly weightReductions: WeightReductions;
  readonly freezes: Freezes;
  readonly holds: Holds;
}

interface MutableFreezeState extends FreezeState {
  readonly deadlines: MutableDeadlines;
  readonly freezes: Mutable<Freezes>;
}

export function evolveFreezes(state: MutableFreezeState, event: EventOf<'freeze.started' | 'freeze.ended'>): readonly string[] {
  const scope = event.data.service ?? allServices;
  if (event.type === 'freeze.ended' || event.data.until <= state.at) return endFreeze(state, scope);
  const { data, actor, at, position } = event;
  state.freezes.set(scope, { ...data, ...(actor && { actor }), at, position });
  setDeadline(state.deadlines, 'freeze-expires', scope, data.until);
  return servicesInScope(state, scope);
}

/** Also for the deadline of its expiry. */
export function endFreeze(state: MutableFreezeState, scope: string): readonly string[] {
  setDeadline(state.deadlines, 'freeze-expires', scope, null);
  return state.freezes.delete(scope) ? servicesInScope(state, scope) : [];
}

/** A wildcard includes the names of clusters that are derived from it. */
export function servicesInScope(state: Pick<FreezeState, 'configuration' | 'discovered'>, scope: string = allServices): readonly string[] {
  return scope === allServices ? [...servicesOf(state.configuration)] : [scope, ...namesDerivedFrom(state.discovered, scope)];
}

/** The narrowest one that includes the service. */
export function freezeOf({ freezes, discovered }: Pick<FreezeState, 'freezes' | 'discovered'>, service: string): Freeze | undefined {
  if (freezes.size === 0) return undefined;
  return freezes.get(service) ?? freezes.get(derivedFrom(discovered, service) ?? allServices) ?? freezes.get(allServices);
}

export const scopeText = (scope: string = allServices): string => (scope === allServices ? 'all services' : scope);

export function holdOn({ holds }: Pick<FreezeState, 'holds'>, { service, address, port }: Server): Hold | undefined {
  return holds.get(service)?.servers.get(endpointText(address, port));
}

/** A view in which real health decides. */
export function withoutHolds<S extends FreezeState>(state: S): S {
  return state.holds.size === 0 ? state : { ...state, holds: new Map() };
}

/** What the signals of its agent leave of the weight of a server. */
export function tenthsOf(state: FreezeState, server: Server): number {
  return holdOn(state, server)?.tenths ?? remainingTenths(state.weightReductions, server.agent);
}

/** Whether the server itself has failed, and not only its address family. */
export function isFailureConfirmed(state: FreezeState, server: Server): boolean {
  return (holdOn(state, server) ?? healthOf(state.health, server.service, server.address, server.port))?.confirmed === true;
}

/**
 * The time at which the slow start and the failback delay of a server that is healthy `since` have stopped; undefined: they run. Those of a
 * server that was added or returned during the freeze do, because a person wants it in the answers.
 */
export function pausedAt({ holds }: Pick<FreezeState, 'holds'>, service: string, since: number): number | undefined {
  const at = holds.get(service)?.at;
  return at !== undefined && since <= at ? at : undefined;
}
