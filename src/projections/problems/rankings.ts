/**
 * How bad the problems of each service are. The overview needs that of all services to count and order them, but few of their answers.
 * A node keeps the rankings (`kept-views.ts`), so that a request computes only the answers that it lists.
 */

import { groupBy } from '../../base/maps.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { answerOf, type ServiceAnswer } from '../answers/answers.ts';
import { deletedPrimariesOf } from '../answers/deleted-primary.ts';
import { failoverTarget, leadingAddress, primariesOfService } from '../answers/primaries.ts';
import { primaryWaitOf } from '../answers/primary-wait.ts';
import { yieldingText } from '../answers/wildcard-answer.ts';
import { servicesOf } from '../configuration/configuration.ts';
import type { Tier } from '../decision/ranks.ts';
import type { KeptViews } from '../kept-views.ts';
import { isFormerLoadBalancer } from '../kubernetes/cluster-names.ts';
import { isOnlyTemplate } from '../kubernetes/cluster-terms.ts';
import type { Causes } from '../situation/causes.ts';
import { type Service, serviceOf } from '../situation/service.ts';
import type { State } from '../state.ts';
import { failingProblems } from './failing-answers.ts';
import { answerProblems, moveProblems, type ServiceProblem } from './service-problems.ts';
import { onlyRepeatDrains, severities } from './severities.ts';
import { type UnansweredIpv4, unansweredIpv4Of } from './unanswered-ipv4.ts';
import { type UnusableStandbys, unusableStandbysOf } from './unusable-standbys.ts';
import { firstThree } from './words.ts';

export interface Ranking {
  readonly name: string;
  /** Of its worst problem in `severities`; their number if it has none. */
  readonly rank: number;
  readonly isOnlyDrained: boolean;
  /** Whether visitors get a failed server or none. */
  readonly isHarmed: boolean;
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

type Compared = Pick<Causes, 'compared' | 'served'>;

/** The worst first. A problem is critical only while the name is down. */
export function allProblemsOf(state: State, answer: ServiceAnswer, causes?: Compared): readonly ServiceProblem[] {
  const own = ownProblemsOf(state, answer);
  const service = rankOf(own[0]) > severities.indexOf('warning') ? undefined : serviceOf(state, answer.service, causes);
  return withSeverities(own, service).map(({ isOfOutage: _isOfOutage, ...problem }) => problem);
}

function ownProblemsOf(state: State, answer: ServiceAnswer): readonly ServiceProblem[] {
  if (isOnlyTemplate(state, answer.service)) return [];
  const problems = [
    ...failingProblems(state, answer),
    ...clusterNameProblems(state, answer),
    ...answerProblems(state, answer, primaryWaitOf(state, answer)),
    ...moveProblems(state, answer.service),
  ];
  return problems.sort((a, b) => rankOf(a) - rankOf(b));
}

function withSeverities(problems: readonly ServiceProblem[], service: Service | undefined): readonly ServiceProblem[] {
  if (service?.reason === 'reached') return [reachedProblem, ...problems.filter(({ isOfOutage }) => !isOfOutage)];
  if (!isOutage(service)) return problems;
  const ofOutage = problems.filter(({ isOfOutage }) => isOfOutage);
  const critical = (ofOutage.length > 0 ? ofOutage : problems.slice(0, 1)).map((each) => ({ ...each, severity: 'critical' }) as const);
  return [...critical, ...problems.filter((each) => !critical.some(({ text }) => text === each.text))];
}

/** `records-outdated` reports a provider that stays behind. */
const isOutage = (service: Service | undefined): boolean => service?.isDown === true && service.reason !== 'unwritten';

/** Rankings are kept by the state alone, so the results of peers and the records of a provider apply afterwards. */
export function rankingsOf(views: KeptViews, causes: Compared): Rankings {
  const own = views.ofAll(ownRankingsOf);
  if (causes.compared.size === 0 && causes.served === undefined) return own;
  return { ...own, impaired: own.impaired.map((each) => withPeerResults(views, each, causes)).sort(worstFirst) };
}

export function withPeerResults(views: KeptViews, ranking: Ranking, { compared, served }: Compared): Ranking {
  if (!ranking.isHarmed) return ranking;
  const service = serviceOf(views.state, ranking.name, { views, compared, served });
  return { ...ranking, rank: severities.indexOf(isOutage(service) ? 'critical' : 'warning'), isHarmed: isHarmed(service) };
}

const isHarmed = (service: Service | undefined): boolean => isOutage(service) || service?.reason === 'failed';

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
  const own = ownProblemsOf(state, answer);
  const service = rankOf(own[0]) <= severities.indexOf('warning') ? serviceOf(state, name) : undefined;
  const problems = withSeverities(own, service);
  const tiers = answer.candidates.map(({ tier }) => tier);
  return {
    name,
    rank: rankOf(problems[0]),
    isOnlyDrained: onlyRepeatDrains(problems),
    isHarmed: isHarmed(service),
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
