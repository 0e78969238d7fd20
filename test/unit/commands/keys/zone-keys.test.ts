/** DNSSEC keys: creation, rotation, and import from peers, one row for each row of the tables of `keys.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { ImportKey } from '../../../../src/commands/keys/key-commands.ts';
import type { NewEvent, NewEventOf } from '../../../../src/events/event.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  app,
  at,
  configured,
  keyEntered,
  keyMade,
  keyRemoved,
  oneDomain,
  order,
  publicKeyOf,
  requested,
  stateOf,
} from '../../../support/given.ts';

const other = 'other.example';
const off = {
  enabled: false,
  security_acknowledgment:
    'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones',
};

/** Applies the events at 1 000; returns the state at `now`. */
function given(facts: readonly NewEvent[], now = 1_000, dnssec = {}, domain = {}): State {
  const nothing: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };
  return stateOf(at(1_000, ...configured(oneDomain([a], domain, { overwatch: { dnssec } })), ...facts), at(now, nothing));
}

/** The event types with their stage or key tag, or the reason of the rejection. */
function ruled(command: Command, state: State): string | readonly string[] {
  const ruling = decide(order(command), state);
  if ('rejected' in ruling) return ruling.rejected;
  if (!('facts' in ruling)) return 'executed';
  return ruling.facts.map(({ type, data }) => {
    const { keyTag, stage = '' } = data as { keyTag: number; stage?: string };
    return `${type} ${keyTag} ${stage}`.trim();
  });
}

const hour = 3_600_000;
const first = keyMade(1);
const published = [first, keyMade(2, { successorOf: 1, waitSeconds: 3_600 })];
const announced = [...published, keyEntered(2, 'announced')];
const trusted = [...announced, keyEntered(2, 'trusted', { waitSeconds: 86_400 })];
const active = [...trusted, keyEntered(2, 'active', { waitSeconds: 7_200 })];
const made = { keyTag: 5, algorithm: 13, publicKey: publicKeyOf('5') } as const;

