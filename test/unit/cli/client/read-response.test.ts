import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { emptyIfOmitted, exact } from '../../../../src/base/values/response-marks.ts';
import { readResponse } from '../../../../src/cli/client/read-response.ts';

const schema = z.strictObject({
  state: z.enum(['up', 'down']),
  kind: exact(z.enum(['region', 'agent'])),
  items: z.array(z.strictObject({ port: z.int().max(10), tags: z.array(z.string()).optional(), note: z.string().nullable() })),
  counts: z.record(z.string(), z.int()).optional(),
  entry: z.discriminatedUnion('kind', [z.strictObject({ kind: z.literal('answer'), text: z.string() })]).optional(),
  value: z.union([z.string(), z.boolean()]).optional(),
});
const valid = { state: 'up', kind: 'agent', items: [] };

for (const [name, change] of [
  ['an unknown field', { more: { a: 1 } }],
  ['an unknown value of an enumeration', { state: 'sideways' }],
  ['a number beyond its limit', { items: [{ port: 11, tags: ['a'], note: null }] }],
  ['an unknown variant', { entry: { kind: 'restart' } }],
  ['any option of a union', { value: true }],
] as const) {
  test(`passes on ${name}`, () => {
    assert.deepEqual(readResponse(schema, structuredClone({ ...valid, ...change })), { ...valid, ...change });
  });
}

for (const [path, change] of [
  ['state', { state: undefined }],
  ['kind', { kind: 'newer' }],
  ['items', { items: {} }],
  ['items.0.port', { items: [{ port: '1' }] }],
  ['items.0.note', { items: [{ port: 1, note: 5 }] }],
  ['counts.a', { counts: { a: null } }],
  ['entry.text', { entry: { kind: 'answer' } }],
  ['value', { value: 1 }],
] as const) {
  test(`rejects a wrong ${path}`, () => {
    assert.throws(() => readResponse(schema, { ...valid, ...change }), { path: path.split('.') });
  });
}

test('reads an omitted list as an empty one if it is marked so', () => {
  const lists = z.strictObject({ marked: emptyIfOmitted(z.array(z.int()).optional()), other: z.array(z.int()).optional() });
  assert.deepEqual(readResponse(lists, {}), { marked: [] });
});
