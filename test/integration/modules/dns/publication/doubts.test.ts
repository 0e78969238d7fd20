/** The TTL of responses while the newest check of an answered address has failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decode } from 'dns-packet';
import { answer } from '../../../../../src/dns/compiled/answer.ts';
import { packetBufferOf } from '../../../../../src/dns/compiled/parsed-query.ts';
import { beginReading, createTableReader, endReading } from '../../../../../src/dns/compiled/table-reader.ts';
import { createGeography } from '../../../../../src/dns/geography/geography.ts';
import { explainService } from '../../../../../src/history/explanation.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import {
  a,
  app,
  applied,
  at,
  b,
  checked,
  configurationOf,
  configured,
  events,
  failing,
  oneDomain,
  overridden,
  stateOf,
  times,
  unchecked,
} from '../../../../support/given.ts';
import { publishedTable } from '../../../../support/published-table.ts';
import { query } from '../../../../unit/dns/authority/demo.ts';

const records = [{ type: 'CNAME', name: 'www', target: app, ttl: 300 }];
const failover = (domain = {}, rest = {}) =>
  oneDomain(
    [a, b],
    { routing_algorithm: 'failover', ttl: 30, aliases: ['shop.example.com'], ...domain },
    {
      dns: { zones: [{ name: 'example.com', records }] },
      ...rest,
    },
  );
const passing = (service = app) => [a, b].flatMap((address) => times(3, checked(address, 'ok', { service })));

function serving(configuration = failover(), first = passing()) {
  const state = stateOf(at(0, ...configured(configuration), ...first));
  const signed = signedZones(['example.com']);
  const table = publishedTable(state, signed);
  const { writer } = table;
  const reader = createTableReader({ control: writer.control, workers: 1, worker: 0 }, writer.buffers());
  function recordsOf(name) {
    const room = Buffer.alloc(4_096);
    const length = query(name, { edns: { flags: 0x8000, size: 1232 } }).copy(room);
    beginReading(reader, writer.buffers);
    const end = answer(packetBufferOf(room), length, { transport: 'udp' }, reader, { sequence: () => 0, random: () => 0 });
    endReading(reader);
    return decode(room.subarray(0, end)).answers;
  }
  const apply = (...facts) =>
    table.fold.foldEvents(
      events(at(state.at + 1_000, ...facts)).map((event, index) => ({ ...event, position: state.position + 1 + index })),
    );
  return {
    ...table,
    signed,
    recordsOf,
    apply,
    async publish(...facts) {
      apply(...facts);
      assert.deepEqual(await table.differences(), []);
    },
    served: (name = app) =>
      recordsOf(name)
        .flatMap(({ type, data, ttl }) => (type === 'A' ? `${data} ${ttl}` : []))
        .join(),
    explain: (words = {}) => explainService({ state, geography: createGeography(state), ...words }, app),
  };
}

for (const [title, facts, expected, domain] of [
  ['is short after one failed check of the primary', [checked(a, 'failed')], `${a} 5`],
  ['is full again after one success', [checked(a, 'failed'), checked(a, 'ok')], `${a} 30`],
  ['is full for the standby that has taken over', failing(a), `${b} 30`],
  ['stays full if only the standby fails', [checked(b, 'failed')], `${a} 30`],
  ['is short for a standby that takes over after a failed check', [checked(b, 'failed'), ...failing(a)], `${b} 5`],
  ['is short for the last resort', [...failing(b), ...failing(a)], `${a} 5`, { when_all_unhealthy: 'last_healthy' }],
  ['is short while an override keeps a failing server', [overridden(a, 'up'), ...failing(a)], `${a} 5`],
  ['is never raised', [checked(a, 'failed')], `${a} 2`, { ttl: 2 }],
  ['is full once checks are turned off', [checked(a, 'failed'), applied(failover({}, unchecked))], `${a} 30`],
])
  test(`the TTL ${title}`, async () => {
    const node = serving(failover(domain));
    for (const fact of facts) await node.publish(fact);
    assert.deepEqual([app, 'shop.example.com', 'www.example.com'].map(node.served), times(3, expected));
    assert.equal(node.explain().records[0].split(' ')[1], expected.split(' ')[1]);
  });

test('a start serves the doubt of its log', () => {
  assert.equal(serving(failover(), [...passing(), checked(a, 'failed')]).served(), `${a} 5`);
});

test('doubt compiles and signs nothing, and the signature keeps the full TTL', async () => {
  const node = serving();
  const signatureOf = () => node.recordsOf(app).find(({ type }) => type === 'RRSIG');
  const [before, bytes] = [signatureOf(), Buffer.from(new Uint8Array(node.writer.buffers().table))];
  await node.publish(checked(a, 'failed'));
  assert.deepEqual(signatureOf(), { ...before, ttl: 5 });
  assert(bytes.equals(new Uint8Array(node.writer.buffers().table)));
});

test('a check that fails while many answers wait for their publication is not lost', async () => {
  const names = Array.from({ length: 600 }, (_, index) => `n${index}.example.com`);
  const configuration = configurationOf({
    dns: { zones: ['example.com'] },
    regions: [{ name: 'eu', servers: names.flatMap((service) => [a, b].map((address) => ({ service, address }))) }],
    domains: names.map((name) => ({ name, regions: ['eu'], routing_algorithm: 'failover', ttl: 30 })),
  });
  const node = serving(configuration, names.flatMap(passing));
  node.apply(applied({ ...configuration, domains: configuration.domains.map((domain) => ({ ...domain, ttl: 40 })) }));
  await Promise.resolve();
  assert(!node.publisher.isCurrent());
  await node.publish(...names.map((service) => checked(a, 'failed', { service })));
  assert.deepEqual([...new Set(names.map(node.served))], [`${a} 5`]);
});

test('an explanation names the doubt, keeps the full TTL for waits, and does not store it', async () => {
  const node = serving();
  await node.publish(checked(a, 'failed'));
  const { doubt, ttl, cached_seconds: cached } = node.explain();
  assert.deepEqual([doubt, ttl, cached], [{ ttl: 5, addresses: [a] }, 30, 30]);
  assert.equal(node.explain({ isStored: true }).doubt, undefined);
});
