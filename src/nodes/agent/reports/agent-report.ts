/**
 * Builds the report of an agent. The report has claims about the backends, which follow from checks, containers and drains. It also has
 * signals from measurements, and the status of the agent. A changed configuration applies after each of its backends has been checked once.
 */

import { durationMs } from '../../../base/values/duration.ts';
import type { Claims, Signals } from '../../../cluster/identity/agent-messages.ts';
import { andCommandCheckFails, type ContainerRestart, commandCheckFails } from '../../../events/agents/heartbeats.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { claimOf, drainsByTimeout } from '../../../inputs/discovery/docker/container-claim.ts';
import type { Check } from '../../../inputs/health/check.ts';
import type { DiscardCause } from '../../../inputs/health/scheduling/discarded-results.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import { singleChecksOf } from '../../../projections/health/check-parts.ts';
import type { Endpoint } from '../../../projections/servers/endpoint.ts';
import type { AgentSettings } from '../agent-settings.ts';
import type { AgentContainers } from '../backends/agent-containers.ts';
import type { DiscoveredBackend } from '../backends/discovered-backends.ts';
import { type Drains, reasonText } from '../backends/drains.ts';
import { type WatchedBackend, type WatchedBackends, watchBackends, watchedKeyOf } from '../backends/watched-backends.ts';
import type { AgentStatus, BackendConnections } from '../control/control-messages.ts';
import type { OverwatchAddresses } from '../links/overwatch-addresses.ts';
import type { OverwatchLinks } from '../links/overwatch-links.ts';
import { hostDescriptionOf, privateAddressOf } from './host-description.ts';
import { badSignals, createErrorRate, loadReader, type SignalName, type SignalPolicy, signalsMessageOf, watchSignals } from './signals.ts';

export interface ReportedBackend extends WatchedBackend {
  /** Reason why this backend drains by itself, whatever `drains` contains. */
  readonly draining?: string | null;
  /** Whether its check has a command, and fails. */
  readonly failsCommand?: boolean;
  /** Whether `failsCommand` or `draining` is only due to timeouts. */
  readonly isLate?: boolean;
  /** Such backends follow all others. */
  readonly isContainer?: boolean;
  /** The name of its container, if that publishes the port at a public address. */
  readonly exposedBy?: string | undefined;
  /** Those of its container for Traefik. */
  readonly labels?: readonly string[];
  readonly derived?: Claims['backends'][number]['derived'];
}

export interface AgentReport extends Pick<WatchedBackends, 'delays'> {
  readonly settings: AgentSettings;
  backends(): readonly ReportedBackend[];
  /** Applies changes of the containers. */
  updateContainers(): void;
  claims(): Claims;
  /** The latest measurement; null: signals are not measured. */
  signals(): Signals | null;
  badSignals(): ReadonlySet<SignalName>;
  /** Resolves when every backend was checked once. */
  complete(): Promise<void>;
  /** Resolves when all checks have ended; no callback is called any more. */
  stop(): Promise<void>;
}

export interface AgentReportOptions {
  /** It has a section `agent`. */
  readonly configuration: Configuration;
  readonly clock: Clock;
  readonly checks: Check;
  readonly maxConcurrent: number;
  readonly drains: Pick<Drains, 'list' | 'reasonOf'>;
  readonly containers: Pick<AgentContainers, 'backends' | 'areListed' | 'isEngineReachable' | 'restarts'>;
  /** The Tailscale address of this host; undefined: none, or not known yet. */
  readonly hostAddress?: () => string | undefined;
  /** Called when a check or a signal changed the report. */
  readonly changed: () => void;
  /** Called after each check. */
  readonly checked: (service: string, ok: boolean) => void;
  /** Called for each discarded check result. */
  readonly discarded: (cause: DiscardCause) => void;
}

