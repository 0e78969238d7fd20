/** The table of docs/internal-names.md shows what real C libraries return. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missing } from '../support/programs.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const skip = missing('gcc', 'build-essential') || missing('musl-gcc', 'musl-tools') || missing('unbound') || whyNoNamespaces();

test('glibc and musl resolve names as the guide to internal names states', { skip }, async (context) => {
  const program = fileURLToPath(new URL('internal-names-in-namespaces.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([program]);
  assert.equal(code, 0, stdout + stderr);
  context.diagnostic(stdout);
});
