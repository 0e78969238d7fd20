/** Reads the values from which `decision/primary.ts` decides, and runs that machine for each group of address families. */
import { memoize } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { viewKey } from '../clients/client-views.ts';
import { type ActiveConfiguration, fileOrderIn } from '../configuration/configuration.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { type ByFamily, type Contender, type Contest, type Inheritance, ofFamily, type PrimaryMemory } from '../decision/contest.ts';
import { olderRulesOf } from '../decision/older-rules.ts';
import { next, noMemory, type Step } from '../decision/primary.ts';
import { healthOf } from '../health/health.ts';
import type { Entry } from '../intent/intent.ts';
import { chosenPrimaryEntry, latestPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { failureOf, proofOf, takeoverMsOf } from '../servers/takeover-evidence.ts';
import type { State } from '../state.ts';
import { type Family, families, familyOf } from './address-family.ts';
import type { View } from './candidate-tiers.ts';
import { awaitedPrimaryOf, isAtPlace } from './deleted-primary.ts';
import { areFamiliesIndependent } from './family-groups.ts';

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
    frozenAt: state.holds.get(domain.name)?.at,
    deleted: deleted && { address: deleted.address, family: familyOf(deleted.address) },
    inheritance: inheritanceOf(state, view),
    olderRules: olderRulesOf(state),
  };
}

function contendersOf(state: State, { domain, candidates, allowed }: View): readonly Contender[] {
  const deleted = awaitedPrimaryOf(state, domain.name, allowed);
  const followsUnresolved = unresolvedTest(state, domain, allowed ?? domain.regions);
  const unchecked = candidates.some(({ leftAtShare }) => leftAtShare !== undefined) ? uncheckedRegionsOf(state, domain) : undefined;
  return candidates.map((candidate) => {
    const { address, family, regions, tier, tierRank, answers, since, fullWeight, leftAtShare, servers } = candidate;
    const [{ server }] = servers;
    const health = healthOf(state.health, server.service, address, server.port);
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
      failure: failureOf(state, servers[0], health),
      proof: proofOf(state, servers, tier === 'healthy'),
    };
  });
}

function uncheckedRegionsOf(state: State, { name }: Domain): ReadonlySet<string> {
  const unchecked = [...serversOf(state.registry, name)].filter((server) => effectiveStatusOf(state, server).status === 'unknown');
  return new Set(unchecked.map(({ region }) => region));
}

/** The test finds whether the configuration lists a server before the given one whose DNS name was never resolved. */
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

/** Each update of a name reads its entries. */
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
