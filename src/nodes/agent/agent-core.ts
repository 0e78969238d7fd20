/**
 * Connects the parts of an agent that need no socket: checks, drains and signals, and the links that report changes to each overwatch.
 * `agent.ts` opens the files and sockets, and a simulation replaces them.
 */
import { randomBytes } from 'node:crypto';
import { durationMs } from '../../base/values/duration.ts';
import type { Gossip } from '../../cluster/gossip/host/gossip.ts';
import type { Claims } from '../../cluster/identity/agent-messages.ts';
import type { RenewingIdentity } from '../../cluster/identity/node-identity.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { type Checks, createChecks } from '../../inputs/health/checks/check-kinds.ts';
import { createTlsContexts } from '../../inputs/health/connection/tls-contexts.ts';
import { createCapacityWarning, loadOf } from '../../inputs/health/scheduling/capacity.ts';
import { countDiscardedResults } from '../../inputs/health/scheduling/discarded-results.ts';
import type { OpenSocketWatch } from '../../native/select-tcp-info.ts';
import type { Clock, RandomSource } from '../../platform/clock.ts';
import type { Closer } from '../../platform/close-all.ts';
import { concurrentChecksWithinFileLimit, openFilesLimit } from '../../platform/file-limit.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Supervisor } from '../../platform/supervisor.ts';
import { type AgentMetrics, createAgentMetrics } from './agent-metrics.ts';
import type { AgentSettings } from './agent-settings.ts';
import { type AgentContainers, openAgentContainers } from './backends/agent-containers.ts';
import { openContestedNames } from './backends/contested-names.ts';
import { type Drains, openDrains } from './backends/drains.ts';
import { type AgentStatus, isAccepted, notAccepted } from './control/control-messages.ts';
import { gossipTransport } from './links/agent-gossip.ts';
import { openKnownOverwatches } from './links/known-overwatches.ts';
import { createLinkLog } from './links/link.ts';
import { createOutbox } from './links/outbox.ts';
import type { OverwatchAddresses } from './links/overwatch-addresses.ts';
import { createOverwatchLinks, type OverwatchLinks } from './links/overwatch-links.ts';
import { createReconnect } from './links/reconnect.ts';
import { createProvenTokens, isConfigured } from './links/service-tokens.ts';
import { type AgentReport, agentStatusOf, createAgentReport } from './reports/agent-report.ts';
import { startConnectionReports } from './reports/connection-reports.ts';
import { startLatencyReports } from './reports/latency-reports.ts';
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
  /** Default: `Math.random`. */
  readonly random?: RandomSource;
  /** Default: those that connect to the backends. */
  readonly checks?: Checks;
  /** Default: connections are not counted. */
  readonly openWatch?: OpenSocketWatch;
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
  readonly report: () => AgentReport;
  readonly status: () => AgentStatus;
  /** Starts to report to the overwatches. */
  readonly begin: (gossip: Gossip) => void;
  /** Resolves when the configuration applies. */
  readonly apply: (configuration: Configuration) => Promise<void>;
}

/** Longest wait of claims about a new service for an enrollment. */
const enrollmentWaitMs = 2_000;

