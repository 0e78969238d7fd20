/**
 * Keeps the newest report of each agent about its access logs, and records the counts of a name while one of its servers has a pattern of
 * errors (`projections/outliers/real-errors.ts`), passes requests on, or is held (`projections/outliers/moves.ts`). So a healthy day writes
 * no event.
 */

import type { MessageOf } from '../../cluster/identity/agent-messages.ts';
import type { NameRequests } from '../../cluster/identity/request-fields.ts';
import type { NewEvent } from '../../events/event.ts';
import type { RequestCounts, RequestDoubt, ServerRequests } from '../../events/health/requests.ts';
import { agentStatusOf } from '../../projections/agents/agent-status.ts';
import { admittedReaders, serversOfLogReader } from '../../projections/agents/log-readers.ts';
import { hasErrors, isFailing, shortestSpanMs } from '../../projections/decision/request-errors.ts';
import { isMoveUncertain } from '../../projections/outliers/moves.ts';
import { isInvolvedInPassing, reportMs, type WatchedLogs } from '../../projections/outliers/passed-requests.ts';
import { failingAmong } from '../../projections/outliers/real-errors.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';

export interface AgentRequests {
  readonly report: MessageOf<'requests'>;
  readonly at: number;
  /** The servers of its host, by name. */
  readonly servers: ReadonlyMap<string, readonly Server[]>;
}

export interface RequestReports {
  add(report: MessageOf<'requests'>, now: number): AgentRequests;
  /** Those of the agents that still report. */
  current(now: number): readonly AgentRequests[];
  watchedLogs(now: number): WatchedLogs;
}

/** The time between two events of a name: while a decision is near, and otherwise. */
const gapMs = { short: 1_500, long: 9_000 } as const;
/** One report causes at most so many events. The other names follow with the next reports. */
const eventsMax = 100;
/** A log of several names has the same counts for all, so they are recorded only for the first ones. */
const sharedNamesMax = 20;
/** Of the servers without errors, an event has only those with the most clients. */
const wellServersMax = 3;
/** An agent may send its heartbeats less often than `reportMs`. */
const forgottenMs = 600_000;

const idle: RequestCounts = {
  spanMs: shortestSpanMs,
  requests: 0,
  errors: 0,
  networks: 0,
  failingNetworks: 0,
  failedPercent: 0,
  lastingPercent: 0,
};

function doubtOf(isShared: boolean, isProxied: boolean): RequestDoubt | undefined {
  if (isShared) return 'shared-log';
  return isProxied ? 'proxy' : undefined;
}

/** A log that cannot tell the visitors of a name apart has no more than its counts. */
function evidenceOf(report: AgentRequests['report'], found: NameRequests | undefined, isShared: boolean): Omit<ServerRequests, 'address'> {
  // Only an agent that reports successes sends `unlogged`.
  if (found === undefined) return { counts: idle, ...(report.unlogged && { successes: { shares: [], visitors: [], usualPercent: 100 } }) };
  const { counts, finding, unserved, successes, passed, servesPassed } = found;
  const doubt = doubtOf(isShared, found.isProxied);
  const comparable = doubt === undefined && successes && { ...successes, shares: [...successes.shares], visitors: [...successes.visitors] };
  return {
    counts,
    ...(doubt && { doubt }),
    ...(finding && { finding }),
    ...(unserved && { unserved }),
    ...(passed && { passed }),
    ...(servesPassed && { servesPassed }),
    ...(comparable && { successes: comparable }),
  };
}

function countsByName({ report, servers }: AgentRequests): ReadonlyMap<string, readonly ServerRequests[]> {
  const named = new Map(report.names.map((each) => [each.name, each]));
  const isRead = report.logs.some(({ state }) => state !== 'unreadable' && state !== 'not-understood');
  const entries = [...(isRead ? servers : [])].map(([name, own], index) => {
    const isShared = !named.has(name) && servers.size > 1;
    const found = named.get(name) ?? (index < sharedNamesMax ? named.get(null) : undefined);
    const evidence = evidenceOf(report, found, isShared);
    const addresses = new Set(own.map(({ address }) => address));
    return [name, Array.from(addresses, (address) => ({ address, ...evidence }))] as const;
  });
  return new Map(entries);
}

