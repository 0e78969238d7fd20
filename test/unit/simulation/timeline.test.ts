import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShownAnswer } from '../../../src/projections/explain/timeline.ts';
import type { AnswerChange } from '../../../src/simulation/followed-answers.ts';
import { mergeTimeline } from '../../../src/simulation/timeline.ts';

const one: ShownAnswer = { A: { tier: 'healthy', addresses: [{ address: '192.0.2.1', share: 1 }] } };
const changed = (at: number, overwatch: string, to: ShownAnswer | null): AnswerChange => ({
  at,
  overwatch,
  service: 'app.example.com',
  from: to === null ? one : null,
  to,
  cause: 'check',
  isRestart: false,
});

function merged(...changes: readonly AnswerChange[]) {
  return mergeTimeline(changes).map((entry) =>
    'step' in entry ? entry.step : entry.overwatches.map(({ name, afterMs }) => [name, afterMs]),
  );
}

test('the same change of several overwatches within a few seconds is one entry', () => {
  assert.deepEqual(merged(changed(0, 'ow-1', one), changed(4_000, 'ow-2', one)), [
    [
      ['ow-1', 0],
      ['ow-2', 4_000],
    ],
  ]);
  assert.deepEqual(merged(changed(0, 'ow-1', one), changed(49_000, 'ow-2', one)), [[['ow-1', 0]], [['ow-2', 0]]]);
});

test('a change after another one of the same overwatch is a separate entry', () => {
  const changes = [changed(0, 'ow-2', one), changed(1_000, 'ow-1', null), changed(2_000, 'ow-1', one)];
  assert.deepEqual(merged(...changes), [[['ow-2', 0]], [['ow-1', 0]], [['ow-1', 0]]]);
});

test('the order of the addresses makes no other change', () => {
  const inOrder = (...hosts: readonly number[]): ShownAnswer => ({
    A: { tier: 'healthy', addresses: hosts.map((host) => ({ address: `192.0.2.${host}`, share: 0.5 })) },
  });
  assert.equal(merged(changed(0, 'ow-1', inOrder(1, 2)), changed(0, 'ow-2', inOrder(2, 1))).length, 1);
  assert.equal(merged(changed(0, 'ow-1', inOrder(1, 2)), changed(0, 'ow-2', inOrder(3, 1))).length, 2);
});
