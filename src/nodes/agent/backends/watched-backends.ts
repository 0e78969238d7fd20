/**
 * Checks the agent's backends locally, with the same checks and thresholds as an overwatch. `projections/health/health.ts` applies
 * the results, in memory only. A backend that was not checked yet is not healthy.
 */
import assert from 'node:assert/strict';
import { durationMs } from '../../../base/values/duration.ts';
import { defaultEngineAddress } from '../../../base/values/engine-address.ts';
import type { EventOf } from '../../../events/event.ts';
import { isTimeout } from '../../../events/health/check-errors.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { Check } from '../../../inputs/health/check.ts';
import { targetOf } from '../../../inputs/health/checks/combined-check.ts';
import { createHealthChecker, type HealthChecker } from '../../../inputs/health/health-checker.ts';
import { nameCheckRunner } from '../../../inputs/health/name-checks.ts';
import type { DiscardCause } from '../../../inputs/health/scheduling/discarded-results.ts';
import type { ScheduledCheck, ServerCheckResult, SharedCheck } from '../../../inputs/health/shared-checks.ts';
import type { Clock } from '../../../platform/clock.ts';
import { type ActiveConfiguration, activeConfigurationOf } from '../../../projections/configuration/configuration.ts';
import { type CheckedServer, checkSettingsOf, retrySettingsOf, thresholdsOf } from '../../../projections/health/check-settings.ts';
import { evolveHealth, forgetHealth, type Health, healthOf, type MutableHealth } from '../../../projections/health/health.ts';
import type { Thresholds } from '../../../projections/health/hysteresis.ts';
import { withName } from '../../../projections/health/name-checks.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';

export type BackendSettings = NonNullable<Configuration['agent']>['backends'][number];

/** A backend with its check results. */
export interface WatchedBackend {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly weight: number;
  /** Null: not checked yet. */
  readonly healthy: boolean | null;
  /** Time of the last change of `healthy`; null: not checked yet. */
  readonly since: number | null;
  /** Error of the latest check; null: it succeeded. */
  readonly error: string | null;
  /** Set if the backend is unhealthy, and each failure since it was well is a timeout. */
  readonly isTimedOut?: true;
}

export interface WatchedBackends extends Pick<HealthChecker, 'delays'> {
  /** In the order of the configuration, then of the discovered ones. */
  list(): readonly WatchedBackend[];
  /** Replaces the backends that are not in the configuration. Unchanged ones keep their health and the schedule of their checks. */
  setDiscovered(backends: readonly BackendSettings[]): void;
  /** Resolves when the last check has ended; no callback is called any more. */
  stop(): Promise<void>;
}

export interface WatchedBackendsOptions {
  readonly configuration: Configuration;
  readonly clock: Clock;
  readonly checks: Check;
  /** Default: no limit. */
  readonly maxConcurrent?: number;
  /** Called after a check that changed whether a backend is healthy, or whether it has only timed out. */
  readonly changed: () => void;
  /** Called when a backend changes from healthy to unhealthy; not for further failed checks. */
  readonly failed: (at: number) => void;
  /** Called after each check, before the others. */
  readonly checked?: (service: string, ok: boolean) => void;
  /** Called for each discarded result. */
  readonly discarded?: (cause: DiscardCause) => void;
}

