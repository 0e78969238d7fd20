/**
 * The drain status of a scope on this overwatch. A drain is about machines: it covers every name with a server on one of their addresses,
 * whatever its agent or region. A return is about the servers of the scope. Answers are computed only for such names.
 */

import type { Steps } from '../../base/steps.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { answerOf, type ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { answerKeptSeconds } from '../answers/record-ttls.ts';
import { withdrawnAtOf } from '../answers/withdrawn-addresses.ts';
import { aliasRecordsOf } from '../configuration/alias-records.ts';
import { aliasAddressesOf } from '../configuration/alias-targets.ts';
import { type ActiveConfiguration, namesOf } from '../configuration/configuration.ts';
import { servedTtlSecondsOf } from '../configuration/provider-zone.ts';
import { ownerName } from '../configuration/record-sets.ts';
import { addressesOfRecord, nameserversOf } from '../configuration/removed-records.ts';
import { isRequestedOut } from '../decision/condition.ts';
import { formerAddressesOf } from '../hosts/host-contents.ts';
import { drainedHosts, type NamedHost } from '../hosts/hosts.ts';
import { getsPassedRequests, mayGetPassedRequests, type WatchedLogs } from '../outliers/passed-requests.ts';
import { nameserverStatus } from '../provider/nameserver-waits.ts';
import { servedCopy, servedReturn } from '../provider/served-waits.ts';
import type { ServedZone } from '../provider/served-zone.ts';
import { readFlags } from '../servers/read-sources.ts';
import type { Server } from '../servers/registry.ts';
import { cacheMarginMs } from '../servers/removed-servers.ts';
import type { RemovedServer, State } from '../state.ts';
import { drainReportInSteps } from '../traffic-moves/drain-report.ts';
import { drainOn, serversInUse } from '../traffic-moves/traffic-moves.ts';
import {
  type AddressStatus,
  type AnsweredName,
  contentsOfAnswer,
  drainExpiryOf,
  leavingStatus,
  returningStatus,
} from './address-status.ts';
import {
  type Direction,
  type DrainStatus,
  type Finding,
  mergedFindings,
  type Progress,
  type PublisherReport,
  type RestOfHost,
  slowest,
  someNames,
} from './drain-status.ts';
import { mayGetOtherAddress, passedRequests, regionFindings, unwatchedLogs } from './findings.ts';
import { copiesStatus, type PublishedCopies } from './published-copies.ts';

/** Exactly one of `addresses`, `agent` and `region`. */
export interface DrainQuery {
  readonly direction: Direction;
  readonly addresses?: readonly string[] | undefined;
  readonly port?: number | undefined;
  readonly agent?: string | undefined;
  readonly region?: string | undefined;
  readonly services?: readonly string[] | undefined;
}

/** Clients ask overwatches that do not know an agent for its addresses. */
const addressesListedMax = 1_000;

interface OwnStatus extends Omit<DrainStatus, 'publishing'> {
  readonly publishers: PublisherReport[];
  readonly rest_of_hosts: RestOfHost[];
}

interface Totals {
  services: number;
  readonly findings: Finding[];
  moving: Progress | null;
  ttlSeconds: number;
  cachedSeconds: number;
  readonly others: string[];
  othersCachedSeconds: number;
  expiresAt: number;
  /** The names with a server on the machines and their aliases, and the selected ones among them. */
  readonly names: { readonly all: Set<string>; readonly selected: Set<string> };
  /** By name, the addresses that have returned to the answers. */
  readonly answered: Map<string, readonly string[]>;
}

interface Reading {
  readonly state: State;
  readonly now: number;
  readonly query: DrainQuery;
  readonly machines: ReadonlySet<string>;
  readonly selected: ReadonlySet<string> | undefined;
  readonly logs: WatchedLogs;
  readonly totals: Totals;
}

export function* readDrainStatus(
  state: State,
  query: DrainQuery,
  now: number,
  copies: PublishedCopies = () => [],
  served?: ServedZone,
  logs?: WatchedLogs,
): Steps<OwnStatus> {
  const machines = yield* addressesOf(state, query);
  const status = yield* statusOfMachines(state, query, machines, now, copies, served, logs);
  const { rests, cachedSeconds } = yield* restOfHosts(state, query.direction === 'drain' ? machines : new Set(), now);
  const times = {
    ttl_seconds: Math.max(status.ttl_seconds, cachedSeconds),
    cached_seconds: Math.max(status.cached_seconds, cachedSeconds),
  };
  return { ...status, ...(query.services === undefined && query.port === undefined && times), rest_of_hosts: rests };
}

