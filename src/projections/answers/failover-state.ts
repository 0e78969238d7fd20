/**
 * Updates the failover state: the addresses that were healthy last, the primary of a failover service, and the time of
 * the next change without an event. Services whose domain needs none of this have no failover state.
 */

import { durationMs } from '../../base/values/duration.ts';
import type { DataOf } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import { clientViewsOf, viewKey } from '../clients/client-views.ts';
import { type ActiveConfiguration, fallbackPolicyOf, fileOrderIn } from '../configuration/configuration.ts';
import { setDeadline } from '../deadlines.ts';
import { pausedAt } from '../freezes/freezes.ts';
import { checkSettingsOf, thresholdsOf } from '../health/check-settings.ts';
import { type BackendHealth, healthOf } from '../health/health.ts';
import { regionsWithIpv4 } from '../routing/available-regions.ts';
import { observedStatusOf } from '../servers/effective-status.ts';
import { type Server, serversOf, sizeOf } from '../servers/registry.ts';
import { nextStepAt, rampMsOf } from '../servers/slow-start.ts';
import type { FailoverMemory, FailoverState, MutableState, State, StoppedAddress } from '../state.ts';
import { type Family, families, otherFamily } from './address-family.ts';
import { candidatesWithin, type ServiceAnswer } from './answers.ts';
import { type Candidate, failoverMemoryOf } from './candidate-tiers.ts';
import { answeredPart, returnsDrained } from './drained-fallback.ts';
import { areFamiliesIndependent } from './family-groups.ts';
import { applyChoice, isUsable } from './primary-choice.ts';
import { excludesStopped, stoppedAddresses } from './safe-to-stop.ts';

/**
 * Updates the failover state of a service to the current time of the state. Must be called after every change that may
 * affect its answer.
 */
export function updateFailoverState(state: MutableState, service: string): void {
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined || !needsFailoverState(state, domain)) {
    if (state.failoverStates.delete(service)) setDeadline(state.deadlines, 'answer-due', service, null);
    return;
  }
  const all = candidatesWithin(state, service, undefined);
  const listsStopped = excludesStopped(state) && returnsLastHealthy(state, domain);
  const stopped = listsStopped ? stoppedAddresses(state, all, state.failoverStates.get(service)?.stopped) : [];
  const active = state.configuration as ActiveConfiguration;
  const pending = state.failoverStates.get(service)?.choice;
  const chosen = pending !== undefined && pending.until > state.at && delaysFailback(domain) ? pending.primaries : [];
  const waiting: ViewPrimaries[] = [];
  const updated = (candidates: readonly Candidate[], allowed?: readonly string[]): ReturnType<typeof rememberedFrom> => {
    const before = failoverMemoryOf(state, service, allowed);
    const ofView = chosen.find((view) => viewKey(view.allowed) === viewKey(allowed));
    const applied = before && ofView && applyChoice(before, ofView, candidates, areFamiliesIndependent(active.configuration, domain));
    if (applied?.waiting !== undefined) waiting.push(applied.waiting);
    return rememberedFrom(state, domain, { candidates, stopped }, applied?.memory ?? before, allowed);
  };
  const own = updated(all);
  const restricted = clientViewsOf(active, domain).flatMap(({ allowed }) =>
    allowed === undefined ? [] : [{ allowed, ...updated(candidatesWithin(state, service, allowed), allowed) }],
  );
  const choice = pending !== undefined && waiting.length > 0 ? { primaries: waiting, until: pending.until } : undefined;
  const dueAt = earliest([...[own, ...restricted].map((each) => each.dueAt), choice?.until ?? null]);
  const views = restricted.map(({ dueAt: _due, ...view }) => view);
  const lists = { ...(views.length > 0 && { views }), ...(stopped.length > 0 && { stopped }) };
  state.failoverStates.set(service, { ...own, ...lists, ...(choice !== undefined && { choice }), dueAt });
  setDeadline(state.deadlines, 'answer-due', service, dueAt);
}

/** The next update applies the choice: `primary-choice.ts`. */
export function evolveChosenPrimary(state: MutableState, { service, primaries }: DataOf<'primary.chosen'>): readonly string[] {
  const known = state.failoverStates.get(service);
  if (known === undefined) return [];
  const waitMs = [...serversOf(state.registry, service)].reduce((most, each) => Math.max(most, takeoverMsOf(state, each)), takeoverMsMin);
  state.failoverStates.set(service, { ...known, choice: { primaries, until: state.at + waitMs } });
  return [service];
}

