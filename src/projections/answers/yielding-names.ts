/**
 * Remembers which names of clusters yield to their wildcard (`wildcard-answer.ts`):
 *
 *     the name                            yields
 *     is new                              yes
 *     has the weight 0 in all clusters    yes: the objects decide that, so all overwatches agree, and it takes a move back
 *     answers a healthy server            no
 *     fails, drains, or is out of sight   as before: no check shows that the servers of the wildcard still have the application
 *
 * Without health checks nothing proves a name, so it always yields.
 */

import { matchesAny } from '../configuration/wildcards.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { MutableState, State } from '../state.ts';
import { answerOf } from './answers.ts';
import { answersHealthyServer } from './wildcard-answer.ts';

/** Implements the table above. Call it after the failover state is updated. */
export function updateYielding(state: MutableState, service: string): void {
  const known = state.discovered.get(service);
  if (!known?.isDerived) return;
  const { yields, ...domain } = known;
  const hasPassed = ({ address, port }: Server) => (healthOf(state.health, service, address, port)?.lastOkAt ?? null) !== null;
  const weighted = [...serversOf(state.registry, service)].filter(({ weight }) => weight > 0);
  // A name that moves to another wildcard is added again, with its servers.
  if (weighted.length === 0 || (domain.position === state.position && !weighted.some(hasPassed))) {
    state.discovered.set(service, { ...domain, yields: true });
  } else if (yields && isValidationEnabled(state.configuration) && weighted.some(hasPassed)) {
    const answer = answerOf(state, service);
    if (answer !== undefined && answersHealthyServer(answer)) state.discovered.set(service, domain);
  }
}

/** Adds the names whose answers may follow those of these services, and records the time for them. */
export function withYieldingNames(state: MutableState, services: readonly string[]): readonly string[] {
  if (state.clusterNames.size === 0 || services.length === 0) return services;
  const names = yieldingNamesOf(state, services);
  for (const name of names) state.changedAt.set(name, state.at);
  return names.length === 0 ? services : [...new Set([...services, ...names])];
}

/** The names that may have the answer of one of these services. */
export function yieldingNamesOf(state: State, services: readonly string[]): readonly string[] {
  const wildcards = state.clusterNames.size === 0 ? [] : services.flatMap((service) => wildcardsServedBy(state, service));
  const names: string[] = [];
  for (const [name, { yields }] of wildcards.length === 0 ? [] : state.discovered) {
    if (yields && matchesAny(name, wildcards) && state.configuration?.domains.has(name)) names.push(name);
  }
  return names;
}

function wildcardsServedBy({ configuration, registry, emptiedAt, at }: State, service: string): readonly string[] {
  if (!registry.has(service) && emptiedAt.get(service) !== at) return [];
  return [service, ...(configuration?.domains.get(service)?.aliases ?? [])].filter((name) => name.startsWith('*'));
}
