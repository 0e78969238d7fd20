/** An overwatch that lacks the list of a cluster denies no name that the cluster may have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../../../src/commands/decide.ts';
import { createResponder } from '../../../../../src/dns/authority/responder.ts';
import { createAnswerTable } from '../../../../../src/dns/compiled/answer-table.ts';
import { createCompiler } from '../../../../../src/dns/compiled/compile.ts';
import { createTableWriter } from '../../../../../src/dns/compiled/table-writer.ts';
import { nsecRing, rankAtOrBefore } from '../../../../../src/dns/dnssec/nsec.ts';
import { types } from '../../../../../src/dns/protocol/codes.ts';
import { textOf, wireNameOf } from '../../../../../src/dns/protocol/names.ts';
import { answerPublisher } from '../../../../../src/dns/publication/published-answers.ts';
import { tableDifferences } from '../../../../../src/dns/publication/table-differences.ts';
import { closestZone } from '../../../../../src/dns/zones/zone.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import { apps, hostOfCluster, reporting, shop, withClusters, withWildcard } from '../../../../support/clusters.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import { at, c, events, order } from '../../../../support/given.ts';
import { pairOver } from '../../../../support/table-beside-reference.ts';
import { until } from '../../../../support/until.ts';
import { query } from '../../../../unit/dns/authority/demo.ts';

const records = [
  { name: 'www.apps', type: 'A', address: c },
  { name: 'text.apps', type: 'TXT', text: 'x' },
  { name: 'alias', type: 'CNAME', target: `api.${shop}.` },
];
const all = { range: { after: null, through: null } };
const unknown = ['api.shop', 'a.b.shop', 'other', 'team', 'x.team', 'x.www', 'text', 'x.text'].map((label) => `${label}.apps.example.com`);

/** `eu` has listed its names, and `us` has not. */
async function withoutOneList() {
  const { state } = withClusters(withWildcard({}, [], { dns: { zones: [{ name: 'example.com', records }] } }));
  const publisher = answerPublisher(machine, state);
  const signed = signedZones(['example.com']);
  const writer = createTableWriter(publisher.firstTable(signed), { workers: 1 });
  publisher.begin(writer);
  async function send(cluster, words) {
    for (const placed of events(at(state.at, ...decide(order(reporting(cluster, words)), state).facts))) {
      const event = { ...placed, position: state.position + 1 };
      publisher.listener({ cause: { event }, services: evolve(state, event) }, state);
    }
    await until(() => publisher.isCurrent(), { pause: 0 });
    assert.deepEqual(tableDifferences({ state, publisher, writer, signed }), []);
  }
  function ask(name, type = types.A) {
    const question = [Buffer.from(wireNameOf(name), 'latin1'), Buffer.of(0, type, 0, 1)];
    const packet = Buffer.concat([Buffer.of(0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0), ...question]);
    const selector = { sequence: () => 0, random: () => 0 };
    const { rcode, reply } = createResponder(writer).respond(packet, { address: '::1', port: 0, transport: 'tcp' }, selector);
    return rcode === 'NOERROR' && reply.readUInt16BE(6) === 0 ? 'NODATA' : rcode;
  }
  await send('eu', { ...all, names: [hostOfCluster(), hostOfCluster({ name: 'api.team.apps.example.com' })] });
  return { send, ask, writer, zone: () => closestZone(writer.zones.zones, wireNameOf(shop)) };
}

test('responds with SERVFAIL for each name that the cluster may have, until it has listed its names', async () => {
  const { send, ask } = await withoutOneList();
  for (const name of [...unknown, 'alias.example.com']) assert.equal(ask(name), 'SERVFAIL', name);
  assert.deepEqual(
    [ask(shop), ask(shop, types.AAAA), ask('text.apps.example.com', types.TXT), ask('other.example.com')],
    ['NOERROR', 'NODATA', 'NOERROR', 'NXDOMAIN'],
  );
  await send('us', all);
  assert.deepEqual(
    unknown.map((name) => ask(name)),
    ['NXDOMAIN', 'NXDOMAIN', 'NODATA', 'NODATA', 'NODATA', 'NXDOMAIN', 'NODATA', 'NXDOMAIN'],
  );
});

