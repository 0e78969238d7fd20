/**
 * An overwatch is this list of features. After a restart, DNS serves the previous answers until new check results arrive. Features stop in
 * the reverse order, so publishers end before their lease is released.
 */

import { CodedError } from '../../base/program-error.ts';
import { followCauses } from '../../cluster/causes/current-causes.ts';
import { needsConfirmation } from '../../cluster/recovery/data-status.ts';
import { zoneSet } from '../../dns/zones/zones.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { predatesIntent } from '../../migrations/first-merge.ts';
import type { Network } from '../../platform/host/network.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import { setupAcme } from '../features/acme/setup.ts';
import { setupAgents } from '../features/agents/setup.ts';
import { setupIssuerKeys } from '../features/api-tokens/setup.ts';
import { setupAudit } from '../features/audit/setup.ts';
import { setupAvailability } from '../features/availability/setup.ts';
import { prepareChanges } from '../features/changes/setup.ts';
import { setupChecks } from '../features/checks/setup.ts';
import { setupConnections } from '../features/connections/setup.ts';
import { setupDelegation } from '../features/delegation/setup.ts';
import { setupAnswers, setupDns } from '../features/dns/setup.ts';
import { setupDnsNames } from '../features/dns-names/setup.ts';
import { setupDnssec } from '../features/dnssec/setup.ts';
import { setupDrainDecay } from '../features/drain-decay/setup.ts';
import { setupDrift } from '../features/drift/setup.ts';
import { prepareExports, setupExports } from '../features/exports/setup.ts';
import { setupGeography, setupLatencyGroups } from '../features/geography/setup.ts';
import { setupLeases } from '../features/leases/setup.ts';
import { unreadyReasons } from '../features/node/routes.ts';
import { setupNotifications } from '../features/notifications/setup.ts';
import { setupOwnHost } from '../features/own-host/setup.ts';
import { setupPacketLoss } from '../features/packet-loss/setup.ts';
import { setupClusterReports, setupPeerReports } from '../features/peer-reports/setup.ts';
import { setupPeers } from '../features/peers/setup.ts';
import { setupPeerVotes, setupPrimaries } from '../features/primaries/setup.ts';
import { type OverwatchFacts, setupProblems } from '../features/problems/setup.ts';
import { type NodePublishers, openTraefik, setupPublishers, setupTraefik } from '../features/publishers/setup.ts';
import { setupPulse } from '../features/pulse/setup.ts';
import { setupReadiness } from '../features/readiness/setup.ts';
import { setupRecovery } from '../features/recovery/setup.ts';
import { setupRequests } from '../features/requests/setup.ts';
import { setupPublicNames } from '../features/status-page/setup.ts';
import { setupTraffic } from '../features/traffic/setup.ts';
import { setupTrafficMoves } from '../features/traffic-moves/setup.ts';
import { setupViews } from '../features/views/setup.ts';
import type { NodeHost } from '../node-host.ts';
import { type NodeOptions, type RunningNode, runNode } from '../node-runner.ts';

export interface Overwatch extends RunningNode {
  readonly dnsPort: number;
  /** Port of the gossip, UDP and TCP; null: disabled. */
  readonly gossipPort: number | null;
}

