/** With `metrics.detail: summary`, a scrape stays small, and Prometheus still fires the alerts and fills the panels about names. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { dashboardOf } from '../../scripts/monitoring/dashboard.ts';
import { readMetricDefinitions } from '../../scripts/monitoring/metric-definitions.ts';
import { answerPublisher } from '../../src/dns/publication/published-answers.ts';
import { createTableReaders } from '../../src/dns/server/table-readers.ts';
import { createEngine, type Listener } from '../../src/engine/engine.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { answersOf } from '../support/answers-of.ts';
import { a, applying, b, checked, configurationOf, failing, order, settingOverride, times } from '../support/given.ts';
import { overwatchMetrics } from '../support/overwatch-metrics.ts';
import { missing } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { query } from '../unit/dns/authority/demo.ts';

const client = { address: '192.0.2.200', port: 1024, transport: 'tcp' } as const;
const unsigned = { signingOf: () => undefined, signatures: { signaturesOver: () => [] } };
const nameAt = (index: number) => `n${index}.example.com`;
const namesUpTo = (count: number) => Array.from({ length: count }, (_, index) => nameAt(index));

type Series = ReadonlyMap<string, number>;

/** Each name has a server in each of two regions, on a port of its own. */
function fleetOf(count: number) {
  const names = namesUpTo(count);
  const serversAt = (address: string) => names.map((service, index) => ({ service, address, port: 1_000 + index }));
  return configurationOf({
    overwatch: { geolocation: { custom_mappings: [{ cidr: '192.0.2.0/24', region: 'eu' }] } },
    regions: [
      { name: 'eu', servers: serversAt(a) },
      { name: 'us', servers: serversAt(b) },
    ],
    domains: names.map((name) => ({ name, regions: ['eu', 'us'], routing_algorithm: 'geolocation', when_all_unhealthy: 'servfail' })),
  });
}

async function healthyNode(count: number) {
  const [clock, log] = [virtualClock(1_000), openMemoryLog({ node: 'test' })];
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, () => {});
  engine.start();
  const apply = (names: number) => engine.execute(order(applying(fleetOf(names), { force: true })));
  await apply(count);
  const readers = createTableReaders(answersOf(machine.network, engine.state, unsigned), 0);
  const publisher = answerPublisher(machine, engine.state);
  publisher.begin(readers.writer);
  const answer = readers.answerTcp({ random: () => 0, sample: 0, onSample: () => {}, onError: assert.ifError });
  const dns = readers.numbers({ tcp: { dropped: new Map(), socketErrors: 0 }, kind: () => undefined, pool: () => undefined });
  const metrics = overwatchMetrics({ engine, log, clock, dns, version: '1.2.3', detail: 'summary' });
  listeners.push(publisher.listener, metrics.listener);

  async function check(index: number, address: string, isUp: boolean): Promise<void> {
    const target = { service: nameAt(index), port: 1_000 + index };
    for (const result of isUp ? times(2, checked(address, 'ok', target)) : failing(address, target)) engine.observe(result);
    await until(
      'the results are applied',
      () => engine.state.health.get(target.service)?.get(`${address}:${target.port}`)?.status === (isUp ? 'healthy' : 'unhealthy'),
    );
  }
  const checkAll = (isUp: boolean) =>
    Promise.all(namesUpTo(count).flatMap((_, index) => [a, b].map((address) => check(index, address, isUp))));
  /** After a query for each name. */
  async function scrape(): Promise<Series> {
    await until('the answers are published', publisher.isCurrent);
    for (const name of namesUpTo(count)) answer(query(name), client);
    const lines = (await metrics.render()).join('').match(/^opengslb_.*/gm) ?? [];
    return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ')))]));
  }
  await checkAll(true);
  return { engine, apply, check, checkAll, scrape };
}

test('a summary has the same number of series for more names, also if all of them fail and have overrides', async () => {
  const sizes: number[][] = [];
  for (const count of [110, 220]) {
    const { engine, checkAll, scrape } = await healthyNode(count);
    const healthy = await scrape();
    await checkAll(false);
    await Promise.all(namesUpTo(count).map((service) => engine.execute(order(settingOverride(a, 'down', { service, force: true })))));
    const failed = await scrape();
    const sumOf = (name: string) => [...failed].reduce((sum, [series, value]) => sum + (series.startsWith(name) ? value : 0), 0);
    assert.deepEqual(['opengslb_unhealthy_servers', 'opengslb_overrides_active', 'opengslb_service_candidates'].map(sumOf), [
      count,
      count,
      2 * count,
    ]);
    sizes.push([healthy.size, failed.size]);
  }
  assert.deepEqual(sizes[1], sizes[0]);
});

