/** `zones check`, its problems and the guard of reloads, against a parent on BIND, and compared with Zonemaster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missing } from '../support/programs.ts';
import { mistakes } from './delegation-mistakes.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const skip =
  missing('zonemaster-cli') ||
  missing('named', 'bind9') ||
  missing('ldns-signzone', 'ldnsutils') ||
  missing('dig', 'dnsutils') ||
  whyNoNamespaces();

test('finds each mistake in a parent on BIND, as Zonemaster does, and shows the records that correct it', { skip }, async () => {
  const program = fileURLToPath(new URL('delegation-in-namespaces.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([program]);
  assert.equal(code, 0, stdout + stderr);
  for (const { what } of Object.values(mistakes)) assert(stdout.includes(`passed: ${what}\n`), what);
});
