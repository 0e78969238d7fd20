/**
 * Computes the DNS answers from the state: for every service the ordered candidates and the answer sets. `candidate-tiers.ts` decides which
 * addresses may answer, and `routing/route.ts` selects regions and servers among them. DNS, the REST API, explain and replay all use this
 * result, so they always agree.
 */

import { answerAddressesMax } from '../../base/values/vocabulary.ts';
import type { RoutingAlgorithm } from '../../events/settings/domains.ts';
import { addedServersOf } from '../agents/added-servers.ts';
import { type ClientView, clientViewsOf } from '../clients/client-views.ts';
import { type ClientRegions, clientRegionsOf } from '../clients/geo-mappings.ts';
import { fallbackPolicyOf, ttlSecondsOf } from '../configuration/configuration.ts';
import { hidesFailure } from '../decision/condition.ts';
import type { Tier } from '../decision/ranks.ts';
import { isCompleteTemplate } from '../kubernetes/cluster-terms.ts';
import { nodataSet, type Route } from '../routing/answer-variants.ts';
import { routeService } from '../routing/route.ts';
import type { ViewPlan } from '../routing/routed-service.ts';
import { assessServers } from '../servers/condition.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { movesOf } from '../traffic-moves/traffic-moves.ts';
import { type Family, families } from './address-family.ts';
import { type Candidate, type CandidateContext, candidatesByFamily } from './candidate-tiers.ts';
import { withOnlyPrimary } from './contest.ts';
import { failoverMemoryOf, fallbacksOf } from './fallback.ts';
import { type FamilyGroup, familyGroupsOf, type GroupContext, type GroupedView, plansOf } from './family-groups.ts';
import { withRespondingServers } from './responding-servers.ts';
import { cnameUseOf, mayBeCname, withFallback } from './service-cnames.ts';
import { answersHealthyServer, prefersWildcard, servingWildcardOf } from './wildcard-answer.ts';

/** The answer of a service for one address family. */
export interface FamilyAnswer extends Route {
  /** The tier that is answered; undefined: none, the response is SERVFAIL, NODATA or the `fallback_cname`. */
  readonly tier: Tier | undefined;
  /** Answers for clients that have another view than the default one; omitted if there are none. */
  readonly views?: readonly FamilyView[];
}

export interface FamilyView extends ClientView {
  readonly answer: FamilyAnswer;
}

export interface ServiceAnswer {
  readonly service: string;
  readonly ttlSeconds: number;
  readonly algorithm: RoutingAlgorithm;
  /**
   * By family. Undefined: NODATA, because the service has servers but none of this family. A service without servers has both
   * families with empty answer sets: SERVFAIL, because the answer is not known yet.
   */
  readonly families: Readonly<Record<Family, FamilyAnswer | undefined>>;
  /** In failover order: regions as the domain lists them, then servers as the configuration file lists them, then the others. */
  readonly candidates: readonly Candidate[];
  /** The wildcard that DNS answers with instead: this answer is for its reverse proxies only. */
  readonly behind?: string;
  /** The wildcard whose answer this is, while none of the candidates answers: `wildcard-answer.ts`. */
  readonly fromWildcard?: string;
  /** Set if and only if the answer depends on the client. */
  readonly clientRegions?: ClientRegions;
  /** Set if the configuration permits a CNAME: whether every query gets one at present. Both families are defined then. */
  readonly cname?: 'always' | 'possible';
  /** Set if a shift gives all clients to healthy servers of weight 0, whose tier is `draining`: their addresses. */
  readonly canaries?: readonly string[];
  /** Set on the empty answer that DNS publishes while the node may not know all servers yet. */
  readonly isIncomplete?: true;
  /** Set on an answer that DNS publishes with a short TTL: `doubt.ts`. */
  readonly isDoubted?: true;
}

