/**
 * Metrics of servers: health check results, servers by status, and overrides. Check results and overrides are counted as they are applied;
 * the status is evaluated at a scrape. The metrics of a server are deleted with the server.
 */

import type { DataOf } from '../../../events/event.ts';
import { countCheck, createLabelledCounter, type Exposition, type HistogramSeries, type Sample } from '../../../metrics/exposition.ts';
import type { MetricHooks } from '../../../metrics/metrics.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { answerOf, type Tier, tiers } from '../../../projections/answers.ts';
import { servicesOf } from '../../../projections/configuration.ts';
import { type EffectiveStatus, effectiveStatusOf, statusSources } from '../../../projections/effective-status.ts';
import { endpointText, getOrCreate } from '../../../projections/endpoint.ts';
import { allServers, serverOf, serversIn, serversOf } from '../../../projections/registry.ts';
import { changesConfiguration } from '../../../projections/runtime-changes.ts';
import type { StoredLatency } from '../../../projections/server-latencies.ts';
import type { State } from '../../../projections/state.ts';
import type { Steps } from '../../../projections/steps.ts';

/** Seconds. */
const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
const secondsPerUs = 1e-6;

export function checkMetrics(exposition: Exposition, state: State, discardedResults: () => number): MetricHooks {
  const byService = createLabelledCounter();
  const byServer = createLabelledCounter();
  const bySite = createLabelledCounter();
  exposition.counter(
    { name: 'overwatch_validation_checks_total', help: 'Recorded health checks: success or failure.', labels: ['service', 'result'] },
    byService.samples,
  );
  exposition.counter(
    {
      name: 'health_check_results_total',
      help: 'Recorded health checks by server: healthy or unhealthy.',
      labels: ['region', 'server', 'result'],
    },
    byServer.samples,
  );
  exposition.counter(
    {
      name: 'overwatch_validation_discarded_total',
      help: 'Failed health checks that were ignored because this machine stalled or lacked resources.',
    },
    () => [[discardedResults()]],
  );
  exposition.counter(
    {
      name: 'overwatch_vantage_point_votes_total',
      help: 'Votes of vantage points on failed health checks: healthy, unhealthy or none.',
      labels: ['site', 'result'],
    },
    bySite.samples,
  );
  const ofServices = createSeriesCache(
    exposition.histogram({
      name: 'overwatch_validation_latency_seconds',
      help: 'Duration of health checks.',
      labels: ['service'],
      buckets,
    }),
  );
  const ofRegions = createSeriesCache(
    exposition.histogram({ name: 'health_check_duration_seconds', help: 'Duration of health checks.', labels: ['region'], buckets }),
  );

  function count({ service, address, port, ok, totalUs }: DataOf<'validation.recorded'>): void {
    const server = serverOf(state.registry, service, address, port);
    if (server === undefined) return;
    countCheck(byService, ok, service);
    // The values of the original, for its dashboards.
    const labels = [server.region, endpointText(address, port)] as const;
    byServer.addMany(ok ? 1 : 0, ...labels, 'healthy');
    byServer.addMany(ok ? 0 : 1, ...labels, 'unhealthy');
    ofServices.observe(service, totalUs * secondsPerUs);
    ofRegions.observe(server.region, totalUs * secondsPerUs);
  }

  return {
    onEvent({ type, data }) {
      if (type === 'validation.recorded') count(data);
      if (type !== 'vote.recorded') return;
      for (const { site, ok } of data.votes) bySite.add(site, ok === null ? 'none' : ok ? 'healthy' : 'unhealthy');
    },
    forget({ registry, configuration }) {
      const sites = new Set(configuration?.configuration.overwatch.validation.vantage_points?.map(({ name }) => name));
      bySite.retain(([site = '']) => sites.has(site));
      // Without health checks, there is no need to iterate over hundreds of thousands of servers.
      if (byServer.samples().length === 0) return;
      const servers = allServers(registry);
      const known = new Set(servers.map(({ region, address, port }) => `${region} ${endpointText(address, port)}`));
      const regions = new Set(servers.map(({ region }) => region));
      byService.retain(([service = '']) => registry.has(service));
      byServer.retain(([region, server]) => known.has(`${region} ${server}`));
      ofServices.retain((service) => registry.has(service));
      ofRegions.retain((region) => regions.has(region));
    },
  };
}

