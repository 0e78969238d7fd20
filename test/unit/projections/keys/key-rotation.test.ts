/** The keys of a zone, the meaning of each stage for its records, and the next step: the tables of `keys.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { dueAt } from '../../../../src/projections/deadlines.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { advance } from '../../../../src/projections/evolve.ts';
import { keysOf, signingPlanOf, stepOfZone } from '../../../../src/projections/keys/key-rotation.ts';
import { decodeState, encodeState } from '../../../../src/projections/snapshot.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  app,
  applied,
  at,
  configurationOf,
  configured,
  keyEntered,
  keyImported,
  keyMade,
  keyRemoved,
  oneDomain,
  publicKeyOf,
  stateOf,
} from '../../../support/given.ts';

/** One event per minute. */
const minute = 60_000;
function given(facts: readonly NewEvent[], dnssec = {}): State {
  const start = at(minute, ...configured(oneDomain([a], {}, { overwatch: { dnssec } })));
  return stateOf(start, ...facts.map((fact, index) => at((index + 2) * minute, fact)));
}

const first = keyMade(1);
const published = [first, keyMade(2, { successorOf: 1, waitSeconds: 3_600 })];
const announced = [...published, keyEntered(2, 'announced')];
const trusted = [...announced, keyEntered(2, 'trusted', { waitSeconds: 86_400 })];
const active = [...trusted, keyEntered(2, 'active', { waitSeconds: 7_200 })];
const removed = [...active, keyRemoved(1)];

const shown = (state: State) => keysOf(state, app).map(({ keyTag, stage }) => `${keyTag} ${stage}`);

describe('key rotation', () => {
  for (const [name, facts, keys, plan] of [
    ['has no plan without a key', [], [], undefined],
    ['starts with a first key that signs immediately', [first], ['1 active'], { shown: [1], announced: undefined, signsData: 1 }],
    ['publishes a successor', published, ['1 active', '2 published'], { shown: [1, 2], announced: undefined, signsData: 1 }],
    ['announces the successor', announced, ['1 active', '2 announced'], { shown: [1, 2], announced: 2, signsData: 1 }],
    [
      'trusts the successor when the parent publishes it',
      trusted,
      ['1 active', '2 trusted'],
      { shown: [1, 2], announced: 2, signsData: 1 },
    ],
    ['signs with the successor', active, ['1 retiring', '2 active'], { shown: [1, 2], announced: 2, signsData: 2 }],
    ['removes the old key', removed, ['2 active'], { shown: [2], announced: undefined, signsData: 2 }],
    ['can be cancelled', [...announced, keyRemoved(2)], ['1 active'], { shown: [1], announced: undefined, signsData: 1 }],
    ['accepts an imported key', [keyImported(9)], ['9 active'], { shown: [9], announced: undefined, signsData: 9 }],
    ['ignores the creation of a known key', [first, first], ['1 active'], { shown: [1], announced: undefined, signsData: 1 }],
    [
      'ignores the stage of an unknown key',
      [first, keyEntered(7, 'active')],
      ['1 active'],
      { shown: [1], announced: undefined, signsData: 1 },
    ],
  ] as const) {
    it(name, () => {
      const state = given(facts);
      const found = signingPlanOf(keysOf(state, app));
      assert.deepEqual(shown(state), keys);
      const tags = found && {
        shown: found.shown.map(({ keyTag }) => keyTag),
        announced: found.announced?.keyTag,
        signsData: found.signsData.keyTag,
      };
      assert.deepEqual(tags, plan);
    });
  }

  it('is removed with the last key of a zone', () => assert.equal(given([first, keyRemoved(1)]).keys.size, 0));
});