/** Above so many servers, the last healthy addresses follow events about single servers after a delay. */
const deferredFrom = { servers: 16, delayMs: 100 } as const;

/**
 * An update reads all servers of the service, so one for each of thousands of events would block the node. Returns whether it was left
 * to a deadline instead. No log of a release has `prove_checks`, so each keeps its digests.
 */
export function deferFailoverState(state: MutableState, service: string): boolean {
  const { configuration: active, failoverStates, registry } = state;
  const [known, domain] = [failoverStates.get(service), active?.domains.get(service)];
  if (known === undefined || domain === undefined || active?.configuration.guards.prove_checks !== true) return false;
  if (sizeOf(registry.get(service)) <= deferredFrom.servers || delaysFailback(domain) || rampMsOf(domain) > 0) return false;
  const dueAt = known.dueAt ?? state.at + deferredFrom.delayMs;
  failoverStates.set(service, { ...known, dueAt });
  setDeadline(state.deadlines, 'answer-due', service, dueAt);
  return true;
}

interface Candidates extends Pick<ServiceAnswer, 'candidates'> {
  readonly stopped: readonly StoppedAddress[];
}

/** `answer`: for clients that may receive all of these candidates, which are in the `allowed` regions. */
function rememberedFrom(
  state: State,
  domain: Domain,
  answer: Candidates,
  before: FailoverMemory | undefined,
  allowed: readonly string[] = domain.regions,
): FailoverMemory & Pick<FailoverState, 'dueAt'> {
  const results = determinePrimaries(state, answer.candidates, domain, before, allowed);
  return {
    lastHealthy: { A: lastHealthy(state, 'A', answer, before), AAAA: lastHealthy(state, 'AAAA', answer, before) },
    ...answeredPart(state, answer.candidates),
    primary: { A: results.A.primary, AAAA: results.AAAA.primary },
    takeoverSince: { A: results.A.takeoverSince, AAAA: results.AAAA.takeoverSince },
    dueAt: earliest([
      ...families.map((family) => results[family].dueAt),
      ...answer.candidates.map((candidate) => rampDue(state, domain, candidate)),
    ]),
  };
}

/**
 * The primaries of both families are in one region. The leading addresses of the regions compete for it (`routing/available-regions.ts`),
 * and the other family gets its primary in the region of the winner.
 */
function determinePrimaries(
  state: State,
  candidates: readonly Candidate[],
  domain: Domain,
  before: FailoverMemory | undefined,
  allowed: readonly string[],
): Readonly<Record<Family, PrimaryDecision>> {
  if (!delaysFailback(domain)) return { A: noPrimary, AAAA: noPrimary };
  const ofFamily = (family: Family) => candidates.filter((candidate) => candidate.family === family);
  const within = (among: readonly Candidate[], family: Family) =>
    determinePrimary(state, among, domain, { primary: before?.primary[family], takeoverSince: before?.takeoverSince[family] }, allowed);
  if (areFamiliesIndependent((state.configuration as ActiveConfiguration).configuration, domain)) {
    return { A: within(ofFamily('A'), 'A'), AAAA: within(ofFamily('AAAA'), 'AAAA') };
  }
  const withIpv4 = regionsWithIpv4(candidates);
  const orderOf = ({ regions: [region = ''] }: Candidate) => domain.regions.indexOf(region);
  const leading = candidates.filter(({ family, regions }) => family === 'A' || !regions.some((region) => withIpv4.has(region)));
  const isIpv4Out = !leading.some(isUsable) && candidates.some(isUsable);
  const competing = isIpv4Out ? ofFamily('AAAA') : leading.sort((one, other) => orderOf(one) - orderOf(other));
  const remembered = families.flatMap((family) => candidates.find(({ address }) => address === before?.primary[family]) ?? []);
  const primary = remembered.find((each) => competing.includes(each)) ?? competing.find((each) => sharesRegion(each, remembered[0]));
  const takeoverSince = before?.takeoverSince[(primary ?? competing[0])?.family ?? 'A'];
  const decision = determinePrimary(state, competing, domain, { primary: primary?.address, takeoverSince }, allowed);
  const winner = competing.find(({ address }) => address === decision.primary);
  const family = (winner ?? competing[0])?.family ?? 'A';
  const other = otherFamily(family);
  const following = within(
    ofFamily(other).filter((each) => sharesRegion(each, winner)),
    other,
  );
  return family === 'A' ? { A: decision, AAAA: following } : { A: following, AAAA: decision };
}

