/**
 * Finds the servers that fail, what their names have lost with them, and how many servers beside them work. `service.ts` judges from that
 * what visitors get.
 *
 *     the name of a failed server                                            has lost
 *     has no healthy server, and one awaits the result of its checks         none yet
 *     has no healthy server, or none that the clients of a region may use    all
 *     has no healthy server in this region, or below `min_healthy_share`     primary
 *     `failback: manual`: this standby has worked since the last takeover    one of the last three rows
 *     `failback: manual`: the last takeover has replaced this server         primary
 *     `failback: manual`: a command made this server its primary             primary
 *     `failover_between: servers`: answers with a later server               primary
 *     `failback: delay`: answers with one whose delay ran at this failure    primary: this one may have replaced it
 *     `failover`: has one server of the family left, or one of its regions   standby
 *     has one server of the family left                                      sibling
 *     otherwise                                                              none: the others share its load
 *
 * A freeze announces that checks may fail, so a server that stays healthy during one fails only by outside evidence (`outside-evidence.ts`).
 * With the algorithm `failover`, a server behind the one that answers is a standby.
 * A server that is kept (`decision/verdicts.ts`) has not failed: clients receive it, and `service-overloaded` reports it.
 *
 * A server that was taken out is planned, unless it had failed before, its name has lost all, and no server of its name that
 * was taken out works: a drain does not repair such a name. An unready server of a cluster has failed, whatever its checks find.
 * So has a broken container whose checks fail, although its agent drains it.
 */

