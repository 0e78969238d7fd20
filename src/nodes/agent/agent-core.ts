/**
 * Connects the parts of an agent that need no socket: checks, drains and signals, and the links that report changes to each overwatch.
 * `agent.ts` opens the files and sockets.
 */

import type { Gossip } from '../../cluster/gossip/host/gossip.ts';
import type { RenewingIdentity } from '../../cluster/identity/node-identity.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { countDiscardedResults } from '../../inputs/health/scheduling/discarded-results.ts';
import type { Probes } from '../../inputs/probes.ts';
import type { OpenSocketWatch } from '../../native/select-tcp-info.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Closer } from '../../platform/close-all.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Supervisor } from '../../platform/supervisor.ts';
import { type AgentMetrics, createAgentMetrics } from './agent-metrics.ts';
import type { AgentSettings } from './agent-settings.ts';
import type { AgentContainers } from './backends/agent-containers.ts';
import { type Drains, openDrains } from './backends/drains.ts';
import { type AgentStatus, isAccepted, notAccepted } from './control/control-messages.ts';
import { gossipTransport } from './links/agent-gossip.ts';
import { createAgentLinks } from './links/agent-links.ts';
import { openKnownOverwatches } from './links/known-overwatches.ts';
import { createLinkLog, type LinkEvent } from './links/link.ts';
import type { OverwatchAddresses } from './links/overwatch-addresses.ts';
import type { OverwatchLinks } from './links/overwatch-links.ts';
import { type AgentKeyRing, openReceivedCredentials } from './links/received-credentials.ts';
import { openActiveReport } from './reports/active-report.ts';
import { type AgentReport, ownStatusOf } from './reports/agent-report.ts';
import { createClaimPublisher } from './reports/claim-publisher.ts';
import { startConnectionReports } from './reports/connection-reports.ts';
import { startLatencyReports } from './reports/latency-reports.ts';
import { createReportLog } from './reports/report-log.ts';
import { startRequestReports } from './reports/request-reports.ts';
import { openPins, type StateFolder } from './state-folder.ts';

/** What an agent keeps when it stops. */
export interface AgentMemory {
  readonly name: string;
  readonly folder: StateFolder;
  /** Boot number of this start, higher than all before. */
  readonly boot: number;
  /** Opens the certificate. `renewed`: called after each renewal. */
  readonly openIdentity: (renewed: () => void) => RenewingIdentity;
}

export interface AgentCoreOptions {
  /** Configuration with secrets and a section `agent`. */
  readonly configuration: Configuration;
  readonly version: string;
  readonly logger: Logger;
  /** Dropped log lines since the start. Default: none. */
  readonly lostLines?: () => number;
  readonly supervisor: Pick<Supervisor, 'reportProblem'>;
  readonly clock: Clock;
  readonly overwatches: OverwatchAddresses;
  /** Functions that close the opened parts, in the order of opening. */
  readonly closers: Closer[];
  readonly memory: AgentMemory;
  readonly probes: Probes;
  readonly openWatch: OpenSocketWatch;
}

/** The parts that need no socket and no file. */
export interface AgentCore {
  readonly name: string;
  /** Path of the state folder. */
  readonly folder: string;
  readonly boot: number;
  readonly drains: Drains;
  readonly links: OverwatchLinks;
  readonly containers: AgentContainers;
  readonly metrics: AgentMetrics;
  /** Returns the active `metrics.allowed_networks`. */
  readonly metricsNetworks: () => readonly string[] | undefined;
  readonly report: () => AgentReport;
  readonly status: () => AgentStatus;
  /** Starts to report to the overwatches. */
  readonly begin: (gossip: Gossip, keyRing: AgentKeyRing) => void;
  /** Resolves when the configuration applies. */
  readonly apply: (configuration: Configuration) => Promise<void>;
}

