import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientEntry } from '../../../src/demo/client-log.ts';
import { failures, type Step, warmUp } from '../../../src/demo/scenario.ts';
import { answer, failed, one, served, servedInTurn, three, two } from './entries.ts';

const step = (name: string): Step => failures.find((candidate) => candidate.name === name) as Step;
const successful = servedInTurn(200, 40, [one, three]);

const cases: readonly { readonly what: string; readonly entries: readonly ClientEntry[]; readonly seen: boolean }[] = [
  { what: 'the new answer and forty successful requests', entries: [answer(100, [three, one]), ...successful], seen: true },
  { what: 'no answer yet', entries: successful, seen: false },
  { what: 'an answer that still contains the server', entries: [answer(100, [one, two, three]), ...successful], seen: false },
  { what: 'an answer with too few servers', entries: [answer(100, [one]), ...successful], seen: false },
  { what: 'an answer that only the witness received', entries: [answer(100, [one, three], 'witness'), ...successful], seen: false },
  {
    what: 'a newer answer that contains the server again',
    entries: [answer(100, [one, three]), answer(150, [one, two, three]), ...successful],
    seen: false,
  },
  { what: 'one request too few', entries: [answer(100, [one, three]), ...successful.slice(1)], seen: false },
  { what: 'a failure among the last forty', entries: [answer(100, [one, three]), ...successful, failed(300, two)], seen: false },
  { what: 'a failure before the last forty', entries: [answer(100, [one, three]), failed(150, two), ...successful], seen: true },
  { what: 'a response of the removed server', entries: [answer(100, [one, three]), ...successful.slice(1), served(300, two)], seen: false },
  { what: 'no response of a remaining server', entries: [answer(100, [one, three]), ...servedInTurn(200, 40, [one])], seen: false },
  {
    what: 'direct requests',
    entries: [answer(100, [one, three]), ...successful.slice(1), served(300, one, true)],
    seen: false,
  },
];

for (const { what, entries, seen } of cases) {
  test(`${seen ? 'completes' : 'does not complete'} the kill step with ${what}`, () =>
    assert.equal(step('kill').isObserved(entries), seen));
}

test('completes the direct step with a direct response of web3', () => {
  assert.equal(step('direct').isObserved([served(1, three, true)]), true);
  assert.equal(step('direct').isObserved([served(1, three)]), false);
  assert.equal(step('direct').isObserved([{ ...failed(1, three), direct: true }]), false);
});

test('defines the expected DNS answer of each step', () => {
  const answers = [warmUp, ...failures].map(({ name, answer: addresses }) => [name, addresses]);
  assert.deepEqual(answers, [
    ['warm-up', [one, two, three]],
    ['kill', [one, three]],
    ['return', [one, two, three]],
    ['override', [one, two]],
    ['direct', null],
    ['clear', [one, two, three]],
  ]);
});