import type { Steps } from '../../base/steps.ts';
import { durationMs } from '../../base/values/duration.ts';
import { containerFailures } from '../../events/agents/heartbeats.ts';
import { type ErrorKind, errorKindOf } from '../../events/health/check-errors.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Takeover } from '../../events/traffic-moves/primaries.ts';
import { endsWithRecovery } from '../agents/agent-drains.ts';
import { backendKey } from '../agents/claims.ts';
import { type Family, familyOf } from '../answers/address-family.ts';
import { answerOf, isFailing, type ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { activeFallbackOf, hasStrandedClients, unavailableRegionsOf } from '../answers/client-answers.ts';
import { takeoversOf } from '../answers/takeovers.ts';
import { servicesOf } from '../configuration/configuration.ts';
import { reallyWorks } from '../decision/condition.ts';
import { ranks } from '../decision/ranks.ts';
import { isSelected } from '../explain/candidates.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { healthOf, outsideFailureOf } from '../health/health.ts';
import { latestPrimaryEntry, valueOfPrimary } from '../intent/primary-entries.ts';
import type { KeptViews } from '../kept-views.ts';
import { hasCommonCause, isKept } from '../outliers/comparisons.ts';
import { decidingOverride } from '../overrides/overrides.ts';
import { effectiveStatusOf, hiddenStatusOf } from '../servers/effective-status.ts';
import { endpointText } from '../servers/endpoint.ts';
import { drainByAgentOf, observationOf } from '../servers/read-sources.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { type EffectiveStatus, isManual, statusOf } from '../servers/status.ts';
import { traitsOf } from '../servers/traits.ts';
import type { State } from '../state.ts';
import { addressDrainsOn } from '../traffic-moves/address-drains.ts';
import { drainedSince, drainOn } from '../traffic-moves/traffic-moves.ts';
import { type OutsideEvidence, outsideEvidenceOf, type PeerResults } from './outside-evidence.ts';

export type Loss = 'all' | 'primary' | 'standby' | 'sibling' | 'none';

export interface FailedServer {
  readonly server: Server;
  /** Without overrides and drains. */
  readonly status: Pick<EffectiveStatus, 'decidedBy' | 'since'>;
  /** That of its last failed check; the reason of the status if no check decides. */
  readonly error: string;
  readonly checkError: string | undefined;
  /** That of its check; or its agent is silent, or claims the failure, or only the check on its own host passes. */
  readonly errorKind: ErrorKind | 'silence' | 'claim' | 'closed';
  /** Whether it is no cause, because an operator or an agent took it out. */
  readonly isPlanned: boolean;
  /** Whether it was in use when it failed. */
  readonly failedInUse: boolean;
  /** Whether it was taken out, or a gradual drain does so. */
  readonly isDrained: boolean;
  /** Whether a freeze keeps it in the answers. */
  readonly isHeld: boolean;
  readonly loss: Loss;
  readonly evidence: OutsideEvidence | undefined;
}

/** Numbers of servers. One that was taken out counts only if it fails. One that a peer reaches is healthy, except for its family. */
export interface Tally {
  healthy: number;
  failed: number;
  unknown: number;
}

export interface Failures {
  readonly failed: readonly FailedServer[];
  /** By the names of `groupsOf`. Hosts and their ports have one only if a server of the host fails. */
  readonly tallies: ReadonlyMap<string, Readonly<Tally>>;
  /** The servers about which the results of peers decide whether clients are affected. */
  readonly doubted: readonly Server[];
  /** The failures of the names to which the results of peers were applied. */
  readonly compared: ReadonlyMap<string, ServiceFailures>;
}

export const familyNames: Readonly<Record<Family, string>> = { A: 'IPv4', AAAA: 'IPv6' };

/** The sets of servers that a server belongs to. */
export function groupsOf({ address, port, region }: Server) {
  return {
    family: `family:${familyNames[familyOf(address)]}`,
    region: `region:${region}`,
    host: `host:${address}`,
    endpoint: `port:${endpointText(address, port)}`,
    port: `port:${region}:${port}`,
  };
}

/** How a server counts in the tallies. */
interface CountedServer {
  readonly server: Server;
  readonly family: Family;
  readonly kind: keyof Tally;
  readonly isReached: boolean;
}

export interface ServiceFailures {
  readonly counted: CountedServer[];
  readonly failed: FailedServer[];
  readonly doubted: Server[];
  /** Whether the name has no healthy server by the checks of this overwatch, although its clients receive only servers that peers reach. */
  isReached: boolean;
  /** Whether its servers all fail in part here, and pass the checks of a peer, and no clients have lost all of theirs. */
  readonly isWellForPeers: boolean;
}

interface FailingServer extends Pick<FailedServer, 'server' | 'evidence'> {
  readonly status: EffectiveStatus;
  readonly effective: EffectiveStatus;
}

export function* failuresOf(views: KeptViews, peers: PeerResults | undefined): Steps<Failures> {
  const all: ServiceFailures[] = [];
  const compared = new Map<string, ServiceFailures>();
  yield* views.complete(serviceFailuresOf);
  for (const service of servicesOf(views.state.configuration)) {
    let own = views.of(serviceFailuresOf, service);
    if (peers !== undefined && own !== undefined && own.failed.length + own.doubted.length > 0) {
      yield void (own = serviceFailuresOf(views.state, service, peers));
      if (own !== undefined) compared.set(service, own);
    }
    if (own !== undefined) all.push(own);
  }
  const failed = all.flatMap((own) => own.failed);
  return { failed, tallies: yield* talliesOf(all, failed), doubted: all.flatMap((own) => own.doubted), compared };
}

/** Computes the answer only of a name with a failed server. Undefined: there is no such service. */
export function serviceFailuresOf(state: State, service: string, peers?: PeerResults): ServiceFailures | undefined {
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined) return undefined;
  const failures: ServiceFailures = { counted: [], failed: [], doubted: [], isReached: false, isWellForPeers: false };
  const { failing, hasReserve } = countServers(state, domain, peers, failures);
  if (failing.length > 0) addFailed(state, domain, failing, hasReserve, failures);
  const passesForPeer = ({ server, kind }: CountedServer) => kind !== 'healthy' || peers?.get(backendKey(server)) === 'reached';
  const hasOutage = failures.failed.some(({ loss }) => loss === 'all') && !failures.isReached;
  const isWellForPeers = peers !== undefined && hasCommonCause(state, service) && !hasOutage && failures.counted.every(passesForPeer);
  // Copies have no room to grow, which would be most of the memory.
  return { ...failures, isWellForPeers, counted: [...failures.counted], failed: [...failures.failed] };
}

