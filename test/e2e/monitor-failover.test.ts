/**
 * Three monitor nodes of one datacenter, while the active one is killed, then stopped for longer than its lease, and then the database
 * fails over to a replica that lacks the newest transactions. Afterwards the rows of the database are compared with the logs of the nodes.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { withStoppedLog } from '../../src/engine/log/offline-log.ts';
import { migrateTables } from '../../src/inputs/monitors/database-tables.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres, type Postgres } from '../../src/platform/postgres/postgres.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';
import { type MonitorProcess, saying, startMonitorProcess, stop } from './monitor-process.ts';
import { freePort } from './overwatch-process.ts';

/** In every half second, one of them is due: that is how late a check may start, so a node that continues always runs some. */
const monitors = 10;
const intervalMs = 1_000;
const ttlMs = 3_000;
/** As docs/reference/peers.md documents it. */
const gapMsMax = 1.1 * ttlMs + 2 * intervalMs;
/** For the response times of a busy machine. */
const toleranceMs = 1_500;

const acquired = 'Acquired lock for datacenter:1';
const rejected = 'results rejected: another node held the lease';

interface Node extends MonitorProcess {
  readonly name: string;
  readonly metricsUrl: string;
}

test('three nodes write one result for each scheduled time', { skip: postgresMissing, timeout: 240_000 }, async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-failover-'));
  context.after(() => rm(folder, { recursive: true, force: true }));
  const primary = await startPostgres();
  context.after(() => primary.remove());
  const replica = await primary.startReplica();
  context.after(() => replica.remove());
  const url = `postgres://postgres@127.0.0.1:${primary.port},127.0.0.1:${replica.port}/postgres`;
  const postgres = connect(context, url);
  const web = await startCheckedServer(context);
  await addMonitors(postgres, web.url);
  const startNode = (name: string) => start(context, { name, folder, url });

  const killed = await startNode('a');
  await saying(killed, acquired);
  const others = await Promise.all(['b', 'c'].map(startNode));
  await resultsSince(postgres, Date.now());
  await stop(killed, 'SIGKILL');
  const stopped = await activeOf(others);
  const restarted = await startNode('a');
  await resultsSince(postgres, Date.now());

  stopped.child.kill('SIGSTOP');
  await activeOf([restarted, ...others.filter((node) => node !== stopped)]);
  await resultsSince(postgres, Date.now());
  stopped.child.kill('SIGCONT');
  await saying(stopped, 'lease lost');
  await saying(stopped, rejected);
  await until('all of its results are delivered', async () => (await metric(stopped, 'export_waiting_events')) === 0);
  assert.equal(await metric(stopped, 'export_rejected_total'), rejectedBy([stopped]));

  await disconnect(context, replica, postgres);
  const lost = Date.now();
  await resultsSince(postgres, lost);
  await primary.kill();
  const outage = Date.now();
  const checked = web.requests.length;
  await until('checks continue', () => web.requests.length > checked + 3 * monitors);
  replica.promote();
  await resultsSince(postgres, Date.now());

  const nodes = [restarted, ...others];
  // Standbys checked too while the database was down.
  let duplicates = 0;
  for (const node of nodes) {
    await until('all of its results are delivered', async () => (await metric(node, 'export_waiting_events')) === 0);
    duplicates += await metric(node, 'export_duplicates_total');
  }
  for (const node of nodes) assert.equal(await stop(node, 'SIGTERM'), 0);
  await compare(postgres, { folder, rejected: rejectedBy([killed, ...nodes]) + duplicates, outage });
});

function connect(context: TestContext, url: string): Postgres {
  const postgres = openPostgres(machine.network, { url, timeoutMs: 10_000, connectionsMax: 1 });
  context.after(() => postgres.close());
  return postgres;
}

async function addMonitors(postgres: Postgres, url: string): Promise<void> {
  const { query } = postgres;
  await migrateTables(postgres, false);
  await query("insert into datacenters (id, code) values (1, 'VA')");
  await query("insert into schedules (id, name, interval) values (1, 'fast', $1)", [intervalMs / 1_000]);
  await query(
    `insert into api_monitors (id, name, method, type, url, schedule_id)
     select id, 'monitor ' || id, 'GET', 'HTTP', $1, 1 from generate_series(1, ${monitors}) as id`,
    [url],
  );
  await query('insert into datacenter_monitors select 1, id from api_monitors');
}

