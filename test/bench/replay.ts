/**
 * Speed of replaying the log of an overwatch with many agents, from its directory and from an NDJSON export. Prints medians of several
 * rounds:
 *
 * - Commands of the built program, from their start to their exit. Ratios compare them with a program that only reads the lines of the
 *   export and passes them to `JSON.parse`.
 * - Where the time goes. A stage is the difference in CPU time of two runs in one thread: one that ends before it, and one that ends after it.
 * - The time from a check result to the changed answer.
 *
 * BENCH_EVENTS: number of events; BENCH_AGENTS: number of agents; BENCH_ROUNDS.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { machineIo } from '../../src/cli/machine-io.ts';
import { createEngine } from '../../src/engine/engine.ts';
import { codec } from '../../src/engine/log/batch-codec.ts';
import { verifiedLinks } from '../../src/engine/log/blocks/verified-links.ts';
import { openLevelLog, openLevelStore, writeLevelLog } from '../../src/engine/log/level-log.ts';
import { type LogEnd, noHash } from '../../src/engine/log/log.ts';
import { ndjsonSource } from '../../src/engine/log/ndjson-source.ts';
import { replay } from '../../src/engine/replay.ts';
import { snapshotEvery } from '../../src/engine/snapshot-keeper.ts';
import { openSnapshotFolder } from '../../src/engine/snapshots.ts';
import { eventToLine } from '../../src/events/ndjson.ts';
import { newestMoment } from '../../src/history/moments/moment.ts';
import { stateAt } from '../../src/history/past-state.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { digest } from '../../src/projections/digest.ts';
import { evolve } from '../../src/projections/evolve.ts';
import { initialState } from '../../src/projections/state.ts';
import { a, app, b, checked, configurationOf, configured } from '../support/given.ts';
import { type MeasuredProcess, measureProcess } from './load/measure-process.ts';
import { recordedFleet } from './load/recorded-fleet.ts';

const events = Number(process.env.BENCH_EVENTS ?? 1_000_000);
const agents = Number(process.env.BENCH_AGENTS ?? 1_000);
const rounds = Number(process.env.BENCH_ROUNDS ?? 3);
/** The cost of a stage for each event does not depend on their number. */
const stageEventsMax = 500_000;

const median = (values: readonly number[]) => [...values].sort((a, b) => a - b)[values.length >> 1] as number;
const quantile = (sorted: number[], q: number) => sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] as number;
const cpuUs = () => {
  const { user, system } = process.cpuUsage();
  return user + system;
};

interface Recording {
  readonly directory: string;
  readonly file: string;
  readonly written: number;
}

/** Writes the data directory of the overwatch, with its snapshots, and an export. */
async function record(folder: string, count: number): Promise<Recording> {
  const [directory, file] = [join(folder, 'log'), join(folder, 'events.ndjson')];
  const key = randomBytes(32);
  await mkdir(join(folder, 'secrets'), { recursive: true, mode: 0o700 });
  await writeFile(join(folder, 'secrets', 'redaction.key'), key, { mode: 0o600 });
  const snapshots = openSnapshotFolder(machine.files, join(folder, 'snapshots'), key, console.error);
  const state = initialState();
  const log = await writeLevelLog(directory, 'bench');
  const ndjson = createWriteStream(file);
  let end: LogEnd = { position: 0, at: 0, hash: noHash };
  for (const { at, events: newEvents } of recordedFleet(agents)) {
    const first = end.position + 1;
    const { bytes, batch } = codec.encodeNew({ previousHash: end.hash, at, events: newEvents }, first, 'bench');
    end = { position: batch.last, at, hash: batch.hash };
    await log.write({ first, bytes }, end);
    if (!ndjson.write(`${batch.events.map(eventToLine).join('\n')}\n`)) await once(ndjson, 'drain');
    for (const event of batch.events) evolve(state, event);
    if (end.position % snapshotEvery < batch.events.length) await snapshots.write(state, 'bench', end);
    if (end.position >= count) break;
  }
  ndjson.end();
  await finished(ndjson);
  await log.close();
  return { directory, file, written: end.position };
}

const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const parseLines = `(async () => {
  let rest = '';
  for await (const chunk of require('node:fs').createReadStream(process.argv[1], 'utf8')) {
    const lines = (rest + chunk).split('\\n');
    rest = lines.pop();
    for (const line of lines) JSON.parse(line);
  }
})()`;

async function printCommands({ directory, file, written }: Recording): Promise<void> {
  const all = [];
  for (let round = 1; round <= rounds; round += 1) {
    console.error(`round ${round} of ${rounds}`);
    const measured = {
      'replay DIR': await measureProcess([program, 'replay', directory]),
      'JSON.parse': await measureProcess(['--eval', parseLines, file]),
      'replay NDJSON': await measureProcess([program, 'replay', file]),
      'what-if DIR': await measureProcess([program, 'replay', directory, '--set', 'failure_threshold=5']),
      // With a round number of events, no position is farther from the snapshot before it.
      'state --at': await measureProcess([program, 'state', '--log', directory, '--at', String(written - 1)]),
    };
    assert.equal(timelineOf(measured['replay DIR']), timelineOf(measured['replay NDJSON']));
    all.push(measured);
  }
  console.log(`${''.padEnd(16)}${['seconds', 'events/s', 'MiB', 'first output'].map((title) => column(title, 14)).join('')}`);
  for (const name of ['JSON.parse', 'replay DIR', 'replay NDJSON', 'what-if DIR', 'state --at'] as const) {
    const runs = all.map((round) => round[name]);
    const ms = median(runs.map((run) => run.ms));
    const cells = [
      (ms / 1_000).toFixed(1),
      name === 'state --at' ? '-' : `${Math.round(written / ms)}k`,
      Math.round(median(runs.map((run) => run.memoryMiB))),
      name === 'JSON.parse' ? '-' : `${(median(runs.map((run) => run.firstOutputMs)) / 1_000).toFixed(1)} s`,
    ];
    console.log(`${name.padEnd(16)}${cells.map((cell) => column(cell, 14)).join('')}`);
  }
  for (const [title, dividend, divisor] of [
    ['speed of a directory relative to JSON.parse (goal 0.8)', 'JSON.parse', 'replay DIR'],
    ['speed of NDJSON relative to JSON.parse (goal 0.5)', 'JSON.parse', 'replay NDJSON'],
    ['time of a what-if relative to a replay (goal at most 2.2)', 'what-if DIR', 'replay DIR'],
  ] as const) {
    const ratios = all.map((round) => round[dividend].ms / round[divisor].ms);
    console.log(`${title}: ${median(ratios).toFixed(2)}; rounds: ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}`);
  }
}

