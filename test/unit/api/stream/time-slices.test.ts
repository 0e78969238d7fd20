/** Time slices of streams that read older events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTimeSlices } from '../../../../src/api/stream/time-slices.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

test('runs one slice per turn of the event loop, however many streams are reading', async () => {
  const timeSlices = createTimeSlices(machine.time, 1);
  let looks = 0;
  let working = true;
  const outside = () => {
    looks += 1;
    if (working) setImmediate(outside);
  };
  let slices = 0;
  const work = async () => {
    const turns = timeSlices.join();
    await turns.pause();
    for (let piece = 0; piece < 20; piece += 1) {
      const until = performance.now() + 1.1;
      while (performance.now() < until);
      const rest = turns.pause();
      assert(rest !== undefined, 'the time slice did not end');
      slices += 1;
      await rest;
    }
  };
  const all = Promise.all([work(), work(), work(), work()]);
  const before = slices;
  setImmediate(outside);
  await all;
  working = false;
  assert.equal(slices, 80);
  assert(looks >= slices - before, `${looks} looks in ${slices} slices`);
});

test('continues without a pause within its time slice', async () => {
  const turns = createTimeSlices(machine.time, 1_000).join();
  await turns.pause();
  assert.equal(turns.pause(), undefined);
});

test('pauses after a step that outlasts both its slice and the pause', async () => {
  const turns = createTimeSlices(machine.time, 1).join();
  await turns.pause();
  const until = performance.now() + 3;
  while (performance.now() < until);
  const rest = turns.pause();
  assert.notEqual(rest, undefined);
  await rest;
});
