/**
 * What agents and peers report about a server that fails the checks of this overwatch. `decision/ranks.ts` applies it to the addresses that
 * were healthy last. The first row that applies decides:
 *
 *     evidence                                                               the server
 *     a peer that sees its address family reports it                         as reported; if peers differ, it works
 *     its cluster has no serving endpoint for the name                       fails
 *     its agent sends heartbeats, and claims that it is unhealthy            fails
 *     the newest of: the last report of peers, the last change of its        as that says, so silence changes nothing
 *     agent's claim, and the last successful check of this overwatch
 *
 * Success wins among peers, because a fault of the network can fail a check, but not make one succeed. During a freeze, peers are not
 * asked, and a later claim of a failure does not count.
 */

import { memoize } from '../../base/memoize.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { claimOn } from '../agents/claims.ts';
import type { FailureReport } from '../decision/condition.ts';
import { drainByAgentOf } from '../servers/read-sources.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { traitsOf } from '../servers/traits.ts';
import type { FailoverState, PeerReport, State } from '../state.ts';
import { isValidationEnabled } from './check-settings.ts';
import { healthOf } from './health.ts';

/** Each check of a recovering server looks up its report, so the index must not be built for each. */
const byAddress = memoize((reports: readonly PeerReport[]) => new Map(reports.map((report) => [report.address, report])));

/** Implements the table above. Undefined: no failure is reported. */
export function failureReportOf(state: State, server: Server): FailureReport | undefined {
  const reports = state.failoverStates.get(server.service)?.reports;
  const ofPeers = reports && byAddress(reports).get(server.address);
  const byPeers =
    ofPeers?.ok === false
      ? { source: `${ofPeers.peers.length === 1 ? 'peer' : 'peers'} ${ofPeers.peers.join(', ')}`, position: ofPeers.position }
      : undefined;
  if (ofPeers?.endedAt === null) return byPeers;
  const unready = traitsOf(server).drainsByReadiness ? drainByAgentOf(state, server) : undefined;
  if (unready !== undefined) return { source: `agent ${server.agent}`, position: unready.position };
  const latest = claimOn(state.claims, server);
  const isAfterFreeze =
    latest?.healthy === false && latest.since > (state.frozenServices.get(server.service)?.at ?? Number.POSITIVE_INFINITY);
  const claim = isAfterFreeze ? undefined : latest;
  const byAgent = claim?.healthy === false ? { source: `agent ${server.agent}`, position: claim.position } : undefined;
  if (byAgent !== undefined && staleSinceOf(state.liveness, server.agent as string) === null) return byAgent;
  const [peersAt, agentAt] = [ofPeers?.endedAt ?? -1, claim?.since ?? -1];
  const passedAt = healthOf(state.health, server.service, server.address, server.port)?.lastOkAt ?? -1;
  if (passedAt >= Math.max(peersAt, agentAt)) return undefined;
  return agentAt > peersAt ? byAgent : byPeers;
}

export function passesForPeer({ failoverStates }: State, { service, address }: Server): boolean {
  const reports = failoverStates.get(service)?.reports;
  const report = reports && byAddress(reports).get(address);
  return report?.ok === true && report.endedAt === null;
}

/** Whether the check of a peer passes at another address of the service. */
export function peersReachOther({ failoverStates }: State, { service, address }: Server): boolean {
  return failoverStates.get(service)?.reports?.some((each) => each.ok && each.endedAt === null && each.address !== address) === true;
}

type Reported = DataOf<'peers.reported'>['addresses'];

/** Addresses that no peer reports any more keep their last report. */
export function reportsAfter(known: FailoverState, { data, at, position }: EventOf<'peers.reported'>): PeerReport[] {
  const reports = new Map(known.reports?.map((report) => [report.address, { ...report, endedAt: report.endedAt ?? at } as PeerReport]));
  for (const each of data.addresses) reports.set(each.address, { ...resultOf(each), position, endedAt: null });
  return [...reports.values()];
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
  for (const { address, port } of isValidationEnabled(state.configuration) ? serversOf(state.registry, service) : [])
    isSeen.set(address, isSeen.get(address) !== false && healthOf(state.health, service, address, port)?.status === 'healthy');
  const lists = [remembered, ...(remembered.views ?? [])].map(({ lastHealthy }) => [...lastHealthy.A, ...lastHealthy.AAAA]);
  return new Set(lists.filter((list) => list.every((address) => isSeen.get(address) === false)).flat());
}