/** Each of these hosts costs a further visit of all names. */
const restsMax = 3;

/** A host that is stopped takes all its addresses with it. `cachedSeconds`: of those that have left the answers. */
function* restOfHosts(state: State, machines: ReadonlySet<string>, now: number): Steps<{ rests: RestOfHost[]; cachedSeconds: number }> {
  const hosts = machines.size === 0 ? [] : drainedHosts(state);
  const restOf = (host: NamedHost) => [...host.addresses, ...formerAddressesOf(host)].filter((address) => !machines.has(address));
  const partial = hosts.filter((host) => host.addresses.some((address) => machines.has(address)) && restOf(host).length > 0);
  const rests: RestOfHost[] = [];
  let cachedSeconds = 0;
  for (const host of partial.slice(0, restsMax)) {
    const [{ name, agents }, addresses] = [host, restOf(host)];
    const { others } = yield* statusOfMachines(state, { direction: 'drain', services: [] }, new Set(addresses), now, () => []);
    // The name of an agent covers only the servers of that agent.
    const targets = agents.includes(name) ? addresses : [name];
    if (others.services.count + others.records.count > 0) rests.push({ host: name, addresses, targets });
    else cachedSeconds = Math.max(cachedSeconds, others.cached_seconds);
  }
  return { rests, cachedSeconds };
}

function* statusOfMachines(
  state: State,
  query: DrainQuery,
  machines: ReadonlySet<string>,
  now: number,
  copies: PublishedCopies,
  served?: ServedZone,
  logs: WatchedLogs = new Map(),
): Steps<Omit<OwnStatus, 'rest_of_hosts'>> {
  const times = { ttlSeconds: 0, cachedSeconds: 0, othersCachedSeconds: 0, expiresAt: Number.POSITIVE_INFINITY };
  const ofRegion = yield* ofWholeRegion(state, query);
  const names = { all: new Set<string>(), selected: new Set<string>() };
  const totals: Totals = {
    services: 0,
    findings: ofRegion,
    moving: null,
    others: [],
    names,
    answered: new Map(),
    ...times,
  };
  const reading = { state, now, query, machines, selected: query.services && new Set(query.services), logs, totals };
  for (const service of state.configuration?.domains.keys() ?? []) {
    addName(reading, service);
    yield;
  }
  for (const server of query.direction === 'drain' ? state.removedServers.values() : []) {
    addRemoved(reading, server);
    yield;
  }
  for (const address of query.direction === 'drain' ? machines : []) addRemovedRecords(reading, address);
  const records = query.direction === 'drain' ? yield* recordsLeadingTo(state, machines) : [];
  const asked = { addresses: machines, names: names.all };
  const ofDrain = query.direction === 'drain' ? copies(asked).map((copy) => servedCopy(copy, asked, served, state.intent)) : [];
  const ofReturn = served && query.direction === 'return' ? servedReturn(served, totals.answered) : undefined;
  const published = ofReturn ?? copiesStatus(ofDrain, names.selected);
  const nameservers = nameserverStatus(served, query.direction, asked);
  const publishedSeconds = Math.max(0, ...published.publishers.map((each) => each.cached_seconds));
  return {
    services: totals.services,
    addresses: someNames(machines, addressesListedMax),
    findings: [...mergedFindings(totals.findings), ...published.findings, ...nameservers.findings],
    moving: totals.moving ?? ofReturn?.moving ?? nameservers.moving,
    ttl_seconds: Math.max(totals.ttlSeconds, publishedSeconds),
    cached_seconds: Math.max(totals.cachedSeconds, publishedSeconds),
    others: {
      services: someNames(totals.others),
      records: someNames([...records, ...published.records]),
      cached_seconds: totals.othersCachedSeconds,
    },
    publishers: published.publishers,
    expires_seconds: Number.isFinite(totals.expiresAt) ? Math.max(0, Math.floor((totals.expiresAt - now) / 1_000)) : null,
  };
}

/** With the claims of an agent that are rejected: the machine has these addresses too. */
function* addressesOf(state: State, query: DrainQuery): Steps<ReadonlySet<string>> {
  if (query.addresses !== undefined) return new Set(query.addresses);
  const claimed = query.agent === undefined ? [] : (state.claims.get(query.agent)?.backends.values() ?? []);
  const addresses = new Set(Array.from(claimed, ({ address }) => address));
  for (const service of state.configuration?.domains.keys() ?? []) {
    for (const server of serversOfName(state, service)) if (belongsTo(query, server)) addresses.add(server.address);
    yield;
  }
  return addresses;
}

