import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { createAppendSignal } from '../../../../../src/engine/log/chained/append-signal.ts';

test('one notification wakes all waiting readers', async () => {
  const appendSignal = createAppendSignal();
  const { signal } = new AbortController();
  const waiting = [appendSignal.wait(signal), appendSignal.wait(signal)];
  appendSignal.notify();
  await Promise.all(waiting);
  assert.equal(getEventListeners(signal, 'abort').length, 0);
});

test('ignores a notification before the wait', async () => {
  const appendSignal = createAppendSignal();
  const controller = new AbortController();
  appendSignal.notify();
  let isNotified = false;
  const waitEnded = appendSignal.wait(controller.signal).then(() => {
    isNotified = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(isNotified, false);
  controller.abort();
  await waitEnded;
});

test('an aborted reader stops waiting', async () => {
  const appendSignal = createAppendSignal();
  const controller = new AbortController();
  const waiting = appendSignal.wait(controller.signal);
  controller.abort();
  await waiting;
  await appendSignal.wait(controller.signal);
});
