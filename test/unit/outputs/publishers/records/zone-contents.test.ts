import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createZoneContents } from '../../../../../src/outputs/publishers/records/zone-contents.ts';
import { a, app, b } from '../../../../support/given.ts';

const query = { addresses: new Set([a]), names: new Set([app]) };
const setOf = (values: readonly string[], changes = {}) =>
  ({ name: app, type: 'A', ttlSeconds: 60, values, owner: 'own', ...changes }) as const;
const found = (...sets) => ({ sets, aliases: new Set<string>() });
const desired = (...sets) => ({ sets, names: new Set([app]) });

function given(first: ReturnType<typeof setOf>, policy: 'sync' | 'upsert-only' = 'sync') {
  const contents = createZoneContents({ zone: 'example.com', owner: 'own', policy, ttlSeconds: { min: 0, max: 86_400 } });
  contents.read(found(first), 0);
  return contents;
}

test('an address is outdated until a read lacks it, and is then cached for the TTL that it had', () => {
  const contents = given(setOf([a, b]));
  assert.deepEqual(contents.outdated(query, desired(setOf([a, b]))), []);
  const after = setOf([b], { ttlSeconds: 5 });
  contents.willWrite([{ name: app, type: 'A', before: setOf([a, b]), after }]);
  assert.deepEqual(contents.outdated(query, desired(after)), [{ name: app }]);
  contents.read(found(after), 100_000);
  assert.deepEqual([contents.outdated(query, desired(after)), contents.cachedSeconds(query, 110_000)], [[], 51]);
});

test('a write without a response may have added the address', () => {
  const contents = given(setOf([b]));
  contents.willWrite([{ name: app, type: 'A', before: setOf([b]), after: setOf([a, b]) }]);
  assert.deepEqual(contents.outdated(query, desired(setOf([b]))), [{ name: app }]);
});

test('a lowered TTL does not shorten the time of records that are cached', () => {
  const contents = given(setOf([a, b], { ttlSeconds: 600 }));
  contents.read(found(setOf([a, b])), 1_000_000);
  contents.read(found(setOf([b])), 1_001_000);
  assert.equal(contents.cachedSeconds(query, 1_001_000), 600);
});

test('the records from before the first read of a term may have had the address', () => {
  const contents = given(setOf([b]));
  assert.deepEqual([contents.cachedSeconds(query, 0), contents.cachedSeconds({ ...query, names: new Set() }, 0)], [61, 0]);
  contents.forget();
  assert.equal(contents.isKnown(), false);
  contents.read(found(setOf([b])), 500_000);
  assert.equal(contents.cachedSeconds(query, 500_000), 61);
});

test('names why records stay, and ignores those that were never its business', () => {
  const kept = (contents: ReturnType<typeof given>, wanted = desired(setOf([b]))) =>
    contents
      .outdated(query, wanted)
      .map(({ kept }) => kept?.message)
      .join();
  assert.match(kept(given(setOf([a], { owner: undefined }))), /records that opengslb did not create/);
  assert.match(kept(given(setOf([a])), desired()), /has no server to answer with/);
  assert.match(kept(given(setOf([a], { name: 'old.example.com' }), 'upsert-only')), /old\.example\.com, because its policy is upsert-only/);
  assert.deepEqual(given(setOf([a], { name: 'mail.example.com', owner: undefined })).outdated(query, desired(setOf([b]))), []);
});
