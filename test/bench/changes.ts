/**
 * CPU time of a timeline from the stored changes, beside a replay of the same period. `BENCH_SERVERS` servers have 100 changes in an hour,
 * and in a day. They are checked every `BENCH_INTERVAL` seconds: the time of a replay grows with their results, that of the stored changes
 * does not.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import { createPublishedFold } from '../../src/engine/published-fold.ts';
import type { NewEvent } from '../../src/events/event.ts';
import { followRoutine } from '../../src/history/changes/routine-spans.ts';
import { type History, openHistory } from '../../src/history/open-history.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { initialState } from '../../src/projections/state.ts';
import { checked, configurationOf, configured, started, times } from '../support/given.ts';

const serverCount = Number(process.env.BENCH_SERVERS ?? 4_000);
const intervalMs = 1_000 * Number(process.env.BENCH_INTERVAL ?? 900);
const [changeCount, stepMs, recordingMs, begin] = [100, 1_000, 300_000, Date.UTC(2026, 11, 1)];

const servers = Array.from({ length: serverCount }, (_, index) => ({
  service: `app${index >> 2}.example.com`,
  address: `10.0.${index >> 8}.${index & 255}`,
  port: 80,
}));
const domains = [...new Set(servers.map(({ service }) => service))].map((name) => ({ name, regions: ['r'] }));
const configuration = configurationOf({ regions: [{ name: 'r', servers }], domains });

function resultOf(index: number, result: 'ok' | 'failed'): NewEvent {
  const { address, service } = servers[index % serverCount] as (typeof servers)[number];
  return checked(address, result, { service });
}

async function cpuSeconds(work: () => Promise<unknown>, count = 1): Promise<number> {
  const before = process.cpuUsage();
  for (let run = 0; run < count; run += 1) await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6 / count;
}

async function measure(name: string, lengthMs: number, folder: string): Promise<number> {
  const log = await openLevelLog({ directory: join(folder, 'log'), node: 'bench' });
  const state = initialState();
  const routine = followRoutine(state);
  const fold = createPublishedFold(state, [routine.listener]);
  const append = async (events: readonly NewEvent[], at: number) => fold.foldEvents((await log.append(events, at, { sync: false })).events);
  const changes = { folder, current: () => ({ routine: routine.current(), expiresBefore: 0, bytesMax: 2 ** 30 }) };
  const open = (): History => openHistory(machine, log, { countryDatabase: () => undefined, changes });
  const recording = open();
  let [recorded, recordingSeconds, results, changed] = [0, 0, 0, 0];
  async function record(): Promise<void> {
    await log.sync();
    while (recorded < log.end.position) recorded = await recording.queries(() => undefined).recordChanges(log.end.position);
  }

  await append([started(), ...configured(configuration), ...servers.map((_, index) => resultOf(index, 'ok'))], begin - 1_000);
  await record();
  await append([resultOf(0, 'ok')], begin - 1);
  await record();
  for (let passedMs = stepMs; passedMs <= lengthMs; passedMs += stepMs) {
    const isChangeDue = changed < Math.floor((changeCount * passedMs) / lengthMs);
    if (!isChangeDue && passedMs % 60_000 !== 0) continue;
    // The first server of a name fails, and recovers with the next change.
    const failing = 4 * (changed >> 1);
    const events: NewEvent[] = [];
    for (; results < (serverCount * passedMs) / intervalMs; results += 1)
      events.push(resultOf(results, changed % 2 === 1 && results % serverCount === failing ? 'failed' : 'ok'));
    if (isChangeDue) events.push(...times(3, resultOf(failing, changed++ % 2 === 0 ? 'failed' : 'ok')));
    if (events.length > 0) await append(events, begin + passedMs);
    if (passedMs % recordingMs === 0 && routine.current().since > recorded) recordingSeconds += await cpuSeconds(record);
  }
  await record();
  await recording.close();

  const timelineOf = (history: History) =>
    history.queries(() => undefined).timeline({ at: begin }, { at: begin + lengthMs }, { entriesMax: 1_000 });
  const [stored, replayed] = [open(), openHistory(machine, log, { countryDatabase: () => undefined })];
  // Threads start slowly from the sources.
  for (const history of [stored, replayed]) await history.queries(() => undefined).regions({ at: 0 }, false);
  const first = await cpuSeconds(() => timelineOf(stored));
  const later = await cpuSeconds(() => timelineOf(stored), 20);
  const found = await timelineOf(stored);
  const replay = await cpuSeconds(async () => assert.deepEqual(await timelineOf(replayed), found));
  assert.equal(found.entries.length, changeCount);
  const [file = ''] = await readdir(join(folder, 'changes/v1'));
  const { size } = await stat(join(folder, 'changes/v1', file));
  console.log(`${name}, ${results} results: timeline ${later.toFixed(3)} s, ${first.toFixed(2)} s for the first one`);
  console.log(`  replay ${replay.toFixed(2)} s; recording ${recordingSeconds.toFixed(1)} s, ${Math.round(size / 1_000)} kB`);
  await Promise.all([stored.close(), replayed.close(), log.close()]);
  return later;
}

const folder = await mkdtemp(join(tmpdir(), 'opengslb-changes-'));
try {
  const hour = await measure('an hour', 3_600_000, join(folder, 'hour'));
  const day = await measure('a day', 86_400_000, join(folder, 'day'));
  console.log(`day to hour: ${(day / hour).toFixed(1)}`);
} finally {
  await rm(folder, { recursive: true });
}
