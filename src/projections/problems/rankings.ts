/**
 * How bad the problems of each service are. The overview needs that of all services to count and order them, but few of their answers.
 * A node keeps the rankings (`kept-views.ts`), so that a request computes only the answers that it lists.
 */

import { groupBy } from '../../base/maps.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { answerOf, type ServiceAnswer } from '../answers/answers.ts';
import { activeFallbackOf, shownFamilies, unavailableRegionsOf } from '../answers/client-answers.ts';
import { deletedPrimariesOf } from '../answers/deleted-primary.ts';
import { failoverTarget, leadingAddress, primariesOfService } from '../answers/primaries.ts';
import { primaryWaitOf } from '../answers/primary-wait.ts';
import { yieldingText } from '../answers/wildcard-answer.ts';
import { servicesOf } from '../configuration/configuration.ts';
import type { Tier } from '../decision/ranks.ts';
import type { KeptViews } from '../kept-views.ts';
import { isFormerLoadBalancer } from '../kubernetes/cluster-names.ts';
import { isOnlyTemplate } from '../kubernetes/cluster-terms.ts';
import type { State } from '../state.ts';
import { failingProblems } from './failing-answers.ts';
import { answerProblems, firstThree, moveProblems, type ServiceProblem } from './service-problems.ts';
import { onlyRepeatDrains, severities } from './severities.ts';
import { type UnansweredIpv4, unansweredIpv4Of } from './unanswered-ipv4.ts';
import { type UnusableStandbys, unusableStandbysOf } from './unusable-standbys.ts';

export interface Ranking {
  readonly name: string;
  /** Of its worst problem in `severities`; their number if it has none. */
  readonly rank: number;
  readonly isOnlyDrained: boolean;
  /** For all clients, or those of a region. */
  readonly hasNoAddress: boolean;
  /** Of its addresses, which the metrics count; undefined: an address is in none. */
  readonly tiers: readonly (Tier | undefined)[];
  /** These problems have codes of their own, so they do not count for the rank. */
  readonly unusableStandbys: UnusableStandbys | undefined;
  readonly unansweredIpv4: UnansweredIpv4 | undefined;
  readonly drainedStandby: DrainedStandby | undefined;
}

export interface Rankings {
  /** Of the services that have a problem, the worst first. */
  readonly impaired: readonly Ranking[];
  readonly unusableStandbys: readonly UnusableStandbys[];
  readonly unansweredIpv4: readonly UnansweredIpv4[];
  /** The numbers of the services that have a ranking, and of those among them that only supply settings to clusters. */
  readonly services: number;
  readonly templates: number;
  /** Thrown for the services without a ranking. */
  readonly errors: readonly unknown[];
}

const reachedProblem: ServiceProblem = {
  severity: 'warning',
  text: 'this overwatch does not reach the servers that its clients receive, but its peers do',
};

/** The worst first. `reachedNames`: those of the causes. */
export function allProblemsOf(state: State, answer: ServiceAnswer, reachedNames?: ReadonlySet<string>): readonly ServiceProblem[] {
  if (isOnlyTemplate(state, answer.service)) return [];
  const own = [
    ...failingProblems(state, answer),
    ...clusterNameProblems(state, answer),
    ...answerProblems(state, answer, primaryWaitOf(state, answer)),
    ...moveProblems(state, answer.service),
  ];
  const problems = reachedNames?.has(answer.service) ? [reachedProblem, ...own.filter(({ severity }) => severity !== 'critical')] : own;
  return problems.sort((a, b) => rankOf(a) - rankOf(b));
}

/** Rankings are kept by the state alone, so the results of peers apply afterwards. `reachedNames`: those of the causes. */
export function rankingsOf(views: KeptViews, reachedNames: ReadonlySet<string>): Rankings {
  const own = views.ofAll(ownRankingsOf);
  if (reachedNames.size === 0) return own;
  const reached = [...reachedNames].flatMap((name) => views.of(rankingOf, name) ?? []).map((each) => withPeerResults(each, reachedNames));
  return { ...own, impaired: [...own.impaired.filter(({ name }) => !reachedNames.has(name)), ...reached].sort(worstFirst) };
}

export function withPeerResults(ranking: Ranking, reachedNames: ReadonlySet<string>): Ranking {
  return reachedNames.has(ranking.name) ? { ...ranking, rank: rankOf(reachedProblem), isOnlyDrained: false } : ranking;
}

export const rankOf = (problem: ServiceProblem | undefined) =>
  problem === undefined ? severities.length : severities.indexOf(problem.severity);

