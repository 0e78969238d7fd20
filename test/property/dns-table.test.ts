/** The answer table compared with the reference responder: equal bytes for any zones, answers and packets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { answerAddressesMax } from '../../src/base/values/vocabulary.ts';
import type { ZoneSigningSource } from '../../src/dns/authority/records-at.ts';
import { createAnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { types } from '../../src/dns/protocol/codes.ts';
import { textOf } from '../../src/dns/protocol/names.ts';
import { withChallenges } from '../../src/dns/zones/challenge-records.ts';
import type { ZoneSet } from '../../src/dns/zones/zone.ts';
import { zoneSet } from '../../src/dns/zones/zones.ts';
import type { Family } from '../../src/projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../src/projections/answers/answers.ts';
import { type AnswerSet, rotatedAnswerSet } from '../../src/projections/routing/answer-variants.ts';
import { compareDirectNames } from '../support/direct-beside-reference.ts';
import { anyPacket, askedName, sometimesCname, sometimesNodata } from '../support/dns-arbitraries.ts';
import { signedZones } from '../support/dnssec-keys.ts';
import { manualSteps, pairOver } from '../support/table-beside-reference.ts';
import { tries, triesAtLeast } from '../support/tries.ts';
import { configure, demoTable, query } from '../unit/dns/authority/demo.ts';

const transport = fc.constantFrom('udp' as const, 'tcp' as const);

/** A zone that waits for its key has no signatures. */
const waitingFor = (name: string): ZoneSigningSource => ({
  ...signedZones(['demo.local', 'inner.demo.local'].filter((zone) => zone !== name)),
  waitsForKey: (zone) => zone.name === name,
});

describe('answer table of the demo zones', () => {
  const names = [
    'demo.local',
    'inner.demo.local',
    'deep.demo.local',
    'cut.demo.local',
    'ns.cut.demo.local',
    'safe.demo.local',
    'wide.demo.local',
  ].concat(
    [
      'app',
      'v4',
      'down',
      'silent',
      'www',
      'far',
      'out',
      'broken',
      'empty',
      'dark',
      'loop-a',
      'into-cut',
      'hop1',
      'hop2',
      'big',
      'middle',
      'mixed',
    ].map((label) => `${label}.demo.local`),
  );
  for (const [what, signed] of [
    ['unsigned', undefined],
    ['signed', signedZones(['demo.local', 'inner.demo.local'])],
    ['signed, in an unsigned one', signedZones(['inner.demo.local'])],
    ['signed, with an inner zone that waits for its key', waitingFor('inner.demo.local')],
    ['waiting for a key, with a signed inner zone', waitingFor('demo.local')],
  ] as const) {
    it(`returns the same bytes as the reference, ${what}`, () => {
      const pair = pairOver(demoTable(signed));
      fc.assert(
        fc.property(anyPacket(askedName(names)), transport, (packet, over) => pair.compare(packet, over)),
        tries(4000),
      );
    });
  }

  for (const withheld of ['denials', 'everything'] as const) {
    it(`returns the same bytes as the reference while it withholds ${withheld}`, () => {
      const table = demoTable(signedZones(['demo.local']));
      table.replaceZones({ ...table.zones, withheld });
      compareDirectNames(table);
      const pair = pairOver(table);
      fc.assert(
        fc.property(anyPacket(askedName(names)), transport, (packet, over) => pair.compare(packet, over)),
        tries(2000),
      );
    });
  }
});

const zoneNames = ['example.com', 'sub.example.com', 'a.b.sub.example.com', 'other.net'] as const;
const labels = ['a', 'b', 'www', 'x.y', 'ns', 'a.b', 'www.a', '*', '*.a', '@'] as const;
const nameIn = (zone: string, label: string) => (label === '@' ? zone : `${label}.${zone}`);
const allNames = zoneNames.flatMap((zone) => labels.map((label) => nameIn(zone, label)));