const noAnswer: FamilyAnswer = { tier: undefined, answerSet: { variants: [], selection: 'sequence' } };
/** The type exists at the name, but no server of this family can be answered. */
export const nodataAnswer: FamilyAnswer = { tier: undefined, answerSet: nodataSet };

/** The answer of a service; undefined if the configuration does not contain it. */
export function answerOf(state: State, service: string): ServiceAnswer | undefined {
  const own = ownAnswerOf(state, service);
  if (own === undefined || !state.discovered.get(service)?.yields || answersHealthyServer(own)) return own;
  const name = servingWildcardOf(state, service);
  const wildcard = name === undefined ? undefined : answerOf(state, name);
  if (wildcard === undefined || wildcard.behind !== undefined) return own;
  const { fromWildcard = wildcard.service, canaries, ...answer } = wildcard;
  const yieldsFor = (candidates: readonly Candidate[], client?: string): boolean => {
    const tiers = families.map((family) => answerForClients(wildcard, family, client).tier);
    return prefersWildcard(candidates, canaries !== undefined && tiers.some(Boolean) ? ['healthy'] : tiers);
  };
  if (!yieldsFor(own.candidates)) return own;
  const { views = [] } = own.families.A ?? own.families.AAAA ?? {};
  const keeping = views.filter(({ clients, allowed }) => !yieldsFor(candidatesWithin(state, service, allowed), clients[0]));
  const withOwnViews = (family: Family): FamilyAnswer | undefined => {
    const ofWildcard = wildcard.families[family];
    if (keeping.length === 0 || (ofWildcard ?? own.families[family]) === undefined) return ofWildcard;
    const others = (ofWildcard?.views ?? []).flatMap((view) => {
      const clients = view.clients.filter((client) => !keeping.some((each) => each.clients.includes(client)));
      return clients.length === 0 ? [] : { ...view, clients };
    });
    const kept = keeping.map((view) => ({ ...view, answer: answerForClients(own, family, view.clients[0]) }));
    return { ...(ofWildcard ?? nodataAnswer), views: [...kept, ...others] };
  };
  return {
    ...answer,
    service,
    fromWildcard,
    families: { A: withOwnViews('A'), AAAA: withOwnViews('AAAA') },
    candidates: own.candidates.map((each) => ({ ...each, answers: false })),
    ...(keeping.length > 0 && { clientRegions: clientRegionsOf(state) }),
  };
}

/** `client`: their region; undefined: they have the default view. */
function answerForClients({ families: byFamily }: ServiceAnswer, family: Family, client: string | undefined): FamilyAnswer {
  const answer = byFamily[family] ?? nodataAnswer;
  return answer.views?.find(({ clients }) => client !== undefined && clients.includes(client))?.answer ?? answer;
}

function ownAnswerOf(state: State, service: string): ServiceAnswer | undefined {
  const context = contextOf(state, service);
  if (context === undefined) return undefined;
  const { active, domain } = context;
  const groups = answeringGroups(context);
  const grouped = viewsFor(context, groups);
  const plans = plansOf(grouped, movesOf(state, service));
  const views = grouped.map((view, at) => ({
    clients: view.clients,
    allowed: view.allowed,
    answers: familyAnswers(
      context,
      groups,
      view,
      plans.map((plan) => plan[at] as ViewPlan),
    ),
  }));
  const { answers } = views.shift() as (typeof views)[number];
  const withViews = (family: Family): FamilyAnswer | undefined => {
    const answer = answers[family];
    if (answer === undefined || views.length === 0) return answer;
    return { ...answer, views: views.map(({ clients, allowed, answers }) => ({ clients, allowed, answer: answers[family] ?? noAnswer })) };
  };
  const all = { A: withViews('A'), AAAA: withViews('AAAA') };
  const usesClient = families.some((family) => {
    const { regionAnswerSets, views, answerSet } = all[family] ?? noAnswer;
    return regionAnswerSets !== undefined || views !== undefined || answerSet.selection === 'client';
  });
  const canaries = soleCanariesOf(plans.flat(), all);
  return {
    service,
    ttlSeconds: ttlSecondsOf(active.configuration, domain),
    algorithm: domain.routing_algorithm,
    families: all,
    candidates: candidatesIn(groups),
    ...(domain.behind !== undefined && { behind: domain.behind }),
    ...(mayBeCname(context) && { cname: cnameUseOf(all) }),
    ...(canaries !== undefined && { canaries }),
    ...(usesClient && { clientRegions: clientRegionsOf(state) }),
  };
}

