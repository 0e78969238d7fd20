import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { textOf } from '../../../../../src/dns/protocol/names.ts';
import type { WireRecord } from '../../../../../src/dns/update/message.ts';
import { messagesOf, nameUpdates } from '../../../../../src/outputs/publishers/dns-update/name-updates.ts';
import type { FoundRecordSet, RecordChange, RecordSet } from '../../../../../src/outputs/publishers/records/record-target.ts';

const place = { zone: 'example.com', owner: 'opengslb' };
const name = 'app.example.com';
const set: RecordSet = { name, type: 'A', ttlSeconds: 60, values: ['192.0.2.2'] };
const found: FoundRecordSet = { ...set, values: ['192.0.2.1'], owner: 'opengslb' };
const change = (before: FoundRecordSet | undefined, after: RecordSet | undefined): RecordChange => ({ name, type: 'A', before, after });

/** In the words of RFC 2136. */
const asText = (records: readonly WireRecord[]) =>
  records.map((record) => {
    const [type] = [{ 1: 'A', 5: 'CNAME', 16: 'TXT' }[record.type]];
    const value = record.type === 1 ? record.rdata.join('.') : '...';
    const which = { 254: 'none', 255: 'all' }[record.class] ?? `${record.ttlSeconds} ${value}`;
    return `${textOf(record.name).replace('.example.com', '')} ${type} ${which}`;
  });

const ownership = 'app._opengslb-a TXT';
const deletions = ['app A all', `${ownership} all`];
const creations = ['app A 60 192.0.2.2', `${ownership} 60 ...`];

describe('changes of record sets', () => {
  for (const [what, before, after, prerequisites, updates] of [
    ['creates a set', undefined, set, ['app A none', 'app CNAME none'], [...deletions, ...creations]],
    ['repairs a set', { ...found, values: [] }, set, ['app A none', 'app CNAME none'], [...deletions, ...creations]],
    ['deletes an ownership record', { ...found, values: [] }, undefined, ['app A none'], deletions],
    ['replaces a set', found, set, ['app A 0 192.0.2.1', `${ownership} all`], [...deletions, ...creations]],
    [
      'replaces a set without owner',
      { ...found, owner: undefined },
      set,
      ['app A 0 192.0.2.1', `${ownership} none`],
      [...deletions, ...creations],
    ],
    ['deletes a set', found, undefined, ['app A 0 192.0.2.1', `${ownership} all`], deletions],
  ] as const) {
    test(what, () => {
      const [update] = nameUpdates([change(before, after)], place, 60_000);
      assert.deepEqual([asText(update!.prerequisites), asText(update!.updates)], [prerequisites, updates]);
    });
  }

  test('are rejected if they cannot be written', () => {
    const long = `${'a'.repeat(60)}.${'b'.repeat(60)}.${'c'.repeat(60)}.${'d'.repeat(55)}.example.com`;
    const many = Array.from({ length: 3_000 }, (_, index) => `198.51.${Math.floor(index / 250)}.${index % 250}`);
    for (const [changes, message] of [
      [[change(found, { ...set, values: [] })], /would lose its addresses/],
      [[{ ...change(undefined, set), name: long }], /too long for an ownership record/],
      [[change(undefined, { ...set, values: many })], /too many addresses/],
    ] as const)
      assert.throws(() => nameUpdates(changes, place, 60_000), { code: 'dns-update-change-invalid', isRejection: true, message });
  });

  test('are in few messages, with all changes of a name in the same one', () => {
    const names = Array.from({ length: 100 }, (_, index) => `n${index}.example.com`);
    const creation = (type: 'A' | 'AAAA', value: string) => (each: string) => {
      const after = { name: each, type, ttlSeconds: 60, values: [value] };
      return { name: each, type, before: undefined, after };
    };
    const changes = [...names.map(creation('A', '192.0.2.1')), ...names.map(creation('AAAA', '2001:db8::1'))];
    const updates = nameUpdates(changes, place, 10_000);
    const messages = messagesOf(updates, 10_000);
    assert.deepEqual(
      messages.flat().map((update) => update.name),
      names,
    );
    const sizes = messages.map((message) => message.reduce((sum, { bytes }) => sum + bytes, 0));
    assert(sizes.every((bytes) => bytes <= 10_000) && messages.length <= sizes.reduce((sum, bytes) => sum + bytes) / 9_000 + 1);
  });
});
