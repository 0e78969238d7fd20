/** Routing algorithms: one row for each row of their truth tables. A variant is written as its addresses and weight. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answerAddressesMax } from '../../../../src/base/values/vocabulary.ts';
import type { AnswerSet } from '../../../../src/projections/routing/answer-variants.ts';
import { routed } from '../../../support/routing.ts';

interface Row {
  readonly algorithm: 'round-robin' | 'weighted' | 'failover' | 'latency';
  readonly between?: 'regions';
  /** `address:weight@region`; the default weight is 5, the default region eu. A `-` at the end: slower than others. */
  readonly candidates: string;
  readonly size: number | 'all';
  readonly variants: readonly string[];
  /** Default: `selections`. */
  readonly selection?: AnswerSet['selection'];
}

const table: readonly Row[] = [
  { algorithm: 'round-robin', candidates: 'a b c', size: 1, variants: ['a:1', 'b:1', 'c:1'] },
  { algorithm: 'round-robin', candidates: 'a b c', size: 2, variants: ['a b:1', 'b c:1', 'c a:1'] },
  { algorithm: 'round-robin', candidates: 'a b c', size: 3, variants: ['a b c:1', 'b c a:1', 'c a b:1'] },
  { algorithm: 'round-robin', candidates: 'a b c', size: 9, variants: ['a b c:1', 'b c a:1', 'c a b:1'] },
  { algorithm: 'round-robin', candidates: '', size: 1, variants: [] },
  { algorithm: 'weighted', candidates: 'a:3 b:1', size: 1, variants: ['a:3', 'b:1'] },
  { algorithm: 'weighted', candidates: 'a:3 b:1', size: 'all', variants: ['a b:3', 'b a:1'] },
  { algorithm: 'weighted', candidates: 'a:3 b:3', size: 2, variants: ['a b:3', 'b a:3'] },
  { algorithm: 'weighted', candidates: 'a:9 b:1', size: 2, variants: ['a b:1000000', 'b a:1000000', 'a:8000000'] },
  { algorithm: 'weighted', candidates: 'a:3 b:0', size: 1, variants: ['a:3'] },
  { algorithm: 'weighted', candidates: 'a:3 b:0 c:1', size: 'all', variants: ['a c:3', 'c a:1'] },
  { algorithm: 'weighted', candidates: 'a:0 b:0', size: 1, variants: ['a:1', 'b:1'] },
  { algorithm: 'weighted', candidates: '', size: 2, variants: [] },
  { algorithm: 'failover', candidates: 'a@eu b@eu c@us', size: 1, variants: ['a:1'] },
  { algorithm: 'failover', candidates: 'a@eu b@eu c@us', size: 2, variants: ['a b:1'] },
  { algorithm: 'failover', candidates: 'a@eu b@eu c@us', size: 9, variants: ['a b:1'] },
  { algorithm: 'failover', candidates: 'a@eu b@eu c@us', between: 'regions', size: 1, variants: ['a:1', 'b:1'] },
  { algorithm: 'failover', candidates: 'a@eu b@eu c@us', between: 'regions', size: 9, variants: ['a b:1', 'b a:1'] },
  { algorithm: 'failover', candidates: 'b@eu c@us', between: 'regions', size: 9, variants: ['b:1'] },
  { algorithm: 'failover', candidates: '', size: 1, variants: [] },
  { algorithm: 'latency', candidates: 'a b', size: 1, variants: ['a:1', 'b:1'] },
  { algorithm: 'latency', candidates: 'a b c-', size: 1, variants: ['a:1', 'b:1'] },
  { algorithm: 'latency', candidates: 'a b c-', size: 9, variants: ['a b:1', 'b a:1'] },
  { algorithm: 'latency', candidates: 'a:3 b:1 c:1-', size: 1, variants: ['a:3', 'b:1'], selection: 'random' },
  { algorithm: 'latency', candidates: 'a- b-', size: 1, variants: ['a:1', 'b:1'] },
  { algorithm: 'latency', candidates: '', size: 1, variants: [] },
];

const selections = { 'round-robin': 'sequence', weighted: 'random', failover: 'sequence', latency: 'sequence' } as const;

function variantsOf(answerSet: AnswerSet | undefined): string[] | undefined {
  return answerSet?.variants.map(({ addresses, weight }) => `${addresses.join(' ')}:${weight}`);
}

describe('routing', () => {
  for (const { algorithm, between = 'servers', candidates, size, variants, selection = selections[algorithm] } of table) {
    it(`${algorithm} (${between}): ${size} of ${candidates || 'none'}`, () => {
      const { answerSet } = routed(candidates, { routing_algorithm: algorithm, answers: size, failover_between: between })('A');
      assert.deepEqual(variantsOf(answerSet), variants);
      assert.equal(answerSet?.selection, selection);
    });
  }
});

describe('more candidates than an answer can have', () => {
  for (const count of [answerAddressesMax, answerAddressesMax + 1, 5 * answerAddressesMax + 3]) {
    for (const algorithm of ['round-robin', 'weighted', 'geolocation'] as const) {
      it(`${algorithm}: each of ${count} is first once, and in the same number of answers`, () => {
        const candidates = Array.from({ length: count }, (_, index) => `${index}`);
        const { variants = [] } = routed(candidates.join(' '), { routing_algorithm: algorithm, answers: 'all' })('A').answerSet;
        const times = new Map<string, number>();
        for (const address of variants.flatMap(({ addresses }) => addresses)) times.set(address, (times.get(address) ?? 0) + 1);
        assert.deepEqual(new Set(times.values()), new Set([answerAddressesMax]));
        assert.deepEqual(
          variants.map(({ addresses }) => addresses[0]),
          candidates,
        );
      });
    }
  }
});
