import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createTableVariantSelector } from '../../../../src/dns/compiled/table-variant-selector.ts';

it('shows the next number of a slot without advancing it, also while its counters grow', () => {
  const { peek, sequence } = createTableVariantSelector(Math.random);
  assert.deepEqual([sequence(3), peek(3), peek(3), peek(5_000)], [0, 1, 1, 0]);
  assert.deepEqual([sequence(5_000), peek(5_000), sequence(3)], [0, 1, 1]);
});
