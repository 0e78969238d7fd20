/** `test/property/primary-histories.test.ts` enumerates longer histories. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setups } from './histories.ts';
import { judgeHistories } from './primary-invariants.ts';

it('keeps the invariants of the primary in every history of up to three events', () =>
  assert.deepEqual(judgeHistories(setups, 3).broken, {}));
