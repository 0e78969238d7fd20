import assert from 'node:assert/strict';
import { test } from 'node:test';
import { confirmSuspicion, extendSuspicion, startSuspicion } from '../../../../../src/cluster/gossip/swim/member-status.ts';
import { failureScore } from '../../../../../src/cluster/gossip/swim/probe.ts';
import { changeAwareness, type SwimState } from '../../../../../src/cluster/gossip/swim/swim-state.ts';
import { retransmitLimit, scaledPushPullMs, suspicionLimits, timingPresets } from '../../../../../src/cluster/gossip/swim/timing.ts';

const { lan } = timingPresets;

test('increases the retransmit limit with the cluster size', () => {
  const rows: readonly (readonly [members: number, times: number])[] = [
    [1, 4],
    [3, 4],
    [9, 4],
    [10, 8],
    [99, 8],
    [100, 12],
    [999, 12],
  ];
  for (const [members, times] of rows) assert.equal(retransmitLimit(lan.retransmitMult, members), times, `${members} members`);
});

test('increases the push/pull interval above 32 members', () => {
  const rows: readonly (readonly [members: number, intervalMs: number])[] = [
    [1, 30_000],
    [32, 30_000],
    [33, 60_000],
    [64, 60_000],
    [65, 90_000],
    [1_024, 180_000],
  ];
  for (const [members, intervalMs] of rows)
    assert.equal(scaledPushPullMs(lan.pushPullIntervalMs, members), intervalMs, `${members} members`);
});

test('increases suspicion timeouts with the cluster size, and requires no confirmations in a small cluster', () => {
  const rows: readonly (readonly [members: number, minMs: number, maxMs: number, confirmationsRequired: number])[] = [
    [3, 4_000, 24_000, 0],
    [4, 4_000, 24_000, 2],
    [10, 4_000, 24_000, 2],
    [50, 6_792, 40_752, 2],
    [100, 8_000, 48_000, 2],
    [1_000, 12_000, 72_000, 2],
  ];
  for (const [members, minMs, maxMs, confirmationsRequired] of rows) {
    assert.deepEqual(suspicionLimits(lan, members), { minMs, maxMs, confirmationsRequired }, `${members} members`);
  }
});

test('shortens a suspicion with each new confirmation, up to the required number', () => {
  const suspicion = startSuspicion(suspicionLimits(lan, 10), 'b', 1_000);
  const rows: readonly (readonly [from: string, isNew: boolean, deadline: number])[] = [
    ['b', false, 25_000],
    // ln 2 / ln 3 of the way from 24 s down to 4 s.
    ['c', true, 12_381],
    ['c', false, 12_381],
    ['d', true, 5_000],
    ['e', false, 5_000],
  ];
  for (const [from, isNew, deadline] of rows) {
    assert.equal(confirmSuspicion(suspicion, from), isNew, from);
    assert.equal(suspicion.deadline, deadline, from);
  }
});

test('keeps confirmations when a suspicion is extended', () => {
  const suspicion = startSuspicion(suspicionLimits(lan, 10), 'b', 1_000);
  confirmSuspicion(suspicion, 'c');
  extendSuspicion(suspicion, 700);
  assert.equal(suspicion.deadline, 13_081);
  confirmSuspicion(suspicion, 'd');
  assert.equal(suspicion.deadline, 5_700);
});

test('uses the shortest timeout if no confirmations are required', () => {
  const suspicion = startSuspicion(suspicionLimits(lan, 3), 'b', 0);
  assert.equal(suspicion.deadline, 4_000);
  assert.equal(confirmSuspicion(suspicion, 'c'), false);
});

test('keeps the health score within its range', () => {
  const rows: readonly (readonly [awareness: number, change: number, expected: number])[] = [
    [0, -1, 0],
    [0, 1, 1],
    [3, -1, 2],
    [7, 1, 7],
    [6, 3, 7],
  ];
  for (const [awareness, change, expected] of rows) {
    const state = { awareness, settings: { timing: lan } } as SwimState;
    changeAwareness(state, change);
    assert.equal(state.awareness, expected, `${awareness} ${change}`);
  }
});

test('scores a failed probe by its missing nacks', () => {
  const rows: readonly (readonly [expected: number, received: number, change: number])[] = [
    [0, 0, 1],
    [3, 3, 0],
    [3, 1, 2],
    [3, 4, 0],
  ];
  for (const [expected, received, change] of rows) assert.equal(failureScore(expected, received), change, `${received} of ${expected}`);
});
