/**
 * Lets the checks of peers inform the fallback of names whose servers this overwatch cannot reach, and the status of load balancers that its
 * checks bypass, and replace the pings that it may not send and the checks of an address family that it cannot use. It shares its own
 * results with them. They also pass on the reports of Kubernetes clusters.
 */

import { createBalancerReports } from '../../../cluster/health/balancer-reports.ts';
import { createBorrowedFamilies } from '../../../cluster/health/borrowed-families.ts';
import { type BorrowedPings, createBorrowedPings } from '../../../cluster/health/borrowed-pings.ts';
import { serveCheckResults } from '../../../cluster/health/check-results.ts';
import { createPeerReports } from '../../../cluster/health/peer-reports.ts';
import { followClusterReports, type ReportSecrets, serveClusterReports } from '../../../cluster/kubernetes/shared-reports.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { isWithoutIcmp, reasonOfCode } from '../../../inputs/health/failure-reasons.ts';
import { probeTarget } from '../../../inputs/health/probe.ts';
import { plainReport, redactReports } from '../../../inputs/secrets/check-paths.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import type { ServerChecks } from '../checks/setup.ts';
import type { OwnHost } from '../own-host/setup.ts';
import type { NodePeers } from '../peers/setup.ts';

/** `agents`: undefined without gossip. */
export function setupPeerReports(
  node: Node,
  peers: NodePeers,
  agents: Agents | undefined,
  checks: ServerChecks,
  { ownAddresses }: OwnHost,
): Pick<BorrowedPings, 'peersWithoutPing'> & { readonly facts: FactSources<'uncheckedBalancers' | 'withoutPing' | 'borrowedFamilies'> } {
  const { channel, exchange } = peers;
  const parts = { engine: node.engine, clock: node.world.clock, channel, exchange };
  serveCheckResults(node.engine.state, node.world.clock, channel);
  const reports = createPeerReports(parts);
  node.onChange(reports.listener);
  node.onStart(reports.start, reports.stop);
  const balancers = createBalancerReports({ ...parts, bypassed: () => agents?.bypassedBalancers() ?? new Map() });
  node.onStart(balancers.start, balancers.stop);
  const { fact: withoutPing, peersWithoutPing } = setupBorrowedPings(node, peers, checks);
  const isInside = (address: string): boolean => ownAddresses().has(address) || agents?.bypassedBalancers().has(address) === true;
  const families = createBorrowedFamilies({ ...parts, isInside, record: checks.borrowing.record });
  checks.borrowing.offerResults(families.takes);
  node.onStop(families.stop);
  return { facts: { uncheckedBalancers: balancers.unchecked, withoutPing, borrowedFamilies: families.fact }, peersWithoutPing };
}

function setupBorrowedPings(node: Node, { channel, exchange }: NodePeers, { check, borrowing }: ServerChecks): BorrowedPings {
  const { state } = node.engine;
  async function pingError(): Promise<string | null> {
    if (state.configuration === undefined) return null;
    const target = probeTarget(state.configuration, { type: 'icmp', address: '127.0.0.1', port: 1, timeout: '200ms' });
    const { error } = await check(target, new AbortController().signal);
    return isWithoutIcmp(error) || error === reasonOfCode('OPENGSLB_ICMP_NOT_SUPPORTED') ? error : null;
  }
  const pings = createBorrowedPings({
    engine: node.engine,
    clock: node.world.clock,
    channel,
    exchange,
    pingError,
    record: borrowing.record,
  });
  borrowing.followUnpinged(pings.borrow);
  node.onStop(pings.stop);
  return pings;
}

/** Silent peers must not keep the node from answering. */
const firstRoundMsMax = 2_000;

/** Call the result before DNS opens, or the servers of a wildcard would answer for the names that this node has missed. */
export function setupClusterReports(node: Node, { channel, exchange }: NodePeers): () => Promise<void> {
  const { checkPaths } = node.reportedSecrets;
  const secrets: ReportSecrets = {
    restore: (report) => plainReport(report, checkPaths.current),
    redact: (reports) => checkPaths.keep((replace) => redactReports(reports, replace)),
  };
  serveClusterReports(node.engine.state, channel, secrets);
  const clusters = followClusterReports({ engine: node.engine, clock: node.world.clock, channel, exchange, secrets });
  node.onChange(clusters.listener);
  node.onStop(clusters.stop);
  return async () => {
    const firstRound = clusters.start();
    if (node.engine.state.intent.has('cluster')) await Promise.race([firstRound, node.host.time.sleep(firstRoundMsMax, { ref: false })]);
  };
}
