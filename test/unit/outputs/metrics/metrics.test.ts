import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { answerPublisher } from '../../../../src/dns/publication/published-answers.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import { createEngine, type Listener } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { answersOf } from '../../../support/answers-of.ts';
import {
  a,
  app,
  applying,
  b,
  checked,
  cleared,
  clearingOverride,
  failing,
  oneDomain,
  order,
  overridden,
  settingOverride,
  unchecked,
} from '../../../support/given.ts';
import { overwatchMetrics } from '../../../support/overwatch-metrics.ts';
import { query, subnetOption } from '../../dns/authority/demo.ts';

const client = { address: '192.0.2.200', port: 1024, transport: 'tcp' } as const;
const unsigned = { signingOf: () => undefined, signatures: { signaturesOver: () => [] } };

/** A node that answers DNS without sockets: queries go directly to the answer table. */
async function running(configuration: Configuration, chance = () => 0) {
  const clock = virtualClock(1_000);
  const log = openMemoryLog({ node: 'test' });
  const listeners: Listener[] = [];
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, listeners, () => {});
  engine.start();
  const apply = (of: Configuration) => engine.execute(order(applying(of, { force: true })));
  await apply(configuration);
  const readers = createTableReaders(answersOf(machine.network, engine.state, unsigned), 0);
  const publisher = answerPublisher(machine, engine.state);
  publisher.begin(readers.writer);
  const failures: unknown[] = [];
  const answer = readers.answerTcp({ random: chance, sample: 0, onSample: () => {}, onError: (error) => failures.push(error) });
  const dns = readers.numbers({ tcp: { dropped: new Map(), socketErrors: 0 }, kind: () => undefined, pool: () => undefined });
  const metrics = overwatchMetrics({ engine, log, clock, dns, version: '1.2.3' });
  listeners.push(publisher.listener, metrics.listener);
  const ask = (name: string) => answer(query(name), client);
  /** The samples of one metric, by their labels. */
  const samples = async (name: string): Promise<Record<string, number>> => {
    const lines = (await metrics.render())
      .join('')
      .split('\n')
      .filter((line) => line.startsWith(`opengslb_${name}{`) || line.startsWith(`opengslb_${name} `));
    return Object.fromEntries(lines.map((line) => [/\{(.*)\}/.exec(line)?.[1] ?? '', Number(line.slice(line.lastIndexOf(' ')))]));
  };
  return { clock, engine, log, apply, metrics, samples, ask, answer, failures };
}

describe('metrics of a service and its servers', () => {
  test('are removed with the service or server', async () => {
    const { engine, apply, samples, ask } = await running(oneDomain([a, b]));
    ask(app);
    ask(app);
    engine.observe(checked(a, 'ok'));
    engine.observe(checked(b, 'failed'));
    await apply(oneDomain([a], { ttl: 7 }));
    // The last check of `b` was still running.
    engine.observe(checked(b, 'failed'));
    await apply(oneDomain([a], { ttl: 8 }));
    const ofServer = `region="eu",server="${a}:80"`;
    assert.deepEqual(await samples('health_check_results_total'), {
      [`${ofServer},result="healthy"`]: 1,
      [`${ofServer},result="unhealthy"`]: 0,
    });
    assert.deepEqual(await samples('routing_decisions_total'), { [`domain="${app}",algorithm="round-robin",server="${a}"`]: 1 });
    const answered = `domain="${app}",type="A"`;
    assert.deepEqual(await samples('dns_queries_total'), { [`${answered},status="NOERROR"`]: 2, [`${answered},status="SERVFAIL"`]: 0 });
    const checks = { [`service="${app}",result="success"`]: 1, [`service="${app}",result="failure"`]: 1 };
    assert.deepEqual(await samples('overwatch_validation_checks_total'), checks);
    assert.deepEqual(await samples('overwatch_validation_latency_seconds_count'), { [`service="${app}"`]: 2 });
    assert.deepEqual(await samples('health_check_duration_seconds_count'), { 'region="eu"': 2 });

    await apply(oneDomain([], { name: 'other.example.com' }));
    for (const name of [
      'health_check_results_total',
      'health_check_duration_seconds_count',
      'overwatch_validation_checks_total',
      'overwatch_validation_latency_seconds_count',
      'routing_decisions_total',
      'dns_queries_total',
    ]) {
      assert.deepEqual(await samples(name), {}, name);
    }
    ask(app);
    assert.deepEqual(await samples('dns_queries_total'), {
      'domain="other",type="A",status="REFUSED"': 1,
      'domain="other",type="A",status="SERVFAIL"': 0,
    });
  });

  test('are updated after a change', async () => {
    const { engine, samples } = await running(oneDomain([a, b], {}, unchecked));
    const healthy = async () => (await samples('service_candidates'))[`service="${app}",tier="healthy"`];
    assert.equal(await healthy(), 2);
    await engine.execute(order(settingOverride(a, 'drain')));
    assert.equal(await healthy(), 1);
    assert.deepEqual(await samples('healthy_servers'), { 'region="eu"': 1 });
  });
});

