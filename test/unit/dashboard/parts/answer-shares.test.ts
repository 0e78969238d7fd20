import assert from 'node:assert/strict';
import { test } from 'node:test';
import { largestChangesFirst, regionSharesOf, sharesOf } from '../../../../src/dashboard/parts/answer-shares.ts';

const variant = (share: number, ...addresses: string[]) => ({ addresses, share });
const ipv4 = { tier: 'healthy' as const, variants: [variant(1, '192.0.2.1')] };
const ipv6 = { tier: 'healthy' as const, variants: [variant(0.25, '2001:db8::1'), variant(0.75)] };

test('shows the share of the queries of a family that get NODATA', () => {
  assert.deepEqual(
    [...sharesOf({ A: ipv4, AAAA: ipv6 })],
    [
      ['192.0.2.1', 1],
      ['2001:db8::1', 0.25],
      ['AAAA: NODATA', 0.75],
    ],
  );
});

test('keeps the IPv4 answer of a region that differs only in IPv6', () => {
  const shares = regionSharesOf({ A: ipv4, AAAA: { ...ipv6, regions: [{ region: 'eu', nodata: true, variants: [] }] } });
  assert.deepEqual(
    [...(shares.get('eu') ?? [])],
    [
      ['192.0.2.1', 1],
      ['AAAA: NODATA', 1],
    ],
  );
});

test('has no entries for a name without any address', () => {
  assert.equal(sharesOf({ A: { tier: null, nodata: true, variants: [] } }).size, 0);
});

test('lists the target of a shift before the servers that give up as much or less', () => {
  const old = (share: number) => ['a', 'b', 'c', 'd', 'e'].map((address) => [address, share] as const);
  const first = (before: number) => [...largestChangesFirst(new Map([...old(0.9 * before), ['target', 0.1]]), new Map(old(before)))][0];
  for (const before of [0.2, 1]) assert.deepEqual(first(before), ['target', 0.1]);
});

test('shows the share of NODATA in an answer of the past', () => {
  assert.equal(sharesOf({ AAAA: { addresses: [{ address: '2001:db8::1', share: 0.25 }], nodata_share: 0.75 } }).get('AAAA: NODATA'), 0.75);
});
