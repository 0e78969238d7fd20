/** Every setting explains a wrong value in our words, not in those of the schema library. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { messageFor } from '../../../../../src/base/values/schema-message.ts';
import { configuration } from '../../../../../src/events/settings/configuration.ts';
import { issuesOf } from '../../../../../src/inputs/configuration/schema-problems.ts';
import { scenario } from '../../../../../src/simulation/scenario.ts';

/** Every schema that a user's value can meet by itself: not the forms of a union, whose message is that of the union. */
function* settingsOf(schema: z.core.$ZodType, path: string, isForm = false): Iterable<readonly [string, z.core.$ZodType]> {
  // Any JSON: the map around it validates it.
  if (schema instanceof z.ZodLazy) return;
  if (!isForm) yield [path, schema];
  if (schema instanceof z.ZodObject) for (const [key, inner] of Object.entries(schema.shape)) yield* settingsOf(inner, `${path}.${key}`);
  else if (schema instanceof z.ZodUnion) for (const form of schema.options) yield* settingsOf(form, path, true);
  else if (schema instanceof z.ZodArray) yield* settingsOf(schema.element, `${path}[]`);
  else if (schema instanceof z.ZodRecord) yield* settingsOf(schema.valueType, `${path}.*`);
  else if ('innerType' in schema._zod.def) yield* settingsOf(schema._zod.def.innerType as z.core.$ZodType, path, true);
}

const middlewares = [{ retry: { attempts: 'x', y: 1 } }, { forwardAuth: { address: 'x' } }, { ipAllowList: { sourceRange: ['x'] } }];
const scalars = ['', '?', 'a b', '9'.repeat(70_000), 0, -1, 1.5, 1e30, Number.NaN, Number.POSITIVE_INFINITY, true, null];
const wrong = [...scalars, [], [1], ['?', '?'], {}, { '? ?': 1 }, { type: '?' }, ...middlewares];
const ofLibrary = /Invalid|Too (?:big|small)|Unrecognized|received|regex|in the form|no allowed form|not valid here|undefined|\/\^/;

for (const [name, root] of Object.entries({ configuration, scenario })) {
  test(`explains every wrong value of a ${name}`, () => {
    const settings = [...settingsOf(root, name)];
    assert.ok(settings.length > 30);
    const unclear = settings.flatMap(([path, schema]) =>
      wrong.flatMap((value) => {
        const { error } = z.safeParse(schema, value, { error: messageFor });
        return (error === undefined ? [] : issuesOf(error))
          .filter(({ message }) => ofLibrary.test(message))
          .map(({ message }) => `${path}: ${message}`);
      }),
    );
    assert.deepEqual([...new Set(unclear)], []);
  });
}
