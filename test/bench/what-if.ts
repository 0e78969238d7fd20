/**
 * What-if, `replay` and `explain --at` on the log of 4,000 servers that are checked every 5 s.
 * The log is shorter than a day: `BENCH_MINUTES`, default 60. A server fails for a minute in every 29, which is 100
 * changes a day. The figure for a day adds the missing results at the cost of those after the first minute. `BENCH_KEEP`: a folder
 * that keeps the logs for the next run.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { verifiedLinks } from '../../src/engine/log/blocks/verified-links.ts';
import { openLevelLog, writeLevelLog } from '../../src/engine/log/level-log.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import { withStoppedLog } from '../../src/engine/log/offline-log.ts';
import { replay } from '../../src/engine/replay.ts';
import { openSnapshotFolder } from '../../src/engine/snapshots.ts';
import { openHistory } from '../../src/history/open-history.ts';
import { stateAt } from '../../src/history/past-state.ts';
import { policyOf } from '../../src/history/what-if/policy-settings.ts';
import { whatIf } from '../../src/history/what-if/what-if.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { version } from '../../src/platform/version.ts';
import { configurationOf, configured } from '../support/given.ts';
import { jitteredFleet, type Result } from '../support/jittered-results.ts';

const minutes = Number(process.env.BENCH_MINUTES ?? 60);
const [serverCount, intervalMs, began] = [4_000, 5_000, 1_700_000_000_000];
const roundsInMinute = 60_000 / intervalMs;
const fleet = jitteredFleet(serverCount);

function failed({ type, data }: Result): Result {
  const words = { ok: false, status: null, error: 'connection refused', firstByteUs: null, totalUs: data.connectUs ?? 0 };
  return { type, data: { ...data, ...words } };
}

async function writeEvents(log: EventLog): Promise<void> {
  const domains = [...new Set(fleet.servers.map(({ service }) => service))].map((name) => ({ name, regions: ['r'] }));
  const configuration = configurationOf({ regions: [{ name: 'r', servers: [...fleet.servers] }], domains });
  const start = { type: 'node.started', data: { version, configuration: '0'.repeat(64) } } as const;
  await log.append([start, ...configured(configuration)], began, { sync: true });
  for (let round = 0; round < minutes * roundsInMinute; round++) {
    const minute = Math.floor(round / roundsInMinute);
    const failing = minute % 29 === 10 ? fleet.servers[minute % serverCount]?.address : undefined;
    const results = fleet.round(intervalMs);
    for (let index = 0; index < results.length; index += 512) {
      const held = results.slice(index, index + 512);
      const events = held.map(({ result }) => (result.data.address === failing ? failed(result) : result));
      await log.append(events, began + round * intervalMs + Math.floor(held.at(-1)?.at ?? 0), { sync: false });
    }
  }
  await log.sync();
}

async function copyWithBlocks(log: EventLog, directory: string): Promise<void> {
  const { read, end } = log.stored();
  const writer = await writeLevelLog(directory, log.node);
  for await (const links of verifiedLinks(read(1), 1, end))
    for (const link of links) await writer.write(link, { position: link.last, at: end.at, hash: link.hash });
  await writer.close();
}

const cpuSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

type Question = (log: EventLog, onProgress: (events: number) => void) => Promise<unknown>;

const questions: Readonly<Record<string, Question>> = {
  async 'what-if'(log, onProgress) {
    const { outcomes } = await whatIf(log, { policies: [policyOf({ failure_threshold: 1 })], onProgress });
    return outcomes.map(({ services }) => services);
  },
  async replay(log, onProgress) {
    const { events, timeline } = await replay(log, { onProgress });
    return [events, timeline.length];
  },
};

/** The CPU time of all threads. */
async function measure(name: string, question: Question, directory: string): Promise<void> {
  const marks: { readonly events: number; readonly seconds: number }[] = [];
  const before = cpuSeconds();
  await withStoppedLog(machineNodeHost, directory, (log) => question(log, (events) => marks.push({ events, seconds: cpuSeconds() })));
  const seconds = cpuSeconds() - before;
  const [first, last] = [marks.find(({ events }) => events > roundsInMinute * serverCount), marks.at(-1)];
  assert(first !== undefined && last !== undefined);
  const each = (last.seconds - first.seconds) / (last.events - first.events);
  const day = seconds + each * (1_440 - minutes) * roundsInMinute * serverCount;
  console.log(
    `${name}: ${seconds.toFixed(1)} s of CPU; ${(each * 1e6).toFixed(2)} µs per further result, so ${day.toFixed(0)} s for a day`,
  );
}

/** The whole log lies between the snapshot and the moment. */
async function measureExplain(directory: string, folder: string): Promise<void> {
  const log = await openLevelLog({ directory });
  const snapshots = { folder, key: Buffer.alloc(32, 1) };
  for await (const { last: position, at, hash } of log.read({ from: 3 * serverCount })) {
    await openSnapshotFolder(machine.files, folder, snapshots.key, console.log).write(await stateAt(log, { position }), log.node, {
      position,
      at,
      hash,
    });
    break;
  }
  const { size } = await stat(join(folder, ...(await readdir(folder))));
  // Snapshots get an eighth of `log.max_bytes`, and removing one doubles a gap.
  const gapMinutes = (2 * 30 * 1_440 * size) / ((20 * 2 ** 30) / 8);
  console.log(`a snapshot has ${(size / 1e6).toFixed(1)} MB: with 30 days in 20GiB, they are up to ${gapMinutes.toFixed(0)} minutes apart`);
  const history = openHistory(machine, log, { snapshots, countryDatabase: () => undefined });
  for (const [index, minute] of [minutes - 2, minutes - 2, minutes - 2, 2].entries()) {
    const [before, startedAt] = [cpuSeconds(), performance.now()];
    assert(await history.queries(() => undefined).explain({ at: began + minute * 60_000 }, fleet.servers[0]?.service ?? ''));
    const took = `${((performance.now() - startedAt) / 1_000).toFixed(2)} s, ${(cpuSeconds() - before).toFixed(2)} s of CPU`;
    console.log(`explain --at, ${minute} minutes after a snapshot${index === 0 ? ', with the start of the thread' : ''}: ${took}`);
  }
  await history.close();
  await log.close();
}

const folder = process.env.BENCH_KEEP ?? (await mkdtemp(join(tmpdir(), 'opengslb-what-if-')));
try {
  const [packed, blocks] = [join(folder, 'packed'), join(folder, 'blocks')];
  const log = await openLevelLog({ directory: packed, node: 'bench', blockBytes: 0 });
  if (log.end.position === 0) {
    await writeEvents(log);
    await copyWithBlocks(log, blocks);
  }
  await log.close();
  console.log(`${minutes} minutes, ${log.end.position} events`);
  for (const [name, question] of Object.entries(questions)) await measure(name, question, blocks);
  await measureExplain(blocks, join(folder, 'snapshots'));
  console.log(`load average ${loadavg()[0]?.toFixed(1)}`);
} finally {
  if (process.env.BENCH_KEEP === undefined) await rm(folder, { recursive: true });
}