/** Looks the groups up by their parts, because building the names of all groups would take longer than the rest of the causes. */
function* talliesOf(all: readonly ServiceFailures[], failed: readonly FailedServer[]): Steps<ReadonlyMap<string, Tally>> {
  const tallies = new Map<string, Tally>();
  const named = (group: string) => tallies.getOrInsertComputed(group, noServers);
  const families = new Map<Family, Tally>();
  const regions = new Map<string, { readonly tally: Tally; readonly ports: Map<number, Tally> }>();
  const failedAddresses = new Set(failed.map(({ server }) => server.address));
  for (const [index, { counted }] of all.entries()) {
    for (const { server, family, kind, isReached } of counted) {
      const shown = isReached ? 'healthy' : kind;
      families.getOrInsertComputed(family, () => named(groupsOf(server).family))[kind] += 1;
      const region = regions.getOrInsertComputed(server.region, () => ({ tally: named(groupsOf(server).region), ports: new Map() }));
      region.tally[shown] += 1;
      region.ports.getOrInsertComputed(server.port, () => named(groupsOf(server).port))[shown] += 1;
      if (!failedAddresses.has(server.address)) continue;
      const { host, endpoint } = groupsOf(server);
      for (const group of [host, endpoint]) named(group)[shown] += 1;
    }
    if (index % 100 === 99) yield;
  }
  return tallies;
}

/** `hasReserve`: whether a server that was taken out works. */
function countServers(state: State, domain: Domain, peers: PeerResults | undefined, { counted, doubted }: ServiceFailures) {
  const failing: FailingServer[] = [];
  const isFrozen = state.frozenServices.has(domain.name);
  let hasReserve = false;
  for (const server of serversOf(state.registry, domain.name)) {
    if (!domain.regions.includes(server.region)) continue;
    const effective = effectiveStatusOf(state, server);
    const isDecided = isManual(effective);
    const status = isDecided || isFrozen ? hiddenStatusOf(state, server) : effective;
    const found = status.status === 'healthy' || status.status === 'unknown' ? status.status : 'failed';
    const own = found === 'failed' && !isFrozen && isKept(state, domain.name, server.address) ? 'healthy' : found;
    if ((isDecided || server.weight === 0) && own === 'unknown') continue;
    const evidence = own === 'failed' && !status.unready ? outsideEvidenceOf(state, server, peers) : undefined;
    const isFrozenAsHealthy = own === 'failed' && isFrozen && effective.failing === true;
    if (isFrozenAsHealthy || (own === 'healthy' && hasCommonCause(state, domain.name))) doubted.push(server);
    const kind = isFrozenAsHealthy && evidence !== 'dead' && evidence !== 'fails-elsewhere' ? 'healthy' : own;
    counted.push({ server, family: familyOf(server.address), kind, isReached: evidence === 'reached' });
    if (kind === 'failed') failing.push({ server, effective, status, evidence });
    hasReserve ||= kind === 'healthy' && isDecided && effective.status !== 'healthy';
  }
  return { failing, hasReserve };
}

