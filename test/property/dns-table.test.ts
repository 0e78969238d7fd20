/** The answer table compared with the reference responder: equal bytes for any zones, answers and packets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { runSteps } from '../../src/base/steps.ts';
import { answerAddressesMax } from '../../src/base/values/vocabulary.ts';
import type { ZoneSigningSource } from '../../src/dns/authority/records-at.ts';
import { createAnswerTable, isSameAnswer } from '../../src/dns/compiled/answer-table.ts';
import { cachedNsecRing, nsecRing } from '../../src/dns/dnssec/nsec.ts';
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
import { named, newKey, signedZones, signingWith, type TestZones } from '../support/dnssec-keys.ts';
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
    it(`returns the same bytes as the reference, ${what}`, async () => {
      const pair = pairOver(demoTable(signed));
      await fc.assert(
        fc.property(anyPacket(askedName(names)), transport, (packet, over) => pair.compare(packet, over)),
        tries(4000),
      );
    });
  }

  for (const withheld of ['denials', 'everything'] as const) {
    it(`returns the same bytes as the reference while it withholds ${withheld}`, async () => {
      const table = demoTable(signedZones(['demo.local']));
      table.replaceZones({ ...table.zones, withheld });
      compareDirectNames(table);
      const pair = pairOver(table);
      await fc.assert(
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
  { readonly kind: 'record'; readonly zone: number; readonly record: object } | { readonly kind: 'domain'; readonly name: string };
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

/** Valid zones: records that conflict with others are omitted. `served`: the numbers of the zones. */
function zonesOf(served: readonly number[], drafts: readonly Draft[], dns: object = {}): ZoneSet {
  const all = zoneNames.map((name) => ({ name, nameservers: [{ name: `ns.${name}`, address: '192.0.2.53' }], records: [] as object[] }));
  const domains: string[] = [];
  const build = () => zoneSet(configure({ ...dns, zones: all.filter((_, number) => served.includes(number)) }, domains), '192.0.2.53:53');
  for (const each of drafts) {
    const list: unknown[] = each.kind === 'domain' ? domains : (all[each.zone]?.records ?? []);
    const item = each.kind === 'domain' ? each.name : each.record;
    if (list.includes(item) || (each.kind === 'record' && !served.includes(each.zone))) continue;
    list.push(item);
    if (build().problems.length > 0) list.pop();
  }
  return build();
}
const zones: fc.Arbitrary<ZoneSet> = fc
  .tuple(fc.integer({ min: 1, max: 4 }), fc.array(draft, { minLength: 4, maxLength: 16 }))
  .map(([count, drafts]) => zonesOf([0, 1, 2, 3].slice(0, count), drafts.flat()));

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
const serviceAnswer = fc
  .tuple(sometimesCname(addressAnswer), fc.boolean())
  .map(([answer, isDoubted]): ServiceAnswer => (isDoubted ? { ...answer, isDoubted } : answer));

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
  it('returns the same bytes as the reference after any publications and replacements', async () => {
    const signedSets = fc.subarray([...zoneNames]);
    await fc.assert(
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
            else if (each.kind === 'refresh') runSteps(pair.writer.refresh(pair.writer.names()));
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
      tries(50),
    );
  });
});

/** A CNAME with a load-balanced target, which may be a wildcard or an apex; sometimes with a second CNAME before it. */
const linked: fc.Arbitrary<readonly Draft[]> = fc
  .tuple(fc.constantFrom(...allNames), fc.array(fc.tuple(fc.nat({ max: 3 }), fc.constantFrom(...labels)), { minLength: 1, maxLength: 2 }))
  .map(([service, aliases]) => {
    const targets = [service, ...aliases.map(([zone, label]) => nameIn(zoneNames[zone] as string, label))];
    const records = aliases.map(([zone, label], at) => drafted(zone, label, { type: 'CNAME', target: targets[at]?.replace('*', 'q') }));
    return [{ kind: 'domain', name: service }, ...records];
  });

