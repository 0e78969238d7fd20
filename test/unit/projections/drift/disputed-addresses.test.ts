import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { checkedAnswerOf, disputedAddresses, partialFailuresOf } from '../../../../src/projections/drift/disputed-addresses.ts';
import { frozen } from '../../../support/freezes.ts';
import { a, a6, app, at, b, checked, configured, failing, oneDomain, overridden, stateOf } from '../../../support/given.ts';
import { healthyPair, illness } from '../../../support/partial-failures.ts';

const stateAfter = (events: readonly NewEvent[], domain = {}, servers = [a, b]) =>
  stateOf(
    at(1_000, ...configured(oneDomain(servers, { routing_algorithm: 'failover', ...domain }))),
    at(2_000, ...servers.map((address) => checked(address, 'ok'))),
    at(3_000, ...events),
  );
const lastHealthy = { when_all_unhealthy: 'last_healthy' };
const well = stateAfter([]);
const withoutPrimary = stateAfter(failing(a));
const shared = (events: readonly NewEvent[]) => stateAfter(events, { routing_algorithm: 'round-robin' });

const rows = {
  'a primary that fails on one overwatch': [[well, withoutPrimary], [a]],
  'both servers, if each overwatch reaches only one': [
    [stateAfter(failing(b)), withoutPrimary],
    [a, b],
  ],
  'a server that shares the clients': [[shared([]), shared(failing(b))], [b]],
  'no standby that nobody answers': [[well, stateAfter(failing(b))], []],
  'no server that fails everywhere': [[withoutPrimary, withoutPrimary], []],
  'no server whose checks have begun to fail': [[stateAfter([checked(a, 'failed')]), withoutPrimary], []],
  'no server whose checks pass again': [[well, stateAfter([...failing(a), checked(a, 'ok')])], []],
  'no server that a person has taken out': [[well, stateAfter([overridden(a, 'down')])], []],
  'no server that a freeze keeps': [[well, stateAfter([frozen(), ...failing(a)])], []],
  'no outlier': [[stateOf(...healthyPair()), stateOf(...healthyPair(), ...illness([a], 'slow'))], []],
  'no server of a blind overwatch': [[well, stateAfter([...failing(a), ...failing(b)], lastHealthy)], []],
  'no server of a family that one overwatch cannot reach': [[stateAfter([], {}, [a, a6]), stateAfter(failing(a), {}, [a, a6])], []],
} as const;

for (const [name, [states, expected]] of Object.entries(rows))
  it(`disputes ${name}`, () => assert.deepEqual(disputedAddresses(states.map((state) => checkedAnswerOf(state, app))), expected));

it('lists the failed servers of a name only while another one is healthy', () => {
  assert.deepEqual(partialFailuresOf({ state: withoutPrimary }).lines, [`${app} ${a}:80`]);
  for (const state of [well, stateAfter([...failing(a), ...failing(b)])])
    assert.deepEqual(partialFailuresOf({ state }), { lines: [], digest: '' });
});
