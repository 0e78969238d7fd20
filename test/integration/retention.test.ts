/** Retention on a real disk: forty days of a node in a short time, and a flood of events. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { pino } from 'pino';
import { stringify } from 'yaml';
import { createEngine, type Engine } from '../../src/engine/engine.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import { createRetention, type DeletionReport, type RetentionLimits } from '../../src/engine/retention.ts';
import { createSnapshotKeeper } from '../../src/engine/snapshot-keeper.ts';
import { openSnapshotFolder } from '../../src/engine/snapshots.ts';
import type { NewEvent } from '../../src/events/event.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { type VirtualClock, virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { answersDigest } from '../../src/projections/answers/answer-text.ts';
import { digest } from '../../src/projections/digest.ts';
import { evolve } from '../../src/projections/evolve.ts';
import { initialState } from '../../src/projections/state.ts';
import { runProgram } from '../e2e/overwatch-process.ts';
import { a, app, applying, b, c, checked, configured, oneDomain, order, restated, settingOverride, times } from '../support/given.ts';
import { until } from '../support/until.ts';

const start = Date.UTC(2026, 9, 1);
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const configuration = oneDomain([a, b, { address: c, weight: 30 }], {
  routing_algorithm: 'weighted',
  slow_start: '1h',
  when_all_unhealthy: 'last_healthy',
});

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-retention-'));
  await mkdir(join(folder, 'log'));
});
afterEach(() => rm(folder, { recursive: true }));

const unexpected = (error: unknown) => assert.fail(String(error));
const openLog = () => openLevelLog({ directory: join(folder, 'log'), node: 'ow-1', writeBufferBytes: 64 * 1024 });

const eachTurn = { withinMs: 30_000, pause: 0 };

async function bytesOnDisk(): Promise<number> {
  const path = join(folder, 'log');
  // LevelDB deletes files at any time.
  const sizes = await Promise.all((await readdir(path)).map((name) => stat(join(path, name)).catch(() => ({ size: 0 }))));
  return sizes.reduce((sum, { size }) => sum + size, 0);
}

interface RunningNode {
  readonly log: EventLog;
  readonly clock: VirtualClock;
  readonly engine: Engine;
  readonly reports: DeletionReport[];
  observe(facts: readonly NewEvent[]): Promise<void>;
  stop(): Promise<void>;
}

async function runNode(limits: RetentionLimits): Promise<RunningNode> {
  const log = await openLog();
  const clock = virtualClock(start);
  const reports: DeletionReport[] = [];
  const snapshots = openSnapshotFolder(machine.files, join(folder, 'snapshots'), Buffer.alloc(32, 1), unexpected);
  const snapshotKeeper = createSnapshotKeeper({ folder: snapshots, log, from: 0, warn: unexpected, every: 3_000 });
  const keeper = createRetention({
    log,
    clock,
    engine: () => engine,
    limits: () => limits,
    intervalMs: hourMs,
    warn: unexpected,
    removeSnapshotsBefore: snapshots.removeBefore,
    onDeleted: (report) => reports.push(report),
  });
  const engine = createEngine(machine.time, { clock, random: () => 0, log }, [keeper.listener, snapshotKeeper.listener], unexpected);
  engine.start();
  keeper.start();
  await engine.execute(order(applying(configuration, { force: true })));
  return {
    log,
    clock,
    engine,
    reports,
    async observe(facts) {
      for (const fact of facts) engine.observe(fact);
      await until('everything is appended', () => engine.waiting.observations === 0, eachTurn);
    },
    async stop() {
      keeper.stop();
      await engine.stop();
      await snapshotKeeper.stop(engine.state);
      await log.close();
    },
  };
}

/** The state after a start without a snapshot, at the time of the other engine. */
async function fromLogAlone({ state }: Engine): Promise<{ readonly digest: string; readonly answers: string; readonly oldest: number }> {
  const log = await openLog();
  const again = createEngine(machine.time, { clock: virtualClock(state.at), random: () => 0, log }, [], unexpected);
  await again.fold(log);
  again.start();
  await again.stop();
  await log.close();
  return { digest: digest(again.state), answers: answersDigest(again.state), oldest: log.oldest.position };
}

