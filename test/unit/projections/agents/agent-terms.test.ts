/** Which agents own an address, by configuration and by source address. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { agentTermsOf, isReachedAt, listedAgents } from '../../../../src/projections/agents/agent-terms.ts';
import { a, a6, app, b, believing, c, oneDomain } from '../../../support/given.ts';

it('an address belongs to all agents that the configuration lists it for', () => {
  const terms = { token: '', max_share: 50, addresses: { 'web-1': [a, b], 'web-2': [b, c] } };
  assert.deepEqual(
    [a, b, c, a6].map((address) => listedAgents(terms, address)),
    [['web-1'], ['web-1', 'web-2'], ['web-2'], undefined],
  );
});

it('a token in the short form allows half of the answers, and lists no address', () => {
  const configuration = oneDomain([a], {}, believing);
  assert.deepEqual(agentTermsOf(configuration, app), { token: 'a token, long enough', addresses: {}, max_share: 50 });
  assert.equal(agentTermsOf(configuration, 'constructor'), undefined);
});

const rows = [
  ['192.0.2.7:7946', '192.0.2.7', true],
  ['192.0.2.7:7946', '192.0.2.70', false],
  ['[2001:db8::7]:7946', '2001:db8::7', true],
  ['[2001:db8::7]:7946', '2001:db8::', false],
] as const;
for (const [place, address, expected] of rows) {
  it(`an agent at ${place} ${expected ? 'owns' : 'does not own'} the address ${address}`, () => {
    assert.equal(isReachedAt({ address: place, legacy: false }, address), expected);
    assert.equal(isReachedAt({ address: place, legacy: true }, address), false, 'unauthenticated agents prove nothing');
  });
}
