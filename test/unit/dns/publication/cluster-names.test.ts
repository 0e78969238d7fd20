/** The names of Kubernetes clusters in DNS: each has its own answer, and none hides a wildcard. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import { createTableWriter } from '../../../../src/dns/compiled/table-writer.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { wireNameOf } from '../../../../src/dns/protocol/names.ts';
import { answerPublisher } from '../../../../src/dns/publication/published-answers.ts';
import { closestZone, matchingNode } from '../../../../src/dns/zones/zone.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { apps, hostOfCluster, reporting, shop, withClusters, withWildcard } from '../../../support/clusters.ts';
import { signedZones } from '../../../support/dnssec-keys.ts';
import { a, at, b, c, events, order } from '../../../support/given.ts';
import { until } from '../../../support/until.ts';

function serving(...records) {
  const { state } = withClusters(withWildcard({}, [], { dns: { zones: [{ name: 'example.com', records }] } }));
  const publisher = answerPublisher(machine, state);
  const writer = createTableWriter(publisher.firstTable(signedZones([])), { workers: 1 });
  publisher.begin(writer);
  async function send(words) {
    for (const placed of events(at(state.at, ...decide(order(reporting('eu', words)), state).facts))) {
      const event = { ...placed, position: state.position + 1 };
      publisher.listener({ cause: { event }, services: evolve(state, event) }, state);
    }
    await until(() => publisher.isCurrent(), { pause: 0 });
  }
  function nodeOf(label) {
    const name = wireNameOf(`${label}.apps.example.com`);
    return matchingNode(closestZone(writer.zones.zones, name), name)?.node;
  }
  const report = (label, address) => send({ names: [hostOfCluster({ name: `${label}.apps.example.com`, addresses: [address] })] });
  const answered = (label) => writer.answerOf(nodeOf(label)?.service ?? '')?.families.A?.answerSet.variants[0]?.addresses.join();
  return { send, report, answered, nodeOf };
}

test('a new name does not hide a wildcard from the names above and below it', async () => {
  for (const isWildcardFirst of [true, false]) {
    const { send, report, answered } = serving();
    if (isWildcardFirst) await report('*', c);
    await report('shop', a);
    await report('api.team', b);
    if (!isWildcardFirst) await report('*', c);
    assert.deepEqual(['shop', 'api.team'].map(answered), [a, b]);
    for (const label of ['other', 'x.shop', 'team', 'x.team', 'x.api.team']) assert.equal(answered(label), c, label);
    await report('*', b);
    await send({ removed: [shop] });
    for (const label of ['shop', 'x.shop', 'team', 'x.api.team']) assert.equal(answered(label), b, label);
  }
});

test('a name takes the place of a copy, and gives it back', async () => {
  const { send, report, answered } = serving();
  await report('*', c);
  await report('api.team', b);
  await report('team', a);
  await report('*', b);
  assert.deepEqual(['team', 'x.team'].map(answered), [a, b]);
  await send({ removed: ['team.apps.example.com'] });
  assert.equal(answered('team'), b);
});

test('a wildcard of a cluster is the closest one for the names below it', async () => {
  const { send, report, answered } = serving();
  await report('*', c);
  await report('api.team', a);
  await report('*.team', b);
  assert.deepEqual(['api.team', 'x.api.team', 'x.team', 'team', 'other'].map(answered), [a, b, b, c, c]);
  await send({ removed: [apps] });
  assert.deepEqual(['x.api.team', 'team'].map(answered), [b, undefined]);
});

test('a name keeps the other records of the wildcard, and its address beside a challenge', async () => {
  const challenge = { name: '_acme-challenge.blog.apps', type: 'TXT', text: 'x' };
  const { report, answered, nodeOf } = serving({ name: '*.apps', type: 'TXT', text: 'v=spf1 -all' }, challenge);
  await report('shop', a);
  await report('blog', b);
  await report('*', c);
  assert.deepEqual(['shop', 'blog', 'x.blog'].map(answered), [a, b, c]);
  assert.equal(nodeOf('shop').rrsets.has(types.TXT), true);
});
