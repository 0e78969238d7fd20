/** The histories of the primary are enumerated, so this test has no seed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setups } from '../unit/projections/decision/histories.ts';
import { judgeHistories } from '../unit/projections/decision/primary-invariants.ts';

it('keeps the invariants of the primary in every history of up to five events, and needs each exception', (context) => {
  const { steps, ...result } = judgeHistories(setups, 5);
  context.diagnostic(`${steps} distinct steps`);
  assert.deepEqual(result, { broken: {}, unused: [] });
});
