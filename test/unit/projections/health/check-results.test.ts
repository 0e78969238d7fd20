/** What the check results of a peer prove. `answers/fallback.test.ts` has the effects of reports. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { provenAddresses } from '../../../../src/projections/decision/paths.ts';
import { checkResultsOf } from '../../../../src/projections/health/check-results.ts';
import { a, a6, app, at, b, checked, configured, failing, oneDomain, stateOf, times, unchecked } from '../../../support/given.ts';

const given = at(0, ...configured(oneDomain([a, b, a6])), checked(a, 'ok'), checked(b, 'ok'));
const recovers = (address: string) => times(2, checked(address, 'ok'));

const rows = [
  ['a failure between successes of another address', [failing(a), [checked(b, 'ok')]], [b], [a]],
  ['no failure before the other address has passed again', [failing(a)], [b], []],
  ['nothing once the last address has failed a check', [failing(a), [checked(b, 'ok')], [checked(b, 'failed')]], [], []],
  ['no failure from before its network returned', [failing(a), failing(b), recovers(b), [checked(b, 'ok')]], [b], []],
  ['a failure after its network returned', [failing(a), failing(b), recovers(b), [checked(a, 'failed')]], [b], [a]],
  ['no failure of a server that is recovering', [failing(a), [checked(b, 'ok'), checked(a, 'ok')]], [b], []],
  ['no failure of a family that it does not see', [failing(a6), [checked(b, 'ok')]], [a, b], []],
] as const;

for (const [name, results, passing, failed] of rows)
  test(`reports ${name}`, () => {
    const state = stateOf(given, ...results.map((each, index) => at(1_000 * (index + 1), ...each)));
    assert.deepEqual(provenAddresses(checkResultsOf(state, app, state.at + 500)), { passing, failing: failed });
  });

test('shares the ages of results, and nothing without checks', () => {
  const state = stateOf(given, at(1_000, ...failing(a)), at(3_000, checked(a, 'failed'), checked(b, 'ok')));
  assert.deepEqual(checkResultsOf(state, app, state.at + 500), [
    { address: a, port: 80, result: 'failing', statusAgeMs: 2_500, checkAgeMs: 500 },
    { address: b, port: 80, result: 'passing', statusAgeMs: 3_500, checkAgeMs: 500 },
    { address: a6, port: 80, result: 'undecided', statusAgeMs: 0, checkAgeMs: 0 },
  ]);
  assert.deepEqual(checkResultsOf(stateOf(at(0, ...configured(oneDomain([a], {}, unchecked)))), app, 0), []);
});
