/** Characters that PostgreSQL rejects in JSON. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storableJson } from '../../../../src/outputs/exporters/json-text.ts';

const cases: readonly (readonly [text: string, stored: string])[] = [
  ['plain \u00e9 \u{1f600} text', 'plain \u00e9 \u{1f600} text'],
  ['a\u0000b', 'a\ufffdb'],
  ['\u0000\u0000', '\ufffd\ufffd'],
  ['\ud800', '\ufffd'],
  ['\udfffx', '\ufffdx'],
  // A backslash before the letters, not an escape.
  ['\\u0000', '\\u0000'],
  ['\\\u0000', '\\\ufffd'],
  ['\u0001', '\u0001'],
];

for (const [text, stored] of cases) {
  test(`${JSON.stringify(text)} is stored as ${JSON.stringify(stored)}`, () => {
    assert.equal(JSON.parse(storableJson(JSON.stringify({ text }))).text, stored);
  });
}
