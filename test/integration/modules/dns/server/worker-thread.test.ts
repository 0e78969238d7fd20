import assert from 'node:assert/strict';
import { test } from 'node:test';
import { build } from 'esbuild';

test('a DNS worker loads no schemas, which would take 7 MiB in each', async () => {
  const { metafile } = await build({
    entryPoints: ['src/dns/server/worker-thread.ts'],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
  });
  const importers = Object.entries(metafile.inputs).filter(([, { imports }]) => imports.some(({ original }) => original === 'zod'));
  assert.deepEqual(
    importers.map(([path]) => path),
    [],
  );
});
