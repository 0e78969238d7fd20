/** Whether a peer blocks a rotation: one row for each row of the table of `peers.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type PeerZones, rotationBlockedBy } from '../../../../../src/dns/dnssec/key-sync/peers.ts';
import type { ListedKey } from '../../../../../src/dns/dnssec/key-sync/protocol.ts';
import type { KeyStage } from '../../../../../src/events/keys/keys.ts';
import type { ZoneKey } from '../../../../../src/projections/keys/key-rotation.ts';
import { app, publicKeyOf } from '../../../../support/given.ts';

const key = { zone: app, keyTag: 2, publicKey: publicKeyOf('2') } as ZoneKey;
/** `kept`: how long caches may keep earlier records. */
const there = (stage: KeyStage, left: number | null = null, kept = 0): ListedKey => ({
  key_tag: 2,
  algorithm: 13,
  public_key: key.publicKey,
  successor_of: 1,
  stage,
  created_at: 0,
  stage_seconds: 0,
  left_seconds: left,
  kept_seconds: kept,
});
const shows = (...keys: readonly ListedKey[]): PeerZones => ({
  peer: 'https://b.example',
  zones: new Map([[app, { zone: app, signed: true, keys: [...keys] }]]),
});

describe('rotationBlockedBy a peer', () => {
  for (const [name, peer, announced, remove] of [
    ['that has not responded', { peer: 'x', zones: undefined }, /^x has not responded yet$/, /has not responded/],
    ['that was not polled since', { peer: 'x', zones: new Map() }, /has not been queried about/, /has not been queried/],
    ['that does not sign the zone', { peer: 'x', zones: new Map([[app, { zone: app, signed: false, keys: [] }]]) }, undefined, undefined],
    ['that does not have the key', shows(), /does not publish key 2 yet/, /does not publish key 2 yet/],
    [
      'that has another key with the same tag',
      shows({ ...there('active'), public_key: publicKeyOf('x') }),
      /does not publish key 2/,
      /does not publish key 2/,
    ],
    [
      'that has not published the key for long enough',
      shows(there('published', 9, 1)),
      /keys without key 2, .* for another 1s$/,
      /does not sign/,
    ],
    ['that has published the key and waits for peers', shows(there('published', 9, 0)), undefined, /does not sign with key 2 yet/],
    ['that has published the key for its TTL', shows(there('published', 0)), undefined, /does not sign with key 2 yet/],
    ['that announces the key', shows(there('announced')), undefined, /does not sign/],
    ['that trusts the key', shows(there('trusted')), undefined, /does not sign/],
    [
      'that has not signed with the key for long enough',
      shows({ ...there('retiring', 9, 2), key_tag: 1, public_key: publicKeyOf('1') }, there('active')),
      undefined,
      /signatures of key 1, .* for another 2s$/,
    ],
    [
      'that has signed with the key until caches expired',
      shows({ ...there('retiring', 9, 0), key_tag: 1, public_key: publicKeyOf('1') }, there('active')),
      undefined,
      undefined,
    ],
    ['that signs with the key only', shows(there('active')), undefined, undefined],
  ] as const) {
    it(`${name}`, () => {
      for (const [step, expected] of [
        ['announced', announced],
        ['remove', remove],
      ] as const) {
        const reason = rotationBlockedBy([peer], key, step);
        if (expected === undefined) assert.equal(reason, undefined, step);
        else assert.match(reason ?? 'none', expected, step);
      }
    });
  }

  it('even if another peer is ready', () => {
    assert.match(rotationBlockedBy([shows(there('active')), shows()], key, 'announced') ?? '', /does not publish/);
    assert.equal(rotationBlockedBy([], key, 'remove'), undefined, 'without peers nothing blocks the rotation');
  });
});
