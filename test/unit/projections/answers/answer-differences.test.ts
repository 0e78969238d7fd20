import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answerDifference, availableAddresses } from '../../../../src/projections/answers/answer-differences.ts';
import { a, app, at, b, c, configured, oneDomain, overridden, stateOf, unchecked } from '../../../support/given.ts';

const state = stateOf(at(0, ...configured(oneDomain([{ address: a }, { address: b }], {}, unchecked)), overridden(b, 'down')));

it('lists only the addresses that are answered', () => {
  assert.deepEqual(availableAddresses(state, app), [a]);
});

for (const [theirs, expected] of [
  [[a], undefined],
  [[a, c], `ns1 answers ${app} with ${c}, which no agent has reported here`],
  [[a, b], `ns1 answers ${app} with ${b}, which is not healthy from here`],
  [[], `ns1 does not answer ${app} with ${a}, but this node would`],
] as const) {
  it(`compares with a peer that answers [${theirs}]`, () => {
    assert.equal(answerDifference(state, app, 'ns1', theirs), expected);
  });
}

it('reports a name that only the peer has', () => {
  assert.equal(answerDifference(state, 'new.example.com', 'ns1', []), 'ns1 has the name new.example.com, which this node lacks');
});