function serversOfName(state: State, service: string): readonly Server[] {
  return serversInUse(state, service).concat(state.replacedServers.get(service) ?? []);
}

function belongsTo({ agent, region, port }: DrainQuery, server: Server | RemovedServer): boolean {
  return (agent ?? server.agent) === server.agent && (region ?? server.region) === server.region && (port ?? server.port) === server.port;
}

function* ofWholeRegion(state: State, { direction, region, services }: DrainQuery): Steps<Finding[]> {
  if (region === undefined) return [];
  const report = yield* drainReportInSteps(state, region, services ?? null);
  const isDrained = (service: string) => drainOn(state, region, service)?.to === 0;
  return regionFindings(direction, region, {
    drained: someNames(report.services.filter(isDrained)),
    not_drained: someNames(report.services.filter((service) => !isDrained(service))),
    without_other_region: someNames(report.withoutOtherRegion),
    cannot_leave: Array.from(report.cannotLeave, ([client, names]) => ({ client_region: client, ...someNames(names) })),
    lost_families: report.lostFamilies.map(({ services: names, ...lost }) => ({ ...lost, ...someNames(names) })),
  });
}

function addName(reading: Reading, service: string): void {
  const { state, query, machines, selected, totals } = reading;
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined) return;
  const servers = serversOfName(state, service).filter((server) => machines.has(server.address) && !isOfAnotherHost(query, domain, server));
  const isMeant = (server: Server) => belongsTo(query, server) || (query.direction === 'drain' && query.port === undefined);
  const meant = (selected?.has(service) ?? true) ? servers.filter(isMeant) : [];
  // The answers of a selected name may be cached with a server that has just been removed.
  if (meant.length > 0 || selected?.has(service)) {
    totals.ttlSeconds = Math.max(totals.ttlSeconds, keptSeconds(state, domain));
    totals.cachedSeconds = Math.max(totals.cachedSeconds, cachedSeconds(reading, domain, meant));
  }
  for (const name of servers.length > 0 ? namesOf(domain) : []) {
    totals.names.all.add(name);
    if (meant.length > 0) totals.names.selected.add(name);
  }
  if (meant.length > 0) addSelected(reading, domain, meant);
  else if (servers.length > 0 && query.direction === 'drain') addOther(reading, domain, servers);
}

/** Resolvers may cache a removed server, although no name leads to its machine any more. */
function addRemoved(reading: Reading, server: RemovedServer): void {
  const { query, machines, selected } = reading;
  if (!machines.has(server.address) && (query.addresses !== undefined || !belongsTo(query, server))) return;
  addCached(reading, server.until, (selected?.has(server.service) ?? true) && (query.port ?? server.port) === server.port);
  addRemovedRecords(reading, server.address);
}

/** A static record is none of the selected names, and has no port. */
function addRemovedRecords(reading: Reading, address: string): void {
  const { state, query, selected } = reading;
  const until = state.removedRecords.get(address);
  if (until !== undefined) addCached(reading, until, selected === undefined && query.port === undefined);
}

/** `isAwaited`: whether the wait lasts until then. Otherwise it only limits the claim. */
function addCached({ now, totals }: Reading, until: number, isAwaited: boolean): void {
  const cachedSeconds = Math.ceil((until + cacheMarginMs - now) / 1_000);
  if (isAwaited) {
    totals.ttlSeconds = Math.max(totals.ttlSeconds, Math.ceil((until - now) / 1_000));
    totals.cachedSeconds = Math.max(totals.cachedSeconds, cachedSeconds);
  } else totals.othersCachedSeconds = Math.max(totals.othersCachedSeconds, cachedSeconds);
}

/** Containers behind the reverse proxies of different hosts may have the same address. */
function isOfAnotherHost({ agent }: DrainQuery, { behind }: Domain, server: Server): boolean {
  return behind !== undefined && agent !== undefined && (server.agent ?? agent) !== agent;
}

function answeredName({ state, now }: Reading, domain: Domain, servers: readonly Server[]): readonly [AnsweredName, readonly Candidate[]] {
  const answer = answerOf(state, domain.name) as ServiceAnswer;
  const addresses = new Set(servers.map(({ address }) => address));
  return [
    { state, now, domain, answer, contents: contentsOfAnswer(answer) },
    answer.candidates.filter(({ address }) => addresses.has(address)),
  ];
}

