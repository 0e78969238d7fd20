/**
 * Guards the names and records that clients receive. The guard reads the events of a change, so a command, `apply`, a reload and a start
 * meet the same rules. `guard.ts` judges the servers of the names that remain.
 */
import { itemsOnlyIn } from '../../base/lists.ts';
import type { NewEvent } from '../../events/event.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { mayWork } from '../../projections/answers/candidate-tiers.ts';
import type { QueryMix } from '../../projections/clients/query-mix.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { isAtProvider } from '../../projections/configuration/provider-zone.ts';
import { addressRecordSets } from '../../projections/configuration/record-sets.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Command, Rejection } from '../command.ts';
import { firstWithNames } from '../first-with-names.ts';
import { clusterGuard } from '../kubernetes/cluster-guard.ts';
import { configurationWith } from './configuration-with.ts';
import { templateOf } from './derived-domains.ts';
import { hiddenWildcard } from './wildcard-guard.ts';
import { guardedRejection, zoneWarnings } from './zone-warnings.ts';
import { movedNames } from './zones.ts';

/** For a command that is not forced. */
export function nameGuard(command: Command, events: readonly NewEvent[], state: State, recent?: () => QueryMix): Rejection | undefined {
  const [active, next] = [state.configuration, configurationWith(events, state)];
  if (active === undefined || next === undefined || next === active) return clusterGuard(events, state);
  return (
    movedNames(active, next) ??
    lostName(active, next, state) ??
    hiddenWildcard(next, events, state) ??
    guardedRejection(zoneWarnings(command, events, state, recent, next)) ??
    clusterGuard(events, state)
  );
}

/** The names of clusters end with their wildcard, and when a record takes their place. At a provider, the records of a removed name stay. */
function lostName(active: ActiveConfiguration, next: ActiveConfiguration, state: State): Rejection | undefined {
  const changed = itemsOnlyIn(active.configuration.domains, next.configuration.domains).map(({ name }) => name);
  const derived = [...state.discovered].flatMap(([name, { isDerived }]) => (isDerived ? name : []));
  const losses = new Map<string, Rejection>();
  for (const name of [...changed.filter((each) => !state.discovered.has(each)), ...derived]) {
    const lost = isAtProvider(next.configuration, name) ? undefined : lostAnswers(name, state, next);
    if (lost !== undefined) losses.set(name, lost);
  }
  return firstWithNames(losses);
}

/** Clients may still query a name with healthy or unchecked servers, or with failing ones that are answered because the checks may be wrong. */
export function lostAnswers(name: string, state: State, next: ActiveConfiguration): Rejection | undefined {
  const { configuration: active } = state;
  if (active === undefined || active.configuration.guards.min_healthy_servers === 0) return undefined;
  // An alias in its place would have the answer of another name.
  const isDerived = state.discovered.get(name)?.isDerived === true;
  const lost = [name, ...(active.domains.get(name)?.aliases ?? [])].find(
    (each) => !next.domains.has(each) && (isDerived || !next.aliases.has(each)),
  );
  if (lost === undefined) return undefined;
  if (lost === name && [...serversOf(state.registry, name)].some(isOfCluster) && typeof templateOf(next, name) === 'string')
    return undefined;
  const candidates = answerOf(state, name)?.candidates ?? [];
  const healthy = candidates.filter(({ tier }) => tier === 'healthy').length;
  const isUnchecked = candidates.some(({ servers }) => servers.every(mayWork));
  if (!isUnchecked && !candidates.some(({ tier }) => tier === 'healthy' || tier === 'unhealthy')) return undefined;
  const doubt = isUnchecked ? 'has servers that are not checked yet' : 'is answered although its checks fail';
  const use = healthy === 0 ? doubt : `has ${healthy} healthy ${healthy === 1 ? 'server' : 'servers'}`;
  if (addressRecordSets(next.configuration.dns.zones, lost).length > 0) {
    const error = `${lost} ${use}, and would get static records in their place, which no check tries`;
    return { rejected: 'would-empty-service', error, remedy: 'use force with a reason if the addresses of those records work' };
  }
  const error = `${lost} would not exist any more, and ${use}`;
  return { rejected: 'would-empty-service', error, remedy: 'use force with a reason if no client needs it' };
}
