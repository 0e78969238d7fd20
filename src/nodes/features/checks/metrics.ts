/** Metrics of health check results, counted as they are applied. The metrics of a server are deleted with the server. */

import type { DataOf } from '../../../events/event.ts';
import { labelling, merged } from '../../../outputs/metrics/detail.ts';
import { createLabelledCounter, type Exposition, type Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import { outcomeOf } from '../../../projections/outliers/server-records.ts';
import type { ServerCertificate } from '../../../projections/problems/facts.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { allServers, serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

/** Seconds. */
const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
const secondsPerUs = 1e-6;

interface Results {
  successes: number;
  failures: number;
}

interface Timed {
  readonly observe: (seconds: number) => void;
}

export function checkMetrics(exposition: Exposition, state: State, discardedResults: () => number): MetricHooks {
  const byService = new Map<string, Results & Timed>();
  /** `servers`: by endpoint. */
  const byRegion = new Map<string, Timed & { readonly servers: Map<string, Results> }>();
  const bySite = createLabelledCounter();
  const looks = { passed: 0, slow: 0, late: 0, failed: 0 };
  const labelOf = labelling(exposition.detail);
  let mayHaveLostServers = false;
  exposition.counter(
    { name: 'overwatch_validation_checks_total', help: 'Recorded health checks: success or failure.', labels: ['service', 'result'] },
    function* (): Iterable<Sample> {
      for (const [service, { successes, failures }] of byService) {
        yield [successes, service, 'success'];
        yield [failures, service, 'failure'];
      }
    },
  );
  exposition.counter(
    {
      name: 'health_check_results_total',
      help: 'Recorded health checks by server: healthy or unhealthy.',
      labels: ['region', 'server', 'result'],
    },
    function* (): Iterable<Sample> {
      for (const [region, { servers }] of byRegion) {
        // The values of the original, for its dashboards.
        for (const [server, { successes, failures }] of servers) {
          yield [successes, region, server, 'healthy'];
          yield [failures, region, server, 'unhealthy'];
        }
      }
    },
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
  exposition.counter(
    { name: 'overwatch_closer_looks_total', help: 'Recorded closer looks: passed, slow, late or failed.', labels: ['result'] },
    () => Object.entries(looks).map(([result, count]): Sample => [count, result]),
  );
  const help = 'Duration of health checks.';
  const ofServices = exposition.histogram({ name: 'overwatch_validation_latency_seconds', help, labels: ['service'], buckets });
  const ofRegions = exposition.histogram({ name: 'health_check_duration_seconds', help, labels: ['region'], buckets });

  function count({ service, address, port, ok, totalUs }: DataOf<'validation.recorded'>): void {
    const server = serverOf(state.registry, service, address, port);
    if (server === undefined) return;
    const name = labelOf(service);
    const ofService = byService.getOrInsertComputed(name, () => ({ successes: 0, failures: 0, observe: ofServices.withLabels(name) }));
    const ofRegion = byRegion.getOrInsertComputed(server.region, () => ({
      servers: new Map(),
      observe: ofRegions.withLabels(server.region),
    }));
    const ofServer = ofRegion.servers.getOrInsertComputed(labelOf(endpointText(address, port)), () => ({ successes: 0, failures: 0 }));
    ofService[ok ? 'successes' : 'failures'] += 1;
    ofServer[ok ? 'successes' : 'failures'] += 1;
    ofService.observe(totalUs * secondsPerUs);
    ofRegion.observe(totalUs * secondsPerUs);
  }

  return {
    onEvent({ type, data }) {
      if (type === 'validation.recorded') count(data);
      if (type === 'look.recorded') looks[outcomeOf(data, data.late, data.usualUs).outcome] += 1;
      mayHaveLostServers ||= type === 'server.deregistered' || type === 'server.updated';
      if (type !== 'vote.recorded') return;
      for (const { site, ok } of data.votes) bySite.add(site, voteLabel(ok));
    },
    forget({ registry, configuration }) {
      const sites = new Set(configuration?.configuration.overwatch.validation.vantage_points?.map(({ name }) => name));
      bySite.retain(([site = '']) => sites.has(site));
      // Without health checks, there is no need to iterate over hundreds of thousands of servers.
      if (byRegion.size === 0 || !mayHaveLostServers) return;
      mayHaveLostServers = false;
      const servers = allServers(registry);
      const known = new Set(servers.map(({ region, address, port }) => `${region} ${labelOf(endpointText(address, port))}`));
      const regions = new Set(servers.map(({ region }) => region));
      for (const service of byService.keys()) {
        if (service === merged || registry.has(service)) continue;
        byService.delete(service);
        ofServices.remove(service);
      }
      for (const [region, { servers: counted }] of byRegion) {
        for (const server of counted.keys()) if (!known.has(`${region} ${server}`)) counted.delete(server);
        if (regions.has(region)) continue;
        byRegion.delete(region);
        ofRegions.remove(region);
      }
    },
  };
}

export function certificateMetrics(exposition: Exposition, certificates: () => readonly ServerCertificate[]): void {
  const labelOf = labelling(exposition.detail);
  const help = 'When the first certificate expires that the health checks of the name see.';
  exposition.gauge({ name: 'server_certificate_expiry_timestamp_seconds', help, labels: ['service'] }, () => {
    const first = new Map<string, number>();
    for (const { service, until } of certificates()) first.set(labelOf(service), Math.min(until, first.get(labelOf(service)) ?? until));
    return Array.from(first, ([service, until]): Sample => [until / 1_000, service]);
  });
}

function voteLabel(ok: boolean | null): 'none' | 'healthy' | 'unhealthy' {
  if (ok === null) return 'none';
  return ok ? 'healthy' : 'unhealthy';
}