/** Starts checks and measurements. */
export function createAgentReport(host: Host, options: AgentReportOptions): AgentReport {
  const { configuration, clock, checks, drains, containers, hostAddress, changed, checked, discarded } = options;
  const settings = configuration.agent as AgentSettings;
  const { predictive } = settings;
  const failures = createErrorRate(durationMs(predictive.error_rate.window));
  let signals: Signals | null = null;
  let bad: ReadonlySet<SignalName> = new Set();
  let completed: (() => void)[] = [];

  let inContainers: ReadonlyMap<string, DiscoveredBackend> = new Map();
  const checkCompleteness = () => {
    if (backends.list().some(({ healthy }) => healthy === null)) return;
    for (const resolve of completed) resolve();
    completed = [];
  };
  const backends = watchBackends(host.env, {
    configuration,
    clock,
    checks,
    checked,
    discarded,
    maxConcurrent: options.maxConcurrent,
    failed: (at) => failures.failed(at),
    changed() {
      checkCompleteness();
      changed();
    },
  });
  const updateContainers = () => {
    const discovered = containers.backends();
    inContainers = new Map(discovered.map((backend) => [watchedKeyOf(backend), backend]));
    backends.setDiscovered(discovered);
    checkCompleteness();
  };
  updateContainers();
  const withCommand = new Set(
    settings.backends.filter(({ health_check: check }) => singleChecksOf(check).some(({ type }) => type === 'command')).map(watchedKeyOf),
  );
  const reported = () =>
    backends.list().map((backend): ReportedBackend => {
      const found = inContainers.get(watchedKeyOf(backend));
      if (found === undefined) {
        const failsCommand = backend.healthy === false && withCommand.has(watchedKeyOf(backend));
        return { ...backend, failsCommand, isLate: failsCommand && backend.isTimedOut === true };
      }
      const own = {
        healthy: backend.healthy,
        error: backend.error,
        isHttp: found.health_check.type === 'http',
        isEngineReachable: containers.isEngineReachable(),
      };
      const { healthy, draining } = claimOf(found.container, own);
      return {
        ...backend,
        healthy,
        isLate: drainsByTimeout(found.container, own.isHttp, backend.isTimedOut === true),
        isContainer: true,
        exposedBy: found.isExposed ? found.container.name : undefined,
        labels: found.labels,
        derived: found.derived,
        draining: draining === null ? null : reasonText(draining),
      };
    });
  const claims = () => claimsOf(settings, reported(), drains, containers.restarts(), hostAddress?.(), areContainersUnknown(options));
  const stopMeasuring = predictive.enabled
    ? watchSignals({
        clock,
        intervalMs: durationMs(predictive.check_interval),
        readLoad: loadReader(host),
        failuresPerMinute: (at) => failures.perMinute(at),
        measured(measured) {
          signals = signalsMessageOf(measured);
          const before = bad;
          bad = badSignals(policyOf(settings), signals, before);
          if (bad.size !== before.size || [...bad].some((name) => !before.has(name))) changed();
        },
      })
    : () => {};

  return {
    settings,
    claims,
    complete: () =>
      new Promise((resolve) => {
        completed.push(resolve);
        checkCompleteness();
      }),
    updateContainers,
    backends: reported,
    signals: () => signals,
    badSignals: () => bad,
    delays: backends.delays,
    stop() {
      stopMeasuring();
      return backends.stop();
    },
  };
}

/**
 * Whether overwatches must keep the containers that they have from an earlier run of this agent. The first row that applies decides:
 *
 *     the agent                                                        its containers
 *     has no `agent.docker`, or has a backend in a container           are as claimed
 *     drains its host, or a service of `agent.backends`                are as claimed: none, because kept ones would miss the drain
 *     has not listed the containers of its engine yet                  are unknown
 *     has no address for their ports until Tailscale provides one      are unknown
 *     any other                                                        are as claimed
 */
function areContainersUnknown({ configuration, containers, drains, hostAddress }: AgentReportOptions): boolean {
  const settings = configuration.agent as AgentSettings;
  if (settings.docker === undefined || containers.backends().length > 0) return false;
  if (drains.list().some(({ service }) => service === null || settings.backends.some((own) => own.service === service))) return false;
  return !containers.areListed() || (configuration.tailscale !== undefined && privateAddressOf(settings, hostAddress?.()) === undefined);
}

