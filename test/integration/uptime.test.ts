/** The history of a simulated month in real files, compared with a calculation from its raw events that shares no code with it. */
import assert from 'node:assert/strict';
import { createWriteStream, rmSync } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { describe, it } from 'node:test';
import { machineIo } from '../../src/cli/machine-io.ts';
import { restoreBackup } from '../../src/engine/backup/restore.ts';
import { writeBackup } from '../../src/engine/backup/write-backup.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { followUptime } from '../../src/history/uptime/history.ts';
import { createUptime } from '../../src/history/uptime/monitor-uptime.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { monitorFolder, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { appendAll, monthMonitors, simulatedMonth, type TimedEvent, writeMonthFolder } from '../support/simulated-month.ts';
import { until } from '../support/until.ts';

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const intervals: Record<string, number> = { shop: 5 * minute, api: 10 * minute, search: 15 * minute, reports: 6 * hour };
const ids = Object.keys(intervals);

const resultsOf = (events: readonly TimedEvent[], id: string) =>
  events.flatMap((event) => (event.type === 'monitor.checked' && event.data.monitor === id ? [event.data] : []));

/** Each result stands for one interval, less its overlap with maintenance. No two periods of maintenance of the month overlap. */
function expectedSeconds(events: readonly TimedEvent[], id: string, from: number, to: number) {
  const maintenance: [number, number][] = [];
  for (const { type, data, at } of events) {
    if (type === 'monitor.paused' && data.monitor === id) maintenance.push([at, data.until]);
    if (type === 'monitor.resumed' && data.monitor === id) maintenance.at(-1)![1] = at;
  }
  const start = events[0]!.at;
  for (let sunday = Date.UTC(2026, 0, 4, 23, 45); id === 'api' && sunday < to; sunday += 7 * day)
    maintenance.push([Math.max(start, sunday), sunday + 30 * minute]);
  const inMaintenance = (a: number, b: number) =>
    maintenance.reduce((sum, [c, d]) => sum + Math.max(0, Math.min(b, d) - Math.max(a, c)), 0);
  const ms = { up: 0, degraded: 0, down: 0, maintenance: inMaintenance(from, to) };
  for (const { scheduledAt, ok, totalUs } of resultsOf(events, id)) {
    const [a, b] = [Math.max(from, scheduledAt), Math.min(to, scheduledAt + intervals[id]!)];
    const success = id === 'shop' && totalUs > 500_000 ? 'degraded' : 'up';
    if (a < b) ms[ok ? success : 'down'] += b - a - inMaintenance(a, b);
  }
  const all = { ...ms, no_data: to - from - ms.up - ms.degraded - ms.down - ms.maintenance };
  return Object.fromEntries(Object.entries(all).map(([state, value]) => [state, value / 1_000])) as typeof all;
}

