import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StepOutcome } from '../../../src/demo/run-steps.ts';
import { readReplay, summarizeDemo } from '../../../src/demo/summary.ts';
import { answer, failed, one, served, three, two } from './entries.ts';

const kill: StepOutcome = {
  name: 'kill',
  action: 'kill web2',
  answer: [one, three],
  startedAt: 1_000,
  endedAt: 4_000,
  ok: true,
  missing: null,
};
const entries = [
  answer(500, [one, two, three]),
  served(600, two),
  failed(900, two),
  answer(1_500, [one, two, three]),
  failed(1_600, two),
  served(1_700, one),
  answer(1_800, [one, three], 'witness'),
  failed(2_900, two),
  answer(3_500, [three, one]),
  served(3_600, three),
  served(3_700, two, true),
  { kind: 'no-answer', by: 'client', queriedAt: 3_700, at: 3_800, error: 'none' } as const,
  failed(4_100, two),
];
const answered = [[one], [one, two, three], [one, three]];

test('summarizes each step from the client log', () => {
  const summary = summarizeDemo(entries, [kill], { events: 9, answered });
  assert.deepEqual(summary.steps, [
    {
      name: 'kill',
      action: 'kill web2',
      ok: true,
      missing: null,
      tookMs: 3_000,
      toAnswerMs: 2_500,
      toLastFailedRequestMs: 1_900,
      failedRequests: 2,
    },
  ]);
  assert.deepEqual(summary.requests, { total: 7, failed: 4, byServer: { web1: 1, web2: 1, web3: 1 } });
  assert.deepEqual(summary.dns, { answers: 3, failed: 1 });
  assert.deepEqual(summary.seen, [
    [one, two, three],
    [one, three],
  ]);
  assert.equal(summary.ok, true);
});

test('is not ok after a failed step', () => {
  const missed = { ...kill, ok: false, missing: 'timeout' };
  assert.equal(summarizeDemo(entries, [missed], { events: 9, answered }).ok, false);
});

for (const { what, sets, agrees } of [
  { what: 'contains all observed answers', sets: answered, agrees: true },
  {
    what: 'has another order',
    sets: [
      [one, three],
      [one, two, three],
    ],
    agrees: false,
  },
  { what: 'misses an answer', sets: [[one, two, three]], agrees: false },
]) {
  test(`${agrees ? 'accepts' : 'rejects'} a replay that ${what}`, () => {
    const summary = summarizeDemo(entries, [kill], { events: 9, answered: sets });
    assert.equal(summary.replay?.agrees, agrees);
    assert.equal(summary.ok, agrees);
  });
}

test('is not ok without a replay', () => assert.equal(summarizeDemo(entries, [kill], null).ok, false));

test('reads the answers from the JSON output of replay', () => {
  const shown = (...addresses: readonly string[]) => ({
    A: { tier: 'healthy', addresses: addresses.map((address) => ({ address, share: 1 })) },
  });
  const timeline = [
    { service: 'app.demo.local', to: shown(two, one) },
    { service: 'app.demo.local', to: shown(one, two) },
    { service: 'other.demo.local', to: shown(three) },
    { service: 'app.demo.local', to: null },
  ];
  assert.deepEqual(readReplay(JSON.stringify({ events: 4, timeline })), { events: 4, answered: [[one, two], []] });
});
