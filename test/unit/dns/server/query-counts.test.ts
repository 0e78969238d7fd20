/** Queries by the region of servers and of clients, counted by the real answer table. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { answersOf } from '../../../support/answers-of.ts';
import { shop, withClusters } from '../../../support/clusters.ts';
import { a, a6, app, at, b, c, configurationOf, configured, overridden, stateOf, unchecked } from '../../../support/given.ts';
import { query } from '../authority/demo.ts';

const clients = { eu: '10.1.0.1', us: '10.2.0.1', ap: '10.3.0.1', nowhere: '10.9.0.1' };

function counting(domain: object, { eu = {}, facts = [] }: { eu?: object; facts?: readonly NewEvent[] } = {}) {
  const servers = (...addresses: string[]) => addresses.map((address) => ({ service: app, address }));
  const mappings = (['eu', 'us', 'ap'] as const).map((region) => ({ cidr: `${clients[region]}/32`, region }));
  const configuration = configurationOf({
    overwatch: { ...unchecked.overwatch, geolocation: { default_region: 'us', custom_mappings: mappings } },
    dns: { zones: [{ name: 'example.com', records: [{ name: 'www', type: 'CNAME', target: app }] }] },
    regions: [
      { name: 'eu', servers: servers(a, a6), ...eu },
      { name: 'us', servers: servers(b) },
      { name: 'ap', servers: servers(c) },
    ],
    domains: [{ name: app, regions: ['eu', 'us', 'ap'], routing_algorithm: 'geolocation', ...domain }],
  });
  const stateWith = (more: readonly NewEvent[]) => stateOf(at(0, ...configured(configuration), ...more));
  const readers = createTableReaders(answersOf(machine.network, stateWith(facts), undefined), 0);
  const regions = new Map(Object.entries({ [a]: 'eu', [a6]: 'eu', [b]: 'us', [c]: 'ap' }));
  const counts = readers.openQueryCounts(() => regions);
  const answer = readers.answerTcp({ random: () => 0, sample: 0, onSample: () => {}, onError: assert.ifError });
  return {
    regions,
    counts,
    publish: (...more: NewEvent[]) => readers.writer.publish([answerOf(stateWith(more), app)!], 1),
    ask(client: keyof typeof clients, times = 1, name = app, type: number = types.A) {
      for (let time = 0; time < times; time += 1) answer(query(name, { type }), { address: clients[client], port: 1024, transport: 'tcp' });
    },
    take() {
      const sums: Record<string, number> = {};
      const add = (key: string, count: number, name = app) => {
        assert.equal(name, app);
        sums[key] = (sums[key] ?? 0) + count;
      };
      runSteps(
        counts.take({
          answered: (name, region, count) => add(`to ${region}`, count, name),
          located: (name, region, count) => add(`from ${region}`, count, name),
          failed: (name, count) => add('failed', count, name),
          other: (count) => add('other', count),
        }),
      );
      return sums;
    },
  };
}

const down = (...addresses: string[]) => addresses.map((address) => overridden(address, 'down'));

it('keeps the regions of clients apart that receive the same answer, and reports each query once', () => {
  const { ask, take } = counting({}, { facts: down(c) });
  ask('eu', 1);
  ask('us', 2);
  ask('ap', 4);
  ask('nowhere', 8);
  assert.deepEqual(take(), { 'to eu': 1, 'to us': 14, 'from eu': 1, 'from us': 2, 'from ap': 4 });
  assert.deepEqual(take(), {});
});

it('counts a query that reaches the service through a CNAME', () => {
  const { ask, take } = counting({});
  ask('ap', 3, 'www.example.com');
  assert.deepEqual(take(), { 'to ap': 3, 'from ap': 3 });
});

it('counts other types, missing names and a family that the region lacks as other queries', () => {
  const { ask, take } = counting({});
  ask('eu', 1, app, types.TXT);
  ask('eu', 2, 'missing.example.com');
  ask('us', 4, app, types.AAAA);
  assert.deepEqual(take(), { other: 7 });
});

it('counts a name of a cluster that has no service yet as another name', () => {
  const node = withClusters();
  node.report('eu', { addresses: [] });
  const readers = createTableReaders(answersOf(machine.network, node.state, undefined), 0);
  const counts = readers.openQueryCounts(() => new Map());
  const answer = readers.answerTcp({ random: () => 0, sample: 0, onSample: () => {}, onError: assert.ifError });
  answer(query(shop, { type: types.A }), { address: clients.eu, port: 1024, transport: 'tcp' });
  const others: number[] = [];
  runSteps(counts.take({ answered: assert.fail, located: assert.fail, failed: assert.fail, other: (count) => others.push(count) }));
  assert.deepEqual(others, [1]);
  const tcp = () => ({ answered: [], dropped: [], failed: 0, socketFailed: 0 });
  const numbers = readers.numbers({ tcp, kind: () => undefined, pool: () => undefined });
  assert.deepEqual(numbers.queries(), [{ service: undefined, type: 'A', rcode: 'SERVFAIL', count: 1 }]);
});

for (const policy of ['servfail', 'nodata']) {
  it(`counts queries without an available server as failed, with ${policy}`, () => {
    const { ask, take, publish } = counting({ when_all_unhealthy: policy });
    publish(...down(a6));
    ask('eu', 1, app, types.AAAA);
    assert.deepEqual(take(), { other: 1 }, 'the other family is answered');
    publish(...down(a, a6, b, c));
    ask('eu', 2);
    ask('eu', 1, app, types.AAAA);
    assert.deepEqual(take(), { failed: 3 });
  });

  it(`keeps the region of clients without an allowed server, with ${policy}`, () => {
    const { ask, take } = counting({ when_all_unhealthy: policy }, { eu: { allowed_regions: ['eu'] }, facts: down(a, a6) });
    ask('eu', 2);
    ask('ap', 1);
    assert.deepEqual(take(), { failed: 2, 'from eu': 2, 'to ap': 1, 'from ap': 1 });
  });
}

it('keeps the counts of replaced answers, whose counters are reused', () => {
  const { ask, take, publish } = counting({ routing_algorithm: 'failover' });
  ask('eu', 1);
  assert.deepEqual(take(), { 'to eu': 1 });
  for (const [times, facts] of [down(a, a6), down(a, a6, b), [], down(a, a6)].entries()) {
    ask('eu', 1 << times);
    publish(...facts);
  }
  ask('eu', 16);
  assert.deepEqual(take(), { 'to eu': 9, 'to us': 18, 'to ap': 4 });
});

it('looks regions up again on request', () => {
  const { ask, take, regions, counts } = counting({ routing_algorithm: 'failover' });
  ask('eu');
  take();
  regions.set(a, 'europe');
  counts.forgetRegions();
  ask('eu');
  assert.deepEqual(take(), { 'to europe': 1 });
});
