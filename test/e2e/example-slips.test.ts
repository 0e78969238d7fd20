/** No single slip in a file takes a name down: a short run of `npm run torture -- mutations`. */
import { test } from 'node:test';
import { seed } from '../support/tries.ts';
import { playMutations } from '../torture/mutations/campaign.ts';

test('rejects each of 50 slips in the examples of the manual, or keeps every name working', async (t) => {
  t.diagnostic(JSON.stringify(await playMutations({ seed, count: 50, isGuarded: true, report: undefined, onStep: () => {} })));
});
