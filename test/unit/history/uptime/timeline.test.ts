import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withMaintenance } from '../../../../src/history/uptime/timeline.ts';

/** Of a monitor that is always up, in the period from 10 to 100. */
const statesWith = (...maintenance) =>
  withMaintenance([[0, 'u']], maintenance, [10, 100])
    .map(([at, state]) => `${at}${state}`)
    .join(' ');

it('cuts maintenance at the beginning and the end of the period', () => {
  assert.equal(statesWith([0, 20]), '10m 20u 100-');
  assert.equal(statesWith([80, 500]), '10u 80m 100-');
  assert.equal(statesWith([100, 500]), '10u 100-');
});

it('joins periods of maintenance that overlap, in any order', () => {
  assert.equal(statesWith([40, 70], [20, 50], [45, 60]), '10u 20m 70u 100-');
});
