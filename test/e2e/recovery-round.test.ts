/** Overwatches that are wiped, restored, replaced and moved: one round of `npm run torture -- recovery`. */
import { test } from 'node:test';
import { seed } from '../support/tries.ts';
import { playRecovery } from '../torture/recovery/campaign.ts';

test('recovers from each loss of an overwatch', async (t) => {
  t.diagnostic(JSON.stringify(await playRecovery(seed)));
});