/** Resolves when it is active or a standby. */
async function start(
  context: TestContext,
  options: { readonly name: string; readonly folder: string; readonly url: string },
): Promise<Node> {
  const { name, folder, url } = options;
  const path = join(folder, `${name}.yaml`);
  const address = `127.0.0.1:${await freePort()}`;
  const monitor = { datacenter: '1', from_database: true, node_id: name, data_dir: join(folder, name), lease: { ttl: `${ttlMs}ms` } };
  await writeFile(path, JSON.stringify({ monitor, postgres: { url }, metrics: { enabled: true, address } }), { mode: 0o600 });
  const node = { ...startMonitorProcess(context, ['--config', path]), name, metricsUrl: `http://${address}/metrics` };
  await saying(node, 'serving');
  return node;
}

/** Waits until one of them, none of which was active before, has the lease. */
const activeOf = (nodes: readonly Node[]) =>
  until('another node is active', () => nodes.find(({ messages }) => messages.includes(acquired)));

/** Waits until the database has a result of each monitor that was scheduled since then. */
async function resultsSince({ query }: Postgres, since: number): Promise<void> {
  await until('each monitor has a new result', async () => {
    // After the failover, the first attempts fail.
    const [row] = await query<{ count: number }>('select count(distinct monitor)::int from opengslb_results where scheduled_at > $1', [
      new Date(since),
    ]).catch(() => []);
    return row?.count === monitors;
  });
}

async function metric({ metricsUrl }: Node, name: string): Promise<number> {
  const text = await (await fetch(metricsUrl)).text();
  return Number(new RegExp(`^opengslb_${name}{exporter="heartbeats"} (\\d+)$`, 'm').exec(text)?.[1]);
}

const rejectedBy = (nodes: readonly Node[]) =>
  nodes.flatMap(({ lines }) => lines).reduce((sum, { msg, results }) => sum + (msg === rejected ? Number(results) : 0), 0);

/** Ends the replication when the replica has all that was written until now. */
async function disconnect(context: TestContext, replica: PostgresServer, postgres: Postgres): Promise<void> {
  const { query } = connect(context, replica.url);
  const [written] = await postgres.query<{ lsn: string }>('select pg_current_wal_lsn()::text as lsn');
  await until('the replica is current', async () => {
    const [row] = await query<{ current: boolean }>('select pg_last_wal_replay_lsn() >= $1::pg_lsn as current', [written?.lsn]);
    return row?.current;
  });
  await query("alter system set primary_conninfo = ''");
  await query('select pg_reload_conf()');
  await until('the replica is disconnected', async () => {
    const rows = await postgres.query('select from pg_stat_replication');
    return rows.length === 0;
  });
}

interface Row {
  readonly key: string;
  /** Since the previous result of the monitor. */
  readonly gap: number;
  readonly at: Date;
  readonly heartbeats: number;
}

/** Compares the rows with all results that the nodes have in their logs. */
async function compare(
  { query }: Postgres,
  expected: { readonly folder: string; readonly rejected: number; readonly outage: number },
): Promise<void> {
  const rows = await query<Row>(`
    select concat_ws(' ', monitor, (extract(epoch from scheduled_at) * 1000)::bigint, node) as key, scheduled_at as at,
      coalesce(extract(epoch from scheduled_at - lag(scheduled_at) over (partition by monitor order by scheduled_at)) * 1000, 0)::int as gap,
      (select count(*) from api_heartbeats where monitor_id = monitor::int and executed_at = started_at at time zone 'UTC')::int as heartbeats
    from opengslb_results`);
  const [heartbeats] = await query<{ count: number }>('select count(*)::int from api_heartbeats');
  assert.deepEqual([heartbeats?.count, rows.filter((row) => row.heartbeats !== 1)], [rows.length, []]);

  const logged = (await Promise.all(['a', 'b', 'c'].map((name) => resultsOf(expected.folder, name)))).flat();
  const written = new Set(rows.map(({ key }) => key));
  const missing = logged.filter((key) => !written.has(key));
  assert.deepEqual([logged.length - missing.length, missing.length], [rows.length, expected.rejected]);
  assert.ok(missing.length > 0);

  const longest = Math.max(...rows.map(({ gap }) => gap));
  assert.ok(longest <= gapMsMax + toleranceMs, `no result for ${longest} ms`);
  // The active node went on without a database.
  const first = rows.filter(({ at }) => at.getTime() > expected.outage && at.getTime() <= expected.outage + 2 * intervalMs);
  assert.ok(first.length >= monitors, `${first.length} results of the outage`);
}

/** Monitor, scheduled time and node of each. */
function resultsOf(folder: string, node: string): Promise<readonly string[]> {
  return withStoppedLog(machineNodeHost, join(folder, node), async (log) => {
    const keys: string[] = [];
    for await (const { events } of log.read()) {
      for (const { type, data } of events) if (type === 'monitor.checked') keys.push(`${data.monitor} ${data.scheduledAt} ${node}`);
    }
    return keys;
  });
}
