import assert from 'node:assert/strict';
import { test } from 'node:test';
import { intentChange } from '../../../../src/events/intent/intent.ts';

const accepts = (value: unknown) =>
  intentChange.safeParse({
    id: '0123456789ab',
    version: '000000000000001-0123456789ab',
    node: 'ow-1',
    at: 0,
    entries: [{ section: 'later', name: 'a', value }],
  }).success;
const nested = (levels: number) => JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`);

test('accepts any JSON as the value of an entry', () => {
  for (const value of [null, '', 0, false, { a: [1, { b: null }] }, nested(32)]) assert.ok(accepts(value), JSON.stringify(value));
});

test('rejects values that the log cannot store', () => {
  const values = [undefined, Number.NaN, { a: undefined }, [new Date(0)], JSON.parse('{"__proto__":1}'), nested(33), nested(100_000)];
  for (const [index, value] of values.entries()) assert.ok(!accepts(value), `value ${index}`);
});