function addFailed(state: State, domain: Domain, failing: readonly FailingServer[], hasReserve: boolean, failures: ServiceFailures): void {
  const answer = answerOf(state, domain.name) as ServiceAnswer;
  const lossOf = lossesIn(state, domain, answer);
  const received = answer.candidates.filter((candidate) => isSelected(candidate, answer));
  const isFrozen = state.frozenServices.has(domain.name);
  for (const { server, effective, status, evidence } of failing) {
    const isKeptIn = isFrozen && effective.failing === true;
    const isOut = ((isManual(effective) && !isBrokenContainer(state, server, effective)) || server.weight === 0) && !isKeptIn;
    const failedInUse = !isOut || (effective.status !== 'healthy' && status.since < outSince(state, server, effective));
    const loss = isKeptIn ? 'none' : lossOf(server);
    const isPlanned = isOut && !(failedInUse && !hasReserve && loss === 'all');
    const health = status.decidedBy === 'validation' ? healthOf(state.health, server.service, server.address, server.port) : undefined;
    const outside = outsideFailureOf(isValidationEnabled(state.configuration) ? health : undefined);
    const checkError = (outside === undefined ? health?.lastError : outside.error) ?? undefined;
    const isClosed = outside?.kind !== undefined && outside.kind !== 'start';
    const { decidedBy, since } = status;
    failures.failed.push({
      server,
      status: { decidedBy, since },
      error: (outside === undefined && checkError) || status.reason,
      checkError,
      errorKind: isClosed ? 'closed' : kindOf(state, server, checkError),
      isPlanned,
      failedInUse,
      isDrained: isOut || effective.leaving === true,
      isHeld: isKeptIn && received.some(({ address }) => address === server.address),
      loss: isPlanned ? 'none' : loss,
      evidence,
    });
  }
  const isKeptUp = !isFrozen && received.length > 0 && received.every(isFailing);
  if (!isKeptUp && !failures.failed.some(({ loss }) => loss === 'all')) return;
  for (const { server } of failing) failures.doubted.push(server);
  failures.isReached = reachesAllClients(answer, received, failing);
}

/** Its agent drains it, but no person has asked for that. A container that is starting belongs to a deployment. */
function isBrokenContainer(state: State, server: Server, { decidedBy }: EffectiveStatus): boolean {
  const drain = decidedBy === 'agent-drain' ? drainByAgentOf(state, server) : undefined;
  return drain !== undefined && endsWithRecovery(drain) && !drain.reason.startsWith(containerFailures.starting);
}

function kindOf(state: State, server: Server, checkError: string | undefined): FailedServer['errorKind'] {
  if (checkError !== undefined) return errorKindOf(checkError);
  const { basis } = observationOf(state, server);
  if (basis === 'silence' || basis === 'unconfirmed') return 'silence';
  return basis === 'claim' ? 'claim' : 'other';
}

/** When the first of all that take the server out began. The effective status hides those of a lower precedence. */
function outSince(state: State, server: Server, effective: EffectiveStatus): number {
  const { service, region, agent, weight, updatedAt } = server;
  const since = isManual(effective) ? effective.since : Number.POSITIVE_INFINITY;
  const override = decidingOverride(state, server);
  const drain = drainOn(state, region, service);
  const own = drainByAgentOf(state, server);
  return Math.min(
    since,
    weight === 0 ? updatedAt : since,
    override === undefined || override.action === 'up' ? since : (override.outSince ?? override.at),
    drain?.to === 0 ? drainedSince(drain) : since,
    addressDrainsOn(state, server)[0]?.at ?? since,
    (agent === undefined ? undefined : state.cordons.get(agent)?.at) ?? since,
    own === undefined || traitsOf(server).drainsByReadiness ? since : own.at,
  );
}

const noServers = (): Tally => ({ healthy: 0, failed: 0, unknown: 0 });

/** Whether every client receives an address, and a peer reaches each received server that does not pass here. */
function reachesAllClients(answer: ServiceAnswer, received: readonly Candidate[], failing: readonly FailingServer[]): boolean {
  if (received.length === 0 || activeFallbackOf(answer) !== undefined || unavailableRegionsOf(answer).length > 0) return false;
  const reached = new Set(failing.flatMap(({ server, evidence }) => (evidence === 'reached' ? backendKey(server) : [])));
  const works = ({ server, condition }: Candidate['servers'][number]) =>
    reallyWorks(condition) || (statusOf(condition) !== 'draining' && reached.has(backendKey(server)));
  return reached.size > 0 && received.every(({ servers }) => servers.every(works));
}

