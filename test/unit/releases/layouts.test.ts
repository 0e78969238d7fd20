import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { z } from 'zod';
import { defineEvent } from '../../../src/events/define-event.ts';
import { currentLayouts, eventLayouts, layoutProblems, linesOf } from '../../releases/layouts.ts';

test('keeps the layouts that each release stored', () => {
  const folder = new URL('../../releases/', import.meta.url);
  const fileOf = (release: string) => new URL(`${release}/layouts.json`, folder);
  const releases = readdirSync(folder).filter((name) => existsSync(fileOf(name)));
  assert(releases.includes('075815ea'));
  const current = currentLayouts();
  const problems = releases.flatMap((name) => layoutProblems(name, JSON.parse(readFileSync(fileOf(name), 'utf8')), current));
  assert(problems.length === 0, problems.join('\n'));
});

const lamp = { type: 'lamp.switched', code: 900, meaning: 'A lamp was switched.' };
const fields = { name: z.string().max(10), light: z.strictObject({ color: z.enum(['red', 'green']), percent: z.int().optional() }) };
const stored = z.strictObject(fields);
const recorded = eventLayouts([defineEvent({ ...lamp, data: stored })]);
const withLight = (shape: z.ZodRawShape) => stored.extend({ light: fields.light.extend(shape) });

for (const [edit, data] of Object.entries({
  'an added optional field': stored.extend({ room: z.string().optional() }),
  'a removed field': stored.omit({ name: true }),
  'another order': z.strictObject({ light: fields.light, name: fields.name }),
  'a nested field that became required': withLight({ percent: z.int() }),
  'an added nested field': withLight({ since: z.int().optional() }),
  'a renamed value': withLight({ color: z.enum(['red', 'lime']) }),
  'another limit': stored.extend({ name: z.string().max(5) }),
})) {
  test(`reports ${edit} in a stored event, and accepts it as a new version`, () => {
    const [problem] = layoutProblems('1.0', recorded, eventLayouts([defineEvent({ ...lamp, data })]));
    assert.match(problem ?? '', /^event lamp\.switched v1 was edited, but release 1\.0 stored it\. Undo the edit and add a version/);
    const older = [{ data: stored, upcast: (old: never) => old }];
    assert.deepEqual(layoutProblems('1.0', recorded, eventLayouts([defineEvent({ ...lamp, data, older })])), []);
  });
}

test('reports a removed event type, and another code', () => {
  assert.match(layoutProblems('1.0', recorded, {}).join(), /is gone/);
  assert.match(layoutProblems('1.0', recorded, eventLayouts([defineEvent({ ...lamp, code: 901, data: stored })])).join(), /\+ code 901/);
});

for (const [edit, schema, isAllowed] of [
  ['an optional key', withLight({ since: z.int().min(1).optional() }), true],
  ['an optional section with defaults', stored.extend({ timer: z.strictObject({ after: z.int().default(1) }).optional() }), true],
  ['another value', withLight({ color: z.enum(['red', 'green', 'blue']) }), true],
  ['a list as an alternative', stored.extend({ name: z.union([fields.name, z.array(fields.name).min(1)]) }), true],
  ['a wider limit', stored.extend({ name: z.string().max(20) }), true],
  ['a narrower limit', stored.extend({ name: z.string().max(5) }), false],
  ['a new limit', withLight({ percent: z.int().max(100).optional() }), false],
  ['a new pattern', stored.extend({ name: fields.name.regex(/^a/) }), false],
  ['a key with a default', withLight({ since: z.int().default(0) }), false],
  ['a section with defaults', stored.extend({ timer: z.strictObject({ after: z.int().default(1) }).prefault({}) }), false],
  ['a renamed key', z.strictObject({ label: fields.name.optional(), light: fields.light }), false],
  ['a removed value', withLight({ color: z.enum(['red']) }), false],
] as const) {
  test(`${isAllowed ? 'accepts' : 'reports'} ${edit} in settings`, () => {
    const problems = layoutProblems('1.0', { settings: linesOf(stored) }, { settings: linesOf(schema) });
    assert.equal(problems.length, isAllowed ? 0 : 1, problems.join());
  });
}