function sharesRegion({ regions }: Candidate, other: Candidate | undefined): boolean {
  return regions.some((region) => other?.regions.includes(region));
}

function needsFailoverState(state: State, domain: Domain): boolean {
  return returnsLastHealthy(state, domain) || delaysFailback(domain) || rampMsOf(domain) > 0 || !returnsDrained(state);
}

function returnsLastHealthy({ configuration: active }: State, domain: Domain): boolean {
  return fallbackPolicyOf((active as ActiveConfiguration).configuration, domain) === 'last_healthy';
}

/** Whether a recovered server may have to wait before it answers again. */
export function delaysFailback({ routing_algorithm: algorithm, failback }: Domain): boolean {
  return algorithm === 'failover' && failback !== 'auto';
}

/**
 * The addresses that were healthy last. If all servers fail at once, for example because this overwatch loses its
 * network, they become unhealthy one after another. So addresses whose last successful checks are less than two
 * intervals apart count as healthy at the same time.
 */
function lastHealthy(
  state: State,
  family: Family,
  { candidates, stopped }: Candidates,
  before: FailoverMemory | undefined,
): readonly string[] {
  const lastBefore = new Set(before?.lastHealthy[family]);
  for (const { address } of stopped) lastBefore.delete(address);
  const ofFamily = candidates.filter((candidate) => candidate.family === family);
  const hasHealthy = ofFamily.some(({ tier }) => tier === 'healthy');
  const isKnown = ({ address, tier, servers: [{ effectiveStatus }] }: Candidate) =>
    tier === 'healthy' || (lastBefore.has(address) && (!hasHealthy || effectiveStatus.status === 'unhealthy'));
  const known = ofFamily.filter(isKnown).map((candidate) => ({ lastSuccessAt: lastSuccessAtOf(state, candidate), ...candidate }));
  const newest = known.reduce((latest, { lastSuccessAt }) => Math.max(latest, lastSuccessAt ?? 0), 0);
  const isRecent = ({ servers: [{ server }], lastSuccessAt }: (typeof known)[number]) =>
    lastSuccessAt === null ? !hasHealthy : newest - lastSuccessAt < 2 * intervalMsOf(state, server);
  // A freeze keeps the list too: during an outage it is the answer.
  const isHeld = ({ servers: [{ server }] }: Candidate) => !hasHealthy && state.holds.has(server.service);
  return known
    .filter((candidate) => candidate.tier === 'healthy' || isHeld(candidate) || isRecent(candidate))
    .map(({ address }) => address);
}

/** When a check of the address last succeeded, regardless of overrides; null: never, it replaces an address that was healthy. */
function lastSuccessAtOf(state: State, { servers }: Candidate): number | null {
  const times = servers.map(({ server }) => {
    const { status, decidedBy, since } = observedStatusOf(state, server);
    if (decidedBy === 'nothing') return null;
    if (decidedBy === 'validation') return healthOf(state.health, server.service, server.address, server.port)?.lastOkAt ?? null;
    return status === 'unhealthy' ? since : state.at;
  });
  return times.includes(null) ? null : Math.min(...(times as number[]));
}

function intervalMsOf({ configuration }: State, server: Server): number {
  return checkSettingsOf(configuration as ActiveConfiguration, server).intervalMs;
}

interface PrimaryDecision {
  readonly primary: string | null;
  readonly takeoverSince: number | null;
  readonly dueAt: number | null;
}

const noPrimary: PrimaryDecision = { primary: null, takeoverSince: null, dueAt: null };

/**
 * An unconfirmed takeover becomes final after this time, or after as many checks as a recovery needs if that is
 * longer.
 */
const takeoverMsMin = 60_000;

