/** Leases in PostgreSQL, beyond the contract of all stores: a failover to a replica, the history of terms, and respect for other tables. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { LeaseStore, Term } from '../../../src/cluster/leases/lease-store.ts';
import { openPostgresLeases } from '../../../src/cluster/leases/postgres-leases.ts';
import { recordTerms, wasCurrentToken } from '../../../src/cluster/leases/term-history.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { openPostgres, type Postgres } from '../../../src/platform/postgres/postgres.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { until } from '../../support/until.ts';

const timeoutMs = 10_000;

describe('leases in PostgreSQL', { skip: postgresMissing, timeout: 120_000 }, () => {
  let server: PostgresServer;
  let postgres: Postgres;
  let store: LeaseStore;
  before(async () => {
    server = await startPostgres();
    postgres = server.postgres;
    store = openPostgresLeases(machine, { url: server.url, timeoutMs });
  });
  after(async () => {
    await store.close();
    await server.remove();
  });

  const request = (holder: string, lease = 'va', ttlMs = 60_000) => ({ lease, holder, ttlMs });
  const tables = async () =>
    (await postgres.query<{ name: string }>("select tablename as name from pg_tables where schemaname = 'public' order by 1")).map(
      ({ name }) => name,
    );

  test('create their tables with the first request of several nodes, and touch no other', async () => {
    await postgres.query('create table leases (lease text)');
    const stores = Array.from({ length: 6 }, () => openPostgresLeases(machine, { url: server.url, timeoutMs }));
    const answers = await Promise.all(stores.map((each, index) => each.acquire(request(`node ${index}`, 'first'))));
    assert.equal(answers.filter(({ isHolder }) => isHolder).length, 1);
    await Promise.all(stores.map((each) => each.close()));
    assert.deepEqual(await tables(), ['leases', 'opengslb_lease_terms', 'opengslb_leases']);
  });

  test('need no permission to create tables if they exist', async () => {
    await postgres.query('create role monitor login');
    await postgres.query('grant select, insert, update, delete on opengslb_leases, opengslb_lease_terms to monitor');
    const limited = openPostgresLeases(machine, { url: server.url.replace('postgres@', 'monitor@'), timeoutMs });
    assert.equal((await limited.acquire(request('a', 'limited'))).isHolder, true);
    await limited.close();
  });

  test('grant rising tokens on a server that does not reveal its timeline, as Amazon Aurora', async () => {
    await postgres.query('create database aurora');
    const url = server.url.replace(/postgres$/, 'aurora');
    const database = openPostgres(machine.network, { url, timeoutMs, connectionsMax: 1 });
    await database.query('alter function pg_current_wal_lsn() rename to hidden');
    await database.query(`create function pg_catalog.pg_current_wal_lsn() returns pg_lsn language plpgsql as
      $$ begin raise exception 'wal_level must be set to logical' using errcode = '55000'; end $$`);
    await database.close();
    const aurora = openPostgresLeases(machine, { url, timeoutMs });
    try {
      const { term } = await aurora.acquire(request('a'));
      assert.deepEqual((await aurora.acquire(request('a'))).term, term);
      assert.equal((await aurora.acquire(request('b'))).isHolder, false);
      await aurora.release(term);
      assert.equal((await aurora.acquire(request('b'))).term.token, term.token + 1);
    } finally {
      await aurora.close();
    }
  });

  test('grant higher tokens on a promoted replica that lacks the newest terms, also to the same holder', async () => {
    const { term: first } = await store.acquire(request('a', 'failover'));
    const replica = await server.startReplica();
    const promoted = openPostgresLeases(machine, { url: replica.url, timeoutMs });
    try {
      // From now on, it receives nothing.
      const replicated = replica.postgres;
      await until('the replica has the first term', async () => {
        const rows = await replicated.query('select from opengslb_leases where lease = $1', ['failover']);
        return rows.length > 0;
      });
      await replicated.query("alter system set primary_conninfo = ''").catch(() => {});
      await replicated.query('select pg_reload_conf()');
      await until('the replica is disconnected', async () => {
        const rows = await postgres.query('select from pg_stat_replication');
        return rows.length === 0;
      });

      let newest = first;
      for (const holder of ['b', 'c', 'a']) {
        await store.release(newest);
        newest = (await store.acquire(request(holder, 'failover'))).term;
      }
      assert(newest.token > first.token);
      replica.promote();
      const { isHolder, term } = await promoted.acquire(request('a', 'failover'));
      assert(isHolder && term.token > newest.token, `${term.token} is not above ${newest.token}`);
      assert.equal(await promoted.writeNote(newest, 'from before the failover'), false);
    } finally {
      await promoted.close();
      await replica.remove();
    }
  });

  //     first term         100 ───►
  //     second term                200 ───►
  //     of another store                   300 ───►
  test('accept a late result only if its token was the current one at its scheduled time', async () => {
    const term = (token: number, beganAt: number, lease = 'history'): Term => ({ lease, holder: 'any', token, beganAt });
    const terms = [term(5, 100), term(6, 200), term(1, 300), term(9, 150, 'another')];
    await postgres.transaction(async (query) => {
      await recordTerms(query, terms);
      await recordTerms(query, terms);
    });
    const results = [
      { token: 5, at: 99, counts: false },
      { token: 5, at: 100, counts: true },
      { token: 5, at: 199, counts: true },
      { token: 5, at: 200, counts: false },
      { token: 6, at: 199, counts: false },
      { token: 6, at: 200, counts: true },
      { token: 6, at: 300, counts: false },
      { token: 1, at: 9_999, counts: true },
      { token: 9, at: 170, counts: false },
    ];
    const rows = await postgres.query<{ token: number; at: number }>(
      `select token::int, at::int from unnest($1::bigint[], $2::bigint[]) as result (token, at)
       where ${wasCurrentToken("'history'", 'result.token', 'to_timestamp(result.at / 1000.0)')}`,
      [results.map(({ token }) => token), results.map(({ at }) => at)],
    );
    const expected = results.filter(({ counts }) => counts).map(({ token, at }) => ({ token, at }));
    assert.deepEqual(rows, expected);
  });

  test('begin a term with the provisional one of its node, but not before the previous one ended', async () => {
    const activeSince = Date.now() - 3_600_000;
    const first = await store.acquire({ ...request('a', 'provisional'), activeSince });
    assert.equal(first.term.beganAt, activeSince);
    assert.equal((await store.acquire({ ...request('b', 'provisional'), activeSince })).isHolder, false);
    await store.release(first.term);
    const released = await postgres.query<{ at: Date }>("select expires_at as at from opengslb_leases where lease = 'provisional'");
    const second = await store.acquire({ ...request('b', 'provisional'), activeSince });
    assert.deepEqual(
      [second.term.beganAt],
      released.map(({ at }) => at.getTime()),
    );
    assert.ok(second.term.beganAt >= first.storeNow! && second.term.beganAt <= second.storeNow!);
  });

  test('are not extended by a request that a hanging server executes after its node has given up', async () => {
    const impatient = openPostgresLeases(machine, { url: `${server.url}?application_name=impatient`, timeoutMs: 2_000 });
    const renew = () => impatient.acquire(request('a', 'hanging', 1_000));
    await renew();
    server.freeze();
    await assert.rejects(renew()).finally(server.thaw);
    await impatient.close();
    await until('the server has ended the request', async () => {
      const rows = await postgres.query("select from pg_stat_activity where application_name = 'impatient'");
      return rows.length === 0;
    });
    assert.equal((await store.acquire(request('b', 'hanging'))).isHolder, true);
  });

  test('record each term, and delete those that ended over a year ago', async () => {
    const { term: first } = await store.acquire(request('a', 'old'));
    await store.acquire(request('a', 'old'));
    await store.release(first);
    const { term: second } = await store.acquire(request('b', 'old'));
    const tokens = async () => {
      const rows = await postgres.query<{ token: string }>("select token from opengslb_lease_terms where lease = 'old' order by began_at");
      return rows.map(({ token }) => Number(token));
    };
    assert.deepEqual(await tokens(), [first.token, second.token]);
    for (const table of ['opengslb_lease_terms', 'opengslb_leases'])
      await postgres.query(`update ${table} set began_at = began_at - interval '2 years' where lease = 'old'`);
    await store.acquire(request('b', 'old'));
    assert.deepEqual(await tokens(), [first.token, second.token]);
    // The second one was the current one until now.
    await store.release(second);
    const { term: third } = await store.acquire(request('a', 'old'));
    assert.deepEqual(await tokens(), [second.token, third.token]);
  });
});
