/**
 * Selects the servers of a service among which Traefik balances, by the rules of DNS answers (`projections/answers/candidate-tiers.ts`): only the first
 * tier that is not empty gets requests. So a drain of all servers does not empty a service. Traefik connects to a port, not to an address, so
 * each server has its own tier here, and both address families are one group. A container that is starting or unhealthy gets no requests,
 * also as the only one: Traefik can say 503, which DNS cannot.
 *
 *     routing_algorithm  servers of the tier                               weights
 *     failover           those that DNS answers first; else the first one  theirs
 *     round-robin        all                                               equal
 *     any other          all                                               theirs
 */

import { isUnreadyContainer } from '../../../projections/agents/container-servers.ts';
import { familyOf } from '../../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { Candidate, EvaluatedServer } from '../../../projections/answers/candidate-tiers.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

export interface BalancedServer {
  readonly server: Server;
  /** A whole number, at least 0; undefined: all servers have the same weight. */
  readonly weight: number | undefined;
}

interface Entry extends EvaluatedServer {
  readonly candidate: Candidate;
}

/** `mayUse`: excludes servers before the tier is selected. */
export function balancedServers(state: State, answer: ServiceAnswer, mayUse: (server: Server) => boolean): readonly BalancedServer[] {
  const isUsed = ({ server, tier }: Entry) => mayUse(server) && (tier === 'healthy' || !isUnreadyContainer(state, server));
  const entries = answer.candidates.flatMap((candidate) =>
    candidate.servers.map((evaluated): Entry => ({ ...evaluated, candidate })).filter(isUsed),
  );
  const best = entries.reduce((least, { rank }) => Math.min(least, rank), Number.POSITIVE_INFINITY);
  const ofTier = entries.filter(({ tier, rank }) => tier !== undefined && rank === best);
  const used = answer.algorithm === 'failover' ? primariesOf(answer, ofTier) : ofTier;
  const weights = used.map(weightOf);
  const isEven = answer.algorithm === 'round-robin' || weights.every((weight) => weight === weights[0]);
  return used.map(({ server }, index) => ({ server, weight: isEven ? undefined : weights[index] }));
}

/** The weight of the address applies to its port with the lowest weight, and in proportion to the others. */
function weightOf({ weight, candidate }: Entry): number {
  const lowest = Math.min(...candidate.servers.map((evaluated) => evaluated.weight));
  return weight === 0 || lowest === 0 ? weight : Math.max(1, Math.round((weight * candidate.weight) / lowest));
}

function primariesOf({ families }: ServiceAnswer, entries: readonly Entry[]): readonly Entry[] {
  const primaries = new Set(Object.values(families).flatMap((family) => family?.answerSet.variants.map(({ addresses }) => addresses[0])));
  const first = entries.find(({ server }) => primaries.has(server.address));
  if (first === undefined) return entries.slice(0, 1);
  // The other family may have its primary on another host.
  const family = familyOf(first.server.address);
  return entries.filter(({ server }) => primaries.has(server.address) && familyOf(server.address) === family);
}
