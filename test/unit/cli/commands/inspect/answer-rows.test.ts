/** How `events changes` shortens changed answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerRows } from '../../../../../src/cli/commands/inspect/answer-rows.ts';

const answer = (lasts: number[], tier = 'healthy') => ({
  A: { tier, addresses: lasts.map((last) => ({ address: `10.0.0.${last}`, share: 1 })) },
});
const range = (count: number) => Array.from({ length: count }, (_, index) => index + 1);
const rowsOf = (answers) => [...answerRows(answers, (text) => text).values()];

function changed(service: string, before: number[], after: number[], { seconds = 0, ok = false, tier = 'healthy' } = {}) {
  const cause = { kind: 'validation.recorded', position: 1, text: ok ? 'passed' : 'failed', check: { ok, region: 'eu' } };
  return { at: new Date(1_000 * seconds).toISOString(), service, before: answer(before), after: answer(after, tier), cause };
}

test('joins the names with the same change within a minute', () => {
  const answers = [
    ...range(50).map((each) => changed(`n${each}`, [1], [2], { seconds: each })),
    changed('late', [1], [2], { seconds: 62 }),
  ];
  assert.deepEqual(rowsOf(answers), ['n1, n2, n3, n4, n5, 45 more: 10.0.0.1 -> 10.0.0.2  failed', 'late: 10.0.0.1 -> 10.0.0.2  failed']);
});

test('keeps the order of the changes of each name', () => {
  const rows = rowsOf([changed('a', [1], [2]), changed('b', [1], [2]), changed('a', [2], [1], { ok: true }), changed('a', [1], [2])]);
  assert.deepEqual(rows, ['a, b: 10.0.0.1 -> 10.0.0.2  failed', 'a: 10.0.0.2 -> 10.0.0.1  passed', 'a: 10.0.0.1 -> 10.0.0.2  failed']);
});

test('counts the changes after ten different ones, with their outages, unless all are of one name', () => {
  const answers = [...range(11).map((each) => changed(`n${each}`, [each], [99])), changed('out', [1], [1], { tier: 'unhealthy' })];
  assert.deepEqual(rowsOf(answers).slice(10), [
    'n11, out: 2 further changes, 1 without a healthy server; --name shows those of one name  failed',
  ]);
  assert.equal(rowsOf(answers.map((each) => ({ ...each, service: 'a' }))).length, 12);
});

test('shows only the difference of long lists, unless clients get a fallback', () => {
  assert.deepEqual(rowsOf([changed('a', range(12), [...range(10), 20])]), [
    'a: 12 -> 11 servers: 10.0.0.11, 10.0.0.12 left; 10.0.0.20 joined  failed',
  ]);
  assert.match(rowsOf([changed('a', range(12), [1], { tier: 'unhealthy' })])[0], /10\.0\.0\.12 -> 10\.0\.0\.1 \(unhealthy\)/);
});
