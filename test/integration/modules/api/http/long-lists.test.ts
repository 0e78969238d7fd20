import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fastify } from 'fastify';
import { serializerCompiler, validatorCompiler } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { encodeLongLists, type Rows } from '../../../../../src/api/http/long-lists.ts';
import type { Api } from '../../../../../src/api/http/server.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const row = z.strictObject({ name: z.string(), size: z.int().optional() });
const list = z.strictObject({ first: z.string(), rows: z.array(row), absent: z.string().optional(), last: z.int() });
const rowsOf = (count: number) => Array.from({ length: count }, (_, index) => ({ name: `"n${index}"`, size: index }));
const textOf = (rows: readonly object[]) => JSON.stringify({ first: 'a', rows, last: 1 });

function serving(rows: () => unknown, schema: z.ZodType = list): () => Promise<{ statusCode: number; body: string }> {
  const api = fastify().setValidatorCompiler(validatorCompiler).setSerializerCompiler(serializerCompiler);
  encodeLongLists(machine.time, api as unknown as Api);
  api.get('/', { schema: { response: { 200: schema } } }, async () => ({ last: 1, absent: undefined, rows: rows(), first: 'a' }));
  return () => api.inject('/');
}

/** Takes a millisecond, so that a slice ends. */
const work = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);

for (const count of [0, 1, 32, 33, 499, 500, 1_024]) {
  test(`encodes ${count} rows as if at once, from an array and from a generator with empty steps`, async () => {
    function* generated(): Rows<object> {
      for (const each of rowsOf(count)) yield* [each, undefined];
      yield* Array(100).fill(undefined);
    }
    for (const rows of [() => rowsOf(count), generated]) assert.equal((await serving(rows)()).body, textOf(rowsOf(count)));
  });
}

test('finds the response among those of an operation with a dry run', async () => {
  const schema = z.union([z.strictObject({ rows: z.array(z.string()) }), list]);
  assert.equal((await serving(() => rowsOf(600), schema)()).body, textOf(rowsOf(600)));
});

test('fails on an invalid row, and serves the next request', async () => {
  const responses = [[...rowsOf(600), { name: 7 }], rowsOf(600)];
  const get = serving(() => responses.shift());
  assert.deepEqual([(await get()).statusCode, (await get()).statusCode], [500, 200]);
});

test('lets the event loop turn within a list, and computes one list at a time', async () => {
  const seen: string[] = [];
  function* rows(): Rows<object> {
    seen.push('begin');
    setImmediate(() => seen.push('turn'));
    for (const each of rowsOf(70)) yield work() && each;
    seen.push('end');
  }
  const get = serving(rows);
  await Promise.all([get(), get()]);
  assert.deepEqual(seen, ['begin', 'turn', 'end', 'begin', 'turn', 'end']);
});
