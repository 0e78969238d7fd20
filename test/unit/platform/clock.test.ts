/** The system clock with real timers, and the virtual clock, which fires timers in order and only when it is moved. */
import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { type ClockStep, clockOffsetSeconds, detectStalls, systemClock, virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';

describe('system clock timers', () => {
  it('fire at their time or soon after, and not in the same turn', async () => {
    const clock = systemClock(machine.time);
    let fired = false;
    const at = clock.now() + 5;
    const waking = new Promise<void>((resolve) => {
      clock.schedule(at, () => {
        fired = true;
        resolve();
      });
    });
    assert.equal(fired, false);
    await waking;
    // Timers use the monotonic clock, which may be a millisecond ahead of the wall clock.
    assert.ok(clock.now() >= at - 1);
  });

  it('fire in the next turn for a time in the past', async () => {
    const clock = systemClock(machine.time);
    let fired = false;
    const waking = new Promise<void>((resolve) => {
      clock.schedule(clock.now() - 1_000, () => {
        fired = true;
        resolve();
      });
    });
    assert.equal(fired, false);
    await waking;
  });

  it('do not fire after they were cancelled', async () => {
    const clock = systemClock(machine.time);
    const fired: string[] = [];
    const cancel = clock.schedule(clock.now(), () => fired.push('cancelled'));
    const waking = new Promise<void>((resolve) => {
      clock.schedule(clock.now() + 2, resolve);
    });
    cancel();
    await waking;
    assert.deepEqual(fired, []);
  });

  it('may be longer than the maximum timeout, and can be cancelled', async () => {
    const clock = systemClock(machine.time);
    let fired = false;
    const cancel = clock.schedule(clock.now() + 2 ** 31 + 1_000, () => {
      fired = true;
    });
    await new Promise<void>((resolve) => {
      clock.schedule(clock.now() + 5, resolve);
    });
    cancel();
    assert.equal(fired, false, 'a timer above the maximum fires immediately');
  });

  it('never exceed the maximum timeout, after which Node fires immediately', () => {
    const timers = mock.method(globalThis, 'setTimeout');
    try {
      const clock = systemClock(machine.time);
      clock.schedule(clock.now() + 2 ** 32, () => {})();
      assert.equal(timers.mock.calls[0]?.arguments[1], 2 ** 31 - 1);
    } finally {
      timers.mock.restore();
    }
  });

  it('are split if they exceed the maximum timeout', () => {
    mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 1_000 });
    try {
      const fired: number[] = [];
      const clock = systemClock({ ...machine.time, monotonic: () => Date.now() });
      clock.schedule(1_000 + 2 ** 31 + 5_000, () => fired.push(clock.now()));
      mock.timers.tick(2 ** 31 - 1);
      mock.timers.tick(5_000);
      assert.deepEqual(fired, []);
      mock.timers.tick(1);
      assert.deepEqual(fired, [1_000 + 2 ** 31 + 5_000]);
    } finally {
      mock.timers.reset();
    }
  });

  /** A clock with two simulated sources. */
  function byHand(notBefore?: number) {
    const source = { wall: 1_000_000, monotonic: 77.5 };
    const steps: ClockStep[] = [];
    const clock = systemClock(
      { ...machine.time, wall: () => source.wall, monotonic: () => source.monotonic },
      {
        onStep: (step) => steps.push(step),
        ...(notBefore !== undefined && { notBefore }),
      },
    );
    return {
      clock,
      steps,
      /** Advances both sources by these durations. */
      pass(monotonic: number, wall = monotonic) {
        source.monotonic += monotonic;
        source.wall += wall;
        return clock.now() - 1_000_000;
      },
    };
  }

  it('follows a correct wall clock', () => {
    const { pass, steps } = byHand();
    assert.deepEqual([pass(0), pass(10), pass(3_600_000), pass(0.4)], [0, 10, 3_600_010, 3_600_010]);
    assert.deepEqual(steps, []);
  });

  it('approaches a wall clock that is slightly off by at most 10 ms a second', () => {
    const { pass, steps } = byHand();
    assert.deepEqual([pass(1_000, 1_025), pass(1_000), pass(1_000), pass(1_000)], [1_010, 2_020, 3_025, 4_025]);
    const slow = byHand();
    assert.deepEqual([slow.pass(1_000, 985), slow.pass(1_000), slow.pass(1_000)], [990, 1_985, 2_985]);
    assert.deepEqual([...steps, ...slow.steps], []);
  });

  it('continues unchanged when the wall clock is stepped, and reports it once', () => {
    for (const set of [3_600_000, -3_600_000]) {
      const { pass, steps } = byHand();
      pass(1_000);
      const sign = Math.sign(set);
      assert.deepEqual([pass(1_000, 1_000 + set), pass(1_000), pass(0)], [2_000 + 10 * sign, 3_000 + 20 * sign, 3_000 + 20 * sign]);
      assert.deepEqual(steps, [{ fromMs: 1_002_000, toMs: 1_002_000 + set }]);
      pass(1_000, 1_000 - set);
      assert.deepEqual(steps.length, 2, 'the correction is another step');
    }
  });

  it('begins at the latest known time if the wall clock is behind it, and reports it once', () => {
    for (const ahead of [3_600_000, 400 * 86_400_000]) {
      const { clock, pass, steps } = byHand(1_000_000 + ahead);
      assert.deepEqual([pass(0), pass(1_000), pass(10_000)], [ahead, ahead + 990, ahead + 10_890]);
      assert.deepEqual([clock.systemNow(), clockOffsetSeconds(clock)], [1_011_000, Math.round((ahead - 110) / 1_000)]);
      assert.deepEqual(steps, [{ fromMs: 1_000_000 + ahead, toMs: 1_000_000 }]);
    }
    assert.equal(byHand(999_000).pass(0), 0, 'a latest known time in the past');
  });

  it('never goes back, whatever the clocks do', () => {
    const { pass } = byHand();
    let before = 0;
    for (let index = 0; index < 500; index++) {
      const now = pass((index * 7) % 13, ((index * 7919) % 4_001) - 2_000);
      assert.ok(now >= before, `${now} after ${before}`);
      before = now;
    }
  });
});

