import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createZoneMemory } from '../../../../../src/outputs/publishers/records/zone-memory.ts';
import { a, app, b } from '../../../../support/given.ts';

const query = { addresses: new Set([a]), names: new Set([app]) };
const setOf = (values: readonly string[], changes = {}) =>
  ({ name: app, type: 'A', ttlSeconds: 60, values, owner: 'own', ...changes }) as const;
const found = (...sets) => ({ sets, aliases: new Set<string>() });
const desired = (...sets) => ({ sets, names: new Set([app]) });

function given(first: ReturnType<typeof setOf>, policy: 'sync' | 'upsert-only' = 'sync') {
  const memory = createZoneMemory({ zone: 'example.com', owner: 'own', policy, ttlSeconds: { min: 0, max: 86_400 } });
  memory.read(found(first), 0);
  return memory;
}

test('an address is outdated until a read lacks it, and is then cached for the TTL that it had', () => {
  const memory = given(setOf([a, b]));
  assert.deepEqual(memory.outdated(query, desired(setOf([a, b]))), []);
  const after = setOf([b], { ttlSeconds: 5 });
  memory.willWrite([{ name: app, type: 'A', before: setOf([a, b]), after }]);
  assert.deepEqual(memory.outdated(query, desired(after)), [{ name: app }]);
  memory.read(found(after), 100_000);
  assert.deepEqual([memory.outdated(query, desired(after)), memory.cachedSeconds(query, 110_000)], [[], 51]);
});

test('a write without a response may have added the address', () => {
  const memory = given(setOf([b]));
  memory.willWrite([{ name: app, type: 'A', before: setOf([b]), after: setOf([a, b]) }]);
  assert.deepEqual(memory.outdated(query, desired(setOf([b]))), [{ name: app }]);
});

test('a lowered TTL does not shorten the time of records that are cached', () => {
  const memory = given(setOf([a, b], { ttlSeconds: 600 }));
  memory.read(found(setOf([a, b])), 1_000_000);
  memory.read(found(setOf([b])), 1_001_000);
  assert.equal(memory.cachedSeconds(query, 1_001_000), 600);
});

test('the records from before the first read of a term may have had the address', () => {
  const memory = given(setOf([b]));
  assert.deepEqual([memory.cachedSeconds(query, 0), memory.cachedSeconds({ ...query, names: new Set() }, 0)], [61, 0]);
  memory.forget();
  assert.equal(memory.isKnown(), false);
  memory.read(found(setOf([b])), 500_000);
  assert.equal(memory.cachedSeconds(query, 500_000), 61);
});

test('names why records stay, and ignores those that were never its business', () => {
  const kept = (memory: ReturnType<typeof given>, wanted = desired(setOf([b]))) =>
    memory
      .outdated(query, wanted)
      .map(({ kept }) => kept?.message)
      .join();
  assert.match(kept(given(setOf([a], { owner: undefined }))), /records that opengslb did not create/);
  assert.match(kept(given(setOf([a])), desired()), /has no server to answer with/);
  assert.match(kept(given(setOf([a], { name: 'old.example.com' }), 'upsert-only')), /old\.example\.com, because its policy is upsert-only/);
  assert.deepEqual(given(setOf([a], { name: 'mail.example.com', owner: undefined })).outdated(query, desired(setOf([b]))), []);
});
