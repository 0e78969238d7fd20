/** `npm run bench uptime`: queries of a year of summaries with 1,000 monitors, without HTTP. A tenth of them fail once a day. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dayMs } from '../../src/base/values/duration.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { followUptime } from '../../src/history/uptime/history.ts';
import { createUptime } from '../../src/history/uptime/monitor-uptime.ts';
import { openSummaryFiles } from '../../src/history/uptime/summary-files.ts';
import type { Timeline } from '../../src/history/uptime/timeline.ts';
import { addResultTimings, noTimings } from '../../src/history/uptime/timings.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { monitorChecked } from '../support/given-monitors.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-uptime-'));
const end = Date.UTC(2027, 0, 1);
const ids = Array.from({ length: 1_000 }, (_, index) => `monitor-${index}`);
const { data: result } = monitorChecked('ok');
const timings = new Map(ids.map((id) => [id, noTimings()]));
for (const one of timings.values())
  for (let check = 0; check < 1_440; check++) addResultTimings(one, Object.assign(result, { totalUs: 20_000 / (1.1 - Math.random()) }));
const files = openSummaryFiles(machine, folder, console.error);
for (let day = end - 365 * dayMs; day < end; day += dayMs) {
  const timelineOf = (index: number): Timeline => {
    const outage: Timeline = [
      [day + index * 60_000 + 1, 'd', 'connection refused'],
      [day + index * 60_000 + 300_000, 'u'],
    ];
    return [[day, 'u'], ...(index % 10 === 0 ? outage : []), [day + dayMs, '-']];
  };
  await files.write([day, day + dayMs], { timelines: new Map(ids.map((id, index) => [id, timelineOf(index)])), timings });
}
const clock = virtualClock(end);
const uptime = createUptime(followUptime(machine, { log: openMemoryLog({ node: 'bench' }), folder, clock, warn: console.error }), clock);
const queries = {
  'a year of one monitor': () => uptime.of('monitor-0', [end - 365 * dayMs, end], 365),
  'its incidents': () => uptime.incidents('monitor-0', [end - 365 * dayMs, end]),
  '90 days of 1,000 monitors': () => uptime.strips(ids, [end - 90 * dayMs, end], 90),
};
console.log(`a day of one monitor: ${Math.round(statSync(join(folder, 'uptime/v1/2026-06-01.day')).size / ids.length)} bytes`);
for (const [name, query] of Object.entries(queries)) {
  const [times, before] = [[] as number[], process.cpuUsage()];
  for (let run = 0; run < 5; run++) {
    const began = performance.now();
    await query();
    times.push(performance.now() - began);
  }
  const { user, system } = process.cpuUsage(before);
  console.log(`${name}: median ${times.sort((a, b) => a - b)[2]!.toFixed(0)} ms, mean CPU ${((user + system) / 5_000).toFixed(0)} ms`);
}
rmSync(folder, { recursive: true });