/** Checks all backends immediately, and then each at its own interval. */
export function watchBackends(env: NodeJS.ProcessEnv, options: WatchedBackendsOptions): WatchedBackends {
  const { configuration, clock, checks, changed, failed, checked, discarded = () => {} } = options;
  const { agent } = configuration;
  assert(agent !== undefined, 'the configuration has no agent');
  // Regions apply to overwatches only: a backend has its own settings and the defaults.
  const settings = activeConfigurationOf({ configuration: { ...configuration, regions: [] }, digest: '', position: 0, at: 0 });
  let backends: readonly BackendSettings[] = [];
  let thresholds: ReadonlyMap<string, Thresholds> = new Map();
  const health: MutableHealth = new Map();
  /** The backends with a failure other than a timeout, until they are well again. */
  const explicit = new Set<string>();
  let position = 0;

  const record = (result: ServerCheckResult) => {
    position += 1;
    const event = eventOf(result, clock.now(), position);
    checked?.(result.service, result.ok);
    const before = isHealthy(health, result);
    evolveHealth(health, event, thresholds.get(watchedKeyOf(result)) as Thresholds);
    const isNewlyExplicit = noteExplicit(result);
    const now = isHealthy(health, result);
    if (before && !now) failed(event.at);
    if (now !== before || (isNewlyExplicit && !now)) changed();
  };

  function noteExplicit(result: ServerCheckResult): boolean {
    const key = watchedKeyOf(result);
    const known = healthOf(health, result.service, result.address, result.port);
    if (known?.status === 'healthy' && known.against.length === 0) explicit.delete(key);
    if (result.ok || isTimeout(result.error) || explicit.has(key)) return false;
    explicit.add(key);
    return true;
  }

  const { maxConcurrent = Number.POSITIVE_INFINITY } = options;
  // An agent stores no results, so the plain request counts again after each start, until the check by name has passed.
  const nameErrors = new WeakMap<SharedCheck, string | null>();
  const run = nameCheckRunner(checks, clock, {
    errorOf: (check) => nameErrors.get(check),
    record: (check, _hosts, error) => nameErrors.get(check) === null || nameErrors.set(check, error),
  });
  const checker = createHealthChecker({ clock, checks, run, maxConcurrent, discarded, record: (results) => results.forEach(record) });
  const setDiscovered = (discovered: readonly BackendSettings[]) => {
    const before = backends;
    backends = [...agent.backends, ...discovered];
    thresholds = new Map(backends.map((backend) => [watchedKeyOf(backend), thresholdsOf(undefined, asServer(backend))]));
    for (const backend of before.filter((each) => !thresholds.has(watchedKeyOf(each)))) {
      forgetHealth(health, backend.service, backend.address, backend.port);
      explicit.delete(watchedKeyOf(backend));
    }
    checker.setChecks(backends.map((backend, index) => scheduledCheckOf(env, settings, backend, index >= agent.backends.length)));
  };
  setDiscovered([]);
  return {
    list: () => backends.map((backend) => watched(backend, health, explicit.has(watchedKeyOf(backend)))),
    setDiscovered,
    delays: checker.delays,
    stop: () => checker.stop(),
  };
}

const defaultTimeout = '2s';
/** Time for the proxy of the engine to find that nothing listens in a container. */
const holdMs = 100;
const defaultTraceUrl = 'https://www.cloudflare.com/cdn-cgi/trace';

/** A server with the same check settings. */
function asServer({ health_check: check }: BackendSettings): CheckedServer {
  const { interval, timeout = durationMs(interval) < durationMs(defaultTimeout) ? interval : defaultTimeout } = check;
  return { service: '', source: 'static', region: '', host: undefined, healthCheck: { ...check, timeout } };
}

/** Shorter than that of an overwatch, because the check does not leave the host. */
const defaultRetryInterval = '1s';

export const watchedKeyOf = ({ service, address, port }: Pick<BackendSettings, 'service' | 'address' | 'port'>) =>
  `${service} ${endpointText(address, port)}`;

/** Null: not checked yet. */
function isHealthy(health: Health, { service, address, port }: Pick<BackendSettings, 'service' | 'address' | 'port'>): boolean | null {
  const known = healthOf(health, service, address, port);
  return known === undefined ? null : known.status === 'healthy';
}

function eventOf(data: ServerCheckResult, at: number, position: number): EventOf<'validation.recorded'> {
  return { type: 'validation.recorded', v: 1, node: 'agent', position, at, data };
}

function watched(backend: BackendSettings, health: Health, hasExplicitFailure: boolean): WatchedBackend {
  const { service, address, port, weight } = backend;
  const known = healthOf(health, service, address, port);
  return {
    service,
    address,
    port,
    weight,
    healthy: isHealthy(health, backend),
    since: known?.since ?? null,
    error: known?.last.error ?? null,
    ...(known?.status === 'unhealthy' && known.lastOkAt !== null && !hasExplicitFailure && { isTimedOut: true }),
  };
}

function scheduledCheckOf(
  env: NodeJS.ProcessEnv,
  settings: ActiveConfiguration,
  backend: BackendSettings,
  isContainer: boolean,
): ScheduledCheck {
  const { intervalMs, ...request } = checkSettingsOf(settings, asServer(backend));
  const { service, address, port } = backend;
  // A container has only one site.
  const named = isContainer ? request : withName(request, service);
  const check = targetOf(named, backend, ({ warpContainer: container = 'warp-nat-gateway', traceUrl = defaultTraceUrl, ...target }) => {
    if (target.type === 'tcp' && isContainer) return { ...target, holdMs };
    if (target.type !== 'warp') return target;
    const socket = settings.configuration.agent?.docker?.socket ?? defaultEngineAddress(env);
    return { ...target, warp: { container, traceUrl, socket } };
  });
  const retried = {
    ...backend,
    health_check: { ...backend.health_check, retry_interval: backend.health_check.retry_interval ?? defaultRetryInterval },
  };
  return { service, address, port, intervalMs, retries: retrySettingsOf(undefined, asServer(retried), intervalMs), check };
}
