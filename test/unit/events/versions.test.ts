import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { defineEvent } from '../../../src/events/define-event.ts';
import { catalogue } from '../../../src/events/event.ts';
import { openCatalogue } from '../../../src/events/versions.ts';
import { newerCatalogue } from '../../support/catalogues.ts';

const meaning = 'Something happened.';
const define = (type: string, code: number, shape: z.ZodRawShape) => defineEvent({ type, code, meaning, data: z.strictObject(shape) });

test('finds every event type by name and by code', () => {
  const { byCode, byType } = openCatalogue(catalogue);
  for (const { type, code, v } of catalogue) {
    assert.equal(byCode(code), byType(type));
    assert.deepEqual(
      byType(type)?.map((version) => version.v),
      Array.from({ length: v }, (_, index) => index + 1),
    );
  }
});

test('keeps fields in the order of the schema, and records how each can be missing', () => {
  const shape = { zebra: z.string(), ant: z.string().optional(), mole: z.string().nullable(), size: z.int().default(3) };
  const version = openCatalogue([define('a.b', 1, shape)]).byType('a.b')?.[0];
  assert.deepEqual(version?.fields, ['zebra', 'ant', 'mole', 'size']);
  assert.deepEqual(version?.nil, ['error', 'absent', 'null', 'absent']);
});

test('converts old versions step by step, and keeps the latest', () => {
  const [first, second, third] = openCatalogue(newerCatalogue).byType('lamp.switched') ?? [];
  assert.deepEqual(first?.upcast({ lamp: 'hall', on: true }), { room: null, lamp: 'hall', percent: 100 });
  assert.deepEqual(second?.upcast({ lamp: 'hall', percent: 7 }), { room: null, lamp: 'hall', percent: 7 });
  assert.deepEqual(third?.upcast({ room: 'hall', lamp: 'left', percent: 7 }), { room: 'hall', lamp: 'left', percent: 7 });
});

const refused: readonly [why: string, entries: ReturnType<typeof define>[], message: RegExp][] = [
  ['a duplicate code', [define('a.b', 1, {}), define('c.d', 1, {})], /code 1 is used by both a\.b and c\.d/],
  ['a duplicate type', [define('a.b', 1, {}), define('a.b', 2, {})], /a\.b is defined twice/],
  ['code 0', [define('a.b', 0, {})], /whole number from 1/],
  ['an optional and nullable field', [define('a.b', 1, { x: z.string().nullish() })], /a\.b v1: field x is optional and nullable/],
];

for (const [why, entries, message] of refused) {
  test(`rejects a catalogue with ${why}`, () => {
    assert.throws(() => openCatalogue(entries).byType('a.b'), { name: 'AssertionError', message });
  });
}
