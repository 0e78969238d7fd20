/** Health checks while this process is blocked, with real sockets and timers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../support/until.ts';
import { closedPort, target, tcpServer } from './check-servers.ts';
import { run } from './run-check.ts';

/** Blocks this thread. */
const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test('a timeout reports whether the process stalled', async (context) => {
  const silent = await tcpServer(context, () => {});
  const timeOut = async (blockedMs: number) => {
    const check = run(target({ type: 'http', port: silent.port, timeoutMs: 500 }));
    setTimeout(() => block(blockedMs), 100);
    const { ok, isStalled = false } = await check;
    assert.equal(ok, false);
    return isStalled;
  };
  for (const blockedMs of [250, 1_500]) assert.equal(await timeOut(blockedMs), true, `blocked for ${blockedMs} ms`);
  // On a busy machine this process may really stall.
  await until('a timeout without a stall', async () => !(await timeOut(0)));
});

test('another failure reports whether the process stalled', async () => {
  const check = run(target({ type: 'tcp', port: await closedPort(), timeoutMs: 500 }));
  block(250);
  assert.equal((await check).isStalled, true);
});
