/** Every failure of a database under load: each result arrives once, and checkpoints never go back. */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { EventLog } from '../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { Postgres } from '../../../src/platform/postgres/postgres.ts';
import { inOwnNetwork, whyNoNamespaces } from '../../e2e/network-namespaces.ts';
import { allOnce, createDatabase, gained, produceResults, readDelivered, resultOf, startExport } from '../../support/exported-log.ts';
import { childrenOf, type PostgresServer, postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { until } from '../../support/until.ts';
import { canMount, smallDisk } from '../../torture/small-disk.ts';

const begin = Math.floor(Date.now() / 86_400_000) * 86_400_000 + 1_000;

interface Stage {
  readonly server: PostgresServer;
  readonly postgres: Postgres;
  readonly log: EventLog;
}

async function prepare(test: TestContext, server: PostgresServer): Promise<Stage> {
  const { postgres } = server;
  test.after(() => server.remove());
  await createDatabase(postgres, 1);
  return { server, postgres, log: openMemoryLog({ node: 'va-1' }) };
}

/** Ends all processes with SIGKILL: the server has no time to write anything. */
async function killHard({ folder }: PostgresServer): Promise<void> {
  const postmaster = Number.parseInt(readFileSync(join(folder, 'postmaster.pid'), 'utf8'), 10);
  for (const pid of [postmaster, ...childrenOf(postmaster)]) process.kill(pid, 'SIGKILL');
  await until('the server is gone', () => !existsSync(`/proc/${postmaster}`));
}

describe('an outage of the database', { skip: postgresMissing, timeout: 400_000 }, () => {
  test('kill -9, restart and SIGSTOP under load lose and repeat nothing', async (context) => {
    const { server, postgres, log } = await prepare(context, await startPostgres());
    await postgres.query('create table positions (number serial, position bigint)');
    const production = produceResults(log, begin);
    const exporting = startExport(context, { url: server.url, log, timeoutMs: 1_000 });
    const advance = async () => {
      const before = exporting.statistics().delivered;
      await until('results arrive', () => exporting.statistics().delivered > before);
    };
    await advance();
    await postgres.query(`create function remember() returns trigger language plpgsql as
      $$ begin insert into positions (position) values (new.position); return null; end $$`);
    await postgres.query('create trigger remember after insert or update on opengslb_exports for each row execute function remember()');
    for (let round = 0; round < 3; round++) {
      await advance();
      await killHard(server);
      await server.start();
      await advance();
      await server.stop();
      await server.start();
      await advance();
      server.freeze();
      await until('the outage is noticed', () => exporting.statistics().error);
      server.thaw();
      await advance();
    }
    const results = await production.stop();
    await exporting.finished();
    assert.deepEqual(await readDelivered(postgres), allOnce(results, log));
    assert.equal(exporting.statistics().rejected, 0);
    const positions = await postgres.query<{ position: string }>('select position from positions order by number');
    assert.ok(positions.length > 10);
    assert.deepEqual(
      positions,
      [...positions].sort((a, b) => Number(a.position) - Number(b.position)),
      'checkpoints rise',
    );
  });

  test('a full disk of the server loses and repeats nothing', {
    skip: canMount() ? false : 'needs root to mount a tmpfs',
  }, async (context) => {
    const place = mkdtempSync(join(tmpdir(), 'opengslb-export-disk-'));
    const disk = smallDisk(place, 160);
    chmodSync(place, 0o755);
    const settings = ['wal_recycle = off', 'max_wal_size = 32MB', 'min_wal_size = 32MB', 'temp_file_limit = 1MB'];
    const { server, postgres, log } = await prepare(context, await startPostgres(settings, place));
    context.after(() => {
      disk.close();
      rmSync(place, { recursive: true });
    });
    const production = produceResults(log, begin);
    const exporting = startExport(context, { url: server.url, log });
    await until('results arrive', () => exporting.statistics().delivered > 100);
    await disk.fill();
    await until('the disk is full', () => exporting.statistics().error);
    const waiting = exporting.statistics();
    await until('results wait', () => (exporting.statistics().waiting?.events ?? 0) > 500);
    await disk.empty();
    // The server ends itself if it cannot write its log.
    await server.stop();
    await server.start();
    const results = await production.stop();
    await exporting.finished();
    assert.deepEqual(await readDelivered(postgres), allOnce(results, log));
    assert.deepEqual([waiting.rejected, exporting.statistics().rejected], [0, 0]);
  });

  test('100,000 results that waited during an outage are delivered', async (context) => {
    const { server, postgres, log } = await prepare(context, await startPostgres());
    await server.stop();
    const exporting = startExport(context, { url: server.url, log, timeoutMs: 10_000 });
    await log.append([gained(1, begin)], begin, { sync: true });
    for (let first = 0; first < 100_000; first += 1_000) {
      const results = Array.from({ length: 1_000 }, (_, index) => resultOf('1', begin + first + index));
      await log.append(results, begin + first, { sync: true });
    }
    await until('the outage is noticed', () => exporting.statistics().error);
    assert.equal(exporting.firstNeeded(), 0, 'retention keeps everything before the first contact');
    await server.start();
    const from = performance.now();
    await exporting.finished(240_000);
    context.diagnostic(`${Math.round(100_000 / ((performance.now() - from) / 1_000))} results a second`);
    assert.deepEqual(await readDelivered(postgres), allOnce(100_000, log));
  });

  test('a network that silently drops packets loses and repeats nothing', { skip: whyNoNamespaces() ?? false }, async () => {
    const program = fileURLToPath(new URL('./cut-network.ts', import.meta.url));
    const { code, stdout, stderr } = await inOwnNetwork([program]);
    assert.equal(code, 0, stderr);
    const { delivered, expected, cuts } = JSON.parse(stdout);
    assert.deepEqual(delivered, expected);
    assert.equal(cuts, 3);
  });
});
