/** Monitors from a real PostgreSQL database: its tables, changes, and what stays while it is unreachable. */
import assert from 'node:assert/strict';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { openPostgresLeases } from '../../src/cluster/leases/postgres-leases.ts';
import { migrateTables } from '../../src/inputs/monitors/database-tables.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres, type Postgres } from '../../src/platform/postgres/postgres.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { monitorFolder, type RunningMonitor, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

describe('monitors from a database', { skip: postgresMissing, timeout: 180_000 }, () => {
  let server: PostgresServer;
  let postgres: Postgres;
  before(async () => {
    server = await startPostgres();
    postgres = server.postgres;
  });
  after(() => server.remove());

  const settings = () => ({
    monitor: { datacenter: '1', from_database: true, reload_interval: '1h', lease: { store: 'local' as const } },
    postgres: { url: server.url },
  });
  const add = (id: number, url: string, headers: object | null = null) =>
    postgres.transaction(async (query) => {
      await query('insert into api_monitors (id, name, method, type, url, schedule_id, headers) values ($1, $2, $3, $4, $5, 1, $6)', [
        ...[id, `monitor ${id}`, 'GET', 'HTTP', url],
        headers && JSON.stringify(headers),
      ]);
      await query('insert into datacenter_monitors values (1, $1)', [id]);
    });
  const idsOf = (node: RunningMonitor) => [...node.engine.state.monitors.keys()];

  test('the tables are created once', async () => {
    const first = await migrateTables(postgres, false);
    assert.deepEqual([first.created.includes('api_heartbeats'), first.created.includes('datacenter_monitors')], [true, true]);
    assert.deepEqual(await migrateTables(postgres, false), { created: [], notifying: [] });
    assert.deepEqual((await migrateTables(postgres, true)).notifying, ['schedules', 'api_monitors', 'datacenter_monitors']);
    await postgres.query("insert into datacenters (id, code) values (1, 'VA'), (2, 'NY')");
    await postgres.query("insert into schedules (id, name, interval) values (1, 'fast', 1)");
  });

  test('changes are loaded when the database notifies, and a senseless row is skipped', async (context) => {
    const web = await startCheckedServer(context);
    await add(1, `${web.url}/health`, { Authorization: 'Bearer monitor' });
    const node = await runMonitor(context, monitorFolder(context), settings());
    assert.deepEqual(idsOf(node), ['1']);
    await until('the server is checked', () => web.requests.find(({ headers }) => headers.authorization === 'Bearer monitor'));
    assert.ok(!JSON.stringify([...node.engine.state.monitors]).includes('Bearer monitor'));

    await add(2, 'no URL at all');
    await add(3, `${web.url}/three`);
    // The next reload by the interval is an hour away.
    await until('the new monitor runs', () => web.requests.find(({ url }) => url === '/three'));
    const skipped = node.lines.find(({ msg }) => msg === 'monitor in the database skipped');
    assert.deepEqual([skipped?.monitor, /^url: /.test(String(skipped?.reason))], ['2', true]);
    await postgres.query('delete from datacenter_monitors where monitor_id > 1');
    await until('they are removed', () => idsOf(node).length === 1);
  });

  test('a running agent of UptimeOAgent is reported while it holds its lock', async (context) => {
    await postgres.query("insert into agents (id, name, datacenter_id) values (41, 'ny', 2), (42, 'va', 1)");
    const agents = openPostgres(machine.network, { url: server.url, timeoutMs: 10_000, connectionsMax: 2 });
    context.after(() => agents.close());
    const node = await runMonitor(context, monitorFolder(context), settings());
    const found = () => node.lines.filter(({ msg }) => msg === 'an agent of UptimeOAgent is running').map(({ agent }) => agent);
    const reload = () => node.reload({ actor: { kind: 'system', name: 'test' }, force: false });
    assert.deepEqual(found(), []);
    await agents.transaction(async (query) => {
      await query('select pg_try_advisory_lock(id) from agents');
      await reload();
      await reload();
      await query('select pg_advisory_unlock_all()');
    });
    assert.deepEqual(found(), [42]);
    await reload();
    assert.ok(node.lines.some(({ msg }) => msg === 'no agent of UptimeOAgent is running any more'));
  });

  test('an unknown datacenter ends the start if there are no last monitors', async (context) => {
    const { monitor, ...others } = settings();
    const unknown = { ...others, monitor: { ...monitor, datacenter: '99' } };
    const hasRemedy = { message: 'there is no datacenter 99 in the table datacenters', remedy: /DATACENTER_ID/ };
    await assert.rejects(runMonitor(context, monitorFolder(context), unknown), hasRemedy);
    const folder = monitorFolder(context);
    await (await runMonitor(context, folder, settings())).stop('restart');
    const node = await runMonitor(context, folder, unknown);
    assert.deepEqual(idsOf(node), ['1']);
    const line = node.lines.find(({ msg }) => msg === 'cannot load monitors, the last ones stay');
    assert.equal(line?.reason, hasRemedy.message);
  });

  test('changes are loaded while the database notifies without a pause', async (context) => {
    const web = await startCheckedServer(context);
    const node = await runMonitor(context, monitorFolder(context), settings());
    let isLoaded = false;
    const changes = (async () => {
      while (!isLoaded) await postgres.query('update api_monitors set name = name where id = 4');
    })();
    try {
      await add(4, `${web.url}/four`);
      await until('the new monitor is loaded', () => idsOf(node).includes('4'));
    } finally {
      isLoaded = true;
      await changes;
      await postgres.query('delete from datacenter_monitors where monitor_id = 4');
      await postgres.query('delete from api_monitors where id = 4');
    }
  });

  test('a takeover while the clock of the database was ahead delays no check', async (context) => {
    const web = await startCheckedServer(context);
    const store = openPostgresLeases(machine, { url: server.url, timeoutMs: 10_000 });
    context.after(() => store.close());
    const { term } = await store.acquire({ lease: 'datacenter:ahead', holder: 'another node', ttlMs: 60_000 });
    await store.release(term);
    // No term begins before the previous one.
    await postgres.query("update opengslb_leases set began_at = now() + interval '10 minutes' where lease = $1", [term.lease]);
    const monitors = [{ id: 'web', url: web.url, interval: '1s' }];
    const node = await runMonitor(context, monitorFolder(context), {
      monitor: { datacenter: 'ahead', monitors, lease: { store: 'postgres' } },
      postgres: { url: server.url },
    });
    await until('the server is checked', () => web.requests[0]);
    assert.equal(node.lease().state, 'holder');
  });

  test('the last monitors stay without the database, also after a restart', async (context) => {
    const web = await startCheckedServer(context);
    await postgres.query('update api_monitors set url = $1 where id = 1', [`${web.url}/health`]);
    const folder = monitorFolder(context);
    const first = await runMonitor(context, folder, settings());
    await until('the server is checked', () => web.requests[0]);
    await server.kill();
    try {
      await first.reload({ actor: { kind: 'system', name: 'test' }, force: false });
      assert.deepEqual(idsOf(first), ['1']);
      await first.stop('restart');
      assert.equal(statSync(join(folder, 'secrets', 'database-monitors.json')).mode & 0o777, 0o600);
      const before = web.requests.length;
      const second = await runMonitor(context, folder, settings());
      assert.deepEqual(idsOf(second), ['1']);
      assert.ok(second.lines.some(({ msg, remedy }) => msg === 'cannot load monitors, the last ones stay' && remedy !== undefined));
      const later = await until('the server is checked again', () => web.requests[before]);
      assert.equal(later.headers.authorization, 'Bearer monitor');
    } finally {
      await server.start();
    }
  });

  test('monitors without their stored secrets run when the database is reachable again', async (context) => {
    const web = await startCheckedServer(context);
    await postgres.query('update api_monitors set url = $1 where id = 1', [`${web.url}/health`]);
    const folder = monitorFolder(context);
    await (await runMonitor(context, folder, settings())).stop('restart');
    rmSync(join(folder, 'secrets', 'database-monitors.json'));
    await server.kill();
    let node: RunningMonitor;
    try {
      node = await runMonitor(context, folder, settings());
    } finally {
      await server.start();
    }
    const before = web.requests.length;
    await node.reload({ actor: { kind: 'system', name: 'test' }, force: false });
    const first = await until('the server is checked', () => web.requests[before]);
    assert.equal(first.headers.authorization, 'Bearer monitor');
  });

  test('monitors that are assigned to agents run in the datacenter of the agent', async (context) => {
    await postgres.query('create table agent_monitors (id serial primary key, agent_id int, monitor_id int, active boolean)');
    await postgres.query("insert into agents (id, name, datacenter_id) values (1, 'va-1', 1), (2, 'ny-1', 2)");
    await postgres.query('insert into agent_monitors (agent_id, monitor_id, active) values (1, 1, false), (1, 3, true), (2, 2, true)');
    await postgres.query('alter table datacenter_monitors rename to old_assignments');
    const node = await runMonitor(context, monitorFolder(context), settings());
    assert.deepEqual(idsOf(node), ['3']);
  });
});
