/** While all checks fail, a server that still responds takes the place of a dead one. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { doubtedAddressesOf } from '../../../../src/projections/answers/doubt.ts';
import { a, app, at, b, checked, configured, failing, oneDomain, overridden, restated, stateOf, times } from '../../../support/given.ts';

const blocked = (address) => failing(address, { status: 403, error: 'status 403' });
const timeout = { status: null, error: 'no answer within 5s (connecting)', connectUs: 5_000_000, firstByteUs: null };
const silent = (address, count = 2) => times(count, checked(address, 'failed', timeout));
const failover = { routing_algorithm: 'failover', when_all_unhealthy: 'last_healthy' };
const answered = (state) => answerOf(state, app).families.A.answerSet.variants.map(({ addresses }) => addresses.toSorted().join(' '))[0];

function stateAfter(domain, ...events) {
  const passing = [a, b].map((address) => checked(address, 'ok'));
  return stateOf(at(0, ...configured(oneDomain([a, b], { ...failover, ...domain })), ...passing), at(1_000, ...events.flat()));
}
const behindProtection = (domain, ...events) => stateAfter(domain, blocked(a), blocked(b), ...events);
const passesForPeer = { type: 'peers.reported', data: { service: app, addresses: [{ address: a, passes: ['ns2'], fails: [] }] } };

const rows = [
  ['keeps the primary while it responds too', {}, [], a],
  ['keeps the primary after one lost check', {}, [silent(a, 1)], a],
  ['replaces a silent primary', {}, [silent(a)], b],
  ['replaces a primary that gives 5xx', {}, [failing(a)], b],
  ['replaces a silent primary with when_all_unhealthy: all', { when_all_unhealthy: 'all' }, [silent(a)], b],
  ['returns to the primary when it responds again', {}, [silent(a), blocked(a)], a],
  ['answers both if the check of a peer passes on the silent one', {}, [silent(a), passesForPeer], `${a} ${b}`],
  ['changes nothing in blindness', {}, [silent(a), silent(b)], a],
  ['keeps a manual primary', { failback: 'manual' }, [silent(a)], a],
  ['keeps SERVFAIL', { when_all_unhealthy: 'servfail' }, [silent(a)], undefined],
  ['does not return a server that a person has set down', {}, [overridden(b, 'down'), silent(a)], a],
];
for (const [name, domain, events, expected] of rows) it(name, () => assert.equal(answered(behindProtection(domain, ...events)), expected));

it('does not prefer a server that has never passed', () => {
  const state = stateOf(at(0, ...configured(oneDomain([a, b], failover)), checked(a, 'ok'), ...blocked(b)), at(1_000, ...silent(a, 3)));
  assert.equal(answered(state), a);
});

it('keeps the server that was healthy last while it responds, and otherwise takes one that has failed long ago', () => {
  const state = stateAfter({}, blocked(b));
  const later = (...events) => answered(stateOf(at(1_000, restated(state)), at(900_000, checked(a, 'ok'), ...blocked(b), ...events)));
  assert.deepEqual([later(...blocked(a)), later(...silent(a, 3))], [a, b]);
});

it('keeps the whole TTL if all servers respond, and SERVFAIL would follow', () => {
  const doubted = (domain, status) => {
    const state = stateAfter(domain, checked(a, 'failed', { status: 403 }), checked(b, 'failed', { status }));
    return doubtedAddressesOf(state, answerOf(state, app));
  };
  const servfail = { when_all_unhealthy: 'servfail' };
  assert.deepEqual([doubted(servfail, 403), doubted(servfail, 503), doubted({}, 403)], [[], [a], [a]]);
});
