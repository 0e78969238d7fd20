/** Leases through PgBouncer, which gives each transaction another connection and rejects settings of sessions. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openPostgresLeases } from '../../../src/cluster/leases/postgres-leases.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { freePort } from '../../e2e/overwatch-process.ts';
import { postgresMissing, spawnAsPostgres, startPostgres } from '../../support/postgres-server.ts';
import { missing } from '../../support/programs.ts';
import { until } from '../../support/until.ts';

test('leases work through PgBouncer in transaction mode', { skip: postgresMissing || missing('pgbouncer'), timeout: 60_000 }, async () => {
  const server = await startPostgres();
  const port = await freePort();
  const file = join(server.folder, 'pgbouncer.ini');
  writeFileSync(
    file,
    `[databases]
postgres = host=127.0.0.1 port=${server.port} user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
`,
  );
  const pooler = spawnAsPostgres('pgbouncer', file);
  let output = '';
  pooler.stderr!.on('data', (text) => {
    output += text;
  });
  const store = openPostgresLeases(machine, { url: `postgres://postgres@127.0.0.1:${port}/postgres`, timeoutMs: 5_000 });
  try {
    await until('PgBouncer runs', () => output.includes('process up'));
    const request = { lease: 'va', holder: 'a', ttlMs: 60_000 };
    const { term } = await store.acquire(request);
    assert.deepEqual((await store.acquire(request)).term, term);
    assert.match(output, /unsupported startup parameter: statement_timeout/);
  } finally {
    await store.close();
    const exit = once(pooler, 'exit');
    pooler.kill('SIGTERM');
    await exit;
    await server.remove();
  }
});