export function createAgentCore(options: AgentCoreOptions): AgentCore {
  const { configuration, version, logger, lostLines, clock, closers, supervisor, overwatches, memory, random = Math.random } = options;
  const settings = configuration.agent as AgentSettings;
  const { name, folder, boot } = memory;
  const pins = openPins(folder);
  const known = openKnownOverwatches({ folder, pins, configured: overwatches.current, logger });
  const drains = openDrains({ folder, changed: publish });
  const { region } = settings.identity;
  const identity = memory.openIdentity(() => links.enrollAgain());
  closers.push(() => identity.stop());

  let gossip: Gossip | undefined;
  const status = () =>
    agentStatusOf({
      agent: name,
      version,
      boot,
      report,
      drains,
      links,
      connections,
      latency: () => latency.status(),
      containers,
      overwatches,
    });
  const discarded = countDiscardedResults(clock, logger);
  const metrics = createAgentMetrics(
    {
      version,
      agent: name,
      region,
      status,
      lostLines,
      discardedResults: discarded.total,
      delays: () => report.delays(),
      containerRestarts: () => containers.restartsTotal(),
      signals: () => report.signals(),
      badSignals: () => report.badSignals(),
      gossipCounters: () => gossip?.counters() ?? Promise.reject(new Error('the gossip has not started yet')),
    },
    configuration.metrics.enabled,
  );
  const tlsContexts = createTlsContexts();
  const checks = options.checks ?? createChecks(tlsContexts);
  const contested = openContestedNames(folder, logger);
  const containers = openAgentContainers({
    settings,
    contested,
    hostAddress: overwatches.hostAddress,
    clock,
    logger,
    changed: containersChanged,
  });
  closers.push(() => containers.stop());
  const reportFor = (active: Configuration) => {
    createCapacityWarning(active, openFilesLimit(), logger)(loadOf.agent(active));
    return createAgentReport({
      configuration: active,
      clock,
      checks,
      drains,
      containers,
      maxConcurrent: concurrentChecksWithinFileLimit(active.overwatch.validation.max_concurrent, logger),
      changed: publish,
      checked: metrics.checked,
      discarded: discarded.add,
      hostAddress: overwatches.hostAddress,
    });
  };
  let report = reportFor(configuration);
  const tokens = createProvenTokens(settings);
  closers.push(() => report.stop());

  const intervalMs = durationMs(settings.heartbeat.interval);
  const outbox = createOutbox<Claims>({ boot, claims: report.claims(), intervalMs });
  const logEvent = createLinkLog(logger, name);
  const links = createOverwatchLinks({
    clock,
    random,
    boot,
    intervalMs,
    outbox,
    pins,
    known,
    transport: gossipTransport(() => gossip as Gossip),
    identity: () => {
      const active = report.settings;
      return { agent: name, version, region: active.identity.region, tokens: tokens.current(), ...identity.current() };
    },
    isConfigured: (service) => isConfigured(report.settings, service),
    isOfContainer: ({ service, address }) => !report.settings.backends.some((own) => own.service === service && own.address === address),
    contest: containers.contest,
    signals: () => report.signals(),
    unserved: containers.setUnserved,
    checks: (message) => connections?.receiveChecks(message),
    reconnect: createReconnect({ addresses: known.addresses() }),
    nonce: () => new Uint8Array(randomBytes(16)),
    report(event) {
      metrics.linkEvent(event);
      logEvent(event);
      if (event.kind === 'enrolled') {
        containers.setUnknown(event.node, event.unknownDiscovered ?? [], event.ignoresLabels);
        endWait();
        connections?.sendAll();
        known.enrolled(event.node, event.overwatch);
        links.replaceNodes(known.addresses());
      }
      if (event.kind !== 'sent') supervisor.reportProblem(isAccepted(status()) ? undefined : notAccepted);
    },
  });

  const latency = startLatencyReports({ settings, clock, random, logger, links });
  closers.push(() => latency.stop());

  const { openWatch } = options;
  const connections = openWatch && startConnectionReports({ clock, openWatch, report: () => report, drains, links });
  closers.push(() => connections?.stop());

  let published = '';
  /** Set while claims about a new service wait for its enrollment. */
  let cancelWait: (() => void) | undefined;
  closers.push(() => cancelWait?.());
  /** Sends changes to every overwatch. Changes before the links have started, or during a wait, are sent later. */
  function publish(): void {
    if (gossip === undefined || cancelWait !== undefined) return;
    const claims = report.claims();
    // Every message contains the signals; only a change between good and bad triggers a message.
    const current = JSON.stringify([claims, [...report.badSignals()]]);
    if (current === published) return;
    published = current;
    outbox.change(claims, clock.now());
    links.sendDue();
  }

  function containersChanged(): void {
    report.updateContainers();
    if (!tokens.add(report.settings, containers.backends())) {
      publish();
      return;
    }
    // An overwatch rejects claims of a new service until it has accepted the token. The enrollment also ends the wait.
    links.enrollAgain();
    cancelWait?.();
    cancelWait = clock.schedule(clock.now() + enrollmentWaitMs, endWait);
  }

  function endWait(): void {
    cancelWait?.();
    cancelWait = undefined;
    publish();
  }

  return {
    name,
    folder: folder.path,
    boot,
    drains,
    links,
    containers,
    metrics,
    status,
    report: () => report,
    begin(started) {
      gossip = started;
      publish();
      links.start();
      const update = () => {
        links.replaceNodes(known.addresses());
        // Published ports of containers, and the description of the host, have its Tailscale address.
        void containers.apply(report.settings).then(containersChanged);
      };
      overwatches.onChange(update);
      update();
    },
    async apply(changed) {
      tlsContexts.reload();
      await containers.apply(changed.agent as AgentSettings);
      const next = reportFor(changed);
      await next.complete();
      const before = report;
      report = next;
      next.updateContainers();
      publish();
      const isMoved = before.settings.identity.region !== next.settings.identity.region;
      if (tokens.replace(next.settings, containers.backends()) || isMoved) links.enrollAgain();
      await before.stop();
      await latency.apply(next.settings);
    },
  };
}