describe('the alerts of docs/metrics.md', () => {
  const document = readFileSync('docs/metrics.md', 'utf8');
  const [, alerts = ''] = /^## Alerts and dashboard$(.*?)^## /ms.exec(document) ?? [];

  test('contain one that fires for a single failed server', async () => {
    const { engine, samples } = await running(oneDomain([a, b]));
    assert.match(alerts, /`servers-failed` \| `OpengslbServerUnhealthy`/);
    const failed = async () => (await samples('unhealthy_servers'))[`service="${app}"`];
    for (const fact of [checked(a, 'ok'), ...failing(b)]) engine.observe(fact);
    await engine.execute(order(settingOverride(a, 'down', { force: true })));
    assert.equal(await failed(), 1, 'the server with an override does not count');
    await engine.execute(order(settingOverride(b, 'down', { force: true })));
    assert.equal(await failed(), 0);
  });

  test('include the first event of a counter', async () => {
    const { metrics, ask } = await running(oneDomain([a, b]));
    ask(app);
    const exposed = (await metrics.render()).join('');
    const increases = [...readFileSync('config/monitoring/alerts.yaml', 'utf8').matchAll(/increase\((\w+)(?:\{(.*?)\})?\[/g)];
    assert(increases.length > 3);
    for (const [, name = '', label = ''] of increases) {
      // These have series for peers and agents, which this node does not have.
      if (/dnssec|agent/.test(name)) continue;
      assert(
        exposed.split('\n').some((line) => line.startsWith(name) && line.includes(label) && line.endsWith(' 0')),
        name,
      );
    }
  });
});

describe('answers by client region', () => {
  const servers = [
    { address: a, region: 'eu' },
    { address: b, region: 'us' },
  ];
  const near = { cidr: '192.0.2.0/24', region: 'eu' };
  const placed = (domain = {}, networks = [near]) =>
    oneDomain(
      servers,
      { routing_algorithm: 'geolocation', ...domain },
      { overwatch: { validation: { enabled: false }, geolocation: { custom_mappings: networks } } },
    );

  test('are counted by region, and default answers separately', async () => {
    const { answer, ask, apply, samples } = await running(placed());
    for (let turn = 0; turn < 3; turn += 1) ask(app);
    answer(query(app), { ...client, address: '198.51.100.7' });
    // The client subnet counts, not the address of the resolver.
    answer(query(app, { edns: { options: subnetOption(1, 24, 0, [198, 51, 100]) } }), client);
    const inEurope = { [`domain="${app}",region="eu"`]: 3 };
    assert.deepEqual(await samples('routing_geo_decisions_total'), inEurope);
    assert.deepEqual(await samples('routing_geo_fallback_total'), { [`domain="${app}"`]: 2 });

    await apply(placed({ ttl: 7 }, []));
    ask(app);
    assert.deepEqual(await samples('routing_geo_decisions_total'), inEurope, 'counts are kept while the region exists');
    assert.deepEqual(await samples('routing_geo_fallback_total'), { [`domain="${app}"`]: 3 });
    await apply(oneDomain(servers.slice(1), { routing_algorithm: 'geolocation' }, unchecked));
    assert.deepEqual(await samples('routing_geo_decisions_total'), {}, 'the region is removed, the service remains');
    assert.deepEqual(await samples('routing_geo_fallback_total'), { [`domain="${app}"`]: 3 });
    await apply(oneDomain([], { name: 'other.example.com' }));
    assert.deepEqual([await samples('routing_geo_decisions_total'), await samples('routing_geo_fallback_total')], [{}, {}]);
  });

  test('are not counted without geolocation', async () => {
    const { ask, samples } = await running(placed({ routing_algorithm: 'weighted' }));
    ask(app);
    assert.deepEqual([await samples('routing_geo_decisions_total'), await samples('routing_geo_fallback_total')], [{}, {}]);
  });
});

test('counts an expired override separately from a cleared one', async () => {
  const { clock, engine, samples } = await running(oneDomain([a, b], {}, unchecked));
  await engine.execute(order(settingOverride(a, 'down', { expiresInMs: 60_000 })));
  await engine.execute(order(settingOverride(b, 'up', { authority: 'tool' })));
  await engine.execute(order(clearingOverride(b, { authority: 'tool' })));
  assert.deepEqual(await samples('overrides_active'), { [`service="${app}"`]: 1 });
  await clock.moveTo(100_000);
  const counted = { [`service="${app}",action="down"`]: 1, [`service="${app}",action="up"`]: 1, [`service="${app}",action="clear"`]: 1 };
  assert.deepEqual(await samples('overrides_changes_total'), { ...counted, [`service="${app}",action="expire"`]: 1 });
  assert.deepEqual(await samples('overwatch_overrides_active'), { '': 0 });
});

test('exposes when the oldest active override was set', async () => {
  const { clock, engine, samples } = await running(oneDomain([a, b], {}, unchecked));
  const oldest = async () => (await samples('overrides_oldest_timestamp_seconds'))[`service="${app}"`];
  await clock.moveTo(60_000);
  await engine.execute(order(settingOverride(a, 'up')));
  await clock.moveTo(90_000);
  await engine.execute(order(settingOverride(b, 'up')));
  assert.equal(await oldest(), 60);
  await engine.execute(order(clearingOverride(a)));
  assert.equal(await oldest(), 90);
  await engine.execute(order(clearingOverride(b)));
  assert.equal(await oldest(), undefined);
});

test('counts override changes until the service and its overrides are removed', async () => {
  const { engine, apply, samples } = await running(oneDomain([a, b], {}, unchecked));
  await engine.execute(order(settingOverride(a, 'up')));
  const set = { [`service="${app}",action="up"`]: 1 };
  await apply(oneDomain([a], { ttl: 7 }, unchecked));
  assert.deepEqual(await samples('overrides_changes_total'), set);
  await apply(oneDomain([], { name: 'other.example.com' }));
  assert.deepEqual(await samples('overrides_changes_total'), set);
  await engine.execute(order(clearingOverride(a)));
  await apply(oneDomain([], { name: 'other.example.com', ttl: 7 }));
  assert.deepEqual(await samples('overrides_changes_total'), {});
});

test('forgets the override changes of a discovered name when that is removed', async () => {
  const { engine, clock, samples } = await running(oneDomain([], { name: '*.example.com' }));
  async function countsAfter(...events: Parameters<typeof engine.observe>) {
    engine.observe(...events);
    await clock.moveTo(clock.now() + 1_000);
    await engine.sync();
    return Object.values(await samples('overrides_changes_total'));
  }
  await countsAfter({ type: 'domain.discovered', data: { agent: 'web-1', services: [app], behind: '*.example.com' } });
  await countsAfter(overridden(a, 'up'), cleared(a));
  assert.deepEqual(await countsAfter(checked(a, 'ok')), [1, 1]);
  assert.deepEqual(await countsAfter({ type: 'domain.removed', data: { services: [app] } }), []);
});

test('counts a failed query as SERVFAIL, and reports the error', async () => {
  const chance = () => {
    throw new Error('a fault');
  };
  const { ask, answer, failures, samples } = await running(oneDomain([a, b], { routing_algorithm: 'weighted' }, unchecked), chance);
  assert.equal(ask(app)?.toString('hex'), `12678002${'0000'.repeat(4)}`);
  assert.deepEqual(failures.map(String), ['Error: a fault']);
  assert.equal(answer(Buffer.from('short'), client), null);
  assert.deepEqual(await samples('dns_queries_total'), { 'domain="other",type="none",status="SERVFAIL"': 1 });
  assert.deepEqual(await samples('dns_query_duration_seconds_count'), { 'status="SERVFAIL"': 1 });
  assert.deepEqual(await samples('dns_failures_total'), { '': 1 });
  assert.deepEqual(await samples('dns_dropped_total'), { 'transport="tcp",reason="short"': 1 });
});

test('counts reloads by result', async () => {
  const { clock, engine, metrics, samples } = await running(oneDomain([a], {}, unchecked));
  metrics.countReload(false);
  assert.deepEqual(await samples('config_reload_timestamp_seconds'), { '': 0 });
  await clock.moveTo(5_000);
  await engine.execute(order(settingOverride(a, 'up')));
  metrics.countReload(true);
  assert.deepEqual(await samples('config_reloads_total'), { 'result="failure"': 1, 'result="success"': 1 });
  assert.deepEqual(await samples('config_reload_timestamp_seconds'), { '': 5 });
  assert.deepEqual(await samples('config_load_timestamp_seconds'), { '': 1 });
});

test('exposes the oldest event, the last checkpoint and the size of the log', async () => {
  const { clock, engine, log, samples } = await running(oneDomain([a], {}, unchecked));
  assert.deepEqual(await samples('log_oldest_position'), { '': 1 });
  assert.deepEqual(await samples('log_checkpoint_timestamp_seconds'), { '': 0 });
  const whole = (await samples('log_bytes'))[''] as number;
  await clock.moveTo(5_000);
  await engine.execute(order({ kind: 'takeCheckpoint' }));
  const both = (await samples('log_bytes'))[''] as number;
  await log.deleteBefore(log.end.position);
  assert.deepEqual(await samples('log_oldest_position'), { '': 3 });
  assert.deepEqual(await samples('log_oldest_timestamp_seconds'), { '': 5 });
  assert.deepEqual(await samples('log_checkpoint_timestamp_seconds'), { '': 5 });
  assert.deepEqual(await samples('log_bytes'), { '': both - whole });
  await engine.stop();
  await log.close();
  assert.deepEqual(await samples('log_bytes'), { '': both - whole }, 'a failed request returns the previous size');
});

test('concurrent scrapes share one result', async () => {
  const { metrics } = await running(oneDomain([a]));
  const [one, other] = [metrics.render(), metrics.render()];
  assert.equal(one, other);
  await one;
  assert.notEqual(metrics.render(), one);
});
