/** The histories are enumerated, so this test has no seed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { judgePeerHistories } from '../unit/projections/decision/peer-histories.ts';

for (const count of [2, 3]) {
  it(`keeps the invariants of takeovers on ${count} overwatches in every history of up to four events`, (context) => {
    const { broken, states, differing } = judgePeerHistories(count, 4);
    context.diagnostic(`${states} distinct states`);
    assert.deepEqual(broken, {});
    assert(differing > 0, 'the histories reach different primaries');
  });
}
