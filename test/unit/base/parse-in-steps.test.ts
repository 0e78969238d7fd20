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
  assert.equal(JSON.stringify(runSteps(parseInSteps(file, value)).value), JSON.stringify(file.parse(value)));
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
  for (const [schema, value] of cases) assert.equal('value' in runSteps(parseInSteps(schema, value)), false);
});

const mistakes = [...servers, ...servers.map(() => ({ name: 1 }))];
const byName = Object.fromEntries(mistakes.map((each, index) => [`s${index}`, each]));

for (const [what, schema, value, path] of [
  ['nested lists', file, { regions: [{}, { servers: mistakes }] }, 'regions.1.servers.1500.name'],
  ['a list with a limit', list.max(9_000), mistakes, '1500.name'],
  ['a refined object', region.refine(() => true), { servers: mistakes }, 'servers.1500.name'],
  ['a transformed list', list.transform(String), mistakes, '1500.name'],
  ['a nullable list', list.nullable(), mistakes, '1500.name'],
  ['the values of a record', z.record(z.string(), list.element), byName, 's1500.name'],
  ['the keys of a record', z.record(z.string().max(3), z.unknown()), byName, 's100'],
])
  test(`ends with the first of many mistakes in ${what}, and names its place`, () => {
    const { issues } = runSteps(parseInSteps(schema, value, { mayHaveManyMistakes: true }));
    assert.deepEqual(
      issues.map((issue) => issue.path.join('.')),
      [path],
    );
  });

test('still applies the limit of a list whose elements are valid', () => {
  const codesOf = (max) => runSteps(parseInSteps(list.max(max), servers, { mayHaveManyMistakes: true })).issues?.map(({ code }) => code);
  assert.deepEqual([codesOf(1_499), codesOf(1_500)], [['too_big'], undefined]);
});
