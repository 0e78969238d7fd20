/** Metrics of servers by status, service and region. They count kept views, so a scrape evaluates only changed services, in time slices. */

import { statusSources, tiers } from '../../../base/values/vocabulary.ts';
import { merged, selectedNames, summarized } from '../../../outputs/metrics/detail.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { Time } from '../../../platform/host/time.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import type { Tier } from '../../../projections/decision/ranks.ts';
import type { StoredLatency } from '../../../projections/health/server-latencies.ts';
import type { KeptViews } from '../../../projections/kept-views.ts';
import { isOnlyTemplate } from '../../../projections/kubernetes/cluster-terms.ts';
import { type Ranking, rankingOf } from '../../../projections/problems/rankings.ts';
import { type PlainStatus, plainStatusesOf } from '../../../projections/servers/plain-statuses.ts';
import { serversIn } from '../../../projections/servers/registry.ts';

const tierLabels = [...tiers, 'out'] as const;

const isFailed = ({ status, decidedBy }: PlainStatus): boolean =>
  (status === 'unhealthy' || status === 'stale') && decidedBy !== 'human-override' && decidedBy !== 'tool-override';

interface Totals {
  readonly bySource: ReadonlyMap<string, number>;
  readonly healthyByRegion: ReadonlyMap<string, number>;
}

function totalsOf(views: KeptViews): Totals {
  const { registry, configuration } = views.state;
  const bySource = new Map<string, number>(statusSources.map((source) => [source, 0]));
  const healthyByRegion = new Map([...(configuration?.regions.keys() ?? [])].map((region) => [region, 0]));
  for (const service of registry.keys()) {
    for (const { server, status, decidedBy } of views.of(plainStatusesOf, service)) {
      bySource.set(decidedBy, (bySource.get(decidedBy) ?? 0) + 1);
      healthyByRegion.set(server.region, (healthyByRegion.get(server.region) ?? 0) + Number(status === 'healthy'));
    }
  }
  return { bySource, healthyByRegion };
}

const samplesOf = (counts: ReadonlyMap<string, number>): Sample[] => Array.from(counts, ([label, count]) => [count, label]);

/** A summary selects the names without a healthy address, and then those with any that is not healthy. */
function* candidateSamples(views: KeptViews, isFull: boolean): Iterable<Sample> {
  const services = [...servicesOf(views.state.configuration)].filter((service) => !isOnlyTemplate(views.state, service));
  const tiersByService = new Map(services.map((service) => [service, views.of(rankingOf, service)?.tiers ?? []]));
  const selected = isFull ? undefined : selectedNames(services, (service) => rankOfTiers(tiersByService.get(service) ?? []));
  const others: (Tier | undefined)[] = [];
  for (const [service, own] of tiersByService) {
    if (selected?.has(service) === false) others.push(...own);
    else for (const label of tierLabels) yield [countIn(own, label), service, label];
  }
  if (others.length > 0) for (const label of tierLabels) yield [countIn(others, label), merged, label];
}

function rankOfTiers(own: Ranking['tiers']): number | undefined {
  if (!own.includes('healthy')) return 0;
  return own.every((tier) => tier === 'healthy') ? undefined : 1;
}

function countIn(own: Ranking['tiers'], label: (typeof tierLabels)[number]): number {
  return own.reduce((count, tier) => count + Number((tier ?? 'out') === label), 0);
}

export function serverHealthMetrics(time: Time, exposition: Exposition, views: KeptViews): MetricHooks {
  const { state } = views;
  const isFull = exposition.detail === 'full';
  const totals = () => views.ofAll(totalsOf);

  exposition.gauge({ name: 'overwatch_backends_total', help: 'Registered servers; each port counts.' }, () => [
    [serversIn(state.registry)],
  ]);
  exposition.gauge({ name: 'overwatch_backends_healthy', help: 'Healthy servers.' }, () => [
    [[...totals().healthyByRegion.values()].reduce((sum, count) => sum + count, 0)],
  ]);
  exposition.gauge(
    {
      name: 'overwatch_backends_by_authority',
      help: 'Servers by the source that decided their status: human-override, tool-override, region-drain, address-drain, cordon, agent-drain, validation, liveness, agent-claim, registration, nothing.',
      labels: ['authority'],
    },
    () => samplesOf(totals().bySource),
  );
  exposition.gauge({ name: 'healthy_servers', help: 'Healthy servers.', labels: ['region'] }, () => samplesOf(totals().healthyByRegion));
  exposition.gauge({ name: 'unhealthy_servers', help: 'Unhealthy and stale servers, except by an override.', labels: ['service'] }, () => {
    const samples = Array.from(
      servicesOf(state.configuration),
      (service) => [views.of(plainStatusesOf, service).filter(isFailed).length, service] as const,
    );
    return isFull ? samples : summarized(samples, (count) => (count > 0 ? 0 : undefined));
  });
  exposition.gauge(
    { name: 'service_candidates', help: 'Addresses by tier: healthy, draining, unknown, unhealthy, out.', labels: ['service', 'tier'] },
    async () => {
      await runInSlices(time, views.complete(rankingOf));
      return candidateSamples(views, isFull);
    },
  );

  const latencies = (numberOf: (latency: StoredLatency) => number) =>
    function* (): Iterable<Sample> {
      for (const [service, servers] of isFull ? state.serverLatencies : []) {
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

  return { beforeScrape: () => runInSlices(time, views.complete(plainStatusesOf)) };
}
