import assert from 'node:assert/strict';
import { it } from 'node:test';
import { headline } from '../../../src/dashboard/parts/headline.ts';

it('calls no server healthy while checks are late, and names failed servers first', () => {
  assert.equal(headline(2, 0, 0, false), 'All 2 services answer with healthy servers');
  assert.equal(headline(2, 0, 0, true), 'Health checks are late');
  assert.equal(headline(2, 1, 1, true), '1 service without a healthy server');
});
