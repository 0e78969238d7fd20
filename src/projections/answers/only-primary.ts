/** Applies `decision/only-primary.ts` to the candidates of a name with `failback: manual`. */

import { fallbackPolicyOf } from '../configuration/configuration.ts';
import { isUsable } from '../decision/contest.ts';
import { olderRulesOf } from '../decision/older-rules.ts';
import { answeredIn } from '../decision/only-primary.ts';
import { ranks } from '../decision/ranks.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { families } from './address-family.ts';
import { type Candidate, failoverMemoryOf, type ServiceContext } from './candidate-tiers.ts';
import { contestOf } from './contest.ts';
import { awaitedPrimaryOf } from './deleted-primary.ts';
import type { FamilyGroup } from './family-groups.ts';

type Groups = readonly FamilyGroup<Candidate>[];

export function withOnlyPrimary({ state, active, domain }: ServiceContext, groups: Groups, allowed: readonly string[] | undefined): Groups {
  const memory = hasOnePrimary(domain) ? failoverMemoryOf(state, domain.name, allowed) : undefined;
  if (memory === undefined || olderRulesOf(state).answersStandbys) return groups;
  const awaited = awaitedPrimaryOf(state, domain.name, allowed);
  const primaries = groups.flatMap(({ candidates }) => candidates.filter(({ address, family }) => address === memory.primary[family]));
  if (awaited === undefined && primaries.every(isUsable) && families.every((family) => memory.takeoverSince[family] === null))
    return groups;
  const working = new Set(primaries.filter(isUsable).map(({ family }) => family));
  const returnsUnhealthy = ['last_healthy', 'all'].includes(fallbackPolicyOf(active.configuration, domain));
  return groups.map((group) => {
    const { candidates } = group;
    const answered = answeredIn(contestOf(state, { domain, candidates, allowed }), memory, { working, returnsUnhealthy });
    if (answered === undefined) return group;
    const addresses = new Set(answered.map(({ address }) => address));
    return { ...group, candidates: candidates.map((each) => marked(each, addresses.has(each.address))) };
  });
}

function marked(candidate: Candidate, answers: boolean): Candidate {
  if (candidate.answers === answers) return candidate;
  const tier = answers && candidate.tier === undefined ? { tier: 'unhealthy' as const, tierRank: ranks.failed } : {};
  return { ...candidate, ...tier, answers, isDecidedByPrimary: true };
}
