/** Selection by client network: stable, in proportion to weights, and with few changes when servers come and go. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressBits } from '../../../../src/base/network-bits.ts';
import { clientNumberOf } from '../../../../src/dns/authority/client-address.ts';
import { stickyAnswerSet, variantForClient } from '../../../../src/projections/routing/rendezvous-hashing.ts';

const candidates = (...weights: number[]) => weights.map((weight, index) => ({ address: `192.0.2.${index + 1}`, weight }));
/** The selected address of 10,000 client networks. */
function selected(of: ReturnType<typeof candidates>): readonly string[] {
  const answerSet = stickyAnswerSet(of, 1);
  return Array.from({ length: 10_000 }, (_, index) => {
    const client = clientNumberOf(addressBits(`10.${index >> 8}.${index & 255}.7`));
    return variantForClient(answerSet, client)?.addresses[0] ?? 'none';
  });
}
const countOf = (addresses: readonly string[], address: string) => addresses.filter((each) => each === address).length;
const assertNear = (actual: number, expected: number) => assert.ok(Math.abs(actual - expected) < 300, `${actual} instead of ${expected}`);

describe('sticky', () => {
  it('gives all clients of a network the same number', () => {
    const numberOf = (address: string) => clientNumberOf(addressBits(address));
    assert.equal(numberOf('192.0.2.1'), numberOf('192.0.2.255'));
    assert.notEqual(numberOf('192.0.2.1'), numberOf('192.0.3.1'));
    assert.equal(numberOf('2001:db8:1::1'), numberOf('2001:db8:1:ffff::2'));
    assert.notEqual(numberOf('2001:db8:1::1'), numberOf('2001:db8:2::1'));
  });

  it('distributes networks by weight', () => {
    const [three, one] = [3, 1].map((_, index) => countOf(selected(candidates(3, 1)), `192.0.2.${index + 1}`)) as [number, number];
    assertNear(three, 7_500);
    assertNear(one, 2_500);
    for (const { address } of candidates(1, 1, 1, 1)) assertNear(countOf(selected(candidates(1, 1, 1, 1)), address), 2_500);
  });

  it('moves only the networks of a server that leaves, to all others', () => {
    const before = selected(candidates(1, 1, 1, 1));
    const after = selected(candidates(1, 1, 1));
    const moved = after.filter((address, index) => address !== before[index]);
    assert.equal(moved.length, countOf(before, '192.0.2.4'));
    for (const { address } of candidates(1, 1, 1)) assertNear(countOf(moved, address), moved.length / 3);
  });

  it('selects nothing without candidates', () => assert.equal(variantForClient(stickyAnswerSet([], 1), 7), undefined));
});
