/**
 * What agents and peers report about a server that fails the checks of this overwatch. `answers/fallback.ts` applies it to the addresses that
 * were healthy last. The first row that applies decides:
 *
 *     evidence                                                               the server
 *     a peer that sees its address family reports it                         as reported; if peers differ, it works
 *     its agent sends heartbeats, and claims that it is unhealthy            fails
 *     the newest of: the last report of peers, the last change of its        as that says, so silence changes nothing
 *     agent's claim, and the last successful check of this overwatch
 *
 * Success wins among peers, because a fault of the network can fail a check, but not make one succeed. During a freeze, peers are not
 * asked, and a later claim of a failure does not count.
 */

import { groupBy } from '../../base/maps.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { claimOn } from '../agents/claims.ts';
import { families, familyOf } from '../answers/address-family.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { FailoverState, MutableState, PeerReport, State } from '../state.ts';
import { isValidationEnabled } from './check-settings.ts';
import { type BackendHealth, healthOf } from './health.ts';

export interface FailureReport {
  /** Who reported the failure, such as `agent web1` or `peers ns2, ns3`. */
  readonly source: string;
  /** Of its event. */
  readonly position: number;
}

/** Implements the table above for the servers of one service. Undefined: no failure is reported. */
export function failureReportsOf(state: State, service: string): (server: Server) => FailureReport | undefined {
  let byAddress: ReadonlyMap<string, PeerReport> | undefined;
  return (server) => {
    byAddress ??= new Map(state.failoverStates.get(service)?.reports?.map((report) => [report.address, report]));
    return failureReportOn(state, server, byAddress.get(server.address));
  };
}

function failureReportOn(state: State, server: Server, ofPeers: PeerReport | undefined): FailureReport | undefined {
  const byPeers =
    ofPeers?.ok === false
      ? { source: `${ofPeers.peers.length === 1 ? 'peer' : 'peers'} ${ofPeers.peers.join(', ')}`, position: ofPeers.position }
      : undefined;
  if (ofPeers?.endedAt === null) return byPeers;
  const latest = claimOn(state.claims, server);
  const isHeldBack = latest?.healthy === false && latest.since > (state.holds.get(server.service)?.at ?? Number.POSITIVE_INFINITY);
  const claim = isHeldBack ? undefined : latest;
  const byAgent = claim?.healthy === false ? { source: `agent ${server.agent}`, position: claim.position } : undefined;
  if (byAgent !== undefined && staleSinceOf(state.liveness, server.agent as string) === null) return byAgent;
  const [peersAt, agentAt] = [ofPeers?.endedAt ?? -1, claim?.since ?? -1];
  const passedAt = healthOf(state.health, server.service, server.address, server.port)?.lastOkAt ?? -1;
  if (passedAt >= Math.max(peersAt, agentAt)) return undefined;
  return agentAt > peersAt ? byAgent : byPeers;
}

type Reported = DataOf<'peers.reported'>['addresses'];

/** Addresses that no peer reports any more keep their last report. */
export function evolvePeerReports(state: MutableState, { data, at, position }: EventOf<'peers.reported'>): readonly string[] {
  const known = state.failoverStates.get(data.service);
  if (known === undefined) return [];
  const reports = new Map(known.reports?.map((report) => [report.address, { ...report, endedAt: report.endedAt ?? at } as PeerReport]));
  for (const each of data.addresses) reports.set(each.address, { ...resultOf(each), position, endedAt: null });
  state.failoverStates.set(data.service, { ...known, reports: [...reports.values()] });
  return [data.service];
}

function resultOf({ address, passes, fails }: Reported[number]): Pick<PeerReport, 'address' | 'ok' | 'peers'> {
  return { address, ok: passes.length > 0, peers: passes.length > 0 ? passes : fails };
}

/** Whether the state already has these reports, and no others that last. */
export function hasPeerReports({ failoverStates }: State, service: string, addresses: Reported): boolean {
  const textOf = ({ address, ok, peers }: ReturnType<typeof resultOf>): string => JSON.stringify([address, ok, peers]);
  const lasting = new Set(failoverStates.get(service)?.reports?.flatMap((report) => (report.endedAt === null ? [textOf(report)] : [])));
  return lasting.size === addresses.length && addresses.every((each) => lasting.has(textOf(resultOf(each))));
}

/** The last healthy addresses of the views in which none passes the checks of this overwatch. Only these need the reports of peers. */
export function unseenAddresses(
  state: State,
  service: string,
  remembered: Pick<FailoverState, 'lastHealthy' | 'views'>,
): ReadonlySet<string> {
  const isSeen = new Map<string, boolean>();
  for (const [address, ports] of checksByAddress(state, service))
    isSeen.set(
      address,
      ports.every((health) => health?.status === 'healthy'),
    );
  const lists = [remembered, ...(remembered.views ?? [])].map(({ lastHealthy }) => [...lastHealthy.A, ...lastHealthy.AAAA]);
  return new Set(lists.filter((list) => list.every((address) => isSeen.get(address) === false)).flat());
}

/** The results of the ports of each address; undefined: not checked yet. Empty if checks are disabled. */
function checksByAddress(state: State, service: string): ReadonlyMap<string, readonly (BackendHealth | undefined)[]> {
  const servers = isValidationEnabled(state.configuration) ? [...serversOf(state.registry, service)] : [];
  const resultsOf = (ports: readonly Server[]) => ports.map(({ address, port }) => healthOf(state.health, service, address, port));
  return new Map(
    Array.from(
      groupBy(servers, ({ address }) => [address]),
      ([address, ports]) => [address, resultsOf(ports)],
    ),
  );
}

/** What the checks of one overwatch find for a service. An address in neither list is undecided. */
export interface Sight {
  readonly passing: string[];
  readonly failing: string[];
}

/**
 * What this overwatch reports to its peers. A failure counts only between successes of another address of its family: while sight is
 * lost or returns, the statuses of working servers change one after another.
 */
export function sightOf(state: State, service: string): Sight {
  const checks = [...checksByAddress(state, service)];
  const sights = families.map((family): Sight => {
    const ofFamily = checks.filter(([address]) => familyOf(address) === family);
    const passing = ofFamily.filter(([, ports]) => ports.every((health) => health?.status === 'healthy' && health.last.ok));
    const successes = passing.flatMap(([, ports]) => ports as readonly BackendHealth[]);
    const seenSince = successes.reduce((first, { since }) => Math.min(first, since), Number.POSITIVE_INFINITY);
    const seenUntil = successes.reduce((last, { lastAt }) => Math.max(last, lastAt), 0);
    const fails = (health: BackendHealth | undefined): boolean =>
      health?.status === 'unhealthy' && !health.last.ok && health.lastAt > seenSince && health.since < seenUntil;
    const failing = ofFamily.filter(([, ports]) => ports.some(fails));
    return { passing: passing.map(([address]) => address), failing: failing.map(([address]) => address) };
  });
  return { passing: sights.flatMap(({ passing }) => passing), failing: sights.flatMap(({ failing }) => failing) };
}
