/** The comparison with a table that is compiled from nothing finds what a publisher has missed, and changes nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import { tableDifferences } from '../../../../src/dns/publication/table-differences.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { named, newKey, signedZones, signingWith } from '../../../support/dnssec-keys.ts';
import {
  a,
  applied,
  at,
  b,
  configurationOf,
  configured,
  events,
  mapped,
  order,
  registered,
  stateOf,
  unchecked,
} from '../../../support/given.ts';
import { publishedTable } from '../../../support/published-table.ts';

const service = '*.example.com';
const withRecord = (address: string) =>
  configurationOf({
    overwatch: { ...unchecked.overwatch, geolocation: { default_region: 'eu' } },
    dns: { zones: [{ name: 'example.com', records: [{ type: 'A', name: 'mail', address }] }] },
    regions: [{ name: 'eu' }],
    domains: [{ name: service, regions: ['eu'], routing_algorithm: 'geolocation' }],
  });

function serving() {
  const clock = { now: 1_800_000_000_000 };
  const signed = signedZones(['example.com'], () => clock.now);
  const state = stateOf(at(0, ...configured(withRecord(a)), registered(a, { service })));
  const next = (fact: NewEvent) => ({ ...events(at(1_000, fact))[0]!, position: state.position + 1 });
  return { ...publishedTable(state, signed), state, signed, clock, next };
}

const prefix = '198.19.0.0/16';
const evidence = { other: 'us', compared: 3, agreeing: 3, rttUs: 10_000, otherRttUs: 50_000 };
const group = { asn: null, country: null, prefix, regions: ['eu'], candidate: 'us', evidence, networks: [prefix], keepsNetworks: false };
const learned: NewEvent = { type: 'latency_groups.learned', data: { groups: [group], removed: [] } };

for (const [what, fact, expected] of [
  ['a server', registered(b, { service }), /^\*\.example\.com\.? has another answer/],
  ['a static record', applied(withRecord(b)), /^mail\.example\.com\.? has another response to type 1$/],
  ['a mapped network', mapped('10.0.0.0/8', 'eu'), /^the regions of clients differ/],
  ['a latency group', learned, /^the regions of clients differ/],
] as const) {
  test(`finds ${what} only if it was not published`, async () => {
    const [told, untold] = [serving(), serving()];
    told.fold.foldEvents([told.next(fact)]);
    assert.deepEqual(await told.differences(), []);
    evolve(untold.state, untold.next(fact));
    const found = await untold.differences();
    assert(
      found?.some((each) => expected.test(each)),
      String(found),
    );
  });
}

test('finds a key that the compiled responses lack', async () => {
  const { signed, differences } = serving();
  signed.signings.set('example.com', signingWith(named('example.com'), newKey()));
  assert.match(String(await differences()), /another response to type 48/);
});

test('expects the challenges, and the copies of the wildcard that they need', async () => {
  const { publisher, writer, differences } = serving();
  const { zones } = writer;
  publisher.setChallenges([{ name: '_acme-challenge.app.example.com', value: 'v', holder: 'api', until: Infinity }]);
  assert.deepEqual(await differences(), []);
  writer.replaceZones(zones, 0);
  assert.match(String(await differences()), /_acme-challenge\.app\.example\.com/);
});

test('accepts signatures that are due, renews none, and counts no query', async () => {
  const { clock, signed, writer, differences } = serving();
  signed.signatures.takeSignedOwners();
  clock.now += 6 * 86_400_000;
  const counted = () => [writer.control, writer.buffers().counters].map((buffer) => Buffer.from(new Uint8Array(buffer)));
  const before = counted();
  assert.deepEqual(await differences(), []);
  assert.deepEqual([signed.signatures.takeSignedOwners().size, counted()], [0, before]);
});

test('has no result while a change is being published', () => {
  const table = serving();
  table.fold.foldEvents([table.next(registered(b, { service }))]);
  assert.equal(tableDifferences(table), undefined);
});

test('has no result while the serials of many zones wait for their slices, and finds no difference afterwards', async () => {
  const zones = Array.from({ length: 40 }, (_, index) => ({ name: `zone-${index}.example` }));
  const state = stateOf(at(60_000, ...configured(configurationOf({ ...unchecked, dns: { zones } }))));
  const signed = signedZones([], () => 0);
  const table = { ...publishedTable(state, signed), state, signed };
  const { facts } = Object(decide({ ...order({ kind: 'raiseSerials' }), origin: { node: 'fra', id: 'f'.repeat(12) } }, state));
  table.fold.foldEvents(events(at(60_000, ...facts)).map((event, index) => ({ ...event, position: state.position + 1 + index })));
  await Promise.resolve();
  assert.deepEqual([table.publisher.isCurrent(), tableDifferences(table)], [true, undefined]);
  assert.deepEqual(await table.differences(), []);
});

test('a publisher refuses a second table', () => {
  const { publisher, writer, signed } = serving();
  assert.throws(() => publisher.begin(writer), /I6/);
  assert.throws(() => publisher.firstTable(signed), /I6/);
});
