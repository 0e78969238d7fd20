/**
 * Fifty concurrent stream consumers at two thousand events per second: readers get everything in order, slow consumers are disconnected
 * and can continue at the position in the reason, and memory and speed of the node are not affected.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { type TestContext, test } from 'node:test';
import WebSocket from 'ws';
import { apiLimits } from '../../src/api/http/limits.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { NewEvent } from '../../src/events/event.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, b, checked, oneDomain, unchecked, updated } from '../support/given.ts';
import { type Frame, isEvent, type RunningStream, runStream } from '../support/running-stream.ts';
import { until } from '../support/until.ts';

const eventsPerSecond = 2_000;
const seconds = 3;
const tickMs = 20;
const mebibyte = 1024 * 1024;

interface Reader {
  readonly socket: WebSocket;
  readonly positions: number[];
  readonly closed: Promise<{ readonly code: number; readonly reason: string }>;
}

/** Stores only positions, parsed from the start of each line, so that fifty consumers fit into memory. */
function read(port: number, query: string, address: string): Promise<Reader> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/api/v1/events/stream?${query}`, { localAddress: address });
  const positions: number[] = [];
  socket.on('message', (bytes: Buffer) => {
    const [, position] = /^\{"position":(\d+),/.exec(bytes.toString('latin1', 0, 40)) ?? [];
    if (position !== undefined) positions.push(Number(position));
  });
  const closed = new Promise<{ code: number; reason: string }>((resolve) =>
    socket.on('close', (code, reason) => resolve({ code, reason: String(reason) })),
  );
  return new Promise((resolve, reject) => socket.on('open', () => resolve({ socket, positions, closed })).on('error', reject));
}

const waiting = { withinMs: 30_000, pause: 10 };

const positionsOf = (frames: readonly Frame[]) => frames.filter(isEvent).map(({ position }) => position);
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);
const reached = (position: number) => (frames: readonly Frame[]) => positionsOf(frames).at(-1) === position;

async function observed({ engine, log }: RunningStream, ...facts: readonly NewEvent[]): Promise<void> {
  const expected = log.end.position + facts.length;
  for (const fact of facts) engine.observe(fact);
  await until('they are appended', () => log.end.position >= expected, waiting);
  await log.sync();
}

/** Many small events, and some large ones. */
async function load({ engine, log }: RunningStream): Promise<{ readonly small: number; readonly large: number }> {
  const large = updated(a, { host: 'x'.repeat(512 * 1024) });
  const small = checked(b, 'ok');
  const began = Date.now();
  const before = log.end.position;
  const counts = { small: 0, large: 0 };
  while (counts.small < eventsPerSecond * seconds) {
    const due = Math.min(eventsPerSecond * seconds, Math.floor(((Date.now() - began) / 1000) * eventsPerSecond));
    for (; counts.small < due; counts.small += 1) engine.observe(small);
    if (counts.large < (Date.now() - began) / 100) {
      engine.observe(large);
      counts.large += 1;
    }
    await new Promise((resolve) => setTimeout(resolve, tickMs));
  }
  await until('everything is appended', () => log.synced.position === before + counts.small + counts.large, waiting);
  return counts;
}

/** The log is on disk, because the test measures memory. */
async function onDisk(context: TestContext): Promise<RunningStream> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-stream-'));
  const log = await openLevelLog({ directory: folder, node: 'test' });
  const running = await runStream(context, { clock: systemClock(machine.time), configuration: oneDomain([a, b], {}, unchecked), log });
  context.after(() => rm(folder, { recursive: true }));
  return running;
}

test('fifty consumers, ten of which do not read', { timeout: 120_000 }, async (t) => {
  const running = await onDisk(t);
  const address = (number: number) => `127.0.0.${2 + (number % 5)}`;
  const first = running.log.synced.position + 1;
  const numbers = (count: number) => Array.from({ length: count }, (_, number) => number);
  const filtered = await Promise.all(numbers(36).map((number) => read(running.port, 'type=validation.recorded', address(number))));
  const whole = await Promise.all(numbers(4).map((number) => read(running.port, `from=${first}`, address(number))));
  const slow = await Promise.all(numbers(10).map((number) => read(running.port, `from=${first}`, address(number))));
  for (const { socket } of slow) socket.pause();

  const memory = () => {
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const memoryBefore = memory();
  let memoryMost = 0;
  const delay = monitorEventLoopDelay({ resolution: 5 });
  delay.enable();
  const watching = setInterval(() => {
    memoryMost = Math.max(memoryMost, memory() - memoryBefore);
  }, 50);
  const began = Date.now();
  const counts = await load(running);
  const tookMs = Date.now() - began;
  clearInterval(watching);
  delay.disable();
  t.diagnostic(`${counts.small + counts.large} events in ${tookMs} ms, event loop late by at most ${Math.round(delay.max / 1e6)} ms`);
  t.diagnostic(`memory grew by at most ${Math.round(memoryMost / mebibyte)} MiB, consumers included`);

  const last = running.log.synced.position;
  const everything = Array.from({ length: last - first + 1 }, (_, index) => first + index);
  for (const reader of whole) {
    await until('a fast consumer has everything', () => reader.positions.at(-1) === last, waiting);
    assert.deepEqual(reader.positions, everything);
  }
  for (const reader of filtered) {
    await until('a filtered consumer has its events', () => reader.positions.length >= counts.small, waiting);
    assert.equal(reader.positions.length, counts.small);
    assert(reader.positions.every((position, index) => index === 0 || position > (reader.positions[index - 1] as number)));
  }
  assert.equal(running.engine.dropped, 0, 'the node accepted every event');
  // Unread data of each slow consumer, the same amount on the consumer's side and for the log, and pending garbage.
  const allowed = 2 * slow.length * (apiLimits.streamUnsentBytesMax + mebibyte) + 64 * mebibyte;
  assert(memoryMost < allowed, `memory grew by ${memoryMost} of ${allowed} bytes`);

  for (const reader of slow) {
    reader.socket.resume();
    const { code, reason } = await reader.closed;
    assert.equal(code, 1013);
    assert.match(reason, /^\d+$/);
    assert.equal(reader.positions.at(-1), Number(reason) - 1, 'the reason is the position after the last received one');
    assert(Number(reason) <= last, 'it was disconnected during the load');
    const rest = await read(running.port, `from=${reason}`, '127.0.0.9');
    await until('the rest is there', () => rest.positions.at(-1) === last, waiting);
    assert.deepEqual([...reader.positions, ...rest.positions], everything, 'no gap and no duplicate');
    rest.socket.close();
    await rest.closed;
  }
  for (const { socket } of [...filtered, ...whole]) socket.close();
  await Promise.all([...filtered, ...whole].map(({ closed }) => closed));
});

test('slow readers get past events without buffering in memory', async (t) => {
  const running = await onDisk(t);
  const halfMebibyte = 'x'.repeat(512 * 1024);
  const batches = 60;
  for (const _ of range(1, batches)) await observed(running, updated(a, { host: halfMebibyte }));
  const first = running.log.synced.position + 1 - batches;
  // Far from the end, so that no consumer has caught up.
  await observed(running, ...range(1, 500).map(() => checked(a, 'ok')));
  const last = running.log.synced.position;
  const slow = await running.open(`from=${first}`);
  slow.socket.pause();
  const fast = await running.open(`from=${first}`);
  await fast.until(reached(last));
  const read = running.batchesRead() - batches;
  assert(read < 0.7 * batches, `${read} of ${batches} batches were read for one who reads nothing`);
  slow.socket.resume();
  assert.deepEqual(positionsOf(await slow.until(reached(last))), range(first, last));
  for (const consumer of [slow, fast]) await consumer.end();
});
