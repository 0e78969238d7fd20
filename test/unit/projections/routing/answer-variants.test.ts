/** Answer sets: rotated addresses, and variants by selection number. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type AnswerSet, hasNodata, nodataSet, rotatedAddresses, variantAt } from '../../../../src/projections/routing/answer-variants.ts';

const ring = ['a', 'b', 'c'].map((address) => ({ address, weight: 1 }));

describe('rotatedAddresses', () => {
  for (const [start, size, expected] of [
    [0, 1, 'a'],
    [2, 1, 'c'],
    [0, 2, 'a b'],
    [2, 2, 'c a'],
    [1, 3, 'b c a'],
    [1, 9, 'b c a'],
  ] as const) {
    it(`returns ${expected} for ${size} from ${start}`, () => {
      assert.deepEqual(rotatedAddresses(ring, start, size), expected.split(' '));
    });
  }

  it('returns nothing for an empty list', () => {
    assert.deepEqual(rotatedAddresses([], 0, 2), []);
  });
});

describe('variantAt', () => {
  const selected = (answerSet: AnswerSet, selection: number) => variantAt(answerSet, selection)?.addresses[0];
  const variants = (...weights: number[]): AnswerSet => ({
    selection: 'sequence',
    variants: weights.map((weight, index) => ({ addresses: [ring[index]?.address as string], weight })),
  });

  it('returns each variant in turn', () => {
    assert.deepEqual(
      [0, 1, 2, 3, 4].map((selection) => selected(variants(1, 1, 1), selection)),
      ['a', 'b', 'c', 'a', 'b'],
    );
  });

  it('returns variants in proportion to their weights', () => {
    assert.deepEqual(
      [0, 1, 2, 3, 4].map((selection) => selected(variants(3, 1), selection)),
      ['a', 'a', 'a', 'b', 'a'],
    );
  });

  it('returns nothing for an empty answer set', () => {
    assert.equal(variantAt({ selection: 'random', variants: [] }, 7), undefined);
  });
});

it('hasNodata finds a withheld family and a variant without addresses, but no CNAME and no SERVFAIL', () => {
  const setOf = (...variants: object[]) => ({
    selection: 'random',
    variants: variants.map((each) => ({ addresses: [], weight: 1, ...each })),
  });
  const sets = [nodataSet, setOf({ addresses: ['a'] }, {}), setOf({ addresses: ['a'] }, { cname: 'example.net' }), setOf()];
  assert.deepEqual(sets.map(hasNodata), [true, true, false, false]);
});
