import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { parseInSteps } from '../../../src/base/parse-in-steps.ts';
import { runSteps } from '../../../src/base/steps.ts';

const list = z.array(z.strictObject({ name: z.string().toLowerCase(), port: z.int().default(80) }));
const region = z.strictObject({ servers: list.default([]), weight: z.int().default(1) });
const file = z.strictObject({ regions: z.array(region).optional() });
const servers = Array.from({ length: 1_500 }, (_, index) => ({ name: `N${index}` }));

test('validates nested lists in steps, with the defaults and the order of keys that zod returns', () => {
  const value = { regions: [{ weight: 2, servers }, {}, { servers }] };
  assert.equal(JSON.stringify(runSteps(parseInSteps(file, value))?.value), JSON.stringify(file.parse(value)));
  assert([...parseInSteps(file, value)].length >= 2 * servers.length);
});

test('rejects what zod rejects', () => {
  const cases: readonly [z.ZodType, unknown][] = [
    [list, [...servers, { name: 1 }]],
    [list, { servers }],
    [list.max(1_000), servers],
    [region, servers],
    [region, { servers, unknown: 1 }],
    [region, { unknown: servers }],
    [region, { servers, weight: 'high' }],
    [region.refine((each) => each.servers.length < 9), { servers }],
  ];
  for (const [schema, value] of cases) assert.equal(runSteps(parseInSteps(schema, value)), undefined);
});
