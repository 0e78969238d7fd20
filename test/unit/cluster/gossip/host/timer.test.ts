import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createTimer } from '../../../../../src/cluster/gossip/host/timer.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';

function make() {
  const clock = virtualClock(0);
  const fired: number[] = [];
  const received = { count: 0, eachTurn: 0 };
  const timer = createTimer(
    clock,
    () => {
      received.count += received.eachTurn;
      return received.count;
    },
    () => fired.push(clock.now()),
  );
  return { clock, fired, received, timer };
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await nextTurn();
}

describe('timer', () => {
  it('fires once at the earliest time', async () => {
    const { clock, fired, timer } = make();
    for (const at of [100, 50, 70]) timer.set(at);
    await clock.moveTo(49);
    await turns(5);
    assert.deepEqual(fired, []);
    await clock.moveTo(50);
    await turns(5);
    assert.deepEqual(fired, [50]);
    await clock.moveTo(200);
    await turns(5);
    assert.equal(fired.length, 1);
  });

  it('does not fire at Infinity or after stop', async () => {
    const { clock, fired, timer } = make();
    timer.set(Infinity);
    timer.set(50);
    await clock.moveTo(50);
    timer.stop();
    timer.set(60);
    await clock.moveTo(100);
    await turns(5);
    assert.deepEqual(fired, []);
  });

  it('waits for pending input for at most 256 event loop turns', async () => {
    const { clock, fired, received, timer } = make();
    received.eachTurn = 1;
    timer.set(10);
    await clock.moveTo(10);
    await turns(100);
    assert.deepEqual(fired, [], 'input in each turn');
    received.eachTurn = 0;
    await turns(3);
    assert.equal(fired.length, 1);

    received.eachTurn = 1;
    timer.set(20);
    await clock.moveTo(20);
    await turns(270);
    assert.equal(fired.length, 2, 'fires despite continuous input');
  });
});
