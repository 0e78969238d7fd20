import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ago, columns } from '../../../../src/cli/terminal/table.ts';

for (const [ms, words] of [
  [0, 'now'],
  [999, 'now'],
  [1_000, '1 s ago'],
  [59_999, '59 s ago'],
  [60_000, '1 min ago'],
  [3_599_999, '59 min ago'],
  [3_600_000, '1 h ago'],
  [86_399_999, '23 h ago'],
  [86_400_000, '1 d ago'],
  [40 * 86_400_000, '40 d ago'],
] as const) {
  test(`formats an age of ${ms} ms as ${words}`, () => assert.equal(ago(ms), words));
}

for (const [what, cell, padding] of [
  ['plain text', 'ab', 5],
  ['a colour', '\u001b[32mab\u001b[39m', 5],
  ['an accent', 'ae\u0301', 5],
  ['wide characters', '東京', 3],
  ['an emoji', '👍🏽', 5],
  ['joined emoji', '👩\u200d💻', 5],
  ['vowel signs', 'ที่', 6],
] as const) {
  test(`aligns the column after ${what}`, () => {
    assert.equal(columns(['first', 'second'], [[cell, 'x']]), `first  second\n${cell}${' '.repeat(padding)}x`);
  });
}

test('continues a cell of several lines in its column, and ends no line with a space', () => {
  assert.equal(columns(['a', 'b', 'c'], [['1', 'two\nlines', '3']]), 'a  b      c\n1  two    3\n   lines');
});

test('formats more rows than a function takes arguments', () => {
  const rows = Array.from({ length: 200_000 }, (_, index) => [String(index), 'x']);
  assert.ok(columns(['n', 'x'], rows).endsWith('\n199999  x'));
});
