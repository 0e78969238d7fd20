/**
 * Metrics of servers by status, service and region. Evaluating ten thousand servers takes time, so the counts of each service are cached until its
 * answer may have changed. A scrape evaluates only changed services, in time slices.
 */

import { getOrCreate } from '../../../base/maps.ts';
import type { Steps } from '../../../base/steps.ts';
import { statusSources, tiers } from '../../../base/values/vocabulary.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { Time } from '../../../platform/host/time.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { isOnlyTemplate } from '../../../projections/agents/cluster-terms.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import type { Tier } from '../../../projections/answers/candidate-tiers.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import type { StoredLatency } from '../../../projections/health/server-latencies.ts';
import { type EffectiveStatus, effectiveStatusOf } from '../../../projections/servers/effective-status.ts';
import { serversIn, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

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

export function serverHealthMetrics(time: Time, exposition: Exposition, state: State): MetricHooks {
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
      help: 'Servers by the source that decided their status: human-override, tool-override, region-drain, address-drain, cordon, agent-drain, validation, liveness, agent-claim, registration, nothing.',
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
        if (isOnlyTemplate(state, service)) continue;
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
    beforeScrape: () => runInSlices(time, evaluate()),
  };
}

/** Number of items per label; labels without items have count 0. */
function counted<T>(labels: readonly string[], items: Iterable<T>, labelOf: (item: T) => string): Sample[] {
  const counts = new Map(labels.map((label) => [label, 0]));
  for (const item of items) counts.set(labelOf(item), (counts.get(labelOf(item)) ?? 0) + 1);
  return [...counts].map(([label, count]) => [count, label]);
}
