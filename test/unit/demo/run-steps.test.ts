import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ChildEnd } from '../../../src/demo/child.ts';
import { createClientLog } from '../../../src/demo/client-log.ts';
import type { DemoEnvironment } from '../../../src/demo/environment.ts';
import { runDemoSteps, type StepOutcome } from '../../../src/demo/run-steps.ts';
import type { Step } from '../../../src/demo/scenario.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { answer, one, two } from './entries.ts';

const start = 1_700_000_000_000;

/** Lets pending callbacks run. */
const turn = () => new Promise((resolve) => setImmediate(resolve));

/** An environment with only a client log and an overwatch that can end. */
function emptyEnvironment() {
  const clock = virtualClock(start);
  const log = createClientLog();
  let end: ChildEnd | undefined;
  let endOverwatch = (_how: ChildEnd) => {};
  const overwatchEnded = new Promise<ChildEnd>((resolve) => {
    endOverwatch = (how) => resolve((end = how));
  });
  const environment = {
    log,
    overwatchEnded,
    get overwatchEnd() {
      return end;
    },
  } as DemoEnvironment;
  const controller = new AbortController();
  const calls: string[] = [];
  const run = {
    environment,
    clock,
    signal: controller.signal,
    onBegin: ({ name }: Step) => calls.push(`${name} began`),
    onEnd: ({ name, ok }: StepOutcome) => calls.push(`${name} ${ok ? 'completed' : 'failed'}`),
  };
  return { clock, log, run, calls, abort: () => controller.abort(), endOverwatch: (how: ChildEnd) => endOverwatch(how) };
}

function stepUntil(address: string, run: Step['run'] = async () => {}): Step {
  return {
    name: `until ${address}`,
    action: 'do something',
    expected: `an answer with ${address}`,
    answer: [address],
    run,
    isObserved: (entries) => entries.some((entry) => entry.kind === 'answer' && entry.addresses.includes(address)),
  };
}

test('starts a step after the client observed the previous one', async () => {
  const { clock, log, run, calls } = emptyEnvironment();
  const acts: number[] = [];
  const act = async () => void acts.push(clock.now() - start);
  const running = runDemoSteps([stepUntil(one, act), stepUntil(two, act)], run);
  await turn();
  await clock.moveTo(start + 700);
  log.add(answer(clock.now(), [one]));
  await turn();
  await clock.moveTo(start + 900);
  log.add(answer(clock.now(), [two]));
  const outcomes = await running;
  assert.deepEqual(acts, [0, 700]);
  assert.deepEqual(
    outcomes.map(({ ok, missing, startedAt, endedAt }) => [ok, missing, startedAt - start, endedAt - start]),
    [
      [true, null, 0, 700],
      [true, null, 700, 900],
    ],
  );
  assert.deepEqual(calls, [`until ${one} began`, `until ${one} completed`, `until ${two} began`, `until ${two} completed`]);
});

test('ignores entries from before the action', async () => {
  const { clock, log, run } = emptyEnvironment();
  log.add(answer(start - 1, [one]));
  const running = runDemoSteps([stepUntil(one)], run);
  await turn();
  await clock.moveTo(start + 20_000);
  assert.equal((await running)[0]?.ok, false);
});

test('fails after 20 s and skips the remaining steps', async () => {
  const { clock, run, calls } = emptyEnvironment();
  let settled = false;
  const running = runDemoSteps([stepUntil(one), stepUntil(two)], run).finally(() => (settled = true));
  await turn();
  await clock.moveTo(start + 19_999);
  assert.equal(settled, false);
  await clock.moveTo(start + 20_000);
  const outcomes = await running;
  assert.equal(outcomes.length, 1);
  assert.equal(outcomes[0]?.missing, `expected an answer with ${one}: not observed within 20 s`);
  assert.deepEqual(calls, [`until ${one} began`, `until ${one} failed`]);
});

test('fails immediately when the overwatch ends', async () => {
  const { run, endOverwatch } = emptyEnvironment();
  const running = runDemoSteps([stepUntil(one)], run);
  await turn();
  endOverwatch({ code: null, signal: 'SIGKILL' });
  assert.match((await running)[0]?.missing ?? '', /: the overwatch ended with SIGKILL$/);
});

test('stops immediately at the signal', async () => {
  const { run, abort } = emptyEnvironment();
  const running = runDemoSteps([stepUntil(one)], run);
  await turn();
  abort();
  await assert.rejects(running, { code: 'interrupted' });
});
