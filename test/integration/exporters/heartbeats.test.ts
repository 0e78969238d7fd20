/** Results of monitors in a real PostgreSQL: which rows they become, and which are rejected. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import type { EventLog } from '../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import type { Postgres } from '../../../src/platform/postgres/postgres.ts';
import { evaluate } from '../../../src/projections/monitors/monitors.ts';
import { createDatabase, gained, resultOf, startExport } from '../../support/exported-log.ts';
import { monitor } from '../../support/given-monitors.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { until } from '../../support/until.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** A time of today. */
const today = Math.floor(Date.now() / dayMs) * dayMs + 1_000;

describe('export of results', { skip: postgresMissing, timeout: 240_000 }, () => {
  let server: PostgresServer;
  let postgres: Postgres;
  before(async () => {
    server = await startPostgres();
    postgres = server.postgres;
  });
  after(() => server.remove());
  beforeEach(async () => {
    await postgres.query('drop schema public cascade');
    await postgres.query('create schema public');
  });

  async function logOf(...events: readonly NewEvent[]): Promise<EventLog> {
    const log = openMemoryLog({ node: 'va-1' });
    for (const event of events) await log.append([event], today, { sync: true });
    return log;
  }
  const count = async (table: string) => (await postgres.query<{ count: number }>(`select count(*)::int from ${table}`))[0]?.count;

  test('each column of api_heartbeats has the value that UptimeOAgent writes', async (context) => {
    await createDatabase(postgres, 2);
    const long = 'x'.repeat(200);
    const response = { bytes: 5_000_000_000, contentType: long, server: 'a\u0000b', cache: 'HIT' };
    const log = await logOf(
      gained(1, today - hourMs),
      resultOf('1', today, {
        response: { ...response, headers: { 'content-length': '1' }, body: '{"state":"up\\u0000"}' },
        certificateExpiresAt: today,
      }),
      resultOf('2', today, { ok: false, error: long, status: null, dnsUs: 700, response: null }),
    );
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    const rows = await postgres.query<Record<string, unknown>>(
      'SELECT * FROM api_heartbeats ORDER BY executed_at DESC, monitor_id LIMIT 10',
    );
    assert.deepEqual(
      rows.map(({ id: _, executed_at: at, ...row }) => ({ ...row, executed_at: `${(at as Date).getMilliseconds()}` })),
      [
        {
          monitor_id: 1,
          agent_id: 7,
          executed_at: '3',
          success: true,
          response_time_ms: 13,
          response_size_bytes: 2_147_483_647,
          response_status_code: 200,
          response_content_type: long.slice(0, 50),
          response_server: 'a\ufffdb',
          response_cache_status: 'HIT',
          dns_lookup_ms: 1,
          tcp_connect_ms: 3,
          tls_handshake_ms: null,
          time_to_first_byte_ms: 13,
          warning_threshold_ms: 500,
          critical_threshold_ms: 2_000,
          error_type: null,
          error_message: null,
          raw_request_headers: null,
          raw_response_headers: { 'Content-Length': '1' },
          raw_response_body: { state: 'up\ufffd' },
        },
        {
          monitor_id: 2,
          agent_id: 7,
          executed_at: '3',
          success: false,
          response_time_ms: 13,
          response_size_bytes: null,
          response_status_code: null,
          response_content_type: null,
          response_server: null,
          response_cache_status: null,
          dns_lookup_ms: 1,
          tcp_connect_ms: 3,
          tls_handshake_ms: null,
          time_to_first_byte_ms: null,
          warning_threshold_ms: 500,
          critical_threshold_ms: 2_000,
          error_type: 'HTTP_ERROR',
          error_message: long,
          raw_request_headers: null,
          raw_response_headers: null,
          raw_response_body: null,
        },
      ],
    );
    assert.ok(exporting.lines.some(({ msg }) => msg === 'Heartbeat inserted for monitor 2 (monitor 2)'));
    assert.equal(
      (await postgres.query("SELECT setval('api_heartbeats_id_seq', (SELECT COALESCE(MAX(id), 0) + 1 FROM api_heartbeats))")).length,
      1,
    );
  });

  test('success is a status 2xx however slow in api_heartbeats, and within the limits in opengslb_results', async (context) => {
    await createDatabase(postgres, 3);
    const slow = evaluate(monitor({ critical: { total: '5ms' } }), resultOf('1', today).data).error;
    const log = await logOf(
      gained(1, today - hourMs),
      resultOf('1', today, { ok: false, error: slow, transferUs: 4_000 }),
      resultOf('2', today, { ok: false, error: 'connection reset' }),
      resultOf('3', today, { ok: false, error: 'status 503, expected 200-299', status: 503 }),
    );
    await startExport(context, { url: server.url, log }).finished();
    const rows = await postgres.query(`select ok, success, error_type, error_message, time_to_first_byte_ms, first_byte_us
      from api_heartbeats join opengslb_results on monitor = monitor_id::text order by monitor`);
    assert.deepEqual(rows.map(Object.values), [
      [false, true, null, null, 9, '8000'],
      [false, false, 'READ_ERROR', 'connection reset', 13, '8000'],
      [false, false, 'HTTP_ERROR', 'status 503, expected 200-299', 13, '8000'],
    ]);
  });

  test('a result is written where the table says, once', async (context) => {
    await createDatabase(postgres, 1);
    const log = await logOf(
      gained(1, today - hourMs),
      resultOf('1', today),
      resultOf('1', today, { ok: false }), // the same scheduled time
      resultOf('shop', today), // from the configuration
      resultOf('2', today), // its row was deleted
      gained(3, today + 10_000), // another node had token 2
      resultOf('1', today + 9_999),
      resultOf('1', today + 10_000), // token 1 is not the current one any more
      resultOf('1', today + 11_000, { token: 2 }),
      resultOf('1', today + 12_000, { token: 3 }),
    );
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    const { delivered, rejected, duplicates, waiting, error } = exporting.statistics();
    assert.deepEqual([delivered, rejected, duplicates, waiting, error], [5, 2, 1, { events: 0, ageMs: 0 }, undefined]);
    assert.deepEqual([await count('opengslb_results'), await count('api_heartbeats')], [5, 3]);
    assert.equal(exporting.lines.filter(({ msg }) => msg === 'results rejected: another node held the lease').length, 1);
  });

  test('without the tables of UptimeOAgent, results are in opengslb_results alone', async (context) => {
    const log = await logOf(gained(1, today - hourMs), resultOf('1', today), resultOf('shop', today));
    await startExport(context, { url: server.url, log }).finished();
    assert.deepEqual(await postgres.query('select monitor, dns_us, tls_us from opengslb_results order by monitor'), [
      { monitor: '1', dns_us: '1200', tls_us: null },
      { monitor: 'shop', dns_us: '1200', tls_us: null },
    ]);
  });

  test('api_heartbeats receives results as soon as it exists, also after it was dropped', async (context) => {
    const log = await logOf(gained(1, today - hourMs), resultOf('1', today));
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    await createDatabase(postgres, 1);
    await log.append([resultOf('1', today + 1_000)], today, { sync: true });
    await exporting.finished();
    assert.equal(await count('api_heartbeats'), 1);

    await postgres.query('alter table api_heartbeats rename to old_heartbeats');
    for (const at of [today + 2_000, today + 2_500]) {
      await log.append([resultOf('1', at)], today, { sync: true });
      await exporting.finished();
    }
    assert.equal(exporting.statistics().rejected, 1, 'after the first, the export knows that the table is gone');
    await postgres.query('alter table old_heartbeats rename to api_heartbeats');
    await log.append([resultOf('1', today + 3_000)], today, { sync: true });
    await exporting.finished();
    assert.deepEqual([await count('opengslb_results'), await count('api_heartbeats')], [5, 2]);
  });

  test('every id that a row can have gets heartbeats; other names of monitors do not', async (context) => {
    await createDatabase(postgres, 1);
    const ids = ['999999999', '1000000000', '2147483647'];
    await postgres.query('insert into api_monitors (id, name, schedule_id) select id::int, id, 1 from unnest($1::text[]) id', [ids]);
    const others = ['0', '01', '1.0', '1e3', '2147483648', '9999999999', '99999999999999999999'];
    const log = await logOf(gained(1, today - hourMs), ...[...ids, ...others].map((monitor) => resultOf(monitor, today)));
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    const rows = await postgres.query<{ id: string }>('select monitor_id::text as id from api_heartbeats order by monitor_id');
    assert.deepEqual(
      rows.map(({ id }) => id),
      ids,
    );
    assert.deepEqual([await count('opengslb_results'), exporting.statistics().rejected], [ids.length + others.length, 0]);
  });

  test('two nodes of a datacenter deliver overlapping results once', async (context) => {
    await createDatabase(postgres, 100);
    const results = Array.from({ length: 5_000 }, (_, index) =>
      resultOf(String(1 + (index % 100)), today + 1_000 * Math.floor(index / 100)),
    );
    const logs = await Promise.all([logOf(gained(1, today - hourMs)), logOf(gained(1, today - hourMs))]);
    await logs[0].append(results.slice(0, 4_000), today, { sync: true });
    await logs[1].append(results.slice(1_000).reverse(), today, { sync: true });
    const exports = logs.map((log) => startExport(context, { url: server.url, log }));
    for (const each of exports) await each.finished();
    assert.deepEqual([await count('opengslb_results'), await count('api_heartbeats')], [5_000, 5_000]);
    const sumOf = (name: 'delivered' | 'duplicates') => exports.reduce((sum, { statistics }) => sum + statistics()[name], 0);
    assert.deepEqual([sumOf('delivered'), sumOf('duplicates')], [5_000, 3_000]);
  });

  test('partitions are created for days of the past and ahead, beside those that exist', async (context) => {
    await createDatabase(postgres, 1);
    const dayText = (days: number) => new Date(today + days * dayMs).toISOString().slice(0, 10);
    // One by its own name for two days, and a row that has nothing to do with this program.
    await postgres.query(`create table mine partition of api_heartbeats for values from ('${dayText(-3)}') to ('${dayText(-1)}')`);
    await postgres.query('insert into api_heartbeats (monitor_id, executed_at, success) values (1, $1, false)', [`${dayText(-3)} 10:00`]);
    const days = [-40, -3, -2, -1, 0];
    const log = await logOf(gained(1, today - 50 * dayMs), ...days.map((day) => resultOf('1', today + day * dayMs)));
    await startExport(context, { url: server.url, log, retentionMs: 30 * dayMs }).finished();
    const nameOf = (table: string, day: number) => `${table}_${dayText(day).replaceAll('-', '_')}`;
    const partitions = async (table: string) =>
      (
        await postgres.query<{ name: string }>(
          `select inhrelid::regclass::text as name from pg_inherits where inhparent = '${table}'::regclass`,
        )
      )
        .map(({ name }) => name)
        .sort();
    const created = [-40, -1, 0, 1, 2].map((day) => nameOf('api_heartbeats', day));
    assert.deepEqual(await partitions('api_heartbeats'), [...created, 'mine']);
    assert.deepEqual([await count('opengslb_results'), await count('api_heartbeats'), await count('mine')], [5, 6, 3]);

    // The next node deletes what is too old, but not what others created.
    const next = await logOf(gained(1, today - hourMs), resultOf('1', today + 5));
    const url = `${server.url}?options=-c%20quote_all_identifiers%3Don`;
    await startExport(context, { url, log: next, retentionMs: dayMs }).finished();
    assert.deepEqual(await partitions('api_heartbeats'), [...created.slice(1), 'mine']);
    assert.deepEqual(
      await partitions('opengslb_results'),
      [-1, 0, 1, 2].map((day) => nameOf('opengslb_results', day)),
    );
  });

  test('a result that opengslb_results rejects is skipped, and if it rejects all of them, no more than three are lost', async (context) => {
    await createDatabase(postgres, 1_000);
    // Creates the table.
    await startExport(context, { url: server.url, log: await logOf(gained(1, today - hourMs)) }).finished();
    await postgres.query(`create function complain() returns trigger language plpgsql as $$ begin
      if new.monitor = any (string_to_array(current_setting('test.bad', true), ',')) or current_setting('test.bad', true) = '0' then
        raise exception 'not this one'; end if; return new; end $$`);
    await postgres.query('create trigger complain before insert on opengslb_results for each row execute function complain()');
    await postgres.query("alter role postgres set test.bad = '700,3'");
    const results = Array.from({ length: 1_000 }, (_, index) => resultOf(String(index + 1), today));
    const log = await logOf(gained(1, today - hourMs));
    await log.append(results, today, { sync: true });
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    assert.deepEqual([exporting.statistics().rejected, await count('api_heartbeats')], [2, 998]);
    await exporting.stop();

    await postgres.query("alter role postgres set test.bad = '0'");
    const broken = await logOf(gained(1, today - hourMs));
    await broken.append(
      results.map(({ data }) => resultOf(data.monitor, today + 60_000)),
      today,
      { sync: true },
    );
    const waiting = startExport(context, { url: server.url, log: broken });
    await until('it waits for a person', () => waiting.lines.find(({ msg }) => msg === 'Failed to save heartbeat'));
    assert.deepEqual([waiting.statistics().rejected, waiting.statistics().waiting?.events], [3, 997]);
    await postgres.query('drop trigger complain on opengslb_results');
    await waiting.finished();
    assert.equal(await count('api_heartbeats'), 998 + 997);
    await postgres.query('alter role postgres reset test.bad');
  });

  describe('a row that api_heartbeats rejects is skipped, and never delays opengslb_results', () => {
    const rejections: readonly (readonly [name: string, statements: readonly string[], rejected: number, reason: RegExp])[] = [
      ['a constraint', ['alter table api_heartbeats add constraint fast check (monitor_id not in (3, 700))'], 2, /"fast"/],
      ['a constraint for all rows', ['alter table api_heartbeats add constraint slow check (response_time_ms > 1000)'], 1_000, /"slow"/],
      [
        'a deferred constraint',
        [
          'create table known (id int primary key)',
          'insert into known select generate_series(11, 1000)',
          'alter table api_heartbeats add constraint listed foreign key (monitor_id) references known deferrable initially deferred',
        ],
        10,
        /"listed"/,
      ],
      [
        'a trigger with a different message for each row',
        [
          `create function complain() returns trigger language plpgsql as $$ begin
            if new.monitor_id > 900 then raise exception 'not monitor %', new.monitor_id; end if; return new; end $$`,
          'create trigger complain before insert on api_heartbeats for each row execute function complain()',
        ],
        100,
        /not monitor/,
      ],
      ['a missing column', ['alter table api_heartbeats drop column response_server'], 1_000, /"response_server"/],
      [
        'a missing partition that cannot be created',
        [
          'drop table api_heartbeats',
          `create table api_heartbeats (monitor_id int, agent_id int, executed_at timestamp, success boolean, response_time_ms int,
            response_size_bytes int, response_status_code int, response_content_type text, response_server text, response_cache_status text,
            dns_lookup_ms int, tcp_connect_ms int, tls_handshake_ms int, time_to_first_byte_ms int, warning_threshold_ms int,
            critical_threshold_ms int, error_type text, error_message text, raw_response_headers jsonb, raw_response_body jsonb)
            partition by range (monitor_id)`,
          'create table half partition of api_heartbeats for values from (1) to (501)',
        ],
        500,
        /no partition/,
      ],
    ];
    for (const [name, statements, rejected, reason] of rejections) {
      test(name, async (context) => {
        await createDatabase(postgres, 1_000);
        for (const statement of statements) await postgres.query(statement);
        const log = await logOf(gained(1, today - hourMs));
        const results = Array.from({ length: 1_000 }, (_, index) => resultOf(String(index + 1), today));
        await log.append(results, today, { sync: true });
        const exporting = startExport(context, { url: server.url, log, timeoutMs: 10_000 });
        await exporting.finished();
        const statistics = exporting.statistics();
        assert.deepEqual([statistics.delivered, statistics.rejected, statistics.error], [1_000 - rejected, rejected, undefined]);
        assert.deepEqual([await count('opengslb_results'), await count('api_heartbeats')], [1_000, 1_000 - rejected]);
        const logged = exporting.lines.filter(({ msg }) => msg === 'api_heartbeats rejects results');
        assert.equal(logged.length, 1);
        assert.match(String(logged[0]?.reason), reason);
      });
    }
  });

  test('a partition that was dropped is created again, and no row is lost', async (context) => {
    await createDatabase(postgres, 1);
    const log = await logOf(gained(1, today - hourMs), resultOf('1', today));
    const exporting = startExport(context, { url: server.url, log });
    await exporting.finished();
    await postgres.query(`drop table api_heartbeats_${new Date(today).toISOString().slice(0, 10).replaceAll('-', '_')}`);
    await log.append([resultOf('1', today + 1_000)], today, { sync: true });
    await exporting.finished();
    assert.deepEqual([exporting.statistics().rejected, await count('api_heartbeats')], [0, 1]);
  });
});
