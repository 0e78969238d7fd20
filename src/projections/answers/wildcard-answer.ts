/**
 * A new name of a cluster hides the wildcard above it, whose servers may have answered it until then. So the name *yields* to that wildcard
 * until it has served (`yielding-names.ts`). For a name that yields, the first row that applies decides. Clients with
 * `allowed_regions` may be unable to use the servers of the wildcard, so the rows after the first apply to each view:
 *
 *     the name                                     the wildcard           answer
 *     answers a healthy server                     any                    its own
 *     any other                                    has a healthy server   that of the wildcard
 *     has a server that passes, such as a spare    any other              its own
 *     any other                                    has a fallback         that of the wildcard
 *     any other                                    answers no address     its own
 */

import { wildcardsAbove } from '../configuration/wildcards.ts';
import { evidenceOf } from '../decision/condition.ts';
import type { Tier } from '../decision/ranks.ts';
import type { State } from '../state.ts';
import type { Candidate } from './candidate-tiers.ts';

/** The part of a `ServiceAnswer` that the first row reads. */
interface ComparedAnswer {
  readonly candidates: readonly Candidate[];
  readonly canaries?: readonly string[];
}

/** Returns the wildcard that would answer a name of a cluster without its objects. Undefined for other names, or without servers there. */
export function servingWildcardOf({ configuration: active, registry, discovered }: State, name: string): string | undefined {
  if (active === undefined || !discovered.get(name)?.isDerived) return undefined;
  for (const wildcard of wildcardsAbove(name)) {
    const service = active.aliases.get(wildcard) ?? wildcard;
    if (wildcard === name || !active.domains.has(service)) continue;
    if (registry.has(service)) return service;
    if (!active.derived.has(service)) return undefined;
  }
  return undefined;
}

export function answersHealthyServer({ canaries, candidates }: ComparedAnswer): boolean {
  return canaries !== undefined || candidates.some(({ answers, tier }) => answers && tier === 'healthy');
}

/** Implements the table above, from its second row on. `tiers`: those that the wildcard answers in this view, one for each family. */
export function prefersWildcard(own: readonly Candidate[], tiers: readonly (Tier | undefined)[]): boolean {
  if (tiers.includes('healthy')) return true;
  return tiers.some(Boolean) && !own.some(({ answers, servers }) => answers && evidenceOf(servers[0].condition) === 'working');
}

/** For explanations, problems and the events of objects. */
export function yieldingText(wildcard: string): string {
  return `clients receive the servers of ${wildcard} until a load balancer of the name is healthy and has a weight`;
}
