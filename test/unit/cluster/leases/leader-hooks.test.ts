/** Which command runs after which decision, with commands that the test ends. */
import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { createLeaderHooks, type LeaderHooks } from '../../../../src/cluster/leases/leader-hooks.ts';
import { type VirtualClock, virtualClock } from '../../../../src/platform/clock.ts';
import type { Outcome } from '../../../../src/platform/run-command.ts';

const turn = () => new Promise((resolve) => setImmediate(resolve));

describe('leader hooks', () => {
  let clock: VirtualClock;
  let hooks: LeaderHooks;
  let started: string[];
  let running: ((outcome: Outcome) => void) | undefined;
  beforeEach(() => {
    clock = virtualClock(1_000_000);
    started = [];
    running = undefined;
    hooks = createLeaderHooks({
      onGained: ['start'],
      onLost: ['stop'],
      clock,
      logger: { info() {}, error() {} },
      run([name]) {
        assert.equal(running, undefined, 'commands overlap');
        started.push(name!);
        return new Promise((resolve) => {
          running = resolve;
        });
      },
    });
  });

  /** Ends the running command. */
  async function end(problem?: string): Promise<void> {
    const resolve = running!;
    running = undefined;
    resolve({ problem, output: '' });
    await turn();
  }
  async function decide(...roles: Parameters<LeaderHooks['decide']>): Promise<void> {
    for (const role of roles) hooks.decide(role);
    await turn();
  }

  test('run once for each role, and for the first decision too', async () => {
    for (const role of ['standby', 'standby', 'leader', 'leader', 'standby'] as const) {
      await decide(role);
      if (running !== undefined) await end();
    }
    assert.deepEqual(started, ['stop', 'start', 'stop']);
  });

  test('wait for the running command, and skip decisions that were overtaken', async () => {
    await decide('leader');
    await decide('standby');
    await decide('leader');
    await end();
    assert.deepEqual(started, ['start', 'start'], 'the second term has a command of its own');
    await decide('standby');
    await decide('leader');
    await decide('standby');
    await end();
    assert.deepEqual(started, ['start', 'start', 'stop']);
    await end();
    assert.deepEqual(started, ['start', 'start', 'stop']);
  });

  test('run again for a new term, because another host was the leader meanwhile', async () => {
    await decide('leader');
    await end();
    hooks.decide('standby');
    hooks.decide('leader');
    await turn();
    assert.deepEqual(started, ['start', 'start']);
  });

  test('repeat a failed command, and report the problem after three attempts for ten minutes', async () => {
    await decide('leader');
    const problems = [];
    for (const delayMs of [1_000, 2_000, 60_000]) {
      await end('ended with code 1');
      problems.push(hooks.problem());
      await clock.moveTo(clock.now() + delayMs - 1);
      assert.equal(running, undefined);
      await clock.moveTo(clock.now() + 1);
      assert(running);
    }
    assert.deepEqual(problems, [undefined, undefined, 'on_gained failed: ended with code 1']);
    await decide('standby');
    await end('ended with code 1');
    await clock.moveTo(clock.now() + 600_000 - 1);
    assert(hooks.problem());
    await clock.moveTo(clock.now() + 1);
    assert.equal(hooks.problem(), undefined);
  });

  test('have no problem after a success', async () => {
    await decide('leader');
    for (const delayMs of [1_000, 2_000, 60_000]) {
      await end('ended with code 1');
      await clock.moveTo(clock.now() + delayMs);
    }
    await end();
    assert.equal(hooks.problem(), undefined);
  });

  test('undo a start that failed', async () => {
    await decide('leader');
    await end('ended with code 1');
    await decide('standby');
    assert.deepEqual(started, ['start', 'stop']);
  });

  test('end the work of a leader when the node stops, after the running command', async () => {
    await decide('leader');
    let isStopped = false;
    const stopped = hooks.stop().then(() => {
      isStopped = true;
    });
    hooks.decide('leader');
    await end();
    assert.deepEqual([started, isStopped], [['start', 'stop'], false]);
    await end();
    await stopped;
  });

  test('end a stop although the command fails', async () => {
    await decide('leader');
    await end();
    const stopped = hooks.stop();
    await turn();
    for (const delayMs of [1_000, 2_000, 0]) {
      await end('ended with code 1');
      await clock.moveTo(clock.now() + delayMs);
    }
    await stopped;
    assert.deepEqual(started, ['start', 'stop', 'stop', 'stop']);
  });

  test('leave a host alone if the node stops before any decision', async () => {
    await hooks.stop();
    assert.deepEqual(started, []);
  });
});
