/**
 * Cost of the engine: events are validated, encoded, chained, written and projected until the last of them is
 * on stable storage. This is compared with LevelDB writing the same bytes in the same batches with as many syncs. Both run on
 * the same disk in turn, several times. The ratio is the median of the pairs. BENCH_ROUNDS is the number of rounds.
 * `npm run bench append commands` measures one case.
 *
 *     observations   batches of n, each written when the previous one is projected; synced every 50 ms, as in a node
 *     synced         the same batches with the log only, each synced before the next
 *     commands       in sequence, each synced before it is acknowledged
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { type CommandEnvelope, isRejection } from '../../src/commands/command.ts';
import { createEngine, type Listener } from '../../src/engine/engine.ts';
import { syncWithinMs } from '../../src/engine/group-commit.ts';
import { openLevelLog, openLevelStore } from '../../src/engine/log/level-log.ts';
import { keyOfPosition } from '../../src/engine/log/level-records.ts';
import type { NewEvent } from '../../src/events/event.ts';
import { configuration } from '../../src/events/settings/configuration.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';

const rounds = Number(process.env.BENCH_ROUNDS ?? 5);
const goal = 0.7;
const actor = { kind: 'human', name: 'bench' } as const;
const names = Array.from({ length: 20 }, (_, index) => `app${index}.example.com`);
/** Five per service. */
const servers = Array.from({ length: 100 }, (_, index) => ({
  service: names[index % names.length] as string,
  address: `10.0.0.${index + 1}`,
  port: 80,
}));
const whole = configuration.parse({ regions: [{ name: 'r', servers }], domains: names.map((name) => ({ name, regions: ['r'] })) });

const median = (values: readonly number[]) => [...values].sort((a, b) => a - b)[values.length >> 1] as number;

/** A check result of a healthy fleet. */
function result(index: number): NewEvent {
  const connectUs = 200 + (index % 100);
  const firstByteUs = 800 + (index % 400);
  const phases = { dnsUs: null, connectUs, tlsUs: null, firstByteUs, totalUs: connectUs + firstByteUs };
  return {
    type: 'validation.recorded',
    data: { ...(servers[index % servers.length] as (typeof servers)[number]), ok: true, status: 200, error: null, ...phases },
  };
}

/** Created in advance, because their creation is not measured. */
const results = Array.from({ length: 1_000 }, (_, index) => result(index));

function overrideOrder(index: number): CommandEnvelope {
  const target = servers[(index >> 1) % servers.length] as (typeof servers)[number];
  const said = { reason: 'benchmark', authority: 'human', force: false } as const;
  if (index % 2 === 1) return { command: { kind: 'clearOverride', ...target, ...said }, actor };
  return { command: { kind: 'setOverride', ...target, ...said, action: 'drain', expiresInMs: null }, actor };
}

/** A running engine on a new log with registered servers. */
async function openEngine(directory: string, onEvent: (position: number) => void) {
  const log = await openLevelLog({ directory, node: 'bench' });
  const listener: Listener = ({ cause }) => {
    if ('event' in cause) onEvent(cause.event.position);
  };
  const engine = createEngine(machine.time, { clock: systemClock(machine.time), random: Math.random, log }, [listener], (error) => {
    throw error;
  });
  engine.start();
  const execute = async (order: CommandEnvelope) => {
    const outcome = await engine.execute(order);
    if (isRejection(outcome)) throw new Error(`${outcome.error}: ${outcome.remedy}`);
  };
  await execute({ command: { kind: 'applyConfiguration', configuration: whole, force: true }, actor });
  for (const fact of results.slice(0, servers.length)) engine.observe(fact);
  // A command waits for earlier observations.
  await execute({ command: { kind: 'attestAnswers' }, actor });
  return { log, engine, execute };
}

/** Milliseconds for `batches` batches of `size` observations, and the position of the first one. */
async function observations(directory: string, size: number, batches: number): Promise<Timed> {
  let left = batches;
  let last = 0;
  let allFolded = () => {};
  // Observations that arrive while a batch is written form the next one.
  const { log, engine } = await openEngine(directory, (position) => {
    if (position !== last) return;
    if (left === 0) return allFolded();
    left -= 1;
    last += size;
    for (let index = 0; index < size; index += 1) engine.observe(results[index] as NewEvent);
  });
  const from = log.end.position + 2;
  last = from - 1;
  const done = new Promise<void>((resolve) => {
    allFolded = resolve;
  });
  const began = performance.now();
  engine.observe(results[0] as NewEvent);
  await done;
  await engine.stop();
  const ms = performance.now() - began;
  await log.close();
  return { ms, from };
}