describe('the history of a month', () => {
  it('equals a calculation from the raw events, after a crash, a restart and the loss of the log', async (test) => {
    const end = Date.UTC(2026, 10, 30, 17, 23, 11, 7);
    const start = end - 30 * day;
    const events = simulatedMonth(monthMonitors('http://127.0.0.1:1/'), end);
    const [folder, clock, log] = [monitorFolder(test), virtualClock(end), openMemoryLog({ node: 'test' })];
    const follow = (source = log) =>
      followUptime(machine, { log: source, folder, clock, warn: (_details, message) => assert.fail(message) });

    const third = Math.round(events.length / 3);
    await appendAll(log, events.slice(0, third));
    // Never stopped.
    await follow().catchUp();
    await appendAll(log, events.slice(third));
    const second = follow();
    await second.catchUp();
    await second.stop();
    const uptime = createUptime(follow(openMemoryLog({ node: 'test' })), clock);

    for (const id of ids) {
      const month = await uptime.of(id, [start - day, end], 97);
      for (const { from, to, seconds, uptime: share } of [month, ...month.steps]) {
        const expected = expectedSeconds(events, id, Date.parse(from), Date.parse(to));
        assert.deepEqual(seconds, expected, `${id} from ${from}`);
        const known = expected.up + expected.degraded + expected.down;
        assert.equal(share?.toFixed(9), known === 0 ? undefined : (1 - expected.down / known).toFixed(9));
      }
      assert.ok(month.seconds.down > 0 && month.seconds.no_data > 2.7 * 86_400, id);
      const times = resultsOf(events, id).flatMap(({ ok, totalUs }) => (ok ? [totalUs / 1_000] : []));
      times.sort((a, b) => a - b);
      for (const percent of [50, 95, 99] as const) {
        const ratio = month.response_ms![`p${percent}`] / times[Math.ceil((times.length * percent) / 100) - 1]!;
        assert.ok(Math.abs(ratio - 1) <= 0.02, `p${percent} of ${id}: ${ratio}`);
      }
      // A result that counted twice would change the mean.
      const { phases_ms: means } = (await uptime.of(id, [start, end], 1)).steps[0]!;
      assert.ok(Math.abs(means!.first_byte! + 70 - times.reduce((a, b) => a + b) / times.length) <= 0.001, id);
    }

    const causes = async (id: string) => (await uptime.incidents(id, [start, end])).incidents.map(({ cause }) => cause.slice(0, 10));
    // A pause divides the second outage of the shop; the takeover divides that of the API.
    assert.deepEqual(await causes('shop'), ['timeout af', 'check took', 'connection', 'connection', 'status 503']);
    assert.deepEqual(await causes('api'), ['status 502', 'status 502']);
    const failed = resultsOf(events, 'reports').flatMap(({ ok, scheduledAt }) => (ok ? [] : [scheduledAt]));
    const { incidents } = await uptime.incidents('reports', [start + 6 * day, start + 6 * day + minute]);
    assert.deepEqual(
      incidents.map((incident) => [Date.parse(incident.start), Date.parse(incident.end!), incident.status]),
      [[failed[0], failed.at(-1)! + 6 * hour, 'down']],
    );
    const { monitors } = await uptime.strips(ids, [start, end], 30);
    assert.equal(monitors[0]?.strip, 'uuuduuuuuuuuuuu-uuuuduuusuuuud');
  });

  it('is read by a node from its log, and is in its backup', async (test) => {
    const [folder, restored, monitors] = [monitorFolder(test), monitorFolder(test), monthMonitors((await startCheckedServer(test)).url)];
    const end = Date.now();
    const events = await writeMonthFolder(folder, monitors.slice(0, 1), end);
    const period = [end - 30 * day, end - hour] as const;
    const expected = expectedSeconds(events, 'shop', ...period);
    const node = await runMonitor(test, folder, {
      monitor: { monitors: monitors.slice(0, 1) },
      api: { enabled: true, address: '127.0.0.1:0' },
    });
    const get = (path: string) => fetch(`http://127.0.0.1:${node.apiPort}/api/v1${path}`);
    const [from, to] = period.map((time) => new Date(time).toISOString());
    const read = async () =>
      ((await (await get(`/monitors/shop/uptime?from=${from}&to=${to}`)).json()) as { seconds: typeof expected }).seconds;
    await until(async () => (await read()).up === expected.up, { pause: 250 });
    assert.deepEqual(await read(), expected);
    for (const path of ['/uptime?from=-400d', '/uptime?steps=0', '/uptime?from=-1h&to=-2h'])
      assert.equal((await get(path)).status, 400, path);
    assert.equal((await get('/monitors/other/incidents')).status, 404);

    await node.stop('the open hours are stored');
    const file = createWriteStream(join(monitorFolder(test), 'backup.tar.gz'));
    await writeBackup(machineNodeHost, {
      folder,
      version: '1.2.3',
      now: new Date(),
      write: async (bytes) => file.write(bytes),
      onProgress: () => {},
    });
    await finished(file.end());
    await restoreBackup(machineIo, String(file.path), {
      folder: restored,
      now: new Date(),
      force: false,
      onProgress: () => {},
      onRestart: () => {},
    });
    rmSync(join(restored, 'log'), { recursive: true });
    const clock = virtualClock(end);
    const history = followUptime(machine, { log: openMemoryLog({ node: 'test' }), folder: restored, clock, warn: () => {} });
    assert.deepEqual((await createUptime(history, clock).of('shop', period, 1)).seconds, expected);
  });
});