/** Some of them only exist by a wildcard. */
const target = fc.constantFrom(
  ...allNames.filter((name) => !name.startsWith('*')),
  ...['q.example.com', 'q.a.example.com', 'q.r.sub.example.com', 'elsewhere.org'],
);
const ds = fc.record({
  type: fc.constant('DS'),
  key_tag: fc.nat({ max: 65_535 }),
  algorithm: fc.constant(13),
  digest_type: fc.constantFrom(2, 5),
  digest: fc.constantFrom('ab', '5c').map((byte) => byte.repeat(32)),
});
const record = fc.oneof(
  fc.record({ type: fc.constant('A'), address: fc.constantFrom('192.0.2.1', '192.0.2.2', '198.51.100.9'), ttl: fc.constantFrom(1, 60) }),
  fc.record({ type: fc.constant('AAAA'), address: fc.constantFrom('2001:db8::1', '2001:db8::2') }),
  fc.record({ type: fc.constant('CNAME'), target }),
  fc.record({ type: fc.constant('CNAME'), target }),
  fc.record({ type: fc.constant('NS'), target }),
  ds,
  fc.record({ type: fc.constant('MX'), preference: fc.constant(10), target }),
  fc.record({ type: fc.constant('TXT'), text: fc.integer({ min: 1, max: 900 }).map((length) => 't'.repeat(length)) }),
  fc.record({ type: fc.constant('CAA'), tag: fc.constant('issue'), value: fc.constant('ca.example') }),
);

type Draft =
  | { readonly kind: 'record'; readonly zone: number; readonly record: object }
  | { readonly kind: 'domain'; readonly name: string };
/** Records that belong together: otherwise a DS record would rarely be at a delegation. */
const draft: fc.Arbitrary<readonly Draft[]> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.tuple(fc.nat({ max: 3 }), fc.constantFrom(...labels), record).map(([zone, ...drawn]) => [drafted(zone, ...drawn)]),
  },
  { weight: 3, arbitrary: fc.constantFrom(...allNames).map((name) => [{ kind: 'domain' as const, name }]) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(fc.nat({ max: 3 }), fc.constantFrom(...labels), target, fc.array(ds, { minLength: 1, maxLength: 3 }))
      .map(([zone, name, host, vouching]) => [{ type: 'NS', target: host }, ...vouching].map((body) => drafted(zone, name, body))),
  },
);
const drafted = (zone: number, name: string, body: object): Draft => ({ kind: 'record', zone, record: { name, ...body } });

/** Valid zones: records that conflict with others are omitted. */
const zones: fc.Arbitrary<ZoneSet> = fc
  .tuple(fc.integer({ min: 1, max: 4 }), fc.array(draft, { minLength: 4, maxLength: 16 }))
  .map(([count, drafts]) => {
    const configured = zoneNames
      .slice(0, count)
      .map((name) => ({ name, nameservers: [{ name: `ns.${name}`, address: '192.0.2.53' }], records: [] as object[] }));
    const domains: string[] = [];
    const build = () => zoneSet(configure({ zones: configured }, domains), '192.0.2.53:53');
    for (const each of drafts.flat()) {
      const records = each.kind === 'record' ? configured[each.zone]?.records : undefined;
      const list: unknown[] = each.kind === 'domain' ? domains : (records ?? []);
      const item = each.kind === 'domain' ? each.name : each.record;
      if (list.includes(item)) continue;
      list.push(item);
      if (build().problems.length > 0) list.pop();
    }
    return build();
  });

