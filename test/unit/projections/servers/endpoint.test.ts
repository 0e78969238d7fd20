/** Text forms of servers. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { getOrCreate } from '../../../../src/base/maps.ts';
import { targetText } from '../../../../src/projections/servers/endpoint.ts';

it('targetText returns only the address without a port', () => {
  assert.equal(targetText('2001:db8::7', null), '2001:db8::7');
  assert.equal(targetText('2001:db8::7', 80), '[2001:db8::7]:80');
});

it('getOrCreate creates an entry once', () => {
  const map = new Map<string, string[]>();
  getOrCreate(map, 'key', () => []).push('first');
  getOrCreate(map, 'key', () => []).push('second');
  assert.deepEqual(map.get('key'), ['first', 'second']);
});
