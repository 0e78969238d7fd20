/** A large value is decoded and encoded in steps, to the same result as at once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../../../src/base/steps.ts';
import { bytesInStep, decodeInSteps, encodeInSteps } from '../../../../../../src/engine/log/encoding/large-values.ts';
import { createDecoder, createEncoder, elementsMax, TooLargeError } from '../../../../../../src/events/encoded-value.ts';

const listOf = <T>(length: number, element: (index: number) => T): T[] => Array.from({ length }, (_, index) => element(index));
const value = {
  long: listOf(70_000, (index) => index - 9),
  nested: [{ rows: listOf(9_000, (index) => ({ name: `näme ${index}`, share: index / 7, none: null, empty: [] })) }, true],
  text: 'x'.repeat(2 * bytesInStep),
  wide: Object.fromEntries(listOf(20_000, (index) => [`key ${index}`, Uint8Array.of(index & 255)])),
};
const bytes = createEncoder().encode(value);

test('decodes lists and maps of every size in steps', () => {
  assert.deepEqual(runSteps(decodeInSteps(createDecoder(), bytes)), value);
  assert([...decodeInSteps(createDecoder(), bytes)].length >= bytes.length / bytesInStep - 3);
});

test('encodes lists and maps of every size in steps', () => {
  const unsorted = { z: undefined, ...value, 10: 1, 9: 2, a: Object.fromEntries(value.long.map((number) => [number, null])) };
  assert.equal(Buffer.compare(runSteps(encodeInSteps(createEncoder(), unsorted)), createEncoder().encode(unsorted)), 0);
  assert([...encodeInSteps(createEncoder(), value.nested)].length >= 9_000);
});

test('does not encode a list that could not be decoded', () => {
  assert.throws(() => runSteps(encodeInSteps(createEncoder(), { list: new Array(elementsMax + 1).fill(0) })), TooLargeError);
});

test('rejects what the library rejects', () => {
  const withPrototype = createEncoder().encode(JSON.parse(`{"__proto__": ${JSON.stringify(value.long)}}`));
  for (const invalid of [bytes.subarray(0, -1), bytes.subarray(0, 100_000), Buffer.concat([bytes, Buffer.of(0)]), withPrototype]) {
    assert.throws(() => createDecoder().decode(invalid));
    assert.throws(() => runSteps(decodeInSteps(createDecoder(), invalid)));
  }
});
