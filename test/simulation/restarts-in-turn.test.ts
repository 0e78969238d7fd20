/** Two hosts restart in turn without a drain. The second restart makes the primary an outlier, although it works while the standby restarts. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { lostRequests, play, primary, standby } from './shared-hosts.ts';

it('returns an outlier that works before checks have removed the standby', async () => {
  const starts = [30, 61, 212, 243, 394, 425];
  const steps = starts.map((second, turn) => ({ at: `${second}s`, for: '15s', down: turn % 2 === 0 ? primary : standby }));
  const outcome = await play({ scenario: { duration: '460s', steps } });
  assert.deepEqual(outcome.violations, []);
  // If the primary returns only after the removal of the standby, about 80 more requests are lost.
  assert(lostRequests(outcome) <= 290, `${lostRequests(outcome)} requests are lost`);
});
