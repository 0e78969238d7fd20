/** Pauses of a shift on one overwatch, and how peers agree on them. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { advance } from '../../../../src/projections/evolve.ts';
import { pauseReason } from '../../../../src/projections/explain/shift-reasons.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import type { State } from '../../../../src/projections/state.ts';
import { shiftOf, type TrafficShift } from '../../../../src/projections/traffic-moves/traffic-moves.ts';
import { a, app, at, b, c, checked, failing, oneDomain, overridden, restated, stateOf } from '../../../support/given.ts';
import { drain, overwatchState, regionDrained, shift, shifted, threeRegions, undrain } from '../../../support/traffic-moves.ts';

const minute = 60_000;
const time = { kind: 'timeShift', service: app } as const;
const share = { kind: 'shareShiftClock', service: app } as const;
const stepOf = (state: State) => shiftOf(state, app)?.share;

/** Paused after a minute and a half, at the second of three steps. */
function paused() {
  const fra = overwatchState(threeRegions());
  fra.execute(shift('us', { steps: [1, 10, 100], everyMs: minute }));
  const ams = overwatchState(threeRegions(), 'ams', 5_000_000);
  ams.mergeFrom(fra.state);
  for (const each of [fra, ams]) each.wait(1.5 * minute);
  assert.deepEqual(fra.execute(time), []);
  fra.execute(drain('us'));
  assert.deepEqual([fra.execute(time), fra.execute(time)], [['shift.paused'], []]);
  fra.execute(share);
  for (const each of [fra, ams]) each.wait(60 * minute);
  return { fra, ams };
}

describe('the reason of a pause', () => {
  const up = [a, b, c].map((address) => checked(address, 'ok'));
  const table: readonly (readonly [string, readonly NewEvent[], RegExp])[] = [
    ['none', up, /^undefined$/],
    ['not checked', [], /is unknown/],
    ['drained', [...up, overridden(b, 'drain'), overridden(c, 'drain')], /^192\S+ is draining/],
    ['set down', [...up, overridden(b, 'down'), overridden(c, 'down')], /^192\S+ is unhealthy/],
    ['a gradual drain', [...up, regionDrained('us', { overMs: minute })], /^region us is being drained$/],
    ['too few servers', [...up, ...failing(c)], /^region us is below min_healthy_share, \S+ is unhealthy/],
  ];
  for (const [name, facts, expected] of table)
    it(name, () => {
      const servers = [a, ...[b, c].map((address) => ({ address, region: 'us' }))];
      const { state, record } = overwatchState(oneDomain(servers, { routing_algorithm: 'failover', min_healthy_share: 0.6 }));
      record(shifted('us'), ...facts);
      assert.match(String(pauseReason(state, state.shifts.get(app) as TrafficShift)), expected);
    });
});

it('continues with the rest of the step at which it paused', () => {
  const { state, execute, wait } = paused().fra;
  execute(undrain('us'));
  assert.deepEqual([stepOf(state), execute(time)], [0.1, ['shift.resumed']]);
  assert.deepEqual([wait(minute / 2 - 1), stepOf(state), wait(1), stepOf(state)], [[], 0.1, [app], 1]);
});

it('stays paused in a snapshot and in a checkpoint', () => {
  const { state } = paused().fra;
  for (const each of [decodeState(encodeState(state)), stateOf(at(state.at, restated(state)))])
    assert.deepEqual([advance(each, each.at + 60 * minute), stepOf(each)], [[], 0.1]);
});

it('sets back the clock of a peer that returns during the pause, which then has nothing to add', () => {
  const { fra, ams } = paused();
  assert.equal(stepOf(ams.state), 1);
  ams.mergeFrom(fra.state);
  assert.deepEqual([stepOf(ams.state), ams.execute(time)], [0.1, ['shift.paused']]);
  const { position } = ams.state;
  ams.execute(share);
  assert.equal(ams.state.position, position);
});

it('sets the clock of a peer that missed the whole pause, and of a new one', () => {
  const { fra, ams } = paused();
  for (const command of [undrain('us'), time, share]) fra.execute(command);
  fra.wait(minute / 4);
  for (const peer of [ams, overwatchState(threeRegions(), 'lon', 9_000_000)]) {
    peer.mergeFrom(fra.state);
    assert.deepEqual(peer.execute({ kind: 'resumeIntent' }), []);
    assert.deepEqual([peer.wait(minute / 4 - 1), stepOf(peer.state), peer.wait(1), stepOf(peer.state)], [[], 0.1, [app], 1]);
  }
});

it('lists no change for a reading, which neither revives an ended shift nor sets the clock of a later one', () => {
  const { fra, ams } = paused();
  assert.equal(fra.state.history.changes.length, 2);
  ams.execute(shift('us', { steps: [50, 60], everyMs: 2 * minute }));
  ams.mergeFrom(fra.state);
  assert.equal(ams.state.shifts.get(app)?.clock, undefined);
  ams.execute({ kind: 'endShift', service: app, force: true });
  fra.wait(200 * minute);
  for (const command of [undrain('us'), time, share]) fra.execute(command);
  ams.mergeFrom(fra.state);
  assert.equal(ams.state.shifts.size, 0);
});
