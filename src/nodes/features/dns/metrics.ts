/**
 * Metrics of DNS queries, responses, latency and selected servers. DNS workers count in shared memory, which is read at
 * each scrape. Clients choose the query names, so only configured names become labels.
 */

import type { DnsStatistics } from '../../../dns/protocol/statistics.ts';
import { durationBuckets } from '../../../dns/server/reader-counts.ts';
import { labelling, merged } from '../../../outputs/metrics/detail.ts';
import { createLabelledCounter, type Exposition, type Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import { cnameTargetsOf } from '../../../projections/configuration/configuration.ts';
import { latencyRules } from '../../../projections/routing/learned-latency.ts';
import { serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

/** The label of all names that are not configured. */
const otherNames = 'other';

export function dnsMetrics(exposition: Exposition, dns: DnsStatistics, state: State): MetricHooks {
  const decisions = createLabelledCounter();
  const byRegion = createLabelledCounter();
  const fallbacks = createLabelledCounter();
  const labelOf = labelling(exposition.detail);
  const isConfigured = (name: string) => state.configuration?.domains.has(name) === true || state.configuration?.aliases.has(name) === true;

  dns.onDecisions(({ service, algorithm, addresses, cname, region }, count) => {
    for (const address of cname === undefined ? addresses : [cname])
      decisions.addMany(count, labelOf(service), algorithm, labelOf(address));
    if (region === null) fallbacks.addMany(count, labelOf(service));
    else if (region !== undefined) byRegion.addMany(count, labelOf(service), region);
  });

  exposition.counter(
    {
      name: 'dns_queries_total',
      help: 'Answered queries, by record type (other, none) and response code.',
      labels: ['domain', 'type', 'status'],
    },
    () => {
      const samples =
        exposition.detail === 'summary'
          ? mergedQueries(dns)
          : dns.queries().flatMap(({ service = otherNames, type, rcode, count }): Sample[] => {
              const isLabel = service === otherNames || isConfigured(service);
              return isLabel ? [[count, service, type, rcode]] : [];
            });
      return [...samples, ...failuresToCome(samples)];
    },
  );
  exposition.counter(
    { name: 'dns_refused_total', help: 'Queries answered with REFUSED: outside the zones, another class, or a zone transfer.' },
    () => {
      const refused = dns.queries().filter(({ rcode }) => rcode === 'REFUSED');
      return [[refused.reduce((sum, { count }) => sum + count, 0)]];
    },
  );
  exposition.counter(
    { name: 'dns_dropped_total', help: 'Packets and connections without a response.', labels: ['transport', 'reason'] },
    () => dns.dropped().map(({ count, transport, reason }) => [count, transport, reason]),
  );
  exposition.counter(
    { name: 'dns_rate_limited_total', help: 'UDP responses that exceeded dns.rate_limit: reported or truncated.', labels: ['action'] },
    () => Object.entries(dns.limited()).map(([action, count]) => [count, action]),
  );
  exposition.counter(
    { name: 'routing_explorations_total', help: 'Answers under learned_latency from any region, to measure its latency.' },
    () => [[dns.decidedBy('exploration')]],
  );
  exposition.counter(
    {
      name: 'routing_latency_answers_total',
      help: 'Answers under learned_latency, by the rule that selected their region.',
      labels: ['rule'],
    },
    () => latencyRules.map((rule) => [dns.decidedBy(rule), rule]),
  );
  exposition.counter({ name: 'dns_failures_total', help: 'Queries answered with SERVFAIL because of an internal error.' }, () => [
    [dns.failed()],
  ]);
  exposition.counter({ name: 'dns_socket_errors_total', help: 'Errors of DNS sockets, which continue to work.' }, () => [
    [dns.socketFailed()],
  ]);
  exposition.counter(
    {
      name: 'routing_decisions_total',
      help: 'How often an address was in a selected answer.',
      labels: ['domain', 'algorithm', 'server'],
    },
    () => {
      dns.collectDecisions();
      return decisions.samples();
    },
  );
  exposition.counter(
    {
      name: 'routing_geo_decisions_total',
      help: "Answers under geolocation that were selected by the client's region.",
      labels: ['domain', 'region'],
    },
    () => {
      dns.collectDecisions();
      return byRegion.samples();
    },
  );
  exposition.counter(
    {
      name: 'routing_geo_fallback_total',
      help: 'Answers under geolocation that ignored the region of the client.',
      labels: ['domain'],
    },
    () => {
      dns.collectDecisions();
      return fallbacks.samples();
    },
  );
  exposition.countedHistogram(
    {
      name: 'dns_query_duration_seconds',
      help: 'Time from query to response, without the sockets.',
      labels: ['status'],
      buckets: durationBuckets,
    },
    () => dns.durations().map(({ rcode, replies, seconds }) => ({ labels: [rcode], counts: replies, sum: seconds })),
  );
  threadMetrics(exposition, dns);

  return {
    forget({ registry, configuration }) {
      dns.collectDecisions();
      const known = new Map<string, ReadonlySet<string>>();
      const addressesOf = (service: string) =>
        known.getOrInsertComputed(service, () => new Set(Array.from(serversOf(registry, service), ({ address }) => address)));
      const regions = new Set(configuration?.configuration.regions.map(({ name }) => name));
      byRegion.retain(([domain = '', region = '']) => isConfigured(domain) && regions.has(region));
      fallbacks.retain(([domain = '']) => isConfigured(domain));
      const isTarget = (name: string, target: string) => {
        const domain = configuration?.domains.get(configuration.aliases.get(name) ?? name);
        return configuration && domain && (domain.fallback_cname === target || cnameTargetsOf(configuration, domain.name).includes(target));
      };
      decisions.retain(
        ([domain = '', , server = '']) => isConfigured(domain) && (addressesOf(domain).has(server) || isTarget(domain, server) === true),
      );
    },
  };
}

/** Removed names still count, because a sum that decreased would look like a restart. */
function mergedQueries(dns: DnsStatistics): Sample[] {
  const sums = createLabelledCounter();
  for (const { service, type, rcode, count } of dns.queries())
    sums.addMany(count, service === undefined ? otherNames : merged, type, rcode);
  return sums.samples();
}

/** SERVFAIL as 0 for each name and type that has been queried, so that `increase()` includes the first failure. */
function failuresToCome(samples: readonly Sample[]): Sample[] {
  const missing = new Map(
    samples.map(([, service = '', type = '']): [string, Sample] => [`${service} ${type}`, [0, service, type, 'SERVFAIL']]),
  );
  for (const [, service, type, status] of samples) if (status === 'SERVFAIL') missing.delete(`${service} ${type}`);
  return [...missing.values()];
}

/** The threads that answer UDP queries, and their answer table. */
function threadMetrics(exposition: Exposition, dns: DnsStatistics): void {
  const byWorker = (numbers: readonly number[]): Sample[] => numbers.map((number, worker) => [number, String(worker)]);
  exposition.gauge({ name: 'dns_workers', help: 'Running DNS workers.', labels: ['kind'] }, () => {
    const { kind, serving } = dns.threads();
    return kind === undefined ? [] : [[serving, kind]];
  });
  exposition.counter({ name: 'dns_worker_crashes_total', help: 'Crashed DNS workers, which were replaced.' }, () => [
    [dns.threads().crashes],
  ]);
  exposition.counter({ name: 'dns_worker_received_total', help: 'Datagrams received by a DNS worker.', labels: ['worker'] }, () =>
    byWorker(dns.threads().received),
  );
  exposition.counter({ name: 'dns_worker_batches_total', help: 'Batches of datagrams.', labels: ['worker'] }, () =>
    byWorker(dns.threads().batches),
  );
  exposition.counter(
    { name: 'dns_query_log_dropped_total', help: 'Sampled queries that were not logged because too many were waiting.' },
    () => [[dns.threads().samplesDropped]],
  );
  exposition.gauge({ name: 'dnstap_connected', help: '1 if the dnstap receiver accepts responses.' }, () => {
    const dnstap = dns.dnstap();
    return dnstap === undefined ? [] : [[Number(dnstap.isConnected)]];
  });
  exposition.counter({ name: 'dnstap_dropped_total', help: 'Sampled responses that were not sent to dnstap.' }, () => [
    [dns.dnstap()?.dropped ?? 0],
  ]);
  exposition.gauge({ name: 'dns_table_names', help: 'Names in the answer table.' }, () => [[dns.table().names]]);
  exposition.gauge({ name: 'dns_table_bytes', help: 'Memory of the answer table.' }, () => [[dns.table().bytes]]);
  exposition.gauge({ name: 'dns_table_publication', help: 'Number of the latest publication of the answer table.' }, () => [
    [dns.table().publication],
  ]);
}
