import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordPrimaries, stopNode } from '../../../../src/commands/node/node.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { policyEvents } from '../../../../src/history/what-if/other-policy.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { arePrimariesApart, failoverTarget, leadingAddress, primariesOf } from '../../../../src/projections/answers/primaries.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  a6,
  app,
  at,
  b,
  b6,
  c,
  checked,
  configurationOf,
  configured,
  events,
  oneDomain,
  restated,
  started,
  stateOf,
} from '../../../support/given.ts';

const manual = { routing_algorithm: 'failover', failback: 'manual' } as const;
const healthy = [...configured(oneDomain([a, b], manual)), checked(a, 'ok'), checked(b, 'ok')];
const recorded = (address: string): NewEvent => ({
  type: 'primaries.recorded',
  data: { primaries: [{ service: app, A: address, AAAA: null }] },
});
const answered = (state: State) => answerOf(state, app)?.families.A?.answerSet.variants[0]?.addresses;

/** The services that the last event changes. */
function changedBy(last: NewEvent) {
  const state = stateOf(at(1, ...healthy));
  const event = events(at(1, ...healthy), at(2, last)).at(-1);
  assert(event !== undefined);
  return { services: evolve(state, event), state, event };
}

test('replaces a derived primary by the recorded one', () => {
  const { services, state } = changedBy(recorded(b));
  assert.deepEqual([services, answered(state)], [[app], [b]]);
});

test('changes nothing if the primary is the recorded one', () => {
  assert.deepEqual(changedBy(recorded(a)).services, []);
});

test('reports the changed answer if a checkpoint of another release has another primary', () => {
  assert.deepEqual(changedBy(restated(stateOf(at(1, ...healthy, recorded(b))))).services, [app]);
  assert.deepEqual(changedBy(restated(stateOf(at(1, ...healthy)))).services, []);
});

test('replaces the primary of one view only', () => {
  const servers = (...addresses: string[]) => addresses.map((address) => ({ service: app, address }));
  const regions = [
    { name: 'us', servers: servers('192.0.2.9') },
    { name: 'eu', allowed_regions: ['eu'], servers: servers(a, b) },
  ];
  const domains = [{ name: app, regions: ['us', 'eu'], ...manual }];
  const before = [...configured(configurationOf({ regions, domains })), ...['192.0.2.9', a, b].map((address) => checked(address, 'ok'))];
  const ofView = { service: app, allowed: ['eu'], A: b, AAAA: null };
  const state = stateOf(at(1, ...before, { type: 'primaries.recorded', data: { primaries: [ofView] } }));
  assert.deepEqual(primariesOf(state), [{ service: app, A: '192.0.2.9', AAAA: null }, ofView]);
});

test('records all primaries at a stop before the digest, and those of the given services on request', () => {
  const state = stateOf(at(1, ...healthy));
  assert.deepEqual((stopNode({ kind: 'stopNode', reason: 'test' }, state) as NewEvent[])[0], recorded(a));
  assert.deepEqual(recordPrimaries({ kind: 'recordPrimaries', services: [app] }, state), [recorded(a)]);
  assert.deepEqual(recordPrimaries({ kind: 'recordPrimaries', services: ['other.example.com'] }, state), []);
});

test('omits recorded primaries from a what-if', () => {
  const { state, event } = changedBy(recorded(b));
  assert.equal(policyEvents({ name: 'other', configurationFor: (same) => same, check: {} }).change(event, state), undefined);
});

test('keeps the version in a checkpoint, and across one that has none', () => {
  assert.equal(stateOf(at(2, restated(stateOf(at(1, ...healthy, started()))))).version, '1.2.3');
  assert.equal(stateOf(at(1, ...healthy, started(), restated(stateOf(at(1, ...healthy))))).version, '1.2.3');
});

const inRegions = (domain: object = {}) =>
  stateOf(at(1, ...configured(oneDomain([a, a6, c, ...[b, b6].map((address) => ({ address, region: 'us' }))], { ...manual, ...domain }))));

test('compares primaries that share no family by their regions, and none that is missing', () => {
  const isApart = (AAAA: string | null) => arePrimariesApart(inRegions(), app, { A: a, AAAA: null }, { A: null, AAAA });
  assert.deepEqual([a6, b6, null].map(isApart), [false, true, false]);
  assert.deepEqual([leadingAddress({ A: a, AAAA: b6 }), leadingAddress({ A: null, AAAA: b6 })], [a, b6]);
});

test('names the region as the target of a failover, unless it has a choice of servers that clients notice', () => {
  assert.deepEqual(
    [
      failoverTarget(inRegions(), app, b),
      failoverTarget(inRegions(), app, a),
      failoverTarget(inRegions({ failover_between: 'regions' }), app, a),
    ],
    ['us', a, 'eu'],
  );
});