/** Implements the table above, by the checks of this overwatch alone. */
function lossesIn(state: State, domain: Domain, answer: ServiceAnswer): (server: Server) => Loss {
  const { candidates } = answer;
  if (answer.fromWildcard !== undefined) return () => 'none';
  const healthy = candidates.filter(({ address, tier }) => tier === 'healthy' || answer.canaries?.includes(address));
  const isAwaited = ({ servers }: Candidate) => servers.some(({ condition }) => statusOf(condition) === 'unknown');
  if (healthy.length === 0 && isValidationEnabled(state.configuration) && candidates.some(isAwaited)) return () => 'none';
  if (healthy.length === 0 || hasStrandedClients(state, answer)) return () => 'all';
  const hasClients = ({ leftAtShare, tierRank, answers }: Candidate) =>
    leftAtShare === undefined && (answers || tierRank !== ranks.outlier);
  const regions = new Set(healthy.flatMap((candidate) => (hasClients(candidate) ? candidate.regions : [])));
  const reserveLossOf = reserveLossesIn(domain, [...new Set([...healthy, ...candidates.filter(isAwaited)])]);
  if (domain.routing_algorithm !== 'failover') return (server) => (regions.has(server.region) ? reserveLossOf(server) : 'primary');
  const places = new Map(candidates.map(({ address }, place) => [address, place]));
  // A standby that waits for its takeover counts, because clients fail meanwhile.
  const selected = healthy.filter((candidate) => isSelected(candidate, answer) || candidate.isDecidedByPrimary);
  const firstOf = (family: Family) => selected.find((candidate) => candidate.family === family) ?? selected[0];
  const first = { A: firstOf('A'), AAAA: firstOf('AAAA') };
  const takeover = domain.failback === 'manual' ? takeoversOf(state, domain.name, undefined).at(-1) : undefined;
  const assigned = domain.failback === 'manual' ? valueOfPrimary(latestPrimaryEntry(state.intent, domain.name))?.primaries[0] : undefined;
  const delayMs = domain.failback === 'delay' ? durationMs(domain.failback_delay) : 0;
  return (server) => {
    const { address, region } = server;
    const answering = first[familyOf(address)];
    if (answering === undefined || (domain.failover_between === 'regions' && regions.has(region))) return reserveLossOf(server);
    if (hasWorkedAsStandby(state, takeover, server)) return reserveLossOf(server);
    if ([takeover?.from, assigned].some((primary) => primary?.[familyOf(address)] === address)) return 'primary';
    const { service, port } = answering.servers[0].server;
    const afterMs = hiddenStatusOf(state, server).since - answering.since;
    const hadFailed = afterMs >= 0 && afterMs < delayMs && healthOf(state.health, service, answering.address, port)?.lastFailedAt != null;
    return hadFailed || (places.get(address) ?? Infinity) < (places.get(answering.address) ?? 0) ? 'primary' : reserveLossOf(server);
  };
}

function hasWorkedAsStandby(state: State, last: Takeover | undefined, server: Server): boolean {
  const { service, address, port } = server;
  if (last === undefined || last.to[familyOf(address)] === address) return false;
  // The checks of an unready server may go on passing, which is no sign that it works.
  const { unready, since } = hiddenStatusOf(state, server);
  return (unready ? since : (healthOf(state.health, service, address, port)?.lastOkAt ?? 0)) > last.at;
}

/** For a failure that moves no clients to a standby. `usable` includes the servers that await their first checks. */
function reserveLossesIn(domain: Domain, usable: readonly Candidate[]): (server: Server) => Loss {
  const isFailover = domain.routing_algorithm === 'failover';
  const weighted = usable.filter(({ servers }) => servers.every(({ server }) => server.weight > 0));
  const left = Map.groupBy(weighted, ({ family }) => family);
  const regions = new Set(weighted.flatMap((candidate) => candidate.regions));
  return ({ address, region }) => {
    if (left.get(familyOf(address))?.length === 1) return isFailover ? 'standby' : 'sibling';
    return isFailover && domain.failover_between === 'regions' && regions.size === 1 && !regions.has(region) ? 'standby' : 'none';
  };
}
