import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { rowOf } from '../../../src/engine/log/encoding/event-rows.ts';
import { type DataSchema, defineEvent, type EventDefinition } from '../../../src/events/define-event.ts';
import { createEncoder } from '../../../src/events/encoded-value.ts';
import { catalogue } from '../../../src/events/event.ts';
import type { EventVersion } from '../../../src/events/versions.ts';
import {
  currentLayouts,
  eventLayouts,
  eventLines,
  eventVersions,
  jsonSchemaOf,
  type Layouts,
  layoutName,
  layoutProblems,
  linesOf,
  orderProblems,
  type Schema,
} from '../../releases/layouts.ts';
import { releases, releasesFolder } from '../../releases/recorded-releases.ts';

const firstRelease = '5d6005b';
const guards = releases.map(({ name }) => {
  const [file, compare] = name === firstRelease ? ['first-orders.json', orderProblems] : [join(name, 'layouts.json'), layoutProblems];
  return { release: name, compare, layouts: JSON.parse(readFileSync(join(releasesFolder, file), 'utf8')) as Layouts };
});
type Guard = (typeof guards)[number];

test('keeps the layouts that each release stored', () => {
  const current = currentLayouts();
  const problems = guards.flatMap(({ release, compare, layouts }) => compare(release, layouts, current));
  assert(problems.length === 0, problems.join('\n'));
});

const versions = eventVersions(catalogue);
const guardsOf = (version: EventVersion) => guards.filter(({ layouts }) => layoutName(version) in layouts);
const released = versions.filter((version) => guardsOf(version).length > 0);

function reports({ release, compare, layouts }: Guard, version: EventVersion, lines: readonly string[]): boolean {
  const name = layoutName(version);
  return compare(release, { [name]: layouts[name] ?? [] }, { [name]: lines }).length > 0;
}

/** The schema with its first two fields swapped, and with its last two. */
function swapsOf({ shape }: DataSchema): readonly DataSchema[] {
  const fields = Object.entries(shape);
  return [...new Set(fields.length < 2 ? [] : [0, fields.length - 2])].map((index) =>
    z.strictObject(
      Object.fromEntries([...fields.slice(0, index), ...fields.slice(index, index + 2).reverse(), ...fields.slice(index + 2)]),
    ),
  );
}

/** The version as the catalogue has it after a swap in its data or in its rows. */
function swappedVersions({ type, v, data }: EventVersion): readonly EventVersion[] {
  const { earlier, rows, ...definition } = catalogue.find((each) => each.type === type) as EventDefinition;
  const alone = { ...definition, data, rows, older: [], v: 1, ...(earlier?.v === v && { earlier: { ...earlier, v: 1 } }) };
  const ofRows = Object.entries(rows).flatMap(([field, row]) => swapsOf(row).map((each) => ({ rows: { ...rows, [field]: each } })));
  return [...swapsOf(data).map((each) => ({ data: each })), ...ofRows].flatMap((edit) => eventVersions([{ ...alone, ...edit }]));
}

const withoutOrder = (lines: readonly string[]) => lines.filter((line) => !/^(?:earlier )?order /.test(line));

test('each release reports two swapped fields in each of its event types and versions, and in their rows', () => {
  const recordedNames = new Set(guards.flatMap(({ layouts }) => Object.keys(layouts).filter((name) => name.startsWith('event '))));
  assert.deepEqual(released.map(layoutName).sort(), [...recordedNames].sort());
  const missed = released.flatMap((version) => {
    const unchanged = withoutOrder(eventLines(version));
    return swappedVersions(version).flatMap((swapped) => {
      const lines = eventLines(swapped);
      // Only the order may be the cause of the report.
      assert.deepEqual(withoutOrder(lines), unchanged);
      return guardsOf(version).flatMap((guard) => (reports(guard, version, lines) ? [] : [`${guard.release} ${layoutName(version)}`]));
    });
  });
  assert.deepEqual(missed, []);
});

/** The objects below a schema, except those of settings. */
function nestedObjects(schema: Schema, path: string): readonly (readonly [string, Record<string, Schema>])[] {
  const { properties = {}, items, additionalProperties, anyOf = [], oneOf = [] } = schema;
  const inner = [...Object.entries(properties), ...[items, additionalProperties, ...anyOf, ...oneOf].map((each) => ['*', each] as const)];
  return inner.flatMap(([step, each]) => {
    if (typeof each !== 'object' || (each as Schema).title !== undefined) return [];
    const { properties: own, $ref } = each as Schema;
    assert.equal($ref, undefined, `${path}.${step} is recursive, and its layout does not show what it refers to`);
    const below = nestedObjects(each as Schema, `${path}.${step}`);
    return own === undefined ? below : [[`${path}.${step}`, own as Record<string, Schema>] as const, ...below];
  });
}

test('reports two fields of a nested object that exchange their schemas, in each released event type', () => {
  const textOf = (schema: unknown) =>
    JSON.stringify(schema, (key, value) => (key === 'description' || key === 'default' ? undefined : value));
  // Most sections of the checkpoint are the same in many versions.
  const tried = new Set<string>();
  for (const version of released) {
    const schema = jsonSchemaOf(version.data);
    const guard = guardsOf(version).find(({ release }) => release !== firstRelease) ?? assert.fail(layoutName(version));
    for (const [path, fields] of nestedObjects(schema, version.type)) {
      const [first, ...others] = Object.entries(fields);
      const second = others.find(([, field]) => textOf(field) !== textOf(first?.[1]));
      const place = `${path} ${Object.keys(fields)}`;
      if (first === undefined || second === undefined || tried.has(place)) continue;
      tried.add(place);
      Object.assign(fields, { [first[0]]: second[1], [second[0]]: first[1] });
      assert(reports(guard, version, eventLines(version, schema)), `${layoutName(version)}: ${place}`);
      Object.assign(fields, Object.fromEntries([first, second]));
    }
  }
  assert(tried.size > 100, `only ${tried.size} objects`);
});

test('stores only the envelope, the fields of an event and those of its rows by position', () => {
  const row = z.strictObject({ b: z.int(), a: z.int() });
  const data = z.strictObject({ nested: row, list: z.array(row) });
  const [version = assert.fail()] = eventVersions([defineEvent({ ...lamp, data, rows: { list: row } })]);
  const envelope = {
    actor: { kind: 'human', name: 'name', address: 'address' },
    request: { key: 'key', digest: 'digest' },
    cause: 7,
  } as const;
  const stored = rowOf({ ...envelope, data: { list: [{ a: 1, b: 2 }], nested: { a: 3, b: 4 } } }, version);
  assert.deepEqual(stored, [900, 1, [['human', 'name', 'address'], ['key', 'digest'], 7], { a: 3, b: 4 }, [[2, 1]]]);
  assert.deepEqual(createEncoder().encode({ a: 3, b: 4 }), createEncoder().encode({ b: 4, a: 3 }));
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
