/**
 * Freezes, and the observations that they preserve. A freeze is the same on all overwatches, but each one preserves what it had observed.
 * `update-frozen.ts` decides which servers are frozen. The code says *frozen*, because *held* is the word for outliers. Only the stored
 * section `holds` of a checkpoint and the public fields of a status keep the older word.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import type { Actor, DataOf, EventOf } from '../../events/event.ts';
import { remainingTenths, type WeightReductions } from '../agents/weight-reduction.ts';
import { type ActiveConfiguration, servicesOf } from '../configuration/configuration.ts';
import { type DiscoveredDomains, derivedFrom, namesDerivedFrom } from '../configuration/discovered-domains.ts';
import { type Deadlines, type MutableDeadlines, setDeadline } from '../deadlines.ts';
import type { Operational } from '../decision/condition.ts';
import { type Health, healthOf } from '../health/health.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { Server } from '../servers/registry.ts';
import type { Observation } from '../servers/sources.ts';
import { allServices } from '../traffic-moves/traffic-moves.ts';

export type Freeze = Readonly<DataOf<'freeze.started'>> & {
  readonly actor?: Actor | undefined;
  readonly at: number;
  readonly position: number;
};

/** service, or `allServices` -> its freeze. */
export type Freezes = ReadonlyMap<string, Freeze>;

/**
 * All that observations contribute to the place of a server in an answer. Checkpoints and digests contain this form, so it keeps the words
 * of a status. Only `frozenServerOf` and `frozenObservationOf` use those words.
 */
export interface FrozenServer {
  readonly status: (typeof healthStatuses)[number];
  readonly decidedBy: (typeof statusSources)[number];
  readonly since: number;
  readonly causes: readonly number[];
  /** See `family-failures.ts`. */
  readonly confirmed: boolean;
  /** See `weight-reduction.ts`. */
  readonly tenths: number;
}

export interface FrozenService {
  /** When the service was frozen on this node, and by which event. A longer freeze that replaces that one changes neither. */
  readonly at: number;
  readonly position: number;
  /** By endpoint. */
  readonly servers: ReadonlyMap<string, FrozenServer>;
}

export interface MutableFrozenService extends FrozenService {
  readonly servers: Map<string, FrozenServer>;
}

/** service -> its frozen servers. Exactly the frozen services have an entry. */
export type FrozenServices = ReadonlyMap<string, FrozenService>;
export type MutableFrozenServices = Map<string, MutableFrozenService>;

/** The part of the state that freezes use. */
interface FreezeState {
  readonly at: number;
  readonly configuration: ActiveConfiguration | undefined;
  readonly discovered: DiscoveredDomains;
  readonly deadlines: Deadlines;
  readonly health: Health;
  readonly weightReductions: WeightReductions;
  readonly freezes: Freezes;
  readonly frozenServices: FrozenServices;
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

/** The deadline of its expiry ends a freeze in the same way. */
export function endFreeze(state: MutableFreezeState, scope: string): readonly string[] {
  setDeadline(state.deadlines, 'freeze-expires', scope, null);
  return state.freezes.delete(scope) ? servicesInScope(state, scope) : [];
}

/** A wildcard includes the names of clusters that are derived from it. */
export function servicesInScope(state: Pick<FreezeState, 'configuration' | 'discovered'>, scope: string = allServices): readonly string[] {
  return scope === allServices ? [...servicesOf(state.configuration)] : [scope, ...namesDerivedFrom(state.discovered, scope)];
}

/** Returns the narrowest freeze that includes the service. */
export function freezeOf({ freezes, discovered }: Pick<FreezeState, 'freezes' | 'discovered'>, service: string): Freeze | undefined {
  if (freezes.size === 0) return undefined;
  return freezes.get(service) ?? freezes.get(derivedFrom(discovered, service) ?? allServices) ?? freezes.get(allServices);
}

export const scopeText = (scope: string = allServices): string => (scope === allServices ? 'all names' : scope);

export function frozenOn(
  { frozenServices }: Pick<FreezeState, 'frozenServices'>,
  { service, address, port }: Server,
): FrozenServer | undefined {
  return frozenServices.get(service)?.servers.get(endpointText(address, port));
}

const storedStatuses: Readonly<Record<Operational, FrozenServer['status']>> = {
  working: 'healthy',
  failing: 'unhealthy',
  'self-failed': 'unhealthy',
  conflicting: 'unhealthy',
  stale: 'stale',
  unchecked: 'unknown',
};

export function frozenServerOf(state: FreezeState, server: Server, { operational, source, since, causes }: Observation): FrozenServer {
  const [confirmed, tenths] = [isFailureConfirmed(state, server), tenthsOf(state, server)];
  return { status: storedStatuses[operational], decidedBy: source, since, causes: [...causes], confirmed, tenths };
}

/** Returns the observation that a freeze preserves for the server. The start of the freeze is one of its causes. */
export function frozenObservationOf(state: Pick<FreezeState, 'frozenServices'>, server: Server): Observation | undefined {
  const frozen = frozenOn(state, server);
  if (frozen === undefined) return undefined;
  const causes = [...frozen.causes, state.frozenServices.get(server.service)?.position as number].sort((a, b) => a - b);
  return { operational: operationalOf(frozen), source: frozen.decidedBy, since: frozen.since, causes };
}

function operationalOf({ status, decidedBy }: FrozenServer): Operational {
  if (status === 'unknown') return 'unchecked';
  if (status === 'stale') return 'stale';
  if (status !== 'unhealthy') return 'working';
  if (decidedBy === 'validation') return 'failing';
  return decidedBy === 'agent-claim' ? 'self-failed' : 'conflicting';
}

/** Returns a copy of the state in which the present observations decide. */
export function unfrozen<S extends FreezeState>(state: S): S {
  return state.frozenServices.size === 0 ? state : { ...state, frozenServices: new Map() };
}

/** What the signals of its agent leave of the weight of a server. */
export function tenthsOf(state: FreezeState, server: Server): number {
  return frozenOn(state, server)?.tenths ?? remainingTenths(state.weightReductions, server.agent);
}

/** Whether the server itself has failed, and not only its address family. */
export function isFailureConfirmed(state: FreezeState, server: Server): boolean {
  return (frozenOn(state, server) ?? healthOf(state.health, server.service, server.address, server.port))?.confirmed === true;
}

/**
 * A freeze pauses the slow start and the failback delay of a server that has worked `since` that time. Returns when the pause began, or
 * undefined if the timers run. They run for a server that was added or returned during the freeze, because a person wants it answered.
 */
export function pausedAt(frozen: FrozenService | undefined, since: number): number | undefined {
  return frozen !== undefined && since <= frozen.at ? frozen.at : undefined;
}
