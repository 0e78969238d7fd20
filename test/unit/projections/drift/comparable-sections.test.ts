import assert from 'node:assert/strict';
import { test } from 'node:test';
import { comparableSections } from '../../../../src/projections/drift/comparable-sections.ts';

test('compares the settings only among overwatches of one release', () => {
  const sections = ['configuration', 'override'];
  assert.deepEqual(comparableSections(sections, ['0.9.0', '0.9.0']), sections);
  assert.deepEqual(comparableSections(sections, ['0.9.0', '0.8.0', '0.9.0']), ['override']);
});