export function createRequestReports(state: State, observe: (event: NewEvent) => void): RequestReports {
  const byAgent = new Map<string, AgentRequests>();
  /** By name, and then by address. */
  const byName = new Map<string, Map<string, { readonly server: ServerRequests; readonly at: number }>>();
  const recordedAt = new Map<string, number>();
  let cleanedAt = 0;

  function record(service: string, own: readonly ServerRequests[], now: number): boolean {
    const comparison = state.comparisons.get(service);
    const { errors, outliers = [] } = comparison ?? {};
    const failing = failingAmong(state, service, own, now);
    const isCompared = outliers.length > 0 && own.some(({ successes }) => successes !== undefined);
    const involved = new Set(errors?.servers.filter(isInvolvedInPassing).map(({ address }) => address));
    // A wait that is about to end must learn of the first passed request at once.
    const beginsToPass = own.some((server) => isInvolvedInPassing(server) && !involved.has(server.address));
    if (errors === undefined && failing.length === 0 && !isCompared && !beginsToPass) return false;
    const known = new Map(errors?.failing.map((each) => [each.address, each]));
    // A problem needs the second report of a pattern, and a crawler must not delay the report of real errors.
    const isNew = failing.some(({ address, finding }) => {
      const before = known.get(address);
      return before === undefined || before.seenAt === before.since || before.seenAt !== errors?.at || before.finding !== finding;
    });
    const isNear = isNew || beginsToPass || (comparison !== undefined && isCompared && isMoveUncertain(comparison, now));
    const isFirstPattern = errors === undefined && failing.length > 0;
    if (!isFirstPattern && now < (recordedAt.get(service) ?? 0) + (isNear ? gapMs.short : gapMs.long)) return false;
    recordedAt.set(service, now);
    const recent = [...(byName.get(service)?.values() ?? [])].filter(({ at }) => at > now - reportMs).map(({ server }) => server);
    const followed = new Set([...known.keys(), ...outliers.map(({ address }) => address)]);
    const matters = (server: ServerRequests) =>
      followed.has(server.address) ||
      hasErrors(server.counts) ||
      isFailing(server) ||
      server.passed !== undefined ||
      server.servesPassed === true;
    const others = recent.filter((server) => !matters(server)).sort((one, other) => other.counts.networks - one.counts.networks);
    const examples = others.slice(0, wellServersMax);
    observe({ type: 'requests.counted', data: { service, servers: [...recent.filter(matters), ...examples] } });
    return true;
  }

  function removeOld(now: number): void {
    cleanedAt = now;
    for (const [agent, { at }] of byAgent) if (at < now - forgottenMs) byAgent.delete(agent);
    for (const [name, servers] of byName) {
      for (const [address, { at }] of servers) if (at < now - reportMs) servers.delete(address);
      if (servers.size === 0) for (const map of [byName, recordedAt]) map.delete(name);
    }
  }

  /** The last event of a name may be older than the last report, and must not expire while that report still counts. */
  function isWatching(agent: string, now: number): boolean {
    const pin = state.trust.get(agent);
    const { report, at = 0 } = byAgent.get(agent) ?? {};
    if (pin === undefined || report === undefined || agentStatusOf(state, pin) === 'left' || at <= now - reportMs + gapMs.long)
      return false;
    // An agent matches no line with a host name, and sends no `sign`, until it has received the names.
    if (report.namesDigest === '') return false;
    return report.logs.some((log) => (log.state === 'read' || log.state === 'proxy') && log.sign !== 'empty');
  }

  return {
    watchedLogs(now) {
      const reporting = [...byAgent].flatMap(([agent, { report }]) => (report.logs.length > 0 ? agent : []));
      const watched = new Map<string, boolean>();
      for (const agent of new Set([...admittedReaders(state.intent).map(({ agent }) => agent), ...reporting])) {
        const works = isWatching(agent, now);
        for (const { address } of serversOfLogReader(state, agent)) watched.set(address, works || watched.get(address) === true);
      }
      return watched;
    },
    add(report, now) {
      if (now > cleanedAt + reportMs) removeOld(now);
      const entry = { report, at: now, servers: Map.groupBy(serversOfLogReader(state, report.agent), ({ service }) => service) };
      byAgent.set(report.agent, entry);
      let events = 0;
      for (const [name, servers] of countsByName(entry)) {
        for (const server of servers) byName.getOrInsertComputed(name, () => new Map()).set(server.address, { server, at: now });
        if (events < eventsMax && record(name, servers, now)) events += 1;
      }
      return entry;
    },
    current: (now) => [...byAgent.values()].filter(({ at, report }) => at > now - forgottenMs && state.trust.has(report.agent)),
  };
}
