/** Times as the dashboard shows them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spanText } from '../../../../src/dashboard/parts/time-text.ts';

test('a period names both days if they differ', () => {
  const textUntil = (end: string) => spanText(Date.parse('2026-11-18T18:13:53Z'), Date.parse(end));
  assert.equal(textUntil('2026-11-18T18:13:59Z'), '18:13:53 to 18:13:59');
  assert.equal(textUntil('2026-12-08T18:13:59Z'), '18 Nov 18:13:53 to 8 Dec 18:13:59');
});
