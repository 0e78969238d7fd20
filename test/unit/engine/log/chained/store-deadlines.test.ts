import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withDeadlines } from '../../../../../src/engine/log/chained/store-deadlines.ts';

/** Each call of the store hangs until `thaw`. */
function open({ isStarted = true } = {}) {
  const [calls, results, timers, waiting] = [[], [], [], []];
  const hang = (name: string) => () => {
    calls.push(name);
    return new Promise((resolve) => waiting.push(resolve));
  };
  const store = withDeadlines({ write: hang('write'), size: hang('size'), recover: hang('recover') });
  const start = () => store.startDeadlines({ setTimeout: (tick) => ({ unref: () => timers.push(tick) }) }, () => calls.push('late read'));
  if (isStarted) start();
  return {
    start,
    calls,
    results,
    begin: (name: string, ...args) =>
      void store[name](...args).then(
        () => results.push(`${name} done`),
        ({ code }) => results.push(`${name} ${code}`),
      ),
    async ticks(count: number) {
      for (let tick = 0; tick < count; tick++) await nextTurn().then(timers.shift());
      await nextTurn();
    },
    async thaw() {
      for (const resolve of waiting.splice(0)) resolve();
      await nextTurn();
    },
  };
}

test('rejects a write after three seconds of ticks, and recovers only when that write has ended', async () => {
  const { calls, results, begin, ticks, thaw } = open();
  begin('write');
  await ticks(12);
  assert.deepEqual(results, []);
  await ticks(1);
  assert.deepEqual(results, ['write log-unavailable']);
  begin('recover');
  await ticks(20);
  assert.deepEqual(calls, ['write']);
  await thaw();
  await ticks(20);
  await thaw();
  assert.deepEqual(results, ['write log-unavailable', 'recover done']);
});

test('gives a deadline to a write that has begun during the start of the node', async () => {
  const { results, begin, start, ticks } = open({ isStarted: false });
  begin('write');
  start();
  await ticks(13);
  assert.deepEqual(results, ['write log-unavailable']);
});

test('rejects a late read while a recovery hangs', async () => {
  const { results, begin, ticks } = open();
  begin('recover');
  begin('size');
  await ticks(14);
  assert.deepEqual(results, ['size log-unavailable']);
});

test('rejects a late read only while a write hangs, and then begins no other read', async () => {
  const { calls, results, begin, ticks } = open();
  begin('size');
  await ticks(40);
  assert.deepEqual(results, []);
  begin('write');
  await ticks(13);
  begin('size');
  await ticks(0);
  assert.deepEqual(results, ['size log-unavailable', 'write log-unavailable', 'size log-unavailable']);
  assert.deepEqual(calls, ['size', 'late read', 'write']);
});