/** What a round changes. Numbers select from what exists, so that few changes are without effect. */
const edit = fc.oneof(
  { weight: 12, arbitrary: fc.record({ toggled: fc.nat({ max: 999 }) }) },
  { weight: 2, arbitrary: fc.record({ zone: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 3, arbitrary: fc.record({ challenge: fc.tuple(fc.constantFrom('', 'a.', 'zz.x.'), fc.constantFrom(...allNames)) }) },
  { weight: 1, arbitrary: fc.record({ key: fc.constantFrom(...zoneNames) }) },
  { weight: 1, arbitrary: fc.record({ apexTtl: fc.constantFrom(5, 600, 3600) }) },
  { weight: 1, arbitrary: fc.record({ mailbox: fc.constantFrom('dns@example.net', 'a.b@example.org') }) },
  { weight: 1, arbitrary: fc.record({ withheld: fc.constantFrom(undefined, undefined, 'denials' as const, 'everything' as const) }) },
);
type Edit = typeof edit extends fc.Arbitrary<infer T> ? T : never;

/** Zones that change by edits. */
function editedZones(pool: readonly Draft[], { signings }: TestZones) {
  const omitted = new Set(pool.filter((_, at) => at % 5 === 4));
  const served = new Set([0, 1, 2, 3]);
  let challenges: { readonly name: string; readonly value: string }[] = [];
  let settings: Pick<ZoneSet, 'withheld'> & { readonly apexTtl: number; readonly mailbox?: string } = { apexTtl: 3600 };
  const toggle = <T>(set: Set<T>, item: T) => set.delete(item) || set.add(item);
  return (edits: readonly Edit[]): ZoneSet => {
    for (const each of edits) {
      if ('toggled' in each) toggle(omitted, pool[each.toggled % pool.length] as Draft);
      else if ('zone' in each) toggle(served, each.zone);
      else if ('key' in each) signings.delete(each.key) || signings.set(each.key, signingWith(named(each.key), newKey('P-256')));
      else if ('challenge' in each) {
        const name = `_acme-challenge.${each.challenge.join('').replace('*.', '')}`;
        challenges = [...challenges.slice(-1), { name, value: 'v' }];
      } else settings = { ...settings, ...each };
    }
    const drafts = pool.filter((each) => !omitted.has(each));
    const base = zonesOf([...served], drafts, { apex_ttl: settings.apexTtl, soa_mailbox: settings.mailbox });
    return withChallenges({ ...base, withheld: settings.withheld }, challenges).zones;
  };
}

describe('answer table that follows differences', () => {
  it('returns the same bytes as the reference after any sequence of them', async () => {
    const pool = fc.array(fc.oneof(draft, linked), { minLength: 8, maxLength: 16 }).map((drafts) => drafts.flat());
    const answers = fc.array(fc.tuple(fc.nat({ max: 999 }), serviceAnswer), { minLength: 1, maxLength: 4 });
    const round = fc.tuple(fc.array(edit, { minLength: 1, maxLength: 2 }), answers, fc.constantFrom(0, 1, 2, 5, 999, 999, 999));
    const rounds = fc.array(round, { minLength: 4, maxLength: 8 });
    const unsigned = fc.subarray([...zoneNames], { maxLength: 3 });
    await fc.assert(
      fc.property(pool, unsigned, rounds, fc.constantFrom(0, 3, 64), (drafts, without, all, namesAtOnceMax) => {
        const keys = signedZones(zoneNames.filter((name) => !without.includes(name)));
        const zonesAfter = editedZones(drafts, keys);
        const source = createAnswerTable(zonesAfter([]), keys);
        const slices = manualSteps();
        const pair = pairOver(source, 1, { ...slices, namesAtOnceMax });
        const latest = new Map<string, ServiceAnswer>();
        for (const [index, [edits, drawn, steps]] of all.entries()) {
          const [before, next] = [source.zones, zonesAfter(edits)];
          void pair.writer.replaceZonesInBackground(next, 1_000_000);
          // The reference reads keys as they are now, and the table has them when its build ends.
          const isComplete = index === all.length - 1 || edits.some((each) => 'key' in each);
          slices.go(steps);
          const services = [...next.zones.values()].flatMap(({ nodes }) => [...nodes.values()].flatMap(({ service }) => service ?? []));
          for (const service of latest.keys()) if (!services.includes(service)) latest.delete(service);
          const published = drawn.map(([at, answer]) => ({ ...answer, service: services[at % services.length] ?? 'none.test' }));
          pair.writer.publish(published, 1_000_000);
          for (const answer of published) if (services.includes(answer.service)) latest.set(answer.service, answer);
          slices.go(isComplete ? Number.POSITIVE_INFINITY : steps);

          if (isComplete) assert.equal(source.zones, next);
          for (const [service, answer] of latest) assert.ok(isSameAnswer(pair.writer.answerOf(service) ?? assert.fail(service), answer));
          // The reference shares the ring with the table.
          for (const zone of source.zones.zones.values()) assert.deepEqual(cachedNsecRing(zone), nsecRing(zone));
          const asked = isComplete ? undefined : [types.A, types.TXT, types.NS];
          for (const packet of [...everyName(source.zones, asked), ...everyName(before, [types.AAAA])]) pair.compare(packet, 'udp');
        }
      }),
      tries(10),
    );
  });
});

describe('load-balanced name without static records', () => {
  it('is compiled to the same entries as from reference responses', async () => {
    let compared = 0;
    await fc.assert(
      fc.property(zones, fc.array(serviceAnswer, { maxLength: 20 }), fc.subarray([...zoneNames]), (set, answers, signed) => {
        const source = createAnswerTable(set, signed.length === 0 ? undefined : signedZones(signed));
        source.publish(answers);
        compared += compareDirectNames(source);
      }),
      triesAtLeast(150),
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