describe('the first key', () => {
  const add = (...zones: readonly string[]): Command => ({ kind: 'addFirstKeys', made: zones.map((zone) => ({ zone, ...made })) });
  for (const [name, command, state, expected] of [
    ['is created for a zone without a key', add(app), given([]), ['key.generated 5']],
    ['is not created for a zone with a key', add(app), given([first]), []],
    ['is not created for an unknown zone', add(other), given([]), []],
    ['is created only for the known one of two zones', add(other, app), given([]), ['key.generated 5']],
    ['is not created when DNSSEC is disabled', add(app), given([], 1_000, off), []],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

describe('starting a rotation', () => {
  const start = (zone = app, keyTag = 5): Command => ({ kind: 'startRotation', zone, made: { ...made, keyTag } });
  for (const [name, command, state, expected] of [
    ['is rejected for an unsigned zone', start(other), given([first]), 'unknown-zone'],
    ['is rejected when DNSSEC is disabled', start(), given([first], 1_000, off), 'unknown-zone'],
    ['is rejected for a zone without a key', start(), given([]), 'no-key'],
    ['creates the successor of the active key', start(), given([first]), ['key.generated 5']],
    ['is rejected for a key tag in use', start(app, 1), given([first]), 'key-tag-taken'],
    ['is rejected while a key is published', start(), given(published), 'rotation-in-progress'],
    ['is rejected while a key is announced', start(), given(announced), 'rotation-in-progress'],
    ['is rejected while the old key is retiring', start(), given(active), 'rotation-in-progress'],
    ['is accepted after the previous rotation', start(), given([...active, keyRemoved(1)]), ['key.generated 5']],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }

  it('waits for the TTL of DNSKEY, and for the key sync of peers', () => {
    const waitOf = (state: State) => {
      const ruling = decide(order(start()), state);
      assert('facts' in ruling);
      return (ruling.facts[0] as NewEventOf<'key.generated'>).data;
    };
    assert.equal(waitOf(given([first])).waitSeconds, 3_600);
    assert.equal(waitOf(given([first])).successorOf, 1);
    const peers = {
      key_sync: { peers: [{ url: 'https://o.example', fingerprint: 'a'.repeat(64) }], poll_interval: '10m', timeout: '30s' },
    };
    assert.equal(waitOf(given([first], 1_000, peers)).waitSeconds, 3_600 + 600 + 30);
  });

  it('is one command, whatever key was generated for it', () => {
    const executed = (keyTag: number, zone = app) => {
      const command = start(zone, keyTag);
      const before = decide(order(start(), 'my key'), given([first]));
      assert('facts' in before);
      const [fact] = before.facts;
      return decide(order(command, 'my key'), given([first, requested(fact as NewEvent, 'my key', fact?.request?.digest)]));
    };
    assert('executed' in executed(77));
    assert('rejected' in executed(77, other), 'the same idempotency key with another zone is another command');
  });
});

describe('entering a stage', () => {
  const enter = (stage: 'announced' | 'active', keyTag = 2): Command => ({ kind: 'enterKeyStage', zone: app, keyTag, stage });
  for (const [name, command, state, expected] of [
    ['is rejected before the wait is over', enter('announced'), given(published, 1_000 + hour - 1), 'stage-not-due'],
    ['is accepted after the wait', enter('announced'), given(published, 1_000 + hour), ['key.stage_entered 2 announced']],
    ['again', enter('announced'), given(announced), []],
    ['is rejected for an unknown key', enter('announced', 9), given(published, 1_000 + hour), 'no-rotation'],
    ['is rejected for the active key', enter('announced', 1), given([first]), 'no-rotation'],
    ['active is rejected before the DS record is confirmed', enter('active'), given(announced, 1_000 + 1_000 * hour), 'no-rotation'],
    ['active is rejected from published', enter('active'), given(published, 1_000 + 1_000 * hour), 'no-rotation'],
    [
      'active is rejected before the old DS record expires in caches',
      enter('active'),
      given(trusted, 1_000 + 24 * hour - 1),
      'stage-not-due',
    ],
    [
      'active is accepted when the old DS record has expired',
      enter('active'),
      given(trusted, 1_000 + 24 * hour),
      ['key.stage_entered 2 active'],
    ],
    ['active is accepted once', enter('active'), given(active, 1_000 + 24 * hour), []],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }

  it('active lasts as long as the longest TTL of the zone', () => {
    const waitOf = (state: State) => {
      const ruling = decide(order(enter('active')), state);
      assert('facts' in ruling);
      return (ruling.facts[0] as NewEventOf<'key.stage_entered'>).data.waitSeconds;
    };
    assert.equal(waitOf(given(trusted, 1_000 + 24 * hour)), 3_600, 'the TTL of the apex');
    assert.equal(waitOf(given(trusted, 1_000 + 24 * hour, {}, { ttl: 40_000 })), 40_000);
  });
});

describe('confirming the DS record at the parent', () => {
  const seen = (words: object = {}): Command => ({ kind: 'confirmDs', zone: app, keyTag: null, dsTtlSeconds: 60, evidence: 'x', ...words });
  for (const [name, command, state, expected] of [
    ['is rejected without a rotation', seen(), given([first]), 'no-rotation'],
    ['is rejected for a key that resolvers may not know yet', seen(), given(published, 1_000 + 1_000 * hour), 'stage-not-due'],
    ['is accepted for the announced key', seen(), given(announced), ['key.stage_entered 2 trusted']],
    ['is accepted with the key tag of the announced key', seen({ keyTag: 2 }), given(announced), ['key.stage_entered 2 trusted']],
    ['is rejected with another key tag', seen({ keyTag: 1 }), given(announced), 'no-rotation'],
    ['again', seen(), given(trusted), []],
    ['records nothing when the key is active', seen(), given(active), []],
    ['is rejected for another zone', seen({ zone: other }), given(announced), 'no-rotation'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }

  it('waits for the TTL of the DS record, up to the maximum of resolver caches', () => {
    const waitOf = (dsTtlSeconds: number) => {
      const ruling = decide(order(seen({ dsTtlSeconds })), given(announced));
      assert('facts' in ruling);
      return (ruling.facts[0] as NewEventOf<'key.stage_entered'>).data.waitSeconds;
    };
    assert.deepEqual([waitOf(60), waitOf(2 ** 31)], [60, 604_800]);
  });
});

describe('a wait in a rotation', () => {
  const peers = { key_sync: { peers: [{ url: 'https://o.example', fingerprint: 'a'.repeat(64) }], poll_interval: '10m', timeout: '30s' } };
  const waits = (command: Command, state: State) => {
    const ruling = decide(order(command), state);
    assert('facts' in ruling, JSON.stringify(ruling));
    return ruling.facts.flatMap(({ data }) => ('waitSeconds' in data ? [data.waitSeconds] : []));
  };
  const enter = (stage: 'announced' | 'active'): Command => ({ kind: 'enterKeyStage', zone: app, keyTag: 2, stage });
  const seen: Command = { kind: 'confirmDs', zone: app, keyTag: null, dsTtlSeconds: 60, evidence: 'x' };
  const offered = (words: Partial<ImportKey>): Command => ({
    kind: 'importKey',
    zone: app,
    ...made,
    successorOf: 1,
    signs: true,
    createdAt: 5_000,
    from: 'overwatch-2',
    ...words,
  });
  const ofPeers = 630;
  for (const [name, command, facts, expected] of [
    ['is zero for the first key of a peer', offered({ successorOf: null }), [], [0]],
    ['is the TTL of DNSKEY for a successor', offered({}), [first], [3_600 + ofPeers]],
    ['covers only the old signatures for a key that is active at a peer', offered({ takesOver: true }), [first], [0, 3_600 + ofPeers]],
    ['is zero for a key that is already known', enter('announced'), published, [0]],
    ['is the TTL of the DS record', seen, announced, [60 + ofPeers]],
    ['is the longest TTL of the zone for old signatures', enter('active'), trusted, [3_600 + ofPeers]],
  ] as const) {
    it(`${name}, plus the interval of the key sync`, () => {
      assert.deepEqual(waits(command, given(facts, 1_000 + 24 * hour, peers)), expected);
    });
  }

  it('covers the TTL of a DS record that this node serves itself', () => {
    const zones = [{ name: 'example.com' }, { name: app }];
    const state = (...names: typeof zones) =>
      stateOf(at(1_000, ...configured(oneDomain([a], {}, { dns: { zones: names } })), ...announced));
    assert.deepEqual([waits(seen, state(...zones)), waits(seen, state(...zones.slice(1)))], [[3_600], [60]]);
  });
});

describe('removing the retired key', () => {
  const remove = (keyTag = 1): Command => ({ kind: 'removeRetiredKey', zone: app, keyTag });
  for (const [name, command, state, expected] of [
    ['is rejected before its signatures expire in caches', remove(), given(active, 1_000 + 2 * hour - 1), 'stage-not-due'],
    ['is accepted when its signatures have expired', remove(), given(active, 1_000 + 2 * hour), ['key.removed 1']],
    ['again', remove(), given([...active, keyRemoved(1)]), []],
    ['is rejected while the key signs', remove(), given(announced, 1_000 + 1_000 * hour), 'no-rotation'],
    ['is rejected for its successor', remove(2), given(active, 1_000 + 1_000 * hour), 'no-rotation'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

describe('aborting a rotation', () => {
  const abort = (force = false): Command => ({ kind: 'abortRotation', zone: app, reason: 'x', force });
  for (const [name, command, state, expected] of [
    ['is rejected without a rotation', abort(true), given([first]), 'no-rotation'],
    ['removes a published key', abort(), given(published), ['key.removed 2']],
    ['is rejected while the parent may have the DS record', abort(), given(announced), 'rotation-announced'],
    ['is accepted with force while the parent may have the DS record', abort(true), given(announced), ['key.removed 2']],
    ['is rejected after the DS record is confirmed', abort(true), given(trusted), 'rotation-past-ds'],
    ['is rejected when the new key is active', abort(true), given(active), 'rotation-past-ds'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

describe('removing the keys of a zone', () => {
  const remove = (zone = other): Command => ({ kind: 'removeZoneKeys', zone, reason: 'x' });
  const formerKeys = [keyMade(1, { zone: other }), keyMade(2, { zone: other, successorOf: 1 })];
  for (const [name, command, state, expected] of [
    ['is rejected for a zone of this node', remove(app), given([first]), 'zone-served'],
    ['is rejected for an unsigned zone of this node', remove(app), given([first], 1_000, off), 'zone-served'],
    ['removes the keys of a former zone', remove(), given(formerKeys), ['key.removed 1', 'key.removed 2']],
    ['is rejected for a zone without keys', remove(), given([]), 'unknown-zone'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});

describe('importing a key from a peer', () => {
  const offered = (keyTag: number, words: Partial<ImportKey> = {}): Command => ({
    kind: 'importKey',
    zone: app,
    keyTag,
    algorithm: 13,
    publicKey: publicKeyOf(String(keyTag)),
    successorOf: null,
    signs: true,
    createdAt: 5_000,
    from: 'overwatch-2',
    ...words,
  });
  const successor = (keyTag: number, createdAt: number, words = {}) => offered(keyTag, { successorOf: 1, createdAt, ...words });
  for (const [name, command, state, expected] of [
    ['rejects an unknown zone', offered(9, { zone: other }), given([]), 'unknown-zone'],
    ['accepts the first key', offered(9), given([]), ['key.imported 9']],
    ['rejects a first key that does not sign yet', offered(9, { signs: false }), given([]), 'no-key'],
    ['ignores a known key', offered(1), given([first]), []],
    ['rejects a key tag in use', offered(1, { publicKey: publicKeyOf('x') }), given([first]), 'key-tag-taken'],
    ['accepts a successor of the active key', successor(3, 5_000), given([first]), ['key.imported 3']],
    ['replaces the local successor with a newer one', successor(3, 5_000), given(published), ['key.removed 2', 'key.imported 3']],
    ['ignores an older successor', successor(3, 999), given(published), []],
    [
      'replaces a successor of the same age with a greater public key',
      successor(3, 1_000),
      given(published),
      ['key.removed 2', 'key.imported 3'],
    ],
    [
      'ignores a successor of the same age with a smaller public key',
      successor(3, 1_000, { publicKey: publicKeyOf('0') }),
      given(published),
      [],
    ],
    ['replaces an announced successor with a newer one', successor(3, 5_000), given(announced), ['key.removed 2', 'key.imported 3']],
    ['rejects a successor after the DS record of another one is confirmed', successor(3, 5_000), given(trusted), 'key-unrelated'],
    ['rejects a successor of a retiring key', successor(3, 5_000), given(active), 'key-unrelated'],
    [
      'rejects a successor of the active key while another one is retiring',
      offered(3, { successorOf: 2 }),
      given(active),
      'rotation-in-progress',
    ],
    [
      'activates a successor that is active at the peer',
      successor(3, 5_000, { takesOver: true }),
      given([first]),
      ['key.imported 3', 'key.stage_entered 3 active'],
    ],
    [
      'activates a published key that is active at the peer',
      offered(2, { successorOf: 1, takesOver: true }),
      given(published),
      ['key.stage_entered 2 active'],
    ],
    ['ignores an active key that is active at the peer', offered(2, { successorOf: 1, takesOver: true }), given(active), []],
    [
      'activates a successor that is active at the peer in place of a newer published one',
      successor(3, 1, { takesOver: true }),
      given(published),
      ['key.removed 2', 'key.imported 3', 'key.stage_entered 3 active'],
    ],
    [
      'rejects a successor that is active at the peer after the DS record of another one is confirmed',
      successor(3, 5_000, { takesOver: true }),
      given(trusted),
      'key-unrelated',
    ],
    ['ignores a removed key', offered(1), given([...active, keyRemoved(1)]), []],
    ['rejects an unrelated first key, however new', offered(9, { createdAt: 9_999_999 }), given([first]), 'key-unrelated'],
    ['rejects a successor of an unknown key', offered(9, { successorOf: 8 }), given([first]), 'key-unrelated'],
  ] as const) {
    it(name, () => assert.deepEqual(ruled(command, state), expected));
  }
});
