/**
 * A new name of a cluster hides the wildcard above it, whose servers may have answered it until then. So the name *yields* to that wildcard
 * until it has served (`yielding-names.ts`). For a name that yields, the first row that applies decides:
 *
 *     the name                                     the wildcard           answer
 *     answers a healthy server                     any                    its own
 *     any other                                    has a healthy server   that of the wildcard
 *     has a working server, such as of weight 0    any other              its own
 *     any other                                    has a fallback         that of the wildcard
 *     any other                                    answers no address     its own
 */

import { wildcardsAbove } from '../configuration/wildcards.ts';
import { summaryOf } from '../decision/condition.ts';
import type { Tier } from '../decision/ranks.ts';
import type { State } from '../state.ts';
import type { Family } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';

/** The part of a `ServiceAnswer` that the table reads. */
interface ComparedAnswer {
  readonly families: Readonly<Record<Family, { readonly tier: Tier | undefined } | undefined>>;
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

/** Implements the table above, from its second row on. */
export function prefersWildcard(own: ComparedAnswer, wildcard: ComparedAnswer): boolean {
  const tiers = Object.values(wildcard.families).flatMap((family) => family?.tier ?? []);
  if (wildcard.canaries !== undefined || tiers.includes('healthy')) return true;
  return tiers.length > 0 && !own.candidates.some(({ answers, servers }) => answers && summaryOf(servers[0].condition) === 'working');
}

/** For explanations, problems and the events of objects. */
export function yieldingText(wildcard: string): string {
  return `clients receive the servers of ${wildcard} until a load balancer of the name is healthy and has a weight`;
}
