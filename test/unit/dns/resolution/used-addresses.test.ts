/** Which addresses of a DNS name are used: one test for each row of the tables in `used-addresses.ts`. */
import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import type { FamilyLookup } from '../../../../src/dns/resolution/address-lookup.ts';
import { resolutionLimits } from '../../../../src/dns/resolution/limits.ts';
import { type LookupResult, noRecentAddresses, usedAddresses } from '../../../../src/dns/resolution/used-addresses.ts';
import { a, a6, b, b6, c } from '../../../support/given.ts';

const found = (...addresses: readonly string[]): FamilyLookup => ({ addresses, ttlSeconds: addresses.length === 0 ? Infinity : 60 });
const none = found();
const servfail: FamilyLookup = { failure: 'SERVFAIL' };

for (const [what, A, AAAA, known, expected, problem] of [
  ['both families', found(b, a), found(a6), [c, b6], [a, b, a6], undefined],
  ['one family without addresses', found(a), none, [c, b6], [a], undefined],
  ['a failed family with known addresses', found(a), servfail, [c, b6], [a, b6], 'SERVFAIL'],
  ['a failed family without known addresses', found(a), servfail, [c], [a], undefined],
  ['two failed families', servfail, servfail, [c, b6], [c, b6], 'SERVFAIL'],
  ['two families without addresses', none, none, [c, b6], [c, b6], 'the name has no addresses'],
  ['no address and a failure', none, servfail, [c], [c], 'SERVFAIL'],
  ['no address, ever', none, servfail, [], [], 'SERVFAIL'],
] as const) {
  test(`a lookup with ${what}`, () => {
    const result = usedAddresses({ A, AAAA }, known, noRecentAddresses(), 0);
    assert.deepEqual([result.addresses, result.reason], [[...expected].sort(), problem]);
    assert.equal(result.ttlSeconds, problem === undefined ? 60 : undefined);
  });
}

test('uses a limited number of addresses of each family, always the same', () => {
  const many = Array.from({ length: 500 }, (_, index) => `10.0.${index >> 8}.${index & 255}`);
  const lookups = [many, [...many].reverse()].map((all) =>
    usedAddresses({ A: found(...all), AAAA: found(a6) }, [], noRecentAddresses(), 0),
  );
  assert.equal(lookups[0]?.addresses.length, resolutionLimits.addressesMax + 1);
  assert.equal(lookups[0]?.reason, 'more than 64 addresses, of which 64 are used');
  assert.deepEqual(lookups[0], lookups[1]);
});

describe('a forged answer with as many addresses as are used', () => {
  const forged = Array.from({ length: resolutionLimits.addressesMax }, (_, index) => `10.6.6.${index}`);
  for (const [what, before] of [
    ['a name', [[a, b]]],
    ['a name that rotates', [[a], [b], [a], [b]]],
  ] as const) {
    it(`has no effect on ${what} after the next answer`, () => {
      assert.deepEqual(usedAfter(...before, forged, [a, b]).at(-1), [a, b]);
    });
  }
  it('displaces no current address of a name that rotates, also if repeated', () => {
    const used = usedAfter([a], [b], [a], [b], forged, forged, [a, b]).at(-1);
    assert.equal(used?.length, resolutionLimits.addressesMax);
    assert.ok(used.includes(a) && used.includes(b));
  });
});

/** One lookup each minute. */
function resultsAfter(...answers: readonly (readonly string[])[]): readonly LookupResult[] {
  const recent = noRecentAddresses();
  return answers.map((addresses, minute) => usedAddresses({ A: found(...addresses), AAAA: none }, [], recent, minute * 60_000));
}

/** The addresses that are used after each lookup. */
const usedAfter = (...answers: readonly (readonly string[])[]) => resultsAfter(...answers).map(({ addresses }) => addresses);

for (const [what, answers, used] of [
  ['one change', [[a], [b], [b]], [b]],
  ['a change that is undone', [[a], [a], [b], [b], [a]], [a]],
  ['.. after one lookup', [[a], [b], [a]], [a]],
  ['.. and repeated', [[a], [a], [b], [b], [a], [a], [b]], [b]],
  ['answers that alternate', [[a], [b], [a], [b]], [a, b]],
  [
    'a different part each time',
    [
      [a, b],
      [b, c],
      [c, a],
      [a, b],
    ],
    [a, b, c],
  ],
  ['new addresses each time', [[a], [b], [c], ['192.0.2.4'], ['192.0.2.5']], ['192.0.2.5']],
] as const) {
  test(`uses ${used.join(' and ')} after ${what}`, () => {
    const { addresses, rotates } = resultsAfter(...answers).at(-1) ?? assert.fail();
    assert.deepEqual([addresses, rotates], [used, used.length > 1]);
  });
}

test('leaves out the oldest omitted addresses of a rotating name first', () => {
  const parts = [0, 1, 2].map((part) => Array.from({ length: 30 }, (_, index) => `10.0.${part}.${index}`));
  const used = usedAfter(...parts, ...parts).at(-1) ?? [];
  const ofPart = (part: number) => used.filter((address) => address.startsWith(`10.0.${part}.`)).length;
  assert.deepEqual([0, 1, 2].map(ofPart), [resolutionLimits.addressesMax - 60, 30, 30]);
});

test('keeps the omitted addresses of a rotating name for a limited time', () => {
  const recent = noRecentAddresses();
  const { rotationMs } = resolutionLimits;
  const after = (now: number, ...addresses: readonly string[]) =>
    usedAddresses({ A: found(...addresses), AAAA: none }, [], recent, now).addresses;
  for (const [now, address] of [a, b, a].entries()) after(now * 1_000, address);
  assert.deepEqual(after(3_000, b), [a, b]);
  assert.deepEqual(after(4_000, c), [a, b, c]);
  assert.deepEqual(after(2_001 + rotationMs, c), [b, c], 'a was omitted for too long');
  assert.deepEqual(after(3_001 + rotationMs, c), [c], 'no address has returned for as long');
});

test('remembers a limited number of addresses', () => {
  const recent = noRecentAddresses();
  for (let now = 0; now < 1_000; now += 1) usedAddresses({ A: found(`10.1.${now >> 8}.${now & 255}`), AAAA: none }, [], recent, now);
  assert.equal(recent.seen.size, resolutionLimits.rememberedMax);
});
