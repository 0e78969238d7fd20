import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSupportedNode, minimumNode } from '../../../src/platform/version.ts';

test('compares versions of Node by their numbers', () => {
  const supported = [minimumNode, '20.10.0', '22.0.0', '100.0.0', '24.0.0-nightly'];
  assert.deepEqual([...supported, '8.17.0', '18.20.8', '20.5.1'].filter(isSupportedNode), supported);
});