/** A histogram with one label, and the observers of its values. */
function createSeriesCache(histogram: HistogramSeries) {
  const observers = new Map<string, (value: number) => void>();
  return {
    observe(label: string, value: number): void {
      let observe = observers.get(label);
      if (observe === undefined) observers.set(label, (observe = histogram.withLabels(label)));
      observe(value);
    },
    retain(isWanted: (label: string) => boolean): void {
      for (const label of observers.keys()) {
        if (isWanted(label)) continue;
        observers.delete(label);
        histogram.remove(label);
      }
    },
  };
}

/*
 * Servers by status, service and region. Evaluating ten thousand servers takes time, so the counts of each service are cached until its
 * answer may have changed. A scrape evaluates only changed services, in time slices.
 */

interface ServerStatus {
  readonly region: string;
  readonly status: EffectiveStatus['status'];
  readonly authority: EffectiveStatus['decidedBy'];
}

interface ServiceHealth {
  readonly servers: readonly ServerStatus[];
  /** By tier; a service that is not configured has none. */
  readonly candidates: readonly (Tier | undefined)[] | undefined;
}

const tierLabels = [...tiers, 'out'] as const;

export function serverHealthMetrics(exposition: Exposition, state: State): MetricHooks {
  const healthByService = new Map<string, ServiceHealth>();

  function serviceHealthOf(service: string): ServiceHealth {
    return getOrCreate(healthByService, service, () => {
      const servers = [...serversOf(state.registry, service)].map((server) => {
        const { status, decidedBy } = effectiveStatusOf(state, server);
        return { region: server.region, status, authority: decidedBy };
      });
      return { servers, candidates: answerOf(state, service)?.candidates.map(({ tier }) => tier) };
    });
  }
  function* allStatuses(): Iterable<ServerStatus> {
    for (const service of state.registry.keys()) yield* serviceHealthOf(service).servers;
  }
  const isHealthy = ({ status }: ServerStatus) => status === 'healthy';
  const isFailed = ({ status, authority }: ServerStatus) =>
    (status === 'unhealthy' || status === 'stale') && authority !== 'human-override' && authority !== 'tool-override';

  exposition.gauge({ name: 'overwatch_backends_total', help: 'Registered servers; each port counts.' }, () => [
    [serversIn(state.registry)],
  ]);
  exposition.gauge({ name: 'overwatch_backends_healthy', help: 'Healthy servers.' }, () => {
    let healthy = 0;
    for (const server of allStatuses()) if (isHealthy(server)) healthy += 1;
    return [[healthy]];
  });
  exposition.gauge(
    {
      name: 'overwatch_backends_by_authority',
      help: 'Servers by the source that decided their status: human-override, tool-override, cordon, agent-drain, validation, liveness, agent-claim, registration, nothing.',
      labels: ['authority'],
    },
    () => counted(statusSources, allStatuses(), ({ authority }) => authority),
  );
  exposition.gauge({ name: 'healthy_servers', help: 'Healthy servers.', labels: ['region'] }, () => {
    const healthy = new Map([...(state.configuration?.regions.keys() ?? [])].map((region) => [region, 0]));
    for (const server of allStatuses()) healthy.set(server.region, (healthy.get(server.region) ?? 0) + Number(isHealthy(server)));
    return Array.from(healthy, ([region, count]) => [count, region]);
  });
  exposition.gauge(
    { name: 'unhealthy_servers', help: 'Unhealthy and stale servers, except by an override.', labels: ['service'] },
    function* (): Iterable<Sample> {
      for (const service of servicesOf(state.configuration)) yield [serviceHealthOf(service).servers.filter(isFailed).length, service];
    },
  );
  exposition.gauge(
    { name: 'service_candidates', help: 'Addresses by tier: healthy, draining, unknown, unhealthy, out.', labels: ['service', 'tier'] },
    function* (): Iterable<Sample> {
      for (const service of servicesOf(state.configuration)) {
        const byTier = counted(tierLabels, serviceHealthOf(service).candidates ?? [], (tier) => tier ?? 'out');
        for (const [count, tier = ''] of byTier) yield [count, service, tier];
      }
    },
  );

  const latencies = (numberOf: (latency: StoredLatency) => number) =>
    function* (): Iterable<Sample> {
      for (const [service, servers] of state.serverLatencies) {
        for (const [endpoint, latency] of servers) yield [numberOf(latency), service, endpoint];
      }
    };
  const labels = ['service', 'address'] as const;
  exposition.gauge(
    { name: 'backend_smoothed_latency_ms', help: 'Average latency of a server in health checks, under the algorithm latency.', labels },
    latencies(({ averageUs }) => averageUs / 1_000),
  );
  exposition.gauge(
    { name: 'backend_latency_samples', help: 'Health checks in the average latency of a server.', labels },
    latencies(({ samples }) => samples),
  );

  /** Evaluates one service per step, so that reading the metrics is fast afterwards. */
  function* evaluate(): Steps<void> {
    for (const service of state.registry.keys()) {
      serviceHealthOf(service);
      yield;
    }
  }

  return {
    onChange({ cause, services }) {
      if ('event' in cause && changesConfiguration(cause.event)) healthByService.clear();
      else for (const service of services) healthByService.delete(service);
    },
    beforeScrape: () => runInSlices(evaluate()),
  };
}

