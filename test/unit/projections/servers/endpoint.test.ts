/** Text forms of servers. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { targetText } from '../../../../src/projections/servers/endpoint.ts';

it('targetText returns only the address without a port', () => {
  assert.equal(targetText('2001:db8::7', null), '2001:db8::7');
  assert.equal(targetText('2001:db8::7', 80), '[2001:db8::7]:80');
});