async function synced(directory: string, size: number, batches: number): Promise<Timed> {
  const log = await openLevelLog({ directory, node: 'bench' });
  const facts = results.slice(0, size);
  const began = performance.now();
  for (let batch = 0; batch < batches; batch += 1) await log.append(facts, batch, { sync: true });
  const ms = performance.now() - began;
  await log.close();
  return { ms, from: 1 };
}

async function commands(directory: string, _size: number, count: number): Promise<Timed> {
  const { log, engine, execute } = await openEngine(directory, () => {});
  const from = log.end.position + 1;
  const began = performance.now();
  for (let index = 0; index < count; index += 1) await execute(overrideOrder(index));
  const ms = performance.now() - began;
  await engine.stop();
  await log.close();
  return { ms, from };
}

interface Timed {
  readonly ms: number;
  /** The first measured position. */
  readonly from: number;
}

const openDatabase = async (directory: string) => {
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'view' } as const;
  const database = new ClassicLevel<Buffer, Uint8Array>(directory, { ...encodings, writeBufferSize: 4 * 1024 * 1024 });
  await database.open();
  return database;
};

/** The same batches with as many syncs, each in a record of its own. */
async function bare(from: string, to: string, first: number, syncEveryMs: number): Promise<number> {
  const { store } = await openLevelStore({ directory: from, createIfMissing: false });
  const records: { readonly key: Buffer; readonly bytes: Uint8Array }[] = [];
  for await (const chunk of store.read(first))
    for (const batch of chunk) records.push({ key: keyOfPosition(batch.first), bytes: batch.bytes });
  await store.close();
  const target = await openDatabase(to);
  const began = performance.now();
  let syncedAt = began;
  for (const { key, bytes } of records) {
    const sync = performance.now() - syncedAt >= syncEveryMs;
    await target.batch().put(key, bytes).write({ sync });
    if (sync) syncedAt = performance.now();
  }
  await target.batch().put(Buffer.of(0xff), keyOfPosition(first)).write({ sync: true });
  const ms = performance.now() - began;
  await target.close();
  return ms;
}

const cases = [
  ...[1, 10, 100, 1_000].map((size) => ({ kind: 'observations', size, run: observations, syncEveryMs: syncWithinMs })),
  ...[1, 10, 100, 1_000].map((size) => ({ kind: 'synced', size, run: synced, syncEveryMs: 0 })),
  { kind: 'commands', size: 1, run: commands, syncEveryMs: 0 },
];

const folder = await mkdtemp(join(tmpdir(), 'opengslb-append-'));
console.log(`${rounds} pairs each, Node ${process.version}; events per second, medians`);
try {
  for (const { kind, size, run, syncEveryMs } of cases) {
    if (process.argv.length > 2 && !process.argv.includes(kind)) continue;
    const batches = syncEveryMs === 0 ? Math.min(1_000, 100_000 / size) : Math.min(20_000, 200_000 / size);
    const pairs: { readonly ours: number; readonly alone: number }[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const [ours, theirs] = [join(folder, `${kind}-${size}-${round}`), join(folder, `${kind}-${size}-${round}-bare`)];
      const { ms, from } = await run(ours, size, batches);
      pairs.push({ ours: ms, alone: await bare(ours, theirs, from, syncEveryMs) });
    }
    const perSecond = (ms: number) => Math.round((batches * size * 1_000) / ms).toLocaleString('en');
    const [ours, alone] = [median(pairs.map((pair) => pair.ours)), median(pairs.map((pair) => pair.alone))];
    const ratio = median(pairs.map((pair) => pair.alone / pair.ours));
    const words = `${kind} ${size === 1 && kind === 'commands' ? '' : `of ${size}`}`.padEnd(22);
    console.log(
      `${words} ${perSecond(ours).padStart(10)}   bare ${perSecond(alone).padStart(10)}   ratio ${ratio.toFixed(2)} (goal ${goal})`,
    );
  }
} finally {
  await rm(folder, { recursive: true, force: true });
}
