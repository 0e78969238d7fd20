import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { deadlineSignal } from '../../../src/platform/deadline-signal.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { until } from '../../support/until.ts';

test('a deadline expires after a garbage collection', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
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
