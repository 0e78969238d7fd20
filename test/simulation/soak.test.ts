/** The short form of `npm run torture -- soak`. */
import { test } from 'node:test';
import { playSoak } from '../torture/soak/campaign.ts';

test('every collection of two overwatches and an agent reaches its limit, and their memory is then level', async (context) => {
  await playSoak({ seed: 1, fillingMinutes: 6, minutes: 10 }, (sentence) => context.diagnostic(sentence));
});
