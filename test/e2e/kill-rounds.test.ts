/**
 * `kill -9` loses nothing that was acknowledged: a short run of `npm run torture`. The printed seed repeats the commands and the times of
 * the kills.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../support/tries.ts';
import { playCampaign, type Tally } from '../torture/campaign.ts';

/** How many commands a kill leaves unanswered depends on the machine, so the number of rounds does too. */
const isEnough = ({ rounds, acknowledged, unanswered }: Tally) => rounds >= 5 && acknowledged > 100 && unanswered > 10;

test('keeps all acknowledged commands over five or more rounds that end with kill -9', async (t) => {
  const again = `npm run torture -- --rounds 40 --seed ${seed}`;
  const tally = await playCampaign({ rounds: 40, seed, verifyEvery: 5, isEnough }).catch((error: unknown) => {
    throw new Error(`${error instanceof Error ? error.message : error}. The same again: ${again}`, { cause: error });
  });
  t.diagnostic(`seed ${seed}: ${JSON.stringify(tally)}`);
  assert(isEnough(tally), `too few commands for a result: ${JSON.stringify(tally)}`);
});