describe('log retention', () => {
  it('keeps the last thirty days and their initial state, in limited disk space', async () => {
    const node = await runNode({ retentionMs: 30 * dayMs, bytesMax: 2 ** 40 });
    const { log, clock, engine, reports } = node;
    await engine.execute(order(settingOverride(b, 'drain', { expiresInMs: 39 * dayMs })));
    let afterRetention = 0;
    for (let hour = 1; hour <= 40 * 24; hour++) {
      await clock.moveTo(start + hour * hourMs);
      const result = hour % 7 === 0 ? 'failed' : 'ok';
      await node.observe([...times(40, checked(a, result)), ...times(20, checked(c, 'ok'))]);
      const checkpointBy = clock.now() - dayMs - hourMs;
      await until('a checkpoint a day', () => (engine.state.checkpoint?.at ?? start) >= checkpointBy, eachTurn);
      if (hour === 32 * 24) afterRetention = await bytesOnDisk();
    }
    const goesBefore = clock.now() - 30 * dayMs;
    await until('what is older goes', () => log.oldest.at > goesBefore - dayMs - 2 * hourMs, eachTurn);
    const told = () => reports.reduce((sum, { events }) => sum + events, 0);
    await until('all of it is gone, and told', () => told() === log.oldest.position - 1, eachTurn);
    assert.ok(log.oldest.at <= goesBefore, 'no newer events are deleted');
    // LevelDB deletes its files some time after the events in them.
    await until('the log needs no more disk space than before', async () => (await bytesOnDisk()) < 1.2 * afterRetention, eachTurn);
    for (const name of await readdir(join(folder, 'snapshots'))) assert.ok(Number.parseInt(name, 10) >= log.oldest.position, name);

    await assert.rejects(log.read({ from: 1 })[Symbol.asyncIterator]().next(), (error: Error) => {
      const begins = `position ${log.oldest.position}, ${new Date(log.oldest.at).toISOString()}`;
      assert.equal(error.message, `The log no longer contains position 1: it begins at ${begins}.`);
      return true;
    });
    await node.stop();
    const again = await fromLogAlone(engine);
    assert.deepEqual(again, { digest: digest(engine.state), answers: answersDigest(engine.state), oldest: log.oldest.position });
    const restored = await withLog((log) =>
      openSnapshotFolder(machine.files, join(folder, 'snapshots'), Buffer.alloc(32, 1), unexpected).restore(log),
    );
    assert.ok((restored?.position ?? 0) > log.oldest.position);
  });

  it('limits the log to its maximum size during a flood of events', async () => {
    const bytesMax = 2 ** 20;
    const node = await runNode({ retentionMs: 30 * dayMs, bytesMax });
    const { log, clock, engine, reports } = node;
    let most = 0;
    for (let wave = 1; wave <= 80; wave++) {
      await clock.moveTo(start + wave * 1_000);
      // The times are noise, because the log would compress a pattern.
      const noise = createHash('shake256', { outputLength: 40_000 }).update(String(wave)).digest();
      const facts = Array.from({ length: 5_000 }, (_, index) =>
        checked(a, 'ok', { connectUs: noise.readUInt32BE(8 * index), totalUs: noise.readUInt32BE(8 * index + 4) }),
      );
      await node.observe(facts);
      await until('there is room again', async () => (await log.size()) <= 1.5 * bytesMax, eachTurn);
      most = Math.max(most, await bytesOnDisk());
    }
    assert.ok(reports.length > 2, `events were deleted ${reports.length} times`);
    assert.ok(most < 3 * bytesMax, `${most} bytes at most`);
    await until('the newest checkpoint is held', () => (engine.state.checkpoint?.position ?? 0) >= log.oldest.position, eachTurn);
    await node.stop();
    assert.ok(log.oldest.position > engine.state.position / 2);
    const again = await fromLogAlone(engine);
    assert.deepEqual(again, { digest: digest(engine.state), answers: answersDigest(engine.state), oldest: log.oldest.position });
  });
});

it('an overwatch that was stopped for long deletes old events, logs this, appends a checkpoint, and still explains that time', async () => {
  const path = join(folder, 'config.yaml');
  const now = Date.now();
  const settings = {
    overwatch: { data_dir: folder, identity: { node_id: 'ow-1' }, validation: { enabled: false } },
    dns: { listen_address: '127.0.0.1:0' },
    regions: [{ name: 'eu', servers: [{ service: app, address: a }] }],
    domains: [{ name: app, regions: ['eu'] }],
    log: { retention: '72h' },
    api: { enabled: true, address: '127.0.0.1:0' },
  };
  await writeFile(path, stringify(settings), { mode: 0o600 });
  await withLog(async (log) => {
    for (const [index, days] of [10, 9, 5, 4].entries()) {
      const state = initialState();
      if (index > 0) for await (const { events } of log.read()) for (const event of events) evolve(state, event);
      const later = () => (index === 2 ? [restated(state)] : [checked(a, 'ok')]);
      const facts = index === 0 ? configured(oneDomain([a, b], {}, { log: { retention: '72h' } })) : later();
      await log.append(facts, now - days * dayMs, { sync: true });
    }
  });
  const lines: string[] = [];
  const logger = pino({ level: 'info' }, { write: (line: string) => void lines.push(line) });
  const { configuration } = readConfiguration(machine, { path, environment: {} });
  const overwatch = await startOverwatch({ path, configuration, version: '1.2.3', logger }, machineNodeHost);
  const told = () => lines.map((line) => JSON.parse(line)).find(({ oldest }) => oldest !== undefined);
  const [then, begins] = [new Date(now - 8 * dayMs).toISOString(), new Date(now - 5 * dayMs).toISOString()];
  const run = (...words: string[]) => runProgram(...words, '--api', `http://127.0.0.1:${overwatch.apiPort}`);
  const [explained, changes, status] = await until('it says what went', () => told() !== undefined, eachTurn)
    .then(() =>
      Promise.all([run('explain', app, '--at', then), run('events', 'changes', '--since', '9d1h', '--until', then), run('status')]),
    )
    .finally(() => overwatch.stop('the test is over'));
  const beginsText = `${begins.slice(0, 10)} ${begins.slice(11, 19)}`;
  assert.match(
    explained.stdout,
    new RegExp(`events before ${beginsText}\\S* are deleted; this explanation was stored at`),
    explained.stderr,
  );
  assert.match(explained.stdout, new RegExp(`${a}:80: healthy since`));
  assert.match(changes.stdout, new RegExp(`${app}: .*${a}`), changes.stderr);
  assert.match(changes.stderr, /only the changes of that time are stored/);
  assert.match(status.stdout, /opengslb [^,]+, log position \d+\n$/);
  assert.doesNotMatch(status.stderr, /events since/);
  const { events, oldest } = told();
  assert.deepEqual([events, oldest], [4, { position: 5, at: now - 5 * dayMs }]);
  await withLog(async (log) => {
    assert.deepEqual(log.oldest, oldest);
    const types: string[] = [];
    for await (const batch of log.read()) types.push(...batch.events.map(({ type }) => type));
    assert.equal(types.filter((type) => type === 'log.checkpoint').length, 2);
  });
});

async function withLog<T>(work: (log: EventLog) => Promise<T>): Promise<T> {
  const log = await openLog();
  try {
    return await work(log);
  } finally {
    await log.close();
  }
}
