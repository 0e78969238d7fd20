/**
 * `kill -9` loses nothing that was acknowledged: a short run of `npm run torture`. The printed seed repeats the commands and the times of
 * the kills.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../support/tries.ts';
import { playCampaign } from '../torture/campaign.ts';

test('keeps all acknowledged commands over ten rounds that end with kill -9', { timeout: 600_000 }, async (t) => {
  const again = `npm run torture -- --rounds 10 --seed ${seed}`;
  const tally = await playCampaign({ rounds: 10, seed, verifyEvery: 5 }).catch((error: unknown) => {
    throw new Error(`${error instanceof Error ? error.message : error}. The same again: ${again}`, { cause: error });
  });
  t.diagnostic(`seed ${seed}: ${JSON.stringify(tally)}`);
  assert.equal(tally.rounds, 10);
  assert(tally.acknowledged > 200 && tally.unanswered > 20, `too few commands for a result: ${JSON.stringify(tally)}`);
});
