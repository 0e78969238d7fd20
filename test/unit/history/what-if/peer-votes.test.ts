import assert from 'node:assert/strict';
import { it } from 'node:test';
import { policyEvents } from '../../../../src/history/what-if/other-policy.ts';
import { policyOf } from '../../../../src/history/what-if/policy-settings.ts';
import { limitsBetween } from '../../../../src/history/what-if/what-if-limits.ts';
import { primariesOfService } from '../../../../src/projections/answers/primaries.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { initialState } from '../../../../src/projections/state.ts';
import { a, app, at, b, checked, configured, events, failing, stateOf } from '../../../support/given.ts';
import { database, failingWithVotes } from '../../../support/takeovers.ts';

const setting = 'overwatch.validation.confirm_takeovers';
const cases = [
  ['uses the recorded votes', database(), failingWithVotes(a, '++'), { 'dns.default_ttl': 5 }, a],
  ['shows the takeover that votes have prevented', database(), failingWithVotes(a, '++'), { [setting]: false }, b],
  ['awaits no votes that a log without the setting lacks', database({}), failing(a), { [setting]: true }, b],
  ['awaits no votes for a name that it makes manual', database(undefined, { failback: 'auto' }), failing(a), { failback: 'manual' }, b],
] as const;

for (const [title, file, failures, settings, primary] of cases) {
  it(`a what-if ${title}`, () => {
    const moments = [at(1_000, ...configured(file), checked(a, 'ok'), checked(b, 'ok')), at(2_000, ...failures, checked(b, 'ok'))];
    const [policy, state] = [policyEvents(policyOf(settings)), initialState()];
    for (const event of events(...moments)) evolve(state, policy.change(event, state));
    assert.equal(primariesOfService(state, app)[0].A, primary);
    assert.equal(/without confirm_takeovers/.test(limitsBetween(stateOf(...moments), state, []).join()), primary === b);
  });
}
