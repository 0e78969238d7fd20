import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { writeExplanations } from '../../../../src/history/changes/stored-explanations.ts';
import { explanationSchema } from '../../../../src/history/shapes/explanation.ts';
import { a, at, configured, oneDomain, stateOf } from '../../../support/given.ts';

it('stores a candidate with the fields of earlier releases, which the API can still send', () => {
  const lines = writeExplanations(stateOf(at(1_000, ...configured(oneDomain([a])))), 1_000, true).finish();
  const [, , stored] = JSON.parse(gunzipSync(lines).toString());
  const [candidate] = explanationSchema.parse(stored).candidates;
  assert.deepEqual(Object.keys(candidate), ['address', 'family', 'tier', 'answers', 'standby', 'weight', 'explanation', 'servers']);
});
