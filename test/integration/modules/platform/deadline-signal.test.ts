import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { deadlineSignal, linkedAbort } from '../../../../src/platform/deadline-signal.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { until } from '../../../support/until.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

test('a deadline expires after a garbage collection', async () => {
  let hasExpired = false;
  deadlineSignal(machine.time, 200, new AbortController().signal).addEventListener('abort', () => (hasExpired = true));
  await setImmediate();
  collect();
  await until('it expires', () => hasExpired, { withinMs: 10_000 });
});

test('a deadline aborts with the other signal', () => {
  const controller = new AbortController();
  const deadline = deadlineSignal(machine.time, 60_000, controller.signal);
  controller.abort('stopped');
  assert.equal(deadline.reason, 'stopped');
});

test('a deadline is aborted from the start if the other signal is', () => {
  assert.equal(deadlineSignal(machine.time, 60_000, AbortSignal.abort('stopped')).reason, 'stopped');
});

test('an expired deadline leaves nothing in memory, although it has a listener', async () => {
  const { signal } = new AbortController();
  const deadline = new WeakRef(deadlineSignal(machine.time, 1, signal));
  deadline.deref()?.addEventListener('abort', () => {});
  await until('it expires', () => deadline.deref()?.aborted !== false);
  await setImmediate();
  collect();
  assert.equal(deadline.deref(), undefined);
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
});

test('a linked controller aborts with the reason of any of its signals', () => {
  const second = new AbortController();
  const { signal } = linkedAbort(new AbortController().signal, undefined, second.signal);
  assert.equal(signal.aborted, false);
  second.abort('closed');
  assert.equal(signal.reason, 'closed');
  assert.equal(linkedAbort(second.signal).signal.reason, 'closed');
});

test('a linked controller leaves nothing in its signals after the release', () => {
  const signals = [new AbortController().signal, new AbortController().signal];
  linkedAbort(...signals).release();
  assert.deepEqual(
    signals.flatMap((signal) => getEventListeners(signal, 'abort')),
    [],
  );
});
