/** The primary that a drain implies. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import { latestPrimaryEntry } from '../../../../src/projections/intent/primary-entries.ts';
import { applyingFile } from '../../../support/applied-files.ts';
import {
  a,
  agent1,
  app,
  b,
  c,
  clearingOverride,
  failing,
  joined,
  oneDomain,
  order,
  server_networks,
  settingOverride,
  updated,
} from '../../../support/given.ts';
import { drain, drainHost, failover, undrain, undrainHost } from '../../../support/traffic-moves.ts';
import { answered, overwatch, up } from './overwatches.ts';

const cordon = { agent: agent1, reason: 'new disk', force: false };
const ways = {
  'a drain': [settingOverride(a, 'drain'), clearingOverride(a)],
  'a down override': [settingOverride(a, 'down'), clearingOverride(a)],
  'the drain of an address': [drainHost(a), undrainHost(a)],
  'the drain of a region': [drain('eu'), undrain('eu')],
  'a gradual drain': [drain('eu', { overMs: 10_000 }), undrain('eu', { overMs: 10_000 })],
  'a cordon': [
    { kind: 'cordonAgent', ...cordon },
    { kind: 'uncordonAgent', ...cordon },
  ],
  'a drain that expires': [settingOverride(a, 'drain', { expiresInMs: 5_000 })],
};

for (const [way, commands] of Object.entries(ways)) {
  it(`a peer that was away during ${way} has the same primary`, () => {
    const [fra, ams] = [overwatch(), overwatch('ams')];
    if (way === 'a cordon') fra.record(...joined(agent1, a), updated(a, { agent: agent1 }), ...up(a));
    for (const command of commands) {
      assert(Array.isArray(fra.execute(command)));
      fra.wait(10_000);
    }
    ams.wait(20_000);
    ams.mergeFrom(fra.state);
    assert.deepEqual([answered(fra), answered(ams)], [b, b]);
  });
}

it('is not listed, prevents no undo, and is in the section of serials', () => {
  const fra = overwatch();
  assert.deepEqual(fra.execute(settingOverride(a, 'drain')), ['override.set']);
  const entry = latestPrimaryEntry(fra.state.intent, app);
  assert.deepEqual([fra.state.history.changes.at(-1).count, entry.section], [1, 'serial']);
  assert.deepEqual([fra.undo(), answered(fra)], [['override.cleared'], b]);
});

it('the drain of a standby, and one for this node only, move no primary of a peer', () => {
  const [fra, ams] = [overwatch(), overwatch('ams')];
  ams.record(...failing(a), ...up(b, a));
  for (const command of [settingOverride(c, 'drain'), clearingOverride(c)]) fra.execute(command);
  const origin = { node: 'fra', id: 'f'.repeat(12) };
  fra.record(...Object(decide({ ...order(settingOverride(a, 'drain')), origin, onlyThisNode: true }, fra.state)).facts);
  ams.mergeFrom(fra.state);
  assert.deepEqual([latestPrimaryEntry(fra.state.intent, app), answered(ams)], [undefined, b]);
});

it('the end of a drain names the primary if the drain has overtaken a choice of a peer', () => {
  const [fra, ams, sin] = ['fra', 'ams', 'sin'].map((node) => overwatch(node));
  fra.execute(failover('us'));
  sin.mergeFrom(fra.state);
  ams.execute(settingOverride(b, 'drain'));
  fra.mergeFrom(ams.state);
  fra.execute(clearingOverride(b));
  for (const { mergeFrom } of [ams, sin]) mergeFrom(fra.state);
  assert.deepEqual([fra, ams, sin].map(answered), [a, a, a]);
});

it('a drain replaces a choice that it had seen, and no other', () => {
  const [fra, ams] = [overwatch(), overwatch('ams')];
  ams.execute(failover(c));
  fra.wait(1_000);
  fra.execute(settingOverride(a, 'drain'));
  assert.deepEqual([fra, ams].map(answered), [b, c]);
  fra.mergeFrom(ams.state);
  ams.mergeFrom(fra.state);
  assert.deepEqual([fra, ams].map(answered), [c, c]);
  for (const command of [settingOverride(c, 'drain'), clearingOverride(c)]) fra.execute(command);
  ams.mergeFrom(fra.state);
  assert.deepEqual([fra, ams].map(answered), [b, b]);
});

it('a peer that completed a gradual drain by itself learns that it was ended early', () => {
  const [fra, ams] = [overwatch(), overwatch('ams')];
  fra.execute(drain('eu', { overMs: 10_000 }));
  ams.mergeFrom(fra.state);
  fra.execute(undrain('eu'));
  ams.wait(10_000);
  assert.equal(answered(ams), b);
  ams.mergeFrom(fra.state);
  assert.deepEqual([fra, ams].map(answered), [a, a]);
});

it('a peer that receives a choice of a drained server goes on from there', () => {
  const [fra, ams] = [overwatch(), overwatch('ams')];
  fra.execute(failover('us'));
  ams.mergeFrom(fra.state);
  for (const command of [failover('ap'), drain('ap', { overMs: 10_000 })]) fra.execute(command);
  for (const { wait } of [fra, ams]) wait(10_000);
  ams.mergeFrom(fra.state);
  assert.deepEqual([fra, ams].map(answered), [a, a]);
});

for (const failback of ['manual', 'delay'])
  it(`a file that returns a drained server and replaces the primary does not promote its unchecked successor, with ${failback}`, () => {
    const mistyped = '192.0.2.99';
    const fileWith = (...servers) =>
      oneDomain(
        [...servers, { address: c, region: 'us' }],
        { routing_algorithm: 'failover', failback },
        { overwatch: { server_networks } },
      );
    const [fra, ams] = ['fra', 'ams'].map((node) => overwatch(node, fileWith(a, b)));
    const applying = (...servers) => applyingFile(fileWith(...servers), { force: true, prune: true });
    for (const command of [settingOverride(a, 'drain'), applying(b)]) {
      assert(Array.isArray(fra.execute(command)));
      for (const { wait } of [fra, ams]) wait(10_000);
      ams.mergeFrom(fra.state);
    }
    assert(Array.isArray(fra.execute(applying(a, mistyped))));
    assert(!ams.mergeFrom(fra.state).includes('primary.chosen'));
    for (const { record } of [fra, ams]) record(...failing(mistyped));
    assert.deepEqual([fra, ams].map(answered), [b, b]);
  });