const address: Readonly<Record<Family, readonly string[]>> = {
  A: ['203.0.113.1', '203.0.113.2', '203.0.113.3'],
  AAAA: ['2001:db8::a', '2001:db8::b', '2001:db8::c'],
};
/** Many servers, with up to the maximum number of addresses in one answer. */
const largeAnswerSet = (family: Family): fc.Arbitrary<AnswerSet> =>
  fc.tuple(fc.integer({ min: 5, max: 2 * answerAddressesMax }), fc.integer({ min: 1, max: 300 })).map(([count, size]) => {
    const addressOf = (index: number) => (family === 'A' ? `10.0.0.${index}` : `2001:db8:1::${index.toString(16)}`);
    return rotatedAnswerSet(
      Array.from({ length: count }, (_, index) => ({ address: addressOf(index), weight: 1 })),
      size,
    );
  });
const answerSet = (family: Family): fc.Arbitrary<AnswerSet> =>
  fc.oneof({ weight: 15, arbitrary: smallAnswerSet(family) }, { weight: 1, arbitrary: largeAnswerSet(family) });
const smallAnswerSet = (family: Family): fc.Arbitrary<AnswerSet> =>
  fc.record({
    selection: fc.constantFrom('sequence' as const, 'random' as const),
    variants: fc.array(
      fc.record({
        addresses: fc.subarray([...address[family]]),
        weight: fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 9 }), fc.constantFrom(2 ** 24 - 1, 2 ** 31, 2 ** 40)),
      }),
      { maxLength: 4 },
    ),
  });
const familyAnswer = (family: Family) =>
  fc.option(
    fc
      .tuple(answerSet(family), fc.constantFrom('healthy' as const, 'draining' as const))
      .map(([each, tier]) => ({ tier: each.variants.length > 0 ? tier : undefined, answerSet: each })),
    { nil: undefined, freq: 4 },
  );
const addressAnswer = sometimesNodata(
  fc.record({
    service: fc.constantFrom(...allNames),
    ttlSeconds: fc.constantFrom(0, 20, 3600),
    algorithm: fc.constantFrom('round-robin' as const, 'weighted' as const),
    families: fc.record({ A: familyAnswer('A'), AAAA: familyAnswer('AAAA') }),
    candidates: fc.constant([]),
  }),
);
const serviceAnswer = sometimesCname(addressAnswer);

type Step =
  | { readonly kind: 'publish'; readonly answers: readonly ServiceAnswer[] }
  | { readonly kind: 'zones'; readonly zones: ZoneSet }
  | { readonly kind: 'aside'; readonly zones: ZoneSet }
  | { readonly kind: 'go'; readonly steps: number }
  | { readonly kind: 'refresh' }
  | { readonly kind: 'ask'; readonly packets: readonly Buffer[] };
const packets = fc.array(anyPacket(askedName(allNames)), { minLength: 10, maxLength: 30 });
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    arbitrary: fc.array(serviceAnswer, { minLength: 1, maxLength: 6 }).map((answers) => ({ kind: 'publish' as const, answers })),
    weight: 5,
  },
  { arbitrary: zones.map((set) => ({ kind: 'zones' as const, zones: set })), weight: 1 },
  { arbitrary: zones.map((set) => ({ kind: 'aside' as const, zones: set })), weight: 2 },
  { arbitrary: fc.nat({ max: 20 }).map((steps) => ({ kind: 'go' as const, steps })), weight: 3 },
  { arbitrary: fc.constant({ kind: 'refresh' as const }), weight: 1 },
  { arbitrary: packets.map((asked) => ({ kind: 'ask' as const, packets: asked })), weight: 5 },
);

