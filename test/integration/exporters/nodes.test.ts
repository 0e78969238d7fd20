/** Nodes with a database: from a check to its rows through outage and restart, and from an answer of an overwatch to its replay. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pino } from 'pino';
import { parse } from 'yaml';
import { replay } from '../../../src/engine/replay.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { openPostgresSource } from '../../../src/outputs/exporters/postgres-source.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { createDatabase } from '../../support/exported-log.ts';
import { a, b, configurationOf, oneDomain, order, settingOverride } from '../../support/given.ts';
import { postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { monitorFolder, runMonitor, startCheckedServer } from '../../support/running-monitor.ts';
import { until } from '../../support/until.ts';

describe('a node with PostgreSQL', { skip: postgresMissing, timeout: 120_000 }, () => {
  test('that runs monitors writes each result and all events once, also those of an outage and of the last moment', async (context) => {
    const server = await startPostgres();
    context.after(() => server.remove());
    const { postgres } = server;
    await createDatabase(postgres, 2);
    const web = await startCheckedServer(context);
    await postgres.query("update api_monitors set url = $1, type = 'HTTP'", [web.url]);
    await postgres.query('update schedules set interval = 1');
    await postgres.query('insert into datacenter_monitors select 1, id from api_monitors');
    const folder = monitorFolder(context);
    const settings = {
      monitor: { datacenter: '1', from_database: true },
      postgres: { url: server.url, events: true },
      metrics: { enabled: true, address: '127.0.0.1:0' },
    };
    const first = await runMonitor(context, folder, settings);
    await until('heartbeats are inserted', () => first.lines.find(({ msg }) => msg === 'Heartbeat inserted for monitor 2 (monitor 2)'));
    await server.kill();
    await until('the outage is noticed', () => first.lines.find(({ msg }) => msg === 'Failed to save heartbeat'));
    const checked = web.requests.length;
    await until('checks continue', () => web.requests.length > checked + 2);
    await server.start();
    const exposed = async () => (await fetch(`http://127.0.0.1:${first.metricsPort}/metrics`)).text();
    for (const name of ['heartbeats', 'events']) {
      await until(`${name} continue`, async () => (await exposed()).includes(`opengslb_export_up{exporter="${name}"} 1`));
    }
    assert.match(await exposed(), /opengslb_export_delivered_total\{exporter="events"\} [1-9]/);
    await first.stop('restart');
    const [row] = await postgres.query<
      Record<string, number>
    >(`select count(*)::int as heartbeats, count(distinct (monitor_id, executed_at))::int as
      distinct, (select count(*)::int from opengslb_results) as results,
      (select count(*)::int from opengslb_events where type = 'monitor.checked') as events from api_heartbeats`);
    assert.deepEqual(row, {
      heartbeats: web.requests.length,
      distinct: web.requests.length,
      results: web.requests.length,
      events: web.requests.length,
    });

    // Each query of the document runs, and finds something here, apart from overrides.
    const document = readFileSync(new URL('../../../docs/postgres.md', import.meta.url), 'utf8');
    const queries = (/```sql\n(.*?)```/s.exec(document)?.[1] ?? '').split(';').filter((query) => query.trim() !== '');
    const counts = await Promise.all(queries.map(async (query) => (await postgres.query(query)).length));
    assert.deepEqual(
      counts.map((count) => count > 0),
      [true, true, false, true],
    );
    const example = parse(/```yaml\n(.*?)```/s.exec(document)?.[1] ?? '');
    assert.equal(configurationOf(example).postgres?.retention, '90d');

    const second = await runMonitor(context, folder, settings);
    await until('it continues', () => second.lines.find(({ msg }) => String(msg).startsWith('Heartbeat inserted')));
    await second.stop('end');
    const { source, close } = await openPostgresSource(machine.network, server.url, { skipBad: false });
    let last = 0;
    for await (const events of source.readEvents()) last = events.at(-1)!.position;
    await close();
    assert.ok(last >= second.engine.state.position - 2, 'only the events of the stop are missing');
  });

  test('that is an overwatch writes its events, without secrets, and they can be replayed', async (context) => {
    const server = await startPostgres();
    context.after(() => server.remove());
    const folder = monitorFolder(context);
    const url = server.url.replace('postgres@', 'postgres:hunter2@');
    const configuration = oneDomain(
      [a, b],
      {},
      {
        overwatch: { data_dir: folder, identity: { node_id: 'ow-1' }, validation: { enabled: false } },
        api: { enabled: false },
        metrics: { enabled: false },
        dns: { listen_address: '127.0.0.1:0', workers: 1 },
        postgres: { url, events: true },
      },
    );
    const logger = pino({ level: 'silent' });
    const overwatch = await startOverwatch({ path: join(folder, 'none.yaml'), configuration, version: '1.2.3', logger }, machineNodeHost);
    await overwatch.engine.execute(order(settingOverride(b, 'drain')));
    await overwatch.stop('end');
    const { source, name, close } = await openPostgresSource(machine.network, url, { skipBad: false });
    const { services, timeline } = await replay(source);
    await close();
    assert.equal(name, 'ow-1 (PostgreSQL)');
    assert.deepEqual([services.length, timeline.length > 0], [1, true]);
    const leaks = await server.postgres.query("select type from opengslb_events e where e::text like '%hunter2%'");
    const [overrides] = await server.postgres.query("select count(*)::int from opengslb_events where type = 'override.set'");
    assert.deepEqual([leaks, overrides], [[], { count: 1 }]);
  });
});
