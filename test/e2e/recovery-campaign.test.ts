/** One round of `npm run torture -- recovery`. */
import { test } from 'node:test';
import { missing } from '../support/programs.ts';
import { seed } from '../support/tries.ts';
import { playRecovery } from '../torture/recovery/campaign.ts';
import { whyNoNamespaces } from './network-namespaces.ts';

const skip =
  missing('nsd') ||
  missing('unbound') ||
  missing('ldns-signzone', 'ldnsutils') ||
  missing('faketime') ||
  missing('openssl') ||
  whyNoNamespaces();

test('gives no false answer while overwatches are wiped, restored, replaced and moved, and a key is rotated', { skip }, async (t) => {
  t.diagnostic(`seed ${seed}: ${JSON.stringify(await playRecovery(seed))}`);
});
