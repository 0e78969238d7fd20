import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { mendedFaults, sourceUrl } from '../../torture/laws/mended-faults.ts';

test('each mended fault can be put back at one place of the source', () => {
  const misplaced = Object.entries(mendedFaults).filter(
    ([, { file, right }]) => readFileSync(sourceUrl(file), 'utf8').split(right).length !== 2,
  );
  assert.deepEqual(misplaced, []);
});