/**
 * Determines the primary of a failover service: the server that is answered first while it is healthy. Otherwise the first healthy
 * server in order is answered, and may become the primary by this table. The table depends on observations and not on which check
 * ended first, so overwatches with the same observations agree.
 *
 *     primary                                        first healthy server                              new primary
 *     healthy                                        any                                               by `failback`, see below
 *     any, with `failover_between: regions`          its region has one                                that one, then by `failback`
 *     any                                            none                                              unchanged
 *     none yet, an earlier DNS name has no address   any                                               none yet
 *     none yet, and no earlier server is unknown     any                                               the first healthy server
 *     overridden, draining, or unhealthy by its agent  any                                             the first healthy server
 *     healthy, its region below `min_healthy_share`  any                                               the first healthy server
 *     unhealthy by health checks                     a check succeeded since, and none failed meanwhile  the first healthy server
 *     unhealthy, stale or unknown                    otherwise: both may have been unreachable         unchanged; after a minute the first healthy server
 */
function determinePrimary(
  state: State,
  candidates: readonly Candidate[],
  domain: Domain,
  before: { readonly primary: string | null | undefined; readonly takeoverSince: number | null | undefined },
  allowed: readonly string[],
): PrimaryDecision {
  const healthy = candidates.filter(isUsable);
  const primary = candidates.find(({ address }) => address === before.primary);
  const kept = primary && (healthy.includes(primary) ? primary : successorInRegion(primary, healthy, domain));
  if (kept !== undefined) return { ...failBack(state, kept, healthy, domain), takeoverSince: null };
  const unchanged = { ...noPrimary, primary: primary?.address ?? null };
  const [first] = healthy;
  if (first === undefined || (primary === undefined && followsUnresolvedName(state, domain, first, allowed))) return unchanged;
  const expected =
    primary ??
    candidates.slice(0, candidates.indexOf(first)).find(({ servers: [{ effectiveStatus }] }) => effectiveStatus.status === 'unknown');
  const takeoverSince = before.takeoverSince ?? state.at;
  const dueAt = expected === undefined ? state.at : takeoverSince + takeoverMsOf(state, expected.servers[0].server);
  if (expected === undefined || dueAt <= state.at || isReplaced(state, expected, first)) return { ...noPrimary, primary: first.address };
  return { ...unchanged, takeoverSince, dueAt };
}

/** Between regions, the primary only stands for its region. So another server there replaces it at once, and no client moves. */
function successorInRegion(primary: Candidate, healthy: readonly Candidate[], domain: Domain): Candidate | undefined {
  return domain.failover_between === 'regions' ? healthy.find((candidate) => sharesRegion(candidate, primary)) : undefined;
}

function takeoverMsOf(state: State, server: Server): number {
  const { configuration } = state;
  return Math.max(takeoverMsMin, (thresholdsOf(configuration, server).success + 2) * intervalMsOf(state, server));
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

/** The rows of the table above for a primary that is not healthy. */
function isReplaced({ health }: State, { servers: [{ server, effectiveStatus }] }: Candidate, by: Candidate): boolean {
  const { status, decidedBy } = effectiveStatus;
  if (status === 'stale' || status === 'unknown') return false;
  if (status !== 'unhealthy' || decidedBy !== 'validation') return true;
  const failed = healthOf(health, server.service, server.address, server.port) as BackendHealth;
  if (failed.last.ok) return false;
  return by.servers.every(({ server: { service, address, port }, effectiveStatus: { decidedBy: decides } }) => {
    if (decides !== 'validation') return true;
    const { last, lastPosition, lastFailedAt } = healthOf(health, service, address, port) as BackendHealth;
    const succeededSince = last.ok && lastPosition > (failed.decidedBy[0] as number);
    return succeededSince && (lastFailedAt === null || (failed.lastOkAt !== null && lastFailedAt < failed.lastOkAt));
  });
}

/** Whether a successful check may make a takeover final although no status changes. */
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
  const next = better.find(({ since }) => since + delayMs <= state.at);
  if (next === undefined) return { primary: primary.address, dueAt: earliest(better.map(({ since }) => since + delayMs)) };
  const others = better.slice(0, better.indexOf(next));
  return { primary: next.address, dueAt: earliest(others.map(({ since }) => since + delayMs)) };
}

function rampDue(state: State, domain: Domain, { tier, since }: Candidate): number | null {
  return tier === 'healthy' && pausedAt(state, domain.name, since) === undefined ? nextStepAt(rampMsOf(domain), since, state.at) : null;
}

function earliest(times: readonly (number | null)[]): number | null {
  return times.reduce(
    (earliestTime, time) => (time !== null && (earliestTime === null || time < earliestTime) ? time : earliestTime),
    null,
  );
}