export function startOverwatch(options: NodeOptions, host: NodeHost): Promise<Overwatch> {
  return runNode(options, host, async (runner) => {
    const { configuration, logger } = options;
    checkZones(host.network, configuration, logger);
    const workers = await host.startDnsWorkers(configuration.dns.workers);
    runner.onStop(workers.close);
    const folder = host.system.resolve(configuration.overwatch.data_dir);
    // Before the log: Traefik may start at the same time, and gets the last document.
    const traefik = await openTraefik(host, { configuration, folder, logger, onStop: runner.onStop });
    const exports = prepareExports(configuration);
    const nodeId = configuration.overwatch.identity.node_id;
    const changes = prepareChanges();
    const data = { folder, nodeId, firstNeeded: exports.firstNeeded, beforeDeletion: changes.beforeDeletion };
    const { node, readiness, configure, serve, reportReady } = await runner.open(data);
    const stoppedAt = node.engine.state.livedAt;
    const views = setupViews(node);
    const recovery = setupRecovery(node);
    const isUnconfirmed = (): boolean => needsConfirmation(recovery.status());
    setupTraefik(node, traefik);
    const isUpgrade = predatesIntent(node.engine.state);
    const delegation = await setupDelegation(node, recovery);
    const dnsNames = await setupDnsNames(node, () => configure(isUnconfirmed()));
    const peers = await setupPeers(node, isUpgrade, recovery);
    dnsNames.shareWith(peers);

    const countries = await setupGeography(node);
    const isPublished = (): boolean => answers.publisher.isCurrent();
    const history = changes.setup(node, views, () => countries.geography.databases, isPublished);
    const dnssec = await setupDnssec(node, peers.channel, recovery);
    delegation.serveWith(dnssec);
    await peers.hasPeerTime;
    const answers = await setupAnswers(node, { countries, dnssec, recovery, incomplete: peers.joining.incomplete, workers });
    setupAudit(node, views);
    const ownHost = setupOwnHost(node, peers, delegation.lastParent);
    const checks = setupChecks(node, views, ownHost.behindNat);
    const { agents, facts: agentFacts } = await setupAgents(node, peers, isUnconfirmed);
    const connections = setupConnections(node, agents);
    setupDrainDecay(node, connections);
    const lossFacts = setupPacketLoss(node, agents);
    const { watchedLogs, unusableLogs } = setupRequests(node, agents);
    const exportFacts = setupExports(node, exports);
    const leases = setupLeases(node);
    const drift = setupDrift(node, peers);
    setupTrafficMoves(node, peers);
    const compared = { views, equalPeers: drift.equalPeers };
    const { facts: primaryFacts, takeTakeovers } = setupPrimaries(node, peers, isUnconfirmed, stoppedAt, compared);
    setupPeerVotes(node, peers, checks, agents);
    const { facts: reportFacts, peersWithoutPing } = setupPeerReports(node, peers, agents, checks, ownHost);
    const takeClusterReports = setupClusterReports(node, peers);
    // Peers may ask for what depends on the causes before the publishers exist.
    let servedZone: NodePublishers['served'] | undefined;
    const served = () => servedZone?.();
    const causes = followCauses(node, views, peers.channel, served);
    const availability = setupAvailability(node, peers.channel, history, { causes, stoppedAt, unusableLogs });
    const statusPage = setupPublicNames(node, peers.channel, availability, () => problems.situation());
    // Its webhooks are among the facts of the problems, which it reads only after the start.
    const notifications = setupNotifications(node, peers, availability, {
      situation: () => problems.situation(),
      served,
      isReady: checks.isReady,
      isServing: () => unreadyReasons(readiness()).length === 0,
      offMs: node.world.clock.now() - stoppedAt,
    });
    const updates = setupAcme(node, peers, answers.publisher);
    const traffic = setupTraffic(node, answers.readers, peers, connections);
    const { preview: previewReadiness, facts: loadFacts } = setupReadiness(node, traffic, served);
    const { answersLike, adoptPrimaries } = peers.joining;
    recovery.start({ fetchKeys: dnssec.fetchKeys, answersLike, adoptPrimaries, isChecked: checks.isReady, isPublished });
    await peers.open({ isPublished, namesLeft: answers.publisher.namesLeft, servesKeys: dnssec.servesKeys });
    await takeClusterReports();
    await Promise.all([takeTakeovers(), ownHost.takeReports()]);
    const { port: dnsPort, facts: dnsFacts, closeDuring } = await setupDns(node, answers, workers, updates);
    const stuckPeers = setupPulse(node, peers, answers.readers, dnsPort);
    const publishers = setupPublishers(node, {
      answerOf: answers.readers.writer.answerOf,
      // It would delete the records of names that it does not know.
      isReady: () => checks.isReady() && !isUnconfirmed() && !peers.joining.isWithholding(),
      leases,
      views,
      peers,
      traefik,
    });
    ownHost.followProviders(publishers.providers);
    servedZone = publishers.served;
    const issuers = setupIssuerKeys(node);
    const facts: OverwatchFacts = {
      unready: () => unreadyReasons(readiness()),
      dataStatus: recovery.status,
      scrapeBytes: () => (configuration.metrics.detail === undefined ? node.scrapeBytes() : 0),
      databaseErrors: () => countries.geography.problems,
      failedLookups: () => dnsNames.problems,
      joining: peers.joining.problem,
      stuckPeers,
      ...setupLatencyGroups(node, countries, answers.readers),
      ...changes.facts,
      ...dnsFacts,
      ...dnssec.facts,
      ...delegation.facts,
      ...checks.facts,
      ...agentFacts,
      ...lossFacts,
      unusableLogs,
      ...leases.facts,
      ...exportFacts,
      ...drift.facts,
      ...primaryFacts,
      ...reportFacts,
      ...ownHost.facts,
      ...notifications.facts,
      ...loadFacts,
      ...publishers.facts,
      ...issuers.facts,
      ...statusPage.facts,
    };
    const problems = setupProblems(node, facts, { views, causes });
    if (configuration.api.enabled) {
      const { overwatchRoutes } = await host.time.waitFor(import('./overwatch-routes.ts'));
      node.routes(
        overwatchRoutes({
          geography: countries.geography,
          dnsNames,
          gossip: agents?.gossip,
          causes,
          views,
          problems: { list: problems.list, comparePeers: drift.comparePeers },
          ...availability.forRoutes,
          history,
          messagesSince: notifications.messagesSince,
          peersWithoutPing,
          watchedLogs,
          ...publishers.forRoutes,
          recentQueries: node.recentQueries.mix,
          redactionKey: node.redactionKey,
          sharedSecrets: peers.secrets,
        }),
      );
    }

    await statusPage.open();
    const forChanges = { sharing: peers, previewReadiness, providerChecks: publishers.providerChecks };
    const running = await serve({ ...forChanges, isUnconfirmed, issuerKeys: issuers.keys, check: checks.check });
    const gossipPort = agents?.gossip.port ?? null;
    const listeners = listenerTexts({ dns: dnsPort, api: running.apiPort, metrics: running.metricsPort, gossip: gossipPort });
    logger.info({ node: node.world.log.node, ...Object.fromEntries(listeners), position: node.engine.state.position }, 'serving');
    reportReady(`Serving: ${listeners.map(([name, port]) => `${name} ${port}`).join(', ')}`);
    return { ...running, dnsPort, gossipPort, stop: (reason) => closeDuring(running.stop(reason)) };
  });
}

/** Rejects zones that cannot be served, and logs warnings about the others. */
function checkZones(network: Network, configuration: Configuration, logger: Logger): void {
  const { problems, warnings } = zoneSet(configuration, reachableListenAddresses(network, configuration.dns.listen_address));
  for (const warning of warnings) logger.warn(warning);
  if (problems.length === 0) return;
  throw new CodedError('zones-inconsistent', problems.join('\n'), 'correct dns.zones in the configuration');
}

function listenerTexts(ports: Readonly<Record<string, number | null>>): readonly (readonly [string, string])[] {
  return Object.entries(ports).map(([name, port]) => [name, port === null ? 'off' : `port ${port}`]);
}
