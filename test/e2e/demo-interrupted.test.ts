/** An interrupted demo leaves no process and no folder. The demo of agents stands for all demos on loopback, which share their environment. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNothingLeft, linuxOnly, processesOf, startDemo, untilNoneIsLeft } from './running-demo.ts';

test('stops the agent demo in order on Ctrl-C', linuxOnly, async () => {
  const demo = startDemo('agents');
  await demo.until(/step die/);
  assert.ok(processesOf(demo.temporary).size >= 7, 'the processes are found');
  demo.child.kill('SIGINT');
  assert.deepEqual(await demo.ended, [1, null]);
  assert.match(demo.errors(), /demo interrupted/);
  assertNothingLeft(demo.temporary);
});

test('leaves no process of the agent demo after SIGKILL', linuxOnly, async () => {
  const demo = startDemo('agents');
  await demo.until(/step die/);
  const children = processesOf(demo.temporary).size - 1;
  assert.ok(children >= 6, `${children} children`);
  demo.child.kill('SIGKILL');
  await demo.ended;
  await untilNoneIsLeft(demo.temporary);
});

test('stops the latency demo in order on Ctrl-C', linuxOnly, async (context) => {
  const demo = startDemo('latency');
  const [, missing] = await demo.until(/Starting|(This machine lacks .*)/);
  if (missing !== undefined) return context.skip(missing);
  await demo.until(/ s {2}clients in/);
  assert.ok(processesOf(demo.temporary).size > 10, 'the processes are found');
  demo.child.kill('SIGINT');
  assert.deepEqual(await demo.ended, [1, null]);
  assert.match(demo.errors(), /demo interrupted/);
  assertNothingLeft(demo.temporary);
});

test('leaves no process of the latency demo after SIGKILL', linuxOnly, async (context) => {
  const demo = startDemo('latency');
  const [, missing] = await demo.until(/Starting|(This machine lacks .*)/);
  if (missing !== undefined) return context.skip(missing);
  await demo.until(/ s {2}clients in/);
  demo.child.kill('SIGKILL');
  await demo.ended;
  await untilNoneIsLeft(demo.temporary);
});