test('names the missing report as the cause, unless the node withholds more or lacks the key', async () => {
  const { zones } = (await withoutOneList()).writer;
  const withoutKey = { ...signedZones([]), waitsForKey: () => true };
  for (const [withheld, signed, text] of [
    [undefined, undefined, 'waiting for a report'],
    ['denials', undefined, 'recovering from a backup'],
    [undefined, withoutKey, 'no key'],
  ] as const) {
    const pair = pairOver(createAnswerTable({ ...zones, withheld }, signed));
    for (const name of [...unknown, 'alias.example.com', `*.${shop}`, `a.*.${shop}`]) {
      for (const type of [types.A, types.TXT, types.NSEC]) pair.compare(query(name, { type, edns: {} }), 'udp');
    }
    assert.ok(pair.ask(query(`api.${shop}`, { edns: {} }))?.includes(text), text);
  }
});

test('covers those names only by NSEC records that no denial of a name contains', async () => {
  const { ask, zone } = await withoutOneList();
  const ring = nsecRing(zone());
  for (const name of unknown.filter((each) => each !== 'text.apps.example.com' && each !== 'team.apps.example.com')) {
    const covering = textOf(ring.owners[rankAtOrBefore(ring, wireNameOf(name))]);
    assert.deepEqual(
      [ask(name, types.TXT), ask(covering, types.TXT), ask(covering, types.NSEC)],
      ['SERVFAIL', 'SERVFAIL', 'SERVFAIL'],
      name,
    );
  }
});

test('keeps answering with the servers of the wildcard', async () => {
  const { send, ask } = await withoutOneList();
  await send('eu', { names: [hostOfCluster({ name: apps, addresses: [c] })] });
  assert.deepEqual([ask('other.apps.example.com'), ask(`api.${shop}`), ask('x.www.apps.example.com')], ['NOERROR', 'NOERROR', 'SERVFAIL']);
});

test('denies no name that waits for an address, unless the cluster may not serve it', async () => {
  const { send, ask } = await withoutOneList();
  await send('us', all);
  const names = ['new', 'team', 'text', 'api.shop', 'x.www', 'a.b.c', '*.team', '*.own', '*.in.own'].map(
    (label) => `${label}.apps.example.com`,
  );
  const asked = () => names.map((name) => ask(name.replace('*', 'any')));
  const denials = asked();
  const empty = [...names, 'outside.example.com', 'www.apps.example.com'].map((name) => hostOfCluster({ name, addresses: [] }));
  await send('us', { names: empty });
  assert.deepEqual(new Set(asked()), new Set(['SERVFAIL']));
  assert.deepEqual(
    [ask('outside.example.com'), ask('www.apps.example.com'), ask('text.apps.example.com', types.TXT), ask('other.apps.example.com')],
    ['NXDOMAIN', 'NOERROR', 'NOERROR', 'NODATA'],
  );
  await send('eu', { names: [hostOfCluster({ name: apps, addresses: [c] })] });
  assert.deepEqual(
    asked(),
    names.map((name) => (/^(text|x)\./.test(name) ? 'SERVFAIL' : 'NOERROR')),
  );
  await send('eu', { removed: [apps] });
  await send('us', { names: [hostOfCluster({ name: names[0] })] });
  assert.equal(ask(names[0]), 'NOERROR');
  await send('us', { removed: names });
  assert.deepEqual(asked(), denials);
});

test('compiles the names below a name of a cluster as the reference responder answers them', async () => {
  const { writer, zone } = await withoutOneList();
  const compiler = createCompiler(writer);
  const [quick, reference] = [compiler.compile, compiler.compileFromReference].map((compile) => compile(zone(), wireNameOf(shop)).below);
  const flagsOf = ({ entries, otherTypes }) => [entries, otherTypes.variants.map(({ signed }) => [signed.flags, signed.counts])];
  assert.deepEqual(flagsOf(quick), flagsOf(reference));
});
