/**
 * Determines the primary of a failover service with `failback: manual` or `delay`. `failover-state.ts` remembers the primary.
 * With `manual`, `only-primary.ts` keeps the other servers out of the answers.
 */

import { isAtLeast } from '../../base/compatibility/versions.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { DataOf } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { type ActiveConfiguration, fileOrderIn } from '../configuration/configuration.ts';
import { earliest } from '../deadlines.ts';
import { pausedAt } from '../freezes/freezes.ts';
import { regionsWithIpv4 } from '../routing/available-regions.ts';
import { effectiveStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { MutableState, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import {
  hasArrivedWith,
  inAddressOrder,
  isAwaited,
  type PrimaryGroup,
  type PrimaryMemory,
  waitForAbsent,
  withInheritedPrimary,
} from './absent-primary.ts';
import { type Family, families, otherFamily } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';
import { endDeletedPrimaries, waitForDeleted } from './deleted-primary.ts';
import { ranks } from './fallback.ts';
import { areFamiliesIndependent } from './family-groups.ts';
import { isUnchecked, isUsable } from './primary-choice.ts';
import { takeoverMsMin, takeoverMsOf, takesOverAtOnce } from './takeover.ts';

/** Whether a recovered server may have to wait before it answers again. */
export function delaysFailback({ routing_algorithm: algorithm, failback }: Domain): boolean {
  return algorithm === 'failover' && failback !== 'auto';
}

/** The next update applies the choice: `primary-choice.ts`. */
export function evolveChosenPrimary(state: MutableState, { service, primaries }: DataOf<'primary.chosen'>): readonly string[] {
  const known = state.failoverStates.get(service);
  if (known === undefined) return [];
  endDeletedPrimaries(state, service, primaries);
  const waitMs = [...serversOf(state.registry, service)].reduce((most, each) => Math.max(most, takeoverMsOf(state, each)), takeoverMsMin);
  state.failoverStates.set(service, { ...known, choice: { primaries, until: state.at + waitMs } });
  return [service];
}

type Decisions = Readonly<Record<Family, PrimaryDecision>>;

const noMemory: PrimaryMemory = { primary: { A: null, AAAA: null }, takeoverSince: { A: null, AAAA: null } };

/** `allowed`: the regions of the view; undefined: all. */
export function determinePrimaries(
  state: State,
  all: readonly Candidate[],
  domain: Domain,
  before: PrimaryMemory | undefined,
  allowed: readonly string[] | undefined,
): Decisions {
  if (!delaysFailback(domain)) return { A: noPrimary, AAAA: noPrimary };
  const ofFamilies = (...own: readonly Family[]): Decisions => {
    const group = { domain, families: own, candidates: all.filter(({ family }) => own.includes(family)), allowed };
    if (!hasOnePrimary(domain)) return determineGroup(state, group, before ?? noMemory);
    const ordered = inAddressOrder(state, group);
    const deleted = waitForDeleted(state, ordered, before ?? noMemory, (candidates) => eligibleAmong(candidates, domain));
    const memory = deleted
      ? { ...(before ?? noMemory), primary: deleted.primary }
      : withInheritedPrimary(state, ordered, before ?? noMemory);
    const wait = deleted ? deleted.wait : waitForAbsent(state, group, memory);
    // A name that gets `failback: manual` while it is answered keeps its server.
    const isNew = own.every((family) => memory.primary[family] === null && memory.takeoverSince[family] === null);
    if (wait === undefined) return determineGroup(state, isNew ? group : ordered, memory);
    return { A: { primary: memory.primary.A, ...wait }, AAAA: { primary: memory.primary.AAAA, ...wait } };
  };
  const areIndependent = areFamiliesIndependent((state.configuration as ActiveConfiguration).configuration, domain);
  return areIndependent ? { A: ofFamilies('A').A, AAAA: ofFamilies('AAAA').AAAA } : ofFamilies(...families);
}

/**
 * The primaries of both families are in one region. The leading addresses of the regions compete for it (`routing/available-regions.ts`),
 * and the other family gets its primary in the region of the winner.
 */
function determineGroup(state: State, { domain, candidates, allowed = domain.regions }: PrimaryGroup, before: PrimaryMemory): Decisions {
  const ofFamily = (family: Family) => candidates.filter((candidate) => candidate.family === family);
  const within = (among: readonly Candidate[], family: Family) =>
    determinePrimary(state, among, domain, { primary: before.primary[family], takeoverSince: before.takeoverSince[family] }, allowed);
  const withIpv4 = regionsWithIpv4(candidates);
  const orderOf = ({ regions: [region = ''] }: Candidate) => domain.regions.indexOf(region);
  const leading = candidates.filter(({ family, regions }) => family === 'A' || !regions.some((region) => withIpv4.has(region)));
  const isIpv4Out = !leading.some(isUsable) && candidates.some(isUsable);
  const remembered = families.flatMap((family) => candidates.find(({ address }) => address === before.primary[family]) ?? []);
  // A primary whose region has no IPv6 still competes, or the first IPv6 address would replace it without a wait.
  const lacksIpv6 = isAtLeast(state.version, '0.4') && !ofFamily('AAAA').some((each) => sharesRegion(each, remembered[0]));
  const withoutIpv4 = [...(lacksIpv6 ? remembered.slice(0, 1) : []), ...ofFamily('AAAA')];
  const inRegionOrder = (all: Candidate[]) => all.sort((one, other) => orderOf(one) - orderOf(other));
  // The first primary waits for IPv4 addresses without a check, or the check of IPv6 that ends first would select the region.
  const unchecked = remembered.length === 0 && isAtLeast(state.version, '0.4') ? ofFamily('A').filter(isUnchecked) : [];
  const whileOut = unchecked.length === 0 ? withoutIpv4 : inRegionOrder([...withoutIpv4, ...unchecked]);
  const competing = isIpv4Out ? whileOut : inRegionOrder(leading);
  const primary = remembered.find((each) => competing.includes(each)) ?? competing.find((each) => sharesRegion(each, remembered[0]));
  const takeoverSince = before.takeoverSince[(primary ?? competing[0])?.family ?? 'A'];
  const decision = determinePrimary(state, competing, domain, { primary: primary?.address, takeoverSince }, allowed);
  const winner = competing.find(({ address }) => address === decision.primary);
  const family = (winner ?? competing[0])?.family ?? 'A';
  const other = otherFamily(family);
  const following = within(
    ofFamily(other).filter((each) => sharesRegion(each, winner)),
    other,
  );
  if (family === 'A') return { A: decision, AAAA: following };
  // An IPv4 primary that was removed as stale may return, and its region is still the primary.
  const isAbsent =
    hasOnePrimary(domain) && isAtLeast(state.version, '0.4') && !candidates.some(({ address }) => address === before.primary.A);
  const awaited = isAbsent && decision.primary === before.primary.AAAA ? before.primary.A : null;
  return { A: { ...following, primary: following.primary ?? awaited }, AAAA: decision };
}

function sharesRegion({ regions }: Candidate, other: Candidate | undefined): boolean {
  return regions.some((region) => other?.regions.includes(region));
}

interface PrimaryDecision {
  readonly primary: string | null;
  readonly takeoverSince: number | null;
  readonly dueAt: number | null;
}

const noPrimary: PrimaryDecision = { primary: null, takeoverSince: null, dueAt: null };

/**
 * Determines the primary of a failover service. The table depends on observations and not on which check ended first, so overwatches with
 * the same observations agree.
 *
 *     primary                                        first healthy server   new primary
 *     healthy                                        any                    by `failback`, see below
 *     any, with `failover_between: regions`          its region has one     that one, then by `failback`
 *     any                                            none                   unchanged
 *     none yet, an earlier DNS name has no address   any                    none yet; with `manual`, after the wait the first healthy server
 *     its region or an earlier one lacks checks      any                    the first healthy server, after the wait
 *     none yet, and no earlier server is awaited     any                    the first healthy server
 *     not healthy, or that earlier server            any                    the first healthy server, at once or after a wait: `takeover.ts`
 */
function determinePrimary(
  state: State,
  candidates: readonly Candidate[],
  domain: Domain,
  before: { readonly primary: string | null | undefined; readonly takeoverSince: number | null | undefined },
  allowed: readonly string[],
): PrimaryDecision {
  const healthy = eligibleAmong(candidates, domain);
  const primary = candidates.find(({ address }) => address === before.primary);
  const kept = primary && (healthy.includes(primary) ? primary : successorInRegion(primary, healthy, domain));
  if (kept !== undefined) return { ...failBack(state, kept, healthy, domain), takeoverSince: null };
  const unchanged = { ...noPrimary, primary: primary?.address ?? null };
  const [first] = healthy;
  if (first === undefined) return unchanged;
  const awaitsName = primary === undefined && followsUnresolvedName(state, domain, first, allowed);
  if (awaitsName && !hasOnePrimary(domain)) return unchanged;
  const earlier = candidates.slice(0, candidates.indexOf(first));
  const expected = primary ?? earlier.find((each) => isAwaited(state, each, healthy));
  const takeoverSince = before.takeoverSince ?? state.at;
  const dueAt = takeoverSince + takeoverMsOf(state, (expected ?? first).servers[0].server);
  const isAtOnce = expected === undefined ? !awaitsName : takesOverAtOnce(state, first, expected);
  const awaitsRegion = mayReachShare(state, domain, primary === undefined ? earlier : [primary].filter(({ tier }) => tier === 'healthy'));
  if ((isAtOnce && !awaitsRegion) || dueAt <= state.at) return { ...noPrimary, primary: first.address };
  return { ...unchanged, takeoverSince, dueAt };
}

/**
 * With `manual`, only the primary is answered. So without a healthy server, one that the fallback selects because it still responds counts
 * as healthy here. Otherwise clients would stay with a dead primary.
 */
function eligibleAmong(candidates: readonly Candidate[], domain: Domain): readonly Candidate[] {
  const usable = candidates.filter(isUsable);
  if (usable.length > 0 || !hasOnePrimary(domain)) return usable;
  return candidates.filter(({ answers, tierRank }) => answers && (tierRank === ranks.unready || tierRank === ranks.notFound));
}

/** Whether the region of one of the candidates is below `min_healthy_share`, but has unchecked servers, which may lift it. Releases before 0.4 did not wait. */
function mayReachShare(state: State, { name }: Domain, candidates: readonly Candidate[]): boolean {
  const left = new Set(candidates.flatMap(({ leftAtShare, regions }) => (leftAtShare === undefined ? [] : regions)));
  if (left.size === 0 || !isAtLeast(state.version, '0.4')) return false;
  return [...serversOf(state.registry, name)].some((each) => left.has(each.region) && effectiveStatusOf(state, each).status === 'unknown');
}

/** Between regions, the primary only stands for its region. So another server there replaces it at once, and no client moves. */
function successorInRegion(primary: Candidate, healthy: readonly Candidate[], domain: Domain): Candidate | undefined {
  return domain.failover_between === 'regions' ? healthy.find((candidate) => sharesRegion(candidate, primary)) : undefined;
}

/** Whether the configuration lists a server before this one whose DNS name was never resolved. */
function followsUnresolvedName(
  { configuration, dnsNames }: State,
  domain: Domain,
  { servers: [{ server }] }: Candidate,
  allowed: readonly string[],
): boolean {
  const active = configuration as ActiveConfiguration;
  const unresolved = (active.named.get(domain.name) ?? []).filter(
    (named) => !dnsNames.has(named.dns_name) && allowed.includes(named.region),
  );
  if (unresolved.length === 0) return false;
  const fileOrderOf = fileOrderIn(active, domain.name);
  const regionOf = ({ region }: Pick<Server, 'region'>) => domain.regions.indexOf(region);
  const fileOrder = fileOrderOf(server) ?? Number.MAX_SAFE_INTEGER;
  return unresolved.some((named) => {
    const regionsBefore = regionOf(server) - regionOf(named);
    const order = fileOrderOf({ ...named, address: named.dns_name }) as number;
    return regionOf(named) >= 0 && (regionsBefore > 0 || (regionsBefore === 0 && order < fileOrder));
  });
}

/** Whether a takeover waits, which a check may end although no status changes. */
export function awaitsCheck({ failoverStates }: State, service: string): boolean {
  const failoverState = failoverStates.get(service);
  if (failoverState === undefined) return false;
  return [failoverState, ...(failoverState.views ?? [])].some(({ takeoverSince: { A, AAAA } }) => A !== null || AAAA !== null);
}

/**
 * Selects between a healthy primary and the healthy servers before it in order.
 *
 *     before it              failback  new primary
 *     none                   any       unchanged
 *     some                   manual    unchanged, until it fails, drains or is overridden
 *     some, long enough      delay     the first of those
 *     some, not long enough  delay     unchanged; due when the earliest of them is
 *
 * The delay is for servers that recover, so one that an agent added together with the primary need not wait.
 */
export function failBack(
  state: State,
  primary: Candidate,
  healthy: readonly Candidate[],
  domain: Domain,
): Pick<PrimaryDecision, 'primary' | 'dueAt'> {
  if (domain.failback === 'manual') return { primary: primary.address, dueAt: null };
  const delayMs = durationMs(domain.failback_delay);
  const isPaused = ({ since }: Candidate) => since + delayMs > (pausedAt(state, domain.name, since) ?? Number.POSITIVE_INFINITY);
  const better = healthy.slice(0, healthy.indexOf(primary)).filter((candidate) => !isPaused(candidate));
  const next = better.find((each) => each.since + delayMs <= state.at || hasArrivedWith(state, each, primary));
  if (next === undefined) return { primary: primary.address, dueAt: earliest(better.map(({ since }) => since + delayMs)) };
  const others = better.slice(0, better.indexOf(next));
  return { primary: next.address, dueAt: earliest(others.map(({ since }) => since + delayMs)) };
}