describe('next step of a zone', () => {
  const rotating = { rotate_every: '30d' };
  const month = 30 * 86_400_000;
  for (const [name, facts, dnssec, step] of [
    ['is none without a key', [], rotating, undefined],
    ['is none without a configured rotation', [first], {}, undefined],
    ['is the next rotation', [first], rotating, { step: 'rotate', at: 2 * minute + month }],
    [
      'is none if another overwatch starts rotations',
      [first],
      { ...rotating, key_sync: { peers: [{ url: 'https://o.example', fingerprint: 'a'.repeat(64) }] } },
      undefined,
    ],
    [
      'is the next rotation if this overwatch starts them for its peers',
      [first],
      { ...rotating, bootstrap: true, key_sync: { peers: [{ url: 'https://o.example', fingerprint: 'a'.repeat(64) }] } },
      { step: 'rotate', at: 2 * minute + month },
    ],
    ['is the announcement after the TTL of DNSKEY', published, {}, { step: 'announced', at: 3 * minute + 3_600_000 }],
    ['is to ask the parent, at any time', announced, {}, { step: 'ask-parent', at: 4 * minute }],
    ['is to sign after the TTL of the old DS record', trusted, {}, { step: 'active', at: 5 * minute + 86_400_000 }],
    ['is to remove the old key after its signatures have expired from caches', active, {}, { step: 'remove', at: 6 * minute + 7_200_000 }],
    ['is the next rotation, counted from this one', removed, rotating, { step: 'rotate', at: 6 * minute + month }],
    ['is none if DNSSEC is disabled', published, { enabled: false }, undefined],
  ] as const) {
    it(name, () => assert.deepEqual(stepOfZone(given(facts, dnssec), app), step));
  }

  it('has a deadline that fires once and changes nothing else', () => {
    const state = given(published);
    const due = 3 * minute + 3_600_000;
    assert.equal(dueAt(state.deadlines, 'key-due', app), due);
    advance(state, due);
    assert.equal(dueAt(state.deadlines, 'key-due', app), undefined);
    assert.deepEqual(shown(state), ['1 active', '2 published']);
    assert.equal(dueAt(decodeState(encodeState(state)).deadlines, 'key-due', app), undefined, 'the deadline has already fired');
  });

  it('has no deadline while it depends on the parent', () => {
    const state = given(announced);
    assert.equal(dueAt(state.deadlines, 'key-due', app), undefined);
    advance(state, 10 * 365 * 86_400_000);
    assert.deepEqual(shown(state), ['1 active', '2 announced']);
  });

  it('follows changes of the configured rotation interval', () => {
    const apply = (dnssec: object) => configured(oneDomain([a], {}, { overwatch: { dnssec } }));
    const state = (...facts: readonly NewEvent[]) => stateOf(at(minute, ...apply(rotating), first), at(2 * minute, ...facts));
    const due = (of: State) => dueAt(of.deadlines, 'key-due', app);
    assert.equal(due(state()), minute + month);
    assert.equal(due(state(...apply({ rotate_every: '2d' }))), minute + 2 * 86_400_000);
    assert.equal(due(state(...apply({}))), undefined);
  });
});

it('postpones a scheduled rotation while the zone has the key of another signer', () => {
  const apply = (...records: readonly object[]) =>
    applied(configurationOf({ overwatch: { dnssec: { rotate_every: '2d' } }, dns: { zones: [{ name: app, records }] } } as never));
  const foreign = { type: 'DNSKEY', flags: 256, algorithm: 13, public_key: publicKeyOf('other') };
  const dueAfter = (...facts: readonly NewEvent[]) =>
    dueAt(stateOf(at(minute, apply(), keyMade(1)), at(2 * minute, ...facts)).deadlines, 'key-due', app);
  assert.deepEqual([dueAfter(apply(foreign)), dueAfter(apply(foreign), apply())], [undefined, minute + 2 * 86_400_000]);
});

it('a reload updates the deadlines of signed zones only', () => {
  const names = [app, 'two.example.com', 'gone.example.com'];
  const apply = (rotate_every: string) =>
    applied(
      configurationOf({
        overwatch: { dnssec: { rotate_every } },
        regions: [{ name: 'eu' }],
        domains: names.slice(0, 2).map((name) => ({ name, regions: ['eu'] })),
      }),
    );
  const state = stateOf(at(minute, apply('30d'), ...names.map((zone) => keyMade(1, { zone }))), at(2 * minute, apply('2d')));
  const due = minute + 2 * 86_400_000;
  assert.deepEqual(
    names.map((zone) => dueAt(state.deadlines, 'key-due', zone)),
    [due, due, undefined],
  );
});

it('a key has its creation time and source', () => {
  const [own, imported] = [given([first]), given([keyImported(9, { createdAt: 7 })])].map((state) => keysOf(state, app)[0]);
  assert.deepEqual([own?.createdAt, own?.from, imported?.createdAt, imported?.from], [2 * minute, 'this node', 7, 'overwatch-2']);
});

it('a snapshot preserves the keys and their stages', () => {
  const state = given(active);
  assert.equal(digest(decodeState(encodeState(state))), digest(state));
  assert.deepEqual(keysOf(decodeState(encodeState(state)), app), keysOf(state, app));
});