/** The first line names the source. */
const timelineOf = ({ output }: MeasuredProcess) => output.slice(output.indexOf('\n'));

/** Each includes the work of those before it. Those that return a text must return the same one. */
type Run = () => Promise<string | undefined>;

async function drain(source: AsyncIterable<unknown>): Promise<undefined> {
  for await (const _ of source);
}

function ofFile(file: string): Readonly<Record<string, Run>> {
  const source = () => ndjsonSource(machineIo, file, { skipBad: false });
  return {
    'read and decode': () => drain(source().readEvents()),
    fold: async () => digest(await stateAt(source(), newestMoment)),
    publish: async () => (await replay(source())).digest,
  };
}

function ofDirectory(directory: string): Readonly<Record<string, Run>> {
  const withLog = async <T>(work: (log: Awaited<ReturnType<typeof openLevelLog>>) => Promise<T>) => {
    const log = await openLevelLog({ directory, createIfMissing: false });
    return work(log).finally(() => log.close());
  };
  return {
    'read and verify': async () => {
      const { store, end, start } = await openLevelStore({ directory, createIfMissing: false });
      return drain(verifiedLinks(store.read(1), 1, end, start)).finally(() => store.close());
    },
    decode: () => withLog((log) => drain(log.readEvents())),
    fold: () => withLog(async (log) => digest(await stateAt(log, newestMoment))),
    publish: () => withLog(async (log) => (await replay(log)).digest),
  };
}

/** All runs of a round follow each other, so that a busy moment of the machine affects them alike. */
async function printStages(title: string, runs: Readonly<Record<string, Run>>, count: number): Promise<void> {
  const all = new Map<string, number[]>(Object.keys(runs).map((name) => [name, []]));
  const digests = new Set<string>();
  for (let round = 0; round < rounds; round += 1) {
    for (const [name, run] of Object.entries(runs)) {
      const cpuBefore = cpuUs();
      const result = await run();
      all.get(name)?.push(cpuUs() - cpuBefore);
      if (result !== undefined) digests.add(result);
    }
  }
  assert.equal(digests.size, 1, 'a state differs from that of the replay');
  console.log(title);
  let before = 0;
  for (const [stage, found] of all) {
    console.log(`  ${stage.padEnd(18)}${column(((median(found) - before) / count).toFixed(2), 7)} us CPU per event`);
    before = median(found);
  }
}

const column = (text: string | number, width: number) => String(text).padStart(width);

/** From `observe` to the listener that receives the changed answer, with a real log. */
async function timeToAnswer(folder: string): Promise<number[]> {
  const log = await openLevelLog({ directory: join(folder, 'live'), node: 'bench' });
  let began = 0;
  const latencies: number[] = [];
  let seen = () => {};
  const engine = createEngine(
    machine.time,
    { clock: systemClock(machine.time), random: Math.random, log },
    [
      ({ services: changed }) => {
        if (changed.length === 0 || began === 0) return;
        latencies.push((performance.now() - began) * 1000);
        seen();
      },
    ],
    (error) => {
      throw error;
    },
  );
  engine.start();
  const thresholds = { failure_threshold: 1, success_threshold: 1 };
  const servers = [a, b].map((address) => ({ service: app, address }));
  const regions = [{ name: 'r', servers, health_check: thresholds }];
  for (const event of configured(configurationOf({ regions, domains: [{ name: app, regions: ['r'] }] }))) engine.observe(event);
  // A command waits for earlier observations.
  await engine.execute({ command: { kind: 'attestAnswers' }, actor: { kind: 'system', name: 'bench' } });
  for (let flip = 0; flip < 3_000; flip += 1) {
    const arrived = new Promise<void>((resolve) => {
      seen = resolve;
    });
    began = performance.now();
    engine.observe(checked(a, flip % 2 === 0 ? 'ok' : 'failed'));
    await arrived;
  }
  await engine.stop();
  await log.close();
  return latencies.slice(500).sort((a, b) => a - b);
}

const folder = await mkdtemp(join(tmpdir(), 'opengslb-bench-'));
try {
  console.log(`${events.toLocaleString('en')} events of ${agents.toLocaleString('en')} agents, ${rounds} rounds, Node ${process.version}`);
  await printCommands(await record(join(folder, 'all'), events));
  const { directory, file, written } = await record(join(folder, 'sample'), Math.min(events, stageEventsMax));
  await printStages('stages of a directory', ofDirectory(directory), written);
  await printStages('stages of NDJSON', ofFile(file), written);
  const latencies = await timeToAnswer(folder);
  console.log(`result to answer: median ${quantile(latencies, 0.5).toFixed(0)} us, p99 ${quantile(latencies, 0.99).toFixed(0)} us`);
} finally {
  await rm(folder, { recursive: true, force: true });
}
