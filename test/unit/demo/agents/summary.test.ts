import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentSteps } from '../../../../src/demo/agents/scenario.ts';
import { summarizeScenarios } from '../../../../src/demo/agents/summary.ts';
import type { ClientEntry, HttpRequest } from '../../../../src/demo/client-log.ts';
import { loopbackMachines } from '../../../../src/demo/machines.ts';
import type { StepOutcome } from '../../../../src/demo/run-steps.ts';
import { answer, failed, served } from '../entries.ts';

const steps = agentSteps(loopbackMachines);
const [one, two, three] = loopbackMachines.webs.map(({ address }) => address) as [string, string, string];

/** Each step takes a second: warm-up from 0, die from 1,000, return, drain from 3,000, direct, stop, end. */
const outcomes: readonly StepOutcome[] = steps.map(({ name, action, answer: wanted }, index) => ({
  name,
  action,
  answer: wanted,
  ok: true,
  missing: null,
  startedAt: index * 1_000,
  endedAt: index * 1_000 + 999,
}));
const slow = (startedAt: number, at: number, address: string): HttpRequest => ({ ...failed(at, address), startedAt });

const reactiveEntries: readonly ClientEntry[] = [
  answer(10, [one, two, three]),
  served(500, one),
  failed(990, two),
  failed(1_100, two),
  answer(1_200, [one, three], 'witness'),
  failed(1_500, two),
  answer(1_700, [three, one]),
  served(1_800, three),
];
const proactiveEntries: readonly ClientEntry[] = [
  served(3_010, three),
  answer(3_040, [one, two], 'witness'),
  answer(3_900, [one, two]),
  served(5_000, one),
];

test('summarizes each scenario from the client log', () => {
  const { ok, reactive, proactive, requests, seen } = summarizeScenarios([...reactiveEntries, ...proactiveEntries], steps, outcomes);
  assert.deepEqual(reactive, {
    action: 'kill web2 (SIGKILL)',
    requests: 3,
    failedRequests: 2,
    toDnsMs: 200,
    toClientMs: 700,
    toLastFailedRequestMs: 500,
  });
  assert.deepEqual(proactive, {
    action: 'drain web3 on its host',
    requests: 2,
    failedRequests: 0,
    toDnsMs: 40,
    toClientMs: 900,
    toLastFailedRequestMs: null,
  });
  assert.equal(ok, true);
  assert.equal(requests.failed, 3);
  assert.deepEqual(seen, [
    [one, two, three],
    [one, three],
    [one, two],
  ]);
});

test('counts a request for the scenario in which it started', () => {
  const late = slow(2_900, 3_800, two);
  const { reactive, proactive, ok } = summarizeScenarios([...reactiveEntries, ...proactiveEntries, late], steps, outcomes);
  assert.deepEqual([reactive?.failedRequests, proactive?.failedRequests, ok], [3, 0, true]);
});

for (const { when, startedAt } of [
  { when: 'while the server is drained', startedAt: 3_500 },
  { when: 'once it is stopped', startedAt: 5_200 },
  { when: 'after the last step', startedAt: 7_500 },
]) {
  test(`is not ok with a failed request ${when}`, () => {
    const entries = [...reactiveEntries, ...proactiveEntries, slow(startedAt, startedAt + 5, three)];
    const { ok, proactive } = summarizeScenarios(entries, steps, outcomes);
    assert.deepEqual([ok, proactive?.failedRequests], [false, 1]);
  });
}

test('counts a failed DNS query as a failed request', () => {
  const entries = [...reactiveEntries, ...proactiveEntries, { ...failed(5_300, null), address: null }];
  assert.equal(summarizeScenarios(entries, steps, outcomes).ok, false);
});

test('is not ok if a step failed or did not run', () => {
  const entries = [...reactiveEntries, ...proactiveEntries];
  const missed = outcomes.map((outcome) => (outcome.name === 'return' ? { ...outcome, ok: false, missing: 'nothing' } : outcome));
  assert.equal(summarizeScenarios(entries, steps, missed).ok, false);
  const { ok, proactive } = summarizeScenarios(entries, steps, outcomes.slice(0, 3));
  assert.deepEqual([ok, proactive], [false, null]);
  assert.equal(summarizeScenarios(entries, steps, outcomes.slice(0, 5)).ok, false);
});
