/** Two nodes on one database give the same history, whichever of them ran the checks. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { KnownTerm } from '../../src/history/uptime/holders.ts';
import { postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { monitorFolder, type RunningMonitor, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

const token = '0123456789abcdef0123456789abcdef';
const hour = 3_600_000;
const iso = (time: number) => new Date(time).toISOString();

async function get(node: RunningMonitor, path: string) {
  return JSON.parse(await (await fetch(`http://127.0.0.1:${node.apiPort}/api/v1${path}`)).text());
}

test('uptime and incidents are the same on both nodes after a takeover', { skip: postgresMissing }, async (context) => {
  const server = await startPostgres();
  const started: RunningMonitor[] = [];
  context.after(async () => {
    for (const node of started) await node.stop('the test ended');
    await server.remove();
  });
  const { query } = server.postgres;
  const monitors = [
    { id: 'web', url: (await startCheckedServer(context)).url, interval: '1s' },
    { id: 'job', url: 'push:', token, interval: '1h', grace: '10m' },
  ];
  const folders = { a: monitorFolder(context), b: monitorFolder(context) };
  async function run(name: 'a' | 'b'): Promise<RunningMonitor> {
    const monitor = { node_id: name, monitors, lease: { ttl: '3s' } };
    const api = { enabled: true, address: '127.0.0.1:0' };
    started.push(await runMonitor(context, folders[name], { monitor, api, postgres: { url: server.url } }));
    return started.at(-1)!;
  }
  /** As a job calls: 503 asks it to try again, because the store took longer than a quarter of the lease. */
  const call = (node: RunningMonitor, code: number) =>
    until('the call is stored', async () => {
      const { status } = await fetch(`http://127.0.0.1:${node.apiPort}/api/v1/push/job/${token}/${code}`);
      assert([200, 503].includes(status), `status ${status}`);
      return status === 200;
    });
  const exported = (node: string, ok: boolean) =>
    until(`${node} exports`, async () => {
      const statement = 'select distinct monitor from opengslb_results where node = $1 and (monitor = $2 or ok = $3)';
      return (await query(statement, [node, 'web', ok]).catch(() => [])).length === 2;
    });

  const begin = Date.now();
  let a = await run('a');
  await call(a, 1);
  await exported('a', false);

  // A third node held the lease days ago, and crashed before it exported its second result.
  const past = begin - 72 * hour;
  const addRow = (at: number, ok: boolean) =>
    query(
      `insert into opengslb_results (datacenter, monitor, scheduled_at, started_at, node, token, ok, total_us)
       values ('default', 'job', $1, $1, 'c', 1, $2, 5000)`,
      [iso(at), ok],
    );
  await query(`create table past partition of opengslb_results for values from ('${iso(past)}') to ('${iso(past + 9 * hour)}')`);
  await addRow(past + 2 * hour, true);
  await query("insert into opengslb_exports values ('heartbeats', gen_random_uuid(), 'c', 1, $1, now())", [iso(past + 3 * hour)]);
  await query("insert into opengslb_lease_terms values ('datacenter:default', 1, 'c', $1), ('datacenter:default', 2, 'd', $2)", [
    iso(past),
    iso(past + 4 * hour),
  ]);

  let b = await run('b');
  await a.stop('takeover');
  await exported('b', false);
  await call(b, 0);
  await exported('b', true);
  const end = Date.now();
  a = await run('a');

  const secondsOfPast = async (node: RunningMonitor) => {
    const { up, down } = (await get(node, `/monitors/job/uptime?from=${iso(past)}&to=${iso(past + 9 * hour)}`)).seconds;
    return `${up} up, ${down} down`;
  };
  await until('the third node is read', async () => (await secondsOfPast(a)) === '4200 up, 0 down');
  await addRow(past + 3.5 * hour, false);
  await query("update opengslb_exports set at = now() where node = 'c'");
  // The takeover ends the late result after half an hour.
  for (const node of [a, b]) await until('the late row counts', async () => (await secondsOfPast(node)) === '4200 up, 1800 down');

  // Response times are those of whole hours, so `web` is compared without them.
  const period = `from=${iso(begin)}&to=${iso(end)}`;
  const historyOf = async (node: RunningMonitor) => ({
    web: (await get(node, `/monitors/web/uptime?${period}`)).seconds,
    job: await get(node, `/monitors/job/uptime?from=${iso(past)}&to=${iso(end)}`),
    incidents: (await get(node, `/monitors/job/incidents?${period}`)).incidents,
  });
  await until('both agree', async () => isDeepStrictEqual(await historyOf(a), await historyOf(b)), { pause: 200 });
  const agreed = await historyOf(a);
  const times = async (where: string) =>
    (await query<{ at: Date }>(`select scheduled_at as at from opengslb_results where node <> 'c' and ${where} order by 1`)).map(
      ({ at }) => at,
    );
  const [[failed], [recovered]] = [await times("monitor = 'job' and not ok"), await times("monitor = 'job' and ok")];
  assert.deepEqual(
    agreed.incidents.map(({ start, end }: Record<string, string>) => [Date.parse(start!), Date.parse(end!)]),
    [[Number(failed), Number(recovered)]],
  );
  const checks = (await times(`monitor = 'web' and scheduled_at < '${iso(end)}'`)).length;
  assert.ok(agreed.web.up > checks - 3 && agreed.web.up <= checks, `${agreed.web.up} s up from ${checks} checks`);

  // The summaries answer without the rows, also after a former holder has exported more, for which b looks for late rows.
  await b.stop('restart');
  const stoppedAt = iso(Date.now());
  await until('a exports again', async () => (await times(`node = 'a' and scheduled_at > '${stoppedAt}'`)).length > 0);
  await query('alter table opengslb_results rename to moved');
  await query('alter table opengslb_lease_terms rename to moved_terms');
  b = await run('b');
  await until('b has found no rows of a', () => {
    const terms: KnownTerm[] = JSON.parse(readFileSync(join(folders.b, 'uptime/v1/holders'), 'utf8'));
    return !terms.find(({ holder }) => holder?.startsWith('a '))!.tail?.rows;
  });
  assert.deepEqual(await historyOf(b), agreed);
});