function ownRankingsOf(views: KeptViews): Rankings {
  const ofOwnCodes = { unusableStandbys: [] as UnusableStandbys[], unansweredIpv4: [] as UnansweredIpv4[] };
  const own = { impaired: [] as Ranking[], ...ofOwnCodes, services: 0, templates: 0, errors: [] as unknown[] };
  for (const name of servicesOf(views.state.configuration)) {
    try {
      const ranking = views.of(rankingOf, name) as Ranking;
      if (ranking.rank < severities.length) own.impaired.push(ranking);
      if (ranking.unusableStandbys !== undefined) own.unusableStandbys.push(ranking.unusableStandbys);
      if (ranking.unansweredIpv4 !== undefined) own.unansweredIpv4.push(ranking.unansweredIpv4);
      if (isOnlyTemplate(views.state, name)) own.templates += 1;
      own.services += 1;
    } catch (error) {
      own.errors.push(error);
    }
  }
  own.impaired.sort(worstFirst);
  return own;
}

/** Undefined: there is no such service. */
export function rankingOf(state: State, name: string): Ranking | undefined {
  const answer = answerOf(state, name);
  if (answer === undefined) return undefined;
  const problems = allProblemsOf(state, answer);
  const isEmpty = () => shownFamilies(answer).every(([, { tier }]) => tier === undefined) || unavailableRegionsOf(answer).length > 0;
  const hasNoAddress = problems.length > 0 && answer.behind === undefined && activeFallbackOf(answer) === undefined && isEmpty();
  const tiers = answer.candidates.map(({ tier }) => tier);
  return {
    name,
    rank: rankOf(problems[0]),
    isOnlyDrained: onlyRepeatDrains(problems),
    hasNoAddress,
    tiers,
    unusableStandbys: unusableStandbysOf(state, name),
    unansweredIpv4: unansweredIpv4Of(state, answer),
    drainedStandby: problems.length === 0 ? undefined : drainedStandbyOf(answer),
  };
}

export function worstFirst(a: Ranking, b: Ranking): number {
  return a.rank - b.rank || Number(a.isOnlyDrained) - Number(b.isOnlyDrained) || (a.name < b.name ? -1 : 1);
}

export interface DrainedStandby {
  readonly service: string;
  readonly address: string;
  readonly since: number;
}

/** The first server that was taken out of an address family in which one healthy server is left. */
function drainedStandbyOf({ service, candidates }: ServiceAnswer): DrainedStandby | undefined {
  const healthy = groupBy(candidates, ({ tier, family }) => (tier === 'healthy' ? [family] : []));
  for (const { address, family, servers } of candidates) {
    const { administrative = 'up', since = 0 } = servers[0].sources.requested ?? {};
    if (administrative !== 'up' && healthy.get(family)?.length === 1) return { service, address, since };
  }
  return undefined;
}

/** Reports where the answer of a name differs from what the objects of its clusters, or the last choice of a primary, suggest. */
function clusterNameProblems(state: State, answer: ServiceAnswer): readonly ServiceProblem[] {
  const { fromWildcard, candidates } = answer;
  const problems = [...lostPrimaryProblems(state, answer)];
  if (fromWildcard !== undefined) problems.push({ severity: 'notice', text: yieldingText(fromWildcard) });
  if (state.clusterNames.size === 0) return problems;
  const former = candidates.filter(({ servers }) => isFormerLoadBalancer(state, servers[0].server)).map(({ address }) => address);
  if (former.length > 0)
    problems.push({ severity: 'notice', text: `${firstThree(former)} stays until the new address of its cluster passes a check` });
  return problems;
}

/** The command confirms the present primary, so it moves no client. */
function lostPrimaryProblems(state: State, { service, candidates }: ServiceAnswer): readonly ServiceProblem[] {
  const [{ awaited, lost } = {}] = deletedPrimariesOf(state, service);
  if (awaited !== undefined || lost === undefined) return [];
  const primary = leadingAddress(primariesOfService(state, service)[0]);
  const text = `a standby took over because cluster ${lost.cluster} had deleted the primary ${lost.address}; confirm the new primary, or choose another server`;
  if (primary === null || !candidates.some(({ address, tier }) => address === primary && tier === 'healthy'))
    return [{ severity: 'warning', text }];
  return [
    {
      severity: 'warning',
      text,
      command: shellCommand`opengslb failover ${service} --to ${failoverTarget(state, service, primary)} --reason "confirmed"`,
    },
  ];
}