export function createAgentCore(host: Host, options: AgentCoreOptions): AgentCore {
  const { configuration, version, logger, clock, closers, supervisor, overwatches, memory, openWatch, probes } = options;
  const random = host.randomness.number;
  const { name, folder, boot } = memory;
  const report = (): AgentReport => active.current();
  const logChanges = createReportLog(logger);
  const publisher = createClaimPublisher(clock, report, () => logChanges(report(), drains));
  const pins = openPins(folder);
  const known = openKnownOverwatches({ folder, pins, configured: overwatches.current, logger });
  let keyRing: AgentKeyRing | undefined;
  const credentials = openReceivedCredentials({ folder, pins, known, keyRing: () => keyRing, logger });
  const drains = openDrains({ folder, changed: publisher.publish });
  const identity = memory.openIdentity(() => links.enrollAgain());
  closers.push(() => identity.stop());

  let gossip: Gossip | undefined;
  const discarded = countDiscardedResults(clock, logger);
  const metrics = metricsOf(host, options, {
    status,
    report,
    containers: () => containers,
    gossip: () => gossip,
    discardedResults: discarded.total,
  });
  const active = openActiveReport(host, {
    configuration,
    clock,
    logger,
    folder,
    closers,
    drains,
    probes,
    hostAddress: overwatches.hostAddress,
    changed: publisher.publish,
    checked: metrics.checked,
    discarded: discarded.add,
    containersChanged: () => agentLinks.containersChanged(),
  });
  const { containers } = active;

  const logEvent = createLinkLog(logger, name);
  const agentLinks = createAgentLinks(host.randomness, {
    clock,
    random,
    boot,
    pins,
    name,
    version,
    identity,
    known,
    credentials,
    containers,
    publisher,
    report,
    transport: gossipTransport(() => gossip as Gossip),
    checks: (message) => connections.receiveChecks(message),
    requestNames: (message) => requests.receiveNames(message),
    onEvent,
  });
  const { links } = agentLinks;
  const latency = startLatencyReports({
    settings: configuration.agent as AgentSettings,
    clock,
    random,
    logger,
    links,
    open: probes.tcpInfo,
    counters: metrics.latency,
  });
  closers.push(() => latency.stop());
  const connections = startConnectionReports({ clock, openWatch, onCheckConnection: probes.onCheckConnection, report, drains, links });
  closers.push(() => connections.stop());
  const requests = startRequestReports(host.files, {
    settings: configuration.agent as AgentSettings,
    clock,
    logger,
    links,
    folder: folder.path,
  });
  closers.push(() => requests.stop());
  closers.push(() => publisher.stop());

  function status(): AgentStatus {
    const parts = { drains, links, connections, containers, overwatches };
    const own = ownStatusOf({ agent: name, version, boot, report: report(), latency: () => latency.status(), ...parts });
    return { ...own, ...requests.status() };
  }

  function onEvent(event: LinkEvent): void {
    metrics.linkEvent(event);
    logEvent(event);
    if (event.kind === 'enrolled') {
      containers.setUnknown(event.node, event.unknownDiscovered ?? []);
      publisher.endWait();
      connections.sendAll();
      requests.send();
      known.enrolled(event.node, event.overwatch);
    }
    if (event.kind === 'unreachable') known.unreachable(event.node);
    if (event.kind === 'enrolled' || event.kind === 'unreachable') links.replaceNodes(known.addresses());
    if (event.kind !== 'sent' && event.kind !== 'latencies-sent') supervisor.reportProblem(isAccepted(status()) ? undefined : notAccepted);
  }

  function begin(started: Gossip, keys: AgentKeyRing): void {
    gossip = started;
    keyRing = keys;
    agentLinks.start();
    const update = () => {
      links.replaceNodes(known.addresses());
      // Published ports of containers, and the description of the host, have its Tailscale address.
      void containers.apply(report().settings).then(agentLinks.containersChanged);
    };
    overwatches.onChange(update);
    update();
  }

  let networks = configuration.metrics.allowed_networks;
  async function apply(changed: Configuration): Promise<void> {
    const next = await active.replace(changed, agentLinks.reportReplaced);
    networks = changed.metrics.allowed_networks;
    requests.apply(next.settings);
    await latency.apply(next.settings);
  }

  return {
    name,
    folder: folder.path,
    boot,
    drains,
    links,
    containers,
    metrics,
    metricsNetworks: () => networks,
    status,
    report,
    begin,
    apply,
  };
}

/** Functions, because the metrics exist before these parts. */
interface MeasuredParts extends Pick<AgentCore, 'status' | 'report'> {
  readonly containers: () => AgentContainers;
  readonly gossip: () => Gossip | undefined;
  readonly discardedResults: ReturnType<typeof countDiscardedResults>['total'];
}

function metricsOf(host: Host, { configuration, version, lostLines, memory }: AgentCoreOptions, parts: MeasuredParts): AgentMetrics {
  const { status, report, containers, gossip, discardedResults } = parts;
  const { region } = (configuration.agent as AgentSettings).identity;
  return createAgentMetrics(
    host,
    {
      version,
      agent: memory.name,
      region,
      status,
      lostLines,
      discardedResults,
      delays: () => report().delays(),
      containerRestarts: () => containers().restartsTotal(),
      signals: () => report().signals(),
      badSignals: () => report().badSignals(),
      gossipCounters: () => gossip()?.counters() ?? Promise.reject(new Error('the gossip has not started yet')),
    },
    configuration.metrics.enabled,
  );
}