test('no counter of a summary decreases when names are removed', async () => {
  const { apply, scrape } = await healthyNode(5);
  const before = await scrape();
  await apply(1);
  const after = await scrape();
  const counters = [...before].filter(([series]) => /_(total|count)\{.*"\*"/.test(series));
  assert(counters.length >= 8);
  assert.deepEqual(
    counters.filter(([series, value]) => !((after.get(series) ?? -1) >= value)),
    [],
  );
});

/** One value for each minute: the first scrape, and then the second, whose counters go on rising. */
function inputOf(instance: string, first: Series, second: Series) {
  return Array.from(second, ([series, value]) => {
    const rise = /_(total|count|sum|bucket)\b/.test(series) ? Math.max(0, value - (first.get(series) ?? 0)) : 0;
    const labelled = series.includes('{') ? series.replace('{', `{instance="${instance}",`) : `${series}{instance="${instance}"}`;
    return { series: labelled, values: `${first.get(series)?.toFixed(6) ?? '_'} ${value.toFixed(6)}+${rise.toFixed(6)}x10` };
  });
}

/** Those whose metrics have a series for each name or server with `full`. */
function panelQueries(): readonly string[] {
  const definitions = readMetricDefinitions();
  const merged = [...definitions].filter(([, { labels }]) => labels.some((label) => ['service', 'domain', 'server'].includes(label)));
  const panels = dashboardOf(definitions).panels as readonly { readonly targets?: readonly { readonly expr: string }[] }[];
  return panels
    .flatMap(({ targets = [] }) => targets.map(({ expr }) => expr.replaceAll('$instance', '.*').replaceAll('$__rate_interval', '5m')))
    .filter((expr) => merged.some(([name]) => expr.includes(`${name}{`)));
}

test('the alerts and panels about names work with a summary', { skip: missing('promtool', 'prometheus') }, async () => {
  const { engine, check, scrape } = await healthyNode(12);
  const healthy = await scrape();
  await Promise.all([check(7, a, false), check(9, a, false), check(9, b, false)]);
  await engine.execute(order(settingOverride(a, 'up', { service: nameAt(3) })));
  const failed = await scrape();
  const named = (expr: string, label: string, values: readonly string[]) => ({
    expr: `group by (${label}) (${expr})`,
    exp_samples: values.map((value) => ({ labels: `{${label}="${value}"}`, value: 1 })),
  });
  const firing = (name: string, label: string, values: readonly string[]) =>
    named(`ALERTS{alertname="Opengslb${name}",alertstate="firing"}`, label, values);
  const exists = (expr: string) => ({ expr: `group((${expr}) > 0)`, exp_samples: [{ labels: '{}', value: 1 }] });
  const expressions = [
    named('opengslb_service_candidates{tier="healthy"} == 0', 'service', [nameAt(9)]),
    named('opengslb_unhealthy_servers > 0', 'service', [nameAt(7), nameAt(9)]),
    firing('AnswersFail', 'domain', ['*']),
    firing('OverwatchesDisagree', 'service', ['*']),
    exists(`opengslb_overrides_oldest_timestamp_seconds{service="${nameAt(3)}"}`),
    ...panelQueries().map(exists),
  ];
  assert(panelQueries().length >= 8);
  const evaluated = (tests: readonly object[]) => tests.map((each) => ({ ...each, eval_time: '9m' }));
  const quiet = ['AnswersFail', 'OverwatchesDisagree'].map((name) => firing(name, 'alertname', []));
  const ofPeer = inputOf('ow-2', healthy, healthy);
  const tests = [
    { interval: '1m', input_series: [...inputOf('ow-1', healthy, failed), ...ofPeer], promql_expr_test: evaluated(expressions) },
    { interval: '1m', input_series: [...inputOf('ow-1', healthy, healthy), ...ofPeer], promql_expr_test: evaluated(quiet) },
  ];
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-summary-'));
  try {
    const file = join(folder, 'tests.yaml');
    await writeFile(file, stringify({ rule_files: [resolve('config/monitoring/alerts.yaml')], evaluation_interval: '1m', tests }));
    const { stdout, stderr } = await promisify(execFile)('promtool', ['test', 'rules', file]).catch(
      (error: { stdout: string; stderr: string }) => error,
    );
    assert.match(`${stdout}${stderr}`, /SUCCESS/);
  } finally {
    await rm(folder, { recursive: true });
  }
});
