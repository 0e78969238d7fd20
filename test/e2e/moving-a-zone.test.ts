/** docs/moving-a-zone.md with real programs: zones move from BIND to three overwatches and back, and no lookup fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missing } from '../support/programs.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const skip = missing('named', 'bind9') || missing('unbound') || missing('ldns-signzone', 'ldnsutils') || whyNoNamespaces();

test('zones move in and out by the printed steps, signed and unsigned, without a failed lookup or an alarm', { skip }, async (context) => {
  const program = fileURLToPath(new URL('moving-zone-in-namespaces.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([program]);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /^passed: /m);
  context.diagnostic(stdout.slice(stdout.indexOf('passed: ')).trim());
});
