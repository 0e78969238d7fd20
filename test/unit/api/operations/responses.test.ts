/** A node encodes each response with its schema. A transform has no inverse, so the response would fail as soon as it has such a field. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { z } from 'zod';
import type { Operation } from '../../../../src/api/operations/operation.ts';
import { serviceName } from '../../../../src/base/values/scalars.ts';

const folder = 'src/api/operations';
const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
const modules = await Promise.all(files.map((file) => import(pathToFileURL(join(folder, file)).href)));
const operations = modules.flatMap(Object.values).filter((value): value is Operation => value?.responses !== undefined);

/** The places of the transforms in a schema, whatever kinds of schemas contain them. */
function transformsIn(schema: unknown, place: string, above: readonly unknown[] = []): readonly string[] {
  if (!(schema instanceof z.ZodType) || above.includes(schema)) return [];
  if (schema instanceof z.ZodTransform) return [place];
  const { shape = {}, ...parts } = Object(schema.def);
  const unnamed = schema instanceof z.ZodLazy ? [schema.unwrap()] : Object.values(parts).flat();
  return [
    ...Object.entries(shape).flatMap(([name, field]) => transformsIn(field, `${place}.${name}`, [...above, schema])),
    ...unnamed.flatMap((part) => transformsIn(part, place, [...above, schema])),
  ];
}

test('finds a transform at any depth', () => {
  const schema = z.union([z.null(), z.object({ names: z.record(z.string(), z.array(serviceName)).optional() })]);
  assert.deepEqual(transformsIn(schema, ''), ['.names']);
});

test('no response has a transform', () => {
  assert(operations.length > 150, `only ${operations.length}`);
  const places = operations.flatMap(({ method, path, responses, preview }) =>
    Object.entries({ ...responses, preview }).flatMap(([status, schema]) => transformsIn(schema, `${method} ${path} ${status}`)),
  );
  assert.deepEqual(places, []);
});
