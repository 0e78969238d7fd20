/** Work in slices: other work of the event loop runs between them, and errors and results arrive. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { machine } from '../../../src/platform/host/machine.ts';
import { runInSlices, startInSlices, urgentSlicer } from '../../../src/platform/run-in-slices.ts';

describe('work in slices', () => {
  it('continues in later turns of the event loop until it is cancelled', async () => {
    let count = 0;
    let isOver = false;
    function* steps(): Generator<undefined, void> {
      for (; !isOver; count += 1) yield;
    }
    const nextTurn = () => new Promise((resolve) => setImmediate(resolve));
    const cancel = startInSlices(machine.time, steps(), () => {});
    const first = count;
    await nextTurn();
    const second = count;
    cancel();
    await nextTurn();
    await nextTurn();
    isOver = true;
    assert.ok(second > first, `${first} steps, then ${second}`);
    assert.equal(count, second);
  });

  it('gives urgent work eight times as long as all other work took, from 5 to 50 ms', () => {
    let now = 0;
    const slicer = urgentSlicer({ ...machine.time, working: () => now });
    const lengths = [900, 0, 2, 900].map((otherMs) => {
      const start = (now += otherMs);
      slicer((until) => (now = until));
      return now - start;
    });
    assert.deepEqual(lengths, [5, 5, 16, 50]);
  });

  it('resolves with the result, or rejects with the error, of any slice', async () => {
    function* steps(count: number, fails: boolean): Generator<undefined, number> {
      for (let step = 0; step < count; step += 1) yield;
      if (fails) throw new Error(`failed after ${count}`);
      return count;
    }
    for (const count of [0, 100_000]) {
      assert.equal(await runInSlices(machine.time, steps(count, false)), count);
      await assert.rejects(runInSlices(machine.time, steps(count, true)), { message: `failed after ${count}` });
    }
  });
});