function soleCanariesOf(plans: readonly ViewPlan[], byFamily: ServiceAnswer['families']): readonly string[] | undefined {
  const targets = plans.flatMap(({ shift }) => (shift?.share ? shift.target : []));
  const canaries = new Set(targets.flatMap(({ address, fullWeight }) => (fullWeight === 0 ? address : [])));
  if (canaries.size === 0) return undefined;
  const ofViews = Object.values(byFamily).flatMap((own) =>
    own === undefined ? [] : [own, ...(own.views ?? []).map(({ answer }) => answer)],
  );
  const variants = ofViews.flatMap((own) => [own, ...(own.regionAnswerSets ?? [])]).flatMap(({ answerSet }) => answerSet.variants);
  return variants.every(({ addresses }) => addresses.every((address) => canaries.has(address))) ? [...canaries] : undefined;
}

interface ServiceContext extends CandidateContext, GroupContext {
  readonly state: State;
}

function contextOf(state: State, service: string): ServiceContext | undefined {
  const active = state.configuration;
  const domain = active?.domains.get(service);
  if (active === undefined || domain === undefined) return undefined;
  const inRegions = [...serversOf(state.registry, service)].filter((server) => domain.regions.includes(server.region));
  const added = addedServersOf(state, service, inRegions);
  return { state, now: state.at, active, domain, added, frozen: state.frozenServices.get(service) };
}

/** The candidates for the clients of a view, by their tiers alone; none if the service does not exist. */
export function candidatesWithin(state: State, service: string, allowed: ClientView['allowed']): readonly Candidate[] {
  return candidatesIn(groupsWithin(state, service, allowed));
}

/** Returns the same candidates in the groups that routing receives. */
export function groupsWithin(state: State, service: string, allowed: ClientView['allowed']): readonly FamilyGroup<Candidate>[] {
  const context = contextOf(state, service);
  return context === undefined ? [] : groupsFor(context, allowed);
}

/** Returns the groups that routing receives for each view. The default view is the first. */
export function groupedViewsOf(state: State, service: string): readonly GroupedView<Candidate>[] {
  const context = contextOf(state, service);
  return context === undefined ? [] : viewsFor(context, answeringGroups(context));
}

function viewsFor(context: ServiceContext, unrestricted: readonly FamilyGroup<Candidate>[]): readonly GroupedView<Candidate>[] {
  return clientViewsOf(context.active, context.domain).map(({ clients, allowed }) => ({
    clients,
    allowed,
    groups: allowed === undefined ? unrestricted : answeringGroups(context, allowed),
  }));
}

function answeringGroups(context: ServiceContext, allowed?: readonly string[]): readonly FamilyGroup<Candidate>[] {
  return withOnlyPrimary(context.state, context, groupsFor(context, allowed), allowed);
}

function candidatesIn(groups: readonly FamilyGroup<Candidate>[]): readonly Candidate[] {
  return groups.length === 1 ? (groups[0] as FamilyGroup<Candidate>).candidates : groups.flatMap(({ candidates }) => candidates);
}

