/** Metrics of health check results, counted as they are applied. The metrics of a server are deleted with the server. */
import type { DataOf } from '../../../events/event.ts';
import { countCheck, createLabelledCounter, type Exposition, type HistogramSeries } from '../../../metrics/exposition.ts';
import type { MetricHooks } from '../../../metrics/metrics.ts';
import { endpointText } from '../../../projections/endpoint.ts';
import { allServers, serverOf } from '../../../projections/registry.ts';
import type { State } from '../../../projections/state.ts';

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
