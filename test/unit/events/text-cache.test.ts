import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAscii } from '../../../src/events/text-cache.ts';
import { cachedEndpointText } from '../../../src/projections/endpoint.ts';

const addresses = Array.from({ length: 40_000 }, (_, index) => `127.0.${index >> 8}.${index & 255}`);

test('returns the right text with more texts than the cache holds', () => {
  const texts = ['', '0', '007', '__proto__', 'x'.repeat(100_000), ...addresses];
  for (const text of [...texts, ...texts]) assert.equal(readAscii(Buffer.from(`"${text}"`), 1, text.length + 1), text);
});

test('returns the right endpoint with more servers than the cache holds', () => {
  for (const address of addresses) for (const port of [80, 443, 80]) assert.equal(cachedEndpointText(address, port), `${address}:${port}`);
});