describe('stall detector', () => {
  it('reports the duration of a stall, and reads the clock regularly', () => {
    mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
    try {
      let monotonic = 0;
      let looks = 0;
      const stalls: number[] = [];
      const clock = { ...virtualClock(0), now: () => ++looks };
      const watch = detectStalls({ ...machine.time, monotonic: () => monotonic }, clock, (forMs) => stalls.push(forMs));
      for (const passed of [500, 1_400, 500, 2_600]) {
        monotonic += passed;
        mock.timers.tick(500);
      }
      assert.deepEqual([stalls, looks], [[2_100], 4]);
      monotonic += 3_000;
      watch.check();
      watch.check();
      assert.deepEqual(stalls, [2_100, 2_500], 'reported immediately and once');
      watch.stop();
      monotonic += 10_000;
      mock.timers.tick(500);
      assert.equal(looks, 4);
    } finally {
      mock.timers.reset();
    }
  });
});

describe('virtual clock', () => {
  it('advances only when it is moved, and never goes back', async () => {
    const clock = virtualClock(100);
    assert.equal(clock.now(), 100);
    await clock.moveTo(150);
    await clock.moveTo(120);
    assert.equal(clock.now(), 150);
  });

  it('fires all timers on the way, each at its own time, earliest first', async () => {
    const clock = virtualClock(0);
    const fired: string[] = [];
    const note = (name: string) => () => void fired.push(`${name} at ${clock.now()}`);
    clock.schedule(20, note('second'));
    clock.schedule(10, note('first'));
    clock.schedule(20, note('third'));
    clock.schedule(31, note('later'));
    await clock.moveTo(30);
    assert.deepEqual(fired, ['first at 10', 'second at 20', 'third at 20']);
    assert.equal(clock.now(), 30);
    await clock.moveTo(31);
    assert.equal(fired.length, 4);
  });

  it('fires each timer once, including new ones, and no cancelled ones', async () => {
    const clock = virtualClock(0);
    const fired: number[] = [];
    const cancel = clock.schedule(15, () => fired.push(-1));
    clock.schedule(10, () => {
      fired.push(clock.now());
      cancel();
      clock.schedule(20, () => fired.push(clock.now()));
    });
    await clock.moveTo(100);
    await clock.moveTo(200);
    assert.deepEqual(fired, [10, 20]);
  });

  it('fires a timer for a past time at the next move, without going back', async () => {
    const clock = virtualClock(100);
    const fired: number[] = [];
    clock.schedule(50, () => fired.push(clock.now()));
    await clock.moveTo(100);
    assert.deepEqual(fired, [100]);
  });

  it('waits for the work of a timer before it continues', async () => {
    const clock = virtualClock(0);
    const seen: number[] = [];
    clock.schedule(10, () => void Promise.resolve().then(() => Promise.resolve().then(() => seen.push(clock.now()))));
    await clock.moveTo(100);
    assert.deepEqual(seen, [10]);
  });
});