function addSelected(reading: Reading, domain: Domain, servers: readonly Server[]): void {
  const { query, totals } = reading;
  const [name, candidates] = answeredName(reading, domain, servers);
  const statuses = candidates.map((each) => (query.direction === 'drain' ? leavingStatus : returningStatus)(name, each));
  // A region has returned with one working server. Its other servers must not keep an evacuation from ending.
  const hasReturned = query.direction === 'return' && query.region !== undefined && statuses.some(isNoObstacle);
  const findings = statuses.flatMap(({ finding }) => (finding === undefined ? [] : { ...finding, ...(hasReturned && { effect: 'note' }) }));
  totals.services += 1;
  totals.findings.push(...new Map(findings.toReversed().map((each) => [`${each.cause} ${each.effect}`, each])).values());
  totals.moving = slowest([totals.moving, ...statuses.map(({ moving }) => moving ?? null)]);
  if (query.direction !== 'drain') {
    const answered = candidates.flatMap(({ address }) => (name.contents.has(address) ? address : []));
    for (const each of answered.length > 0 ? namesOf(domain) : []) totals.answered.set(each, answered);
    return;
  }
  addExpiries(reading, candidates);
  if (getsPassedRequests(reading.state, domain.name, reading.machines, name.contents)) totals.findings.push(passedRequests(domain.name));
  else if (mayGetPassedRequests(reading.logs, reading.machines, name.contents)) totals.findings.push(unwatchedLogs(domain.name));
  const named = servers.find(({ dnsName, region, service }) => dnsName !== undefined && drainOn(reading.state, region, service)?.to !== 0);
  if (named?.dnsName !== undefined) totals.findings.push(mayGetOtherAddress(named, named.dnsName));
}

const isNoObstacle = ({ finding }: AddressStatus) => finding === undefined || finding.effect === 'note';

function addOther(reading: Reading, domain: Domain, servers: readonly Server[]): void {
  const { state, totals } = reading;
  const isAnyOut = servers.some((server) => isRequestedOut(readFlags(state, server)));
  const [name, candidates = []] = isAnyOut ? answeredName(reading, domain, servers) : [];
  if (
    name === undefined ||
    getsPassedRequests(state, domain.name, reading.machines, name.contents) ||
    mayGetPassedRequests(reading.logs, reading.machines, name.contents) ||
    candidates.some((each) => Object.keys(leavingStatus(name, each)).length > 0)
  )
    totals.others.push(domain.name, ...namesOf(domain));
  else {
    totals.othersCachedSeconds = Math.max(totals.othersCachedSeconds, cachedSeconds(reading, domain, servers));
    addExpiries(reading, candidates);
  }
}

/** An address that has left returns without an operator when its drain expires. */
function addExpiries({ state, totals }: Reading, candidates: readonly Candidate[]): void {
  for (const candidate of candidates) totals.expiresAt = Math.min(totals.expiresAt, drainExpiryOf(state, candidate));
}

function keptSeconds(state: State, domain: Domain): number {
  return answerKeptSeconds(state, domain.name, servedTtlSecondsOf((state.configuration as ActiveConfiguration).configuration, domain));
}

/** At most: unless the servers have left the answers by a drain, the state has only the time of the last change of their name. */
function cachedSeconds({ state, now, query }: Reading, domain: Domain, servers: readonly Server[]): number {
  const ttlSeconds = servedTtlSecondsOf((state.configuration as ActiveConfiguration).configuration, domain);
  const changedAt = state.changedAt.get(domain.name) ?? now;
  const times = query.direction === 'drain' ? servers.map(({ address }) => withdrawnAtOf(state, domain.name, address) ?? changedAt) : [];
  const until = (times.length === 0 ? changedAt : Math.max(...times)) + 1_000 * ttlSeconds + cacheMarginMs;
  return answerKeptSeconds({ ...state, at: now }, domain.name, Math.max(0, Math.ceil((until - now) / 1_000)));
}

/** The owners of static records with one of the addresses. */
function* recordsLeadingTo(
  { configuration: active, dnsNames, aliasTargets }: State,
  machines: ReadonlySet<string>,
): Steps<readonly string[]> {
  const zones = active?.configuration.dns.zones ?? [];
  const nameservers = nameserversOf(zones);
  const owners: string[] = [];
  for (const zone of zones) {
    for (const record of zone.records) {
      if (addressesOfRecord(record, dnsNames).some((address) => machines.has(address))) owners.push(ownerName(record.name, zone.name));
      yield;
    }
  }
  for (const { owner, source } of active === undefined ? [] : aliasRecordsOf(active).values()) {
    const addresses = source.kind === 'service' ? [] : aliasAddressesOf(aliasTargets, owner, source).addresses;
    if (addresses.some((address) => machines.has(address))) owners.push(owner);
  }
  return owners.filter((owner) => !nameservers.has(owner));
}