/** Without `allowed`, all regions are allowed. An address is excluded if any of its servers is in a region that is not allowed. */
function groupsFor(context: ServiceContext, allowed?: readonly string[]): readonly FamilyGroup<Candidate>[] {
  const { state, active, domain } = context;
  const { servers } = context.added;
  const excluded = allowed && new Set(servers.filter(({ region }) => !allowed.includes(region)).map(({ address }) => address));
  const received = excluded === undefined ? servers : servers.filter(({ address }) => !excluded.has(address));
  const ofService = state.failoverStates.get(domain.name);
  const memory = failoverMemoryOf(ofService, allowed);
  const fallbackOf = fallbacksOf(active, domain, { allowed, ofView: memory, ofService, isNew: !state.changedAt.has(domain.name) });
  const assessed = assessServers(state, context, received, allowed);
  const candidates = candidatesByFamily(context, withRespondingServers(state, domain, assessed, fallbackOf), assessed);
  return familyGroupsOf(context, candidates, memory?.primary);
}

/** The `unrestricted` candidates decide which record types exist at the name. `plans`: those of the view, from `plansOf`. */
function familyAnswers(
  context: ServiceContext,
  unrestricted: readonly FamilyGroup<Candidate>[],
  { allowed, groups }: GroupedView<Candidate>,
  plans: readonly ViewPlan[],
): ServiceAnswer['families'] {
  const { active, domain } = context;
  const [all, candidates] = [candidatesIn(unrestricted), candidatesIn(groups)];
  const routes = plans.map(routeService);
  const isNodata = candidates.some(({ answers }) => answers) || fallbackPolicyOf(active.configuration, domain) === 'nodata';
  const familyAnswer = (family: Family): FamilyAnswer | undefined => {
    if (all.length === 0) return isCompleteTemplate(context.state, domain.name) ? nodataAnswer : noAnswer;
    if (!all.some((candidate) => candidate.family === family) && !mayBeCname(context)) return undefined;
    const ofFamily = candidates.filter((candidate) => candidate.family === family);
    const route = (routes.at(family === 'A' ? 0 : -1) as (typeof routes)[number])(family);
    const isAnswered = [route, ...(route.regionAnswerSets ?? [])].some(({ answerSet }) => answerSet.variants.length > 0);
    // The target of a shift is answered with weight 0 too.
    if (isAnswered)
      return {
        tier: (ofFamily.find(({ answers }) => answers) ?? candidates.find(({ answers, cname }) => answers && cname))?.tier ?? 'healthy',
        ...route,
      };
    return isNodata || (ofFamily.length === 0 && candidates.length > 0) ? nodataAnswer : { tier: undefined, ...route };
  };
  // The region of a `fallback_cname` is unknown, so clients with `allowed_regions` do not get that name.
  return withFallback({ A: familyAnswer('A'), AAAA: familyAnswer('AAAA') }, allowed === undefined ? domain.fallback_cname : undefined);
}

/** How many addresses are available if `answers: all` exceeds the limit of one answer; otherwise undefined. */
export function answeringBeyondLimit({ families: byFamily, candidates }: ServiceAnswer, family: Family): number | undefined {
  const [variant] = byFamily[family]?.answerSet.variants ?? [];
  const answering = candidates.filter((candidate) => candidate.family === family && candidate.answers).length;
  return variant?.addresses.length === answerAddressesMax && answering > answerAddressesMax ? answering : undefined;
}

/** Whether the service has servers of the family, healthy or not; true if that is unknown. */
export function hasServersOf(answer: ServiceAnswer | undefined, family: Family): boolean {
  return answer === undefined || answer.families[family] !== undefined;
}

/** Whether health checks of the address fail, and only an `up` override or a freeze keeps it healthy. */
export function isFailing({ servers }: Candidate): boolean {
  return servers.some(({ condition }) => hidesFailure(condition));
}

/** Whether any address of the service is healthy. */
export function hasHealthyServer(answer: ServiceAnswer): boolean {
  if (answer.fromWildcard !== undefined) return families.some((family) => answer.families[family]?.tier === 'healthy');
  return answer.canaries !== undefined || answer.candidates.some((candidate) => candidate.tier === 'healthy');
}