/** Number of items per label; labels without items have count 0. */
function counted<T>(labels: readonly string[], items: Iterable<T>, labelOf: (item: T) => string): Sample[] {
  const counts = new Map(labels.map((label) => [label, 0]));
  for (const item of items) counts.set(labelOf(item), (counts.get(labelOf(item)) ?? 0) + 1);
  return [...counts].map(([label, count]) => [count, label]);
}

/* Overrides: how many are active, and how many were set, cleared or expired. */

export function overrideMetrics(exposition: Exposition, state: State): MetricHooks {
  const changes = createLabelledCounter();
  const active = () => [...state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
  const by = (authority: string) => active().filter((override) => override.authority === authority).length;

  exposition.gauge({ name: 'overwatch_overrides_active', help: 'Active overrides.' }, () => [[active().length]]);
  exposition.gauge(
    { name: 'overwatch_overrides_by_authority', help: 'Active overrides by origin: human, tool.', labels: ['authority'] },
    () => [
      [by('human'), 'human'],
      [by('tool'), 'tool'],
    ],
  );
  exposition.gauge({ name: 'overrides_active', help: 'Active overrides.', labels: ['service'] }, () =>
    [...state.overrides].map(([service, ofService]) => [ofService.size, service]),
  );
  exposition.gauge(
    { name: 'overrides_oldest_timestamp_seconds', help: 'When the oldest active override was set.', labels: ['service'] },
    () => [...state.overrides].map(([service, ofService]) => [Math.min(...[...ofService.values()].map(({ at }) => at)) / 1_000, service]),
  );
  exposition.counter(
    {
      name: 'overrides_changes_total',
      help: 'Overrides that were set (up, down, drain), cleared (clear) or expired (expire).',
      labels: ['service', 'action'],
    },
    changes.samples,
  );

  return {
    onEvent({ type, data }) {
      if (type === 'override.set') changes.add(data.service, data.action);
      else if (type === 'override.cleared') changes.add(data.service, 'clear');
    },
    onChange({ cause, services }) {
      if ('deadline' in cause && cause.deadline.kind === 'override-expires') for (const service of services) changes.add(service, 'expire');
    },
    forget({ configuration, overrides }) {
      changes.retain(([service = '']) => configuration?.domains.has(service) === true || overrides.has(service));
    },
  };
}