/** A backend that was not checked yet is never claimed as healthy. */
export function claimsOf(
  settings: AgentSettings,
  backends: readonly ReportedBackend[],
  drains: Pick<Drains, 'reasonOf'>,
  restarts: readonly ContainerRestart[] = [],
  tailscaleAddress?: string,
  lacksContainers = false,
): Claims {
  const count = backends.filter(({ isContainer }) => isContainer).length;
  const exposed = backends.flatMap(({ exposedBy: container, port }) => (container === undefined ? [] : { container, port }));
  const late = backends.flatMap(({ isLate, service }, index) => (isLate && drains.reasonOf(service) == null ? index : []));
  return {
    missedThreshold: settings.heartbeat.missed_threshold,
    predictive: settings.predictive.enabled ? policyOf(settings) : null,
    backends: backends.map(({ service, address, port, weight, healthy, draining = null, failsCommand, labels = [], derived }) => {
      const ofHost = drains.reasonOf(service) ?? null;
      return {
        service,
        address,
        port,
        weight,
        healthy: healthy === true,
        draining: failsCommand ? withFailedCommand(ofHost) : (ofHost ?? draining),
        ...(labels.length > 0 && { labels }),
        ...(derived && { derived }),
      };
    }),
    host: hostDescriptionOf(
      settings,
      restarts,
      tailscaleAddress,
      lacksContainers ? { unknownAfter: backends.length - count } : count,
      exposed,
      late,
    ),
  };
}

/** Within the 1,000 characters of a reason. */
function withFailedCommand(drain: string | null): string {
  return drain === null ? commandCheckFails : `${truncateText(drain, 1_000 - andCommandCheckFails.length)}${andCommandCheckFails}`;
}

function policyOf({ predictive: { cpu, memory, error_rate: errorRate } }: AgentSettings): SignalPolicy {
  return { cpu: thresholdsOf(cpu), memory: thresholdsOf(memory), errorRate: thresholdsOf(errorRate) };
}

/** Default of `leave_threshold`, as a share of the threshold. */
const leaveShare = 0.9;

function thresholdsOf({
  threshold,
  leave_threshold: leave,
  bleed_duration: duration,
}: AgentSettings['predictive']['cpu']): SignalPolicy[SignalName] {
  return { threshold, leave: leave ?? threshold * leaveShare, bleedMs: durationMs(duration) };
}

export interface AgentStatusSources extends Pick<AgentStatus, 'agent' | 'version' | 'boot'> {
  readonly report: Pick<AgentReport, 'backends'>;
  readonly drains: Pick<Drains, 'list' | 'reasonOf'>;
  readonly links: Pick<OverwatchLinks, 'status'>;
  readonly connections?: { statusOf(backend: Endpoint): BackendConnections | undefined } | undefined;
  readonly latency: () => AgentStatus['latency'];
  readonly containers: Pick<AgentContainers, 'status'>;
  readonly overwatches: Pick<OverwatchAddresses, 'status'>;
}

/** The status for the control socket and the metrics. */
export function ownStatusOf({
  agent,
  version,
  boot,
  report,
  drains,
  links,
  connections,
  latency,
  containers,
  overwatches,
}: AgentStatusSources): AgentStatus {
  const docker = containers.status();
  const tailscale = overwatches.status();
  return {
    agent,
    version,
    boot,
    backends: report.backends().map(({ service, address, port, weight, healthy, error, draining = null }) => {
      const counted = connections?.statusOf({ address, port });
      return {
        service,
        address,
        port,
        weight,
        healthy,
        error,
        draining: drains.reasonOf(service) ?? draining,
        ...(counted && { connections: counted }),
      };
    }),
    drains: drains.list().map(({ by, service, reason }) => ({ by, service, reason })),
    overwatches: [...links.status()],
    latency: latency(),
    ...(docker !== undefined && { docker }),
    ...(tailscale !== undefined && { tailscale }),
  };
}
