/** Reads the values from which `decision/primary.ts` and `decision/only-primary.ts` decide, and runs both for each group of families. */

import { memoize } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { viewKey } from '../clients/client-views.ts';
import { type ActiveConfiguration, fallbackPolicyOf, fileOrderIn } from '../configuration/configuration.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { summaryOf } from '../decision/condition.ts';
import {
  type ByFamily,
  type Contender,
  type Contest,
  type Inheritance,
  isUnchecked,
  isUsable,
  ofFamily,
  type PrimaryMemory,
} from '../decision/contest.ts';
import { answeredIn } from '../decision/only-primary.ts';
import { next, noMemory, type Step } from '../decision/primary.ts';
import { ranks } from '../decision/ranks.ts';
import { checkIntervalMsOf, isValidationEnabled, thresholdsOf } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { hasPeerVotes } from '../health/peer-votes.ts';
import type { Entry } from '../intent/intent.ts';
import { chosenPrimaryEntry, latestPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import { readFlags } from '../servers/read-sources.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { failureOf, type Port, proofOf } from '../servers/takeover-evidence.ts';
import type { State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { type Family, families, familyOf } from './address-family.ts';
import type { Candidate, CandidateContext, EvaluatedServer, View } from './candidate-tiers.ts';
import { awaitedPrimaryOf, isAtPlace } from './deleted-primary.ts';
import { failoverMemoryOf } from './fallback.ts';
import { areFamiliesIndependent, type FamilyGroup } from './family-groups.ts';

/** The step that decides each family. It is the same for both, unless the families are independent. */
export function stepsOf(state: State, view: View, before: PrimaryMemory = noMemory, choice?: PrimaryMemory['primary']): ByFamily<Step> {
  const contest = contestOf(state, view);
  const alone = (family: Family) =>
    next(before, { ...contest, families: [family], contenders: ofFamily(contest.contenders, family) }, choice);
  if (areFamiliesIndependent((state.configuration as ActiveConfiguration).configuration, view.domain))
    return { A: alone('A'), AAAA: alone('AAAA') };
  const step = next(before, contest, choice);
  return { A: step, AAAA: step };
}

export function contestOf(state: State, view: View): Contest {
  const { domain, allowed } = view;
  const deleted = awaitedPrimaryOf(state, domain.name, allowed);
  return {
    now: state.at,
    families,
    contenders: contendersOf(state, view),
    regions: domain.regions,
    failback: domain.failback === 'manual' ? 'manual' : durationMs(domain.failback_delay),
    isBetweenRegions: domain.failover_between === 'regions',
    frozenAt: state.frozenServices.get(domain.name)?.at,
    deleted: deleted && { address: deleted.address, family: familyOf(deleted.address) },
    inheritance: inheritanceOf(state, view),
  };
}

function contendersOf(state: State, { domain, candidates, allowed }: View): readonly Contender[] {
  const deleted = awaitedPrimaryOf(state, domain.name, allowed);
  const followsUnresolved = unresolvedTest(state, domain, allowed ?? domain.regions);
  const unchecked = candidates.some(({ leftAtShare }) => leftAtShare !== undefined) ? uncheckedRegionsOf(state, domain) : undefined;
  const checks = {
    now: state.at,
    areEnabled: isValidationEnabled(state.configuration),
    hasPeerVotes: hasPeerVotes(state, domain.name),
  };
  return candidates.map((candidate) => {
    const { address, family, regions, tier, tierRank, answers, since, fullWeight, leftAtShare, servers } = candidate;
    const ports = servers.map((each) => portOf(state, each));
    const worst = ports[0] as Port;
    const { server, health } = worst;
    return {
      address,
      family,
      regions,
      tier,
      tierRank,
      answers,
      since,
      fullWeight,
      leftAtShare,
      servers,
      registeredAt: server.registeredAt,
      isSelfRegistered: server.source === 'agent',
      hasOnlyFailed: health?.lastOkAt === null,
      followsUnresolved: followsUnresolved(server),
      mayReachShare: leftAtShare !== undefined && regions.some((region) => unchecked?.has(region)),
      replacesDeleted: deleted !== undefined && isAtPlace(candidate, deleted, domain),
      waitMs: takeoverMsOf(state, server),
      failure: failureOf(worst, checks),
      proof: proofOf(ports, tier === 'healthy'),
    };
  });
}

function portOf({ health, liveness }: State, { server, sources, condition }: EvaluatedServer): Port {
  const { service, address, port, agent = '' } = server;
  return { server, sources, condition, health: healthOf(health, service, address, port), liveness: liveness.get(agent) };
}

function uncheckedRegionsOf(state: State, { name }: Domain): ReadonlySet<string> {
  const unchecked = [...serversOf(state.registry, name)].filter((server) => summaryOf(readFlags(state, server)) === 'unchecked');
  return new Set(unchecked.map(({ region }) => region));
}

/** The returned function finds whether a server with a DNS name that was never resolved precedes the given server in the configuration. */
function unresolvedTest({ configuration, dnsNames }: State, domain: Domain, allowed: readonly string[]): (server: Server) => boolean {
  const active = configuration as ActiveConfiguration;
  const unresolved = (active.named.get(domain.name) ?? []).filter(
    (named) => !dnsNames.has(named.dns_name) && allowed.includes(named.region),
  );
  if (unresolved.length === 0) return () => false;
  const fileOrderOf = fileOrderIn(active, domain.name);
  const regionOf = ({ region }: Pick<Server, 'region'>) => domain.regions.indexOf(region);
  return (server) =>
    unresolved.some((named) => {
      if (regionOf(named) !== regionOf(server)) return regionOf(named) >= 0 && regionOf(named) < regionOf(server);
      return (fileOrderOf({ ...named, address: named.dns_name }) as number) < (fileOrderOf(server) ?? Number.MAX_SAFE_INTEGER);
    });
}

/** Each update of a name reads its entries, so they are parsed only once. */
const parsedValue = memoize((entry: Entry) => valueOfPrimary(entry));

function inheritanceOf({ failoverStates, discovered, intent }: State, { domain, allowed }: View): Inheritance {
  const own = latestPrimaryEntry(intent, domain.name);
  const wildcard = derivedFrom(discovered, domain.name);
  const ofWildcard = wildcard === undefined ? undefined : chosenPrimaryEntry(intent, wildcard);
  const region = ofWildcard && ofWildcard.change.version > (own?.change.version ?? '') ? parsedValue(ofWildcard)?.region : undefined;
  return {
    ofOtherClients: allowed && failoverStates.get(domain.name)?.primary,
    region: domain.regions.find((each) => each === region && (allowed?.includes(each) ?? true)),
    lastChosen: own && parsedValue(own)?.primaries.find((each) => viewKey(each.allowed) === viewKey(allowed)),
  };
}

export const takeoverMsMin = 60_000;

/** The wait lasts as many checks as a recovery needs, if that is longer than the minimum. */
export function takeoverMsOf(state: State, server: Server): number {
  return Math.max(takeoverMsMin, (thresholdsOf(state.configuration, server).success + 2) * checkIntervalMsOf(state, server));
}

type Groups = readonly FamilyGroup<Candidate>[];

/** Applies `decision/only-primary.ts` to the candidates of a name with `failback: manual`. */
export function withOnlyPrimary(
  state: State,
  { active, domain }: CandidateContext,
  groups: Groups,
  allowed: readonly string[] | undefined,
): Groups {
  const memory = hasOnePrimary(domain) ? failoverMemoryOf(state.failoverStates.get(domain.name), allowed) : undefined;
  if (memory === undefined) return groups;
  const awaited = awaitedPrimaryOf(state, domain.name, allowed);
  const primaries = groups.flatMap(({ candidates }) => candidates.filter(({ address, family }) => address === memory.primary[family]));
  // IPv4 leads in routing, so an unchecked standby would take the clients of a primary that has only IPv6.
  const isLed = memory.primary.A === null && groups[0]?.candidates.some(isUnchecked);
  const isWaiting = families.some((family) => memory.takeoverSince[family] !== null);
  if (awaited === undefined && primaries.every(isUsable) && !isWaiting && !isLed) return groups;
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
