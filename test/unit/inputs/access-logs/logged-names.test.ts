import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loggedNamesOf } from '../../../../src/inputs/access-logs/logged-names.ts';
import { a, at, configured, oneDomain, stateOf } from '../../../support/given.ts';

test('begins the digest with the mark without which an agent of 0.8.0 reports no passed requests', () => {
  const { configuration } = stateOf(at(0, ...configured(oneDomain([a]))));
  assert.match(loggedNamesOf(configuration, new Map()).digest, /^\+[\da-f]{15}$/);
});