describe('answer table of any zones and answers', () => {
  it('returns the same bytes as the reference after any publications and replacements', () => {
    const signedSets = fc.subarray([...zoneNames]);
    fc.assert(
      fc.property(
        zones,
        fc.array(serviceAnswer, { maxLength: 8 }),
        signedSets,
        fc.array(step, { minLength: 2, maxLength: 8 }),
        fc.nat(),
        (set, answers, signed, steps, seed) => {
          const source = createAnswerTable(set, signed.length === 0 ? undefined : signedZones(signed));
          source.publish(answers);
          const slices = manualSteps();
          const pair = pairOver(source, seed, slices);
          let at = 1_000_000;
          const ask = (asked: readonly Buffer[]) => {
            for (const [index, packet] of asked.entries()) pair.compare(packet, index % 3 === 0 ? 'tcp' : 'udp');
          };
          for (const each of steps) {
            at += 700;
            if (each.kind === 'publish') pair.writer.publish(each.answers, at);
            else if (each.kind === 'zones') pair.writer.replaceZones(each.zones, at);
            else if (each.kind === 'aside') void pair.writer.replaceZonesInBackground(each.zones, at);
            else if (each.kind === 'go') slices.go(each.steps);
            else if (each.kind === 'refresh') pair.writer.refresh(pair.writer.names());
            else ask(each.packets);
            // A change of one name could have damaged any other name.
            ask(everyName(source.zones, [types.A, types.AAAA]));
          }
          const replaced = steps.flatMap((each) => (each.kind === 'zones' || each.kind === 'aside' ? [each.zones] : []));
          slices.go(Number.POSITIVE_INFINITY);
          assert.equal(source.zones, replaced.at(-1) ?? set);
          ask(everyName(source.zones));
        },
      ),
      tries(50, 120_000),
    );
  });
});

describe('answer table with challenges', () => {
  it('returns the same bytes as the reference when names are copied', () => {
    const challenged = fc.array(fc.tuple(fc.constantFrom('', 'a.', 'zz.x.'), fc.constantFrom(...allNames)), { maxLength: 3 });
    const round = fc.tuple(challenged, fc.nat({ max: 20 }), fc.array(serviceAnswer, { maxLength: 4 }));
    const [answers, rounds] = [fc.array(serviceAnswer, { maxLength: 20 }), fc.array(round, { minLength: 2, maxLength: 3 })];
    fc.assert(
      fc.property(zones, answers, fc.subarray([...zoneNames]), rounds, (set, first, signed, all) => {
        const source = createAnswerTable(set, signed.length === 0 ? undefined : signedZones(signed));
        source.publish(first);
        const slices = manualSteps();
        const pair = pairOver(source, 1, slices);
        for (const [names, steps, later] of all) {
          const challenges = names.map(([label, name]) => ({ name: `_acme-challenge.${label}${name.replace('*.', '')}`, value: 'v' }));
          void pair.writer.changeNamesInBackground(withChallenges(set, challenges).zones, 1_000_000);
          slices.go(steps);
          pair.writer.publish(later, 1_000_000);
          slices.go(Number.POSITIVE_INFINITY);
          for (const packet of everyName(source.zones)) pair.compare(packet, 'tcp');
        }
      }),
      tries(20, 60_000),
    );
  });
});

describe('load-balanced name without static records', () => {
  it('is compiled to the same entries as from reference responses', () => {
    let compared = 0;
    fc.assert(
      fc.property(zones, fc.array(serviceAnswer, { maxLength: 20 }), fc.subarray([...zoneNames]), (set, answers, signed) => {
        const source = createAnswerTable(set, signed.length === 0 ? undefined : signedZones(signed));
        source.publish(answers);
        compared += compareDirectNames(source);
      }),
      triesAtLeast(150, 60_000),
    );
    assert.ok(compared > 100, `${compared} names were compared`);
  });
});

/** Queries for every existing name and type, with and without DO. */
function everyName(set: ZoneSet, asked: readonly number[] = [1, 28, 2, 5, 6, 16, 43, 46, 47, 48, 255, 999]): Buffer[] {
  const names = new Set([...set.zones.values()].flatMap((zone) => [...zone.nodes.keys()].map((name) => textOf(name))));
  return [...names].flatMap((name) =>
    asked.flatMap((type) => [
      query(name, { type }),
      query(`z.${name}`, { type, edns: { flags: 0x8000 } }),
      query(name, { type, edns: { flags: 0x8000 } }),
    ]),
  );
}
