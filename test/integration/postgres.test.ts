/** Connections to a real PostgreSQL that hangs, restarts, fails over, and rejects what it is asked. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, chownSync, copyFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres, type Postgres, withTables } from '../../src/platform/postgres/postgres.ts';
import type { PostgresErrorCode } from '../../src/platform/postgres/postgres-error.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';

const timeoutMs = 1_000;
const fixture = (name: string) => fileURLToPath(new URL(`../fixtures/tls/${name}`, import.meta.url));

describe('PostgreSQL', { skip: postgresMissing, timeout: 120_000 }, () => {
  let server: PostgresServer;
  before(async () => {
    server = await startPostgres();
  });
  after(() => server.remove());

  async function using<T>(url: string, work: (postgres: Postgres) => Promise<T>, connectionsMax = 2): Promise<T> {
    const postgres = openPostgres(machine.network, { url, timeoutMs, connectionsMax });
    try {
      return await work(postgres);
    } finally {
      await postgres.close();
    }
  }
  const urlOf = (login: string, query = '') => `postgres://${login}@127.0.0.1:${server.port}/postgres${query}`;
  const rejection = (promise: Promise<unknown>, code: PostgresErrorCode) => assert.rejects(promise, { name: 'PostgresError', code });

  test('ends each wait after the timeout when the server hangs, and continues afterwards', async () => {
    await using(server.url, async (postgres) => {
      await postgres.query('select 1');
      server.freeze();
      const from = performance.now();
      try {
        await rejection(postgres.query('select 1'), 'postgres-timeout');
        await rejection(postgres.query('select 1'), 'postgres-unreachable');
        assert(performance.now() - from < 5 * timeoutMs);
      } finally {
        server.thaw();
      }
      assert.deepEqual(await postgres.query('select 1 as one'), [{ one: 1 }]);
    });
  });

  test('closes while the server hangs', async () => {
    const postgres = openPostgres(machine.network, { url: server.url, timeoutMs, connectionsMax: 2 });
    await postgres.query('select 1');
    server.freeze();
    try {
      await postgres.close();
    } finally {
      server.thaw();
    }
  });

  test('connects again after a restart, also if idle connections broke', async () => {
    await using(server.url, async (postgres) => {
      await postgres.query('select 1');
      await server.kill();
      await rejection(postgres.query('select 1'), 'postgres-unreachable');
      await server.start();
      assert.deepEqual(await postgres.query('select 1 as one'), [{ one: 1 }]);
    });
  });

  test('lets a statement wait for a connection no longer than the timeout', async () => {
    await using(
      server.url,
      async (postgres) => {
        const slow = postgres.query('select pg_sleep($1)', [(timeoutMs / 1_000) * 0.9]);
        await Promise.all([slow, postgres.query('select 1')]);
        await postgres.transaction(() => rejection(postgres.query('select 1'), 'postgres-timeout'));
        await rejection(postgres.query('select pg_sleep(60)'), 'postgres-timeout');
      },
      1,
    );
  });

  test('commits a transaction, or rolls it back after any error', async () => {
    await using(server.url, async (postgres) => {
      await postgres.query('create table numbers (number int primary key)');
      const insert = 'insert into numbers values ($1)';
      await postgres.transaction((query) => query(insert, [1]));
      const failing = postgres.transaction(async (query) => {
        await query(insert, [2]);
        throw new Error('not from the database');
      });
      await assert.rejects(failing, { message: 'not from the database' });
      // PostgreSQL would answer the commit with a silent rollback.
      const ignoring = postgres.transaction(async (query) => {
        await query(insert, [3]);
        await query(insert, [1]).catch(() => {});
      });
      await assert.rejects(ignoring, { code: 'postgres-statement-failed', sqlState: '23505' });
      assert.deepEqual(await postgres.query('select number from numbers'), [{ number: 1 }]);
    });
  });

  test('creates missing tables once, also when several nodes do so at the same time', async () => {
    const table = 'create table if not exists shared (number int)';
    const nodes = Array.from({ length: 8 }, () =>
      using(server.url, (postgres) =>
        withTables(postgres.query, [table], () => postgres.query<{ number: number }>('insert into shared values (1) returning number')),
      ),
    );
    assert.deepEqual((await Promise.all(nodes)).flat().length, 8);
    await using(server.url, async (postgres) => {
      assert.deepEqual(await postgres.query('select sum(number)::int as sum from shared'), [{ sum: 8 }]);
      await rejection(
        withTables(postgres.query, ['create tabel x'], () => postgres.query('select from missing')),
        'postgres-statement-failed',
      );
    });
  });

  test('reports one code for each cause, and never the password', async () => {
    const rules = join(server.folder, 'pg_hba.conf');
    writeFileSync(rules, `host all reader 127.0.0.1/32 scram-sha-256\n${readFileSync(rules, 'utf8')}`);
    await using(server.url, async ({ query }) => {
      await query("create role reader login password 'hunter2'");
      await query('select pg_reload_conf()');
    });
    const failures: readonly (readonly [url: string, statement: string, code: PostgresErrorCode])[] = [
      [urlOf('reader'), 'select 1', 'postgres-login-rejected'],
      [urlOf('reader:hunter22'), 'select 1', 'postgres-login-rejected'],
      [urlOf('missing:hunter2'), 'select 1', 'postgres-login-rejected'],
      [`${urlOf('postgres:hunter2')}2`, 'select 1', 'postgres-login-rejected'],
      [urlOf('reader:hunter2'), 'create table mine (number int)', 'postgres-permission-denied'],
      [urlOf('reader:hunter2', '?options=-c%20default_transaction_read_only%3Don'), 'create table a (b int)', 'postgres-read-only'],
      [urlOf('postgres:hunter2', '?sslmode=require'), 'select 1', 'postgres-tls-failed'],
      [urlOf('postgres:hunter2'), 'selec 1', 'postgres-statement-failed'],
      ['postgres://postgres:hunter2@127.0.0.1:1/x', 'select 1', 'postgres-unreachable'],
    ];
    for (const [url, statement, code] of failures) {
      const error = await using(url, (postgres) => postgres.query(statement)).then(
        () => undefined,
        (reason: Error) => reason,
      );
      assert.equal((error as { code?: string } | undefined)?.code, code, inspect(error));
      assert(!inspect(error, { depth: 9, showHidden: true }).includes('hunter2'));
    }
  });

  test('reads the same values with any settings of the role', async () => {
    const settings = `DateStyle='German, DMY' TimeZone='Asia/Kathmandu' client_encoding=LATIN1 bytea_output=escape extra_float_digits=-15
      standard_conforming_strings=off default_transaction_isolation=serializable`;
    await using(server.url, async ({ query }) => {
      await query('create role unusual login');
      for (const [setting] of settings.matchAll(/\w+=(?:'.*?'|\S+)/g)) await query(`alter role unusual set ${setting}`);
    });
    const at = new Date('2026-03-04T05:06:07.089Z');
    const statement = `select $1::timestamptz as at, '€\\n' as text, length('€') as length, $2::bytea as bytes, 14999.5::float8 as number,
      current_setting('transaction_isolation') as isolation`;
    assert.deepEqual(await using(urlOf('unusual'), ({ query }) => query(statement, [at, Buffer.of(0, 92, 255)])), [
      { at, text: '€\\n', length: 1, bytes: Buffer.of(0, 92, 255), number: 14_999.5, isolation: 'read committed' },
    ]);
  });

  test('repeats a statement that failed because of a concurrent one', async () => {
    await using(server.url, async ({ query }) => {
      await query('create sequence attempts');
      await query("do $$ begin if nextval('attempts') < 3 then raise serialization_failure; end if; end $$");
      await assert.rejects(query('do $$ begin raise serialization_failure; end $$'), { sqlState: '40001' });
    });
  });

  test('sends no password to a server that asks for it in spite of channel_binding=require', async () => {
    let received = '';
    const other = createServer((socket) => {
      socket.once('data', () => socket.write(Buffer.from('520000000800000003', 'hex')));
      socket.on('data', (bytes) => (received += bytes)).on('close', () => other.close());
    }).listen(0, '127.0.0.1');
    await once(other, 'listening');
    const closed = once(other, 'close');
    const url = `postgres://app:hunter2@127.0.0.1:${(other.address() as AddressInfo).port}?sslmode=disable&channel_binding=require`;
    await assert.rejects(
      using(url, ({ query }) => query('select 1')),
      /channel_binding=require, but the server uses the method password/,
    );
    await closed;
    assert.deepEqual([received.includes('app'), received.includes('hunter2')], [true, false]);
  });

  test('uses TLS according to sslmode', async () => {
    const { uid, gid } = statSync(server.folder);
    for (const name of ['valid.crt', 'valid.key']) {
      const copy = join(server.folder, name);
      copyFileSync(fixture(name), copy);
      chownSync(copy, uid, gid);
      chmodSync(copy, 0o600);
    }
    await using(server.url, async ({ query }) => {
      for (const [name, value] of Object.entries({ ssl_cert_file: 'valid.crt', ssl_key_file: 'valid.key', ssl: 'on' }))
        await query(`alter system set ${name} = '${value}'`);
    });
    await server.stop();
    await server.start();
    const isEncrypted = async (query: string) => {
      const [row] = await using(urlOf('postgres', query), (postgres) =>
        postgres.query<{ ssl: boolean }>('select ssl from pg_stat_ssl where pid = pg_backend_pid()'),
      );
      return row?.ssl;
    };
    const root = `sslrootcert=${encodeURIComponent(fixture('valid.crt'))}`;
    assert.deepEqual(await Promise.all(['', '?sslmode=disable', '?sslmode=require', `?sslmode=verify-ca&${root}`].map(isEncrypted)), [
      true,
      false,
      true,
      true,
    ]);
    await rejection(isEncrypted('?sslmode=verify-ca'), 'postgres-tls-failed');
    await rejection(isEncrypted(`?sslmode=require&sslrootcert=${encodeURIComponent(fixture('expired.crt'))}`), 'postgres-tls-failed');
  });

  test('continues with the promoted replica when the URL names both servers', async () => {
    const replica = await server.startReplica();
    try {
      const url = `postgres://postgres@127.0.0.1:${replica.port},127.0.0.1:${server.port}/postgres`;
      await using(url, async (postgres) => {
        const write = () => postgres.query('create table if not exists written (number int)');
        await rejection(write(), 'postgres-read-only');
        await write();
        await server.kill();
        replica.promote();
        // The first attempt fails if it uses the broken connection.
        await write().catch(write);
      });
    } finally {
      await replica.remove();
      await server.start();
    }
  });
});
