/** Which keys of a peer are offered for import: one row for each row of the table of `import-keys.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { offersOf } from '../../../../../src/dns/dnssec/key-sync/import-keys.ts';
import type { ListedKey } from '../../../../../src/dns/dnssec/key-sync/protocol.ts';
import type { KeyStage } from '../../../../../src/events/keys/keys.ts';
import type { ZoneKey } from '../../../../../src/projections/keys/key-rotation.ts';
import { app, publicKeyOf } from '../../../../support/given.ts';

const listed = (keyTag: number, stage: KeyStage): ListedKey => ({
  key_tag: keyTag,
  algorithm: 13,
  public_key: publicKeyOf(String(keyTag)),
  successor_of: keyTag === 1 ? null : keyTag - 1,
  stage,
  created_at: 1_000,
  stage_seconds: 0,
  left_seconds: null,
  kept_seconds: 0,
});
const here = (keyTag: number, stage: KeyStage): ZoneKey => ({
  zone: app,
  keyTag,
  algorithm: 13,
  publicKey: publicKeyOf(String(keyTag)),
  successorOf: keyTag === 1 ? null : keyTag - 1,
  stage,
  createdAt: 1_000,
  position: 1,
  since: 1_000,
  until: null,
  from: 'this node',
});

describe('offersOf a peer', () => {
  for (const [name, keys, known, expected] of [
    ['without keys', [], [], []],
    ['with a key that is only published', [listed(2, 'published')], [], []],
    ['with a key, for a zone without a key', [listed(1, 'active')], [], ['1 signs']],
    ['with a key and a successor, for a zone without a key', [listed(1, 'active'), listed(2, 'announced')], [], ['1 signs', '2']],
    ['with a retiring key, for a zone without a key', [listed(1, 'retiring'), listed(2, 'active')], [], ['1 signs', '2 signs, takes over']],
    ['with the same key and a successor', [listed(1, 'active'), listed(2, 'published')], [here(1, 'active')], ['2']],
    ['with the same key only', [listed(1, 'active')], [here(1, 'active')], []],
    [
      'with an active key that is only published here',
      [listed(1, 'retiring'), listed(2, 'active')],
      [here(1, 'active'), here(2, 'trusted')],
      ['2 signs, takes over'],
    ],
    ['with an active key that is missing here', [listed(2, 'active')], [here(1, 'active')], ['2 signs, takes over']],
    ['with a successor of a missing key', [listed(2, 'active'), listed(3, 'published')], [here(1, 'active')], ['2 signs, takes over']],
    [
      'with a rotation that is behind',
      [listed(1, 'active'), listed(2, 'published')],
      [here(1, 'retiring'), here(2, 'active')],
      ['1 signs, takes over'],
    ],
  ] as const) {
    it(name, () => {
      const offers = offersOf({ zone: app, signed: true, keys: [...keys] }, known, 'peer').map(({ keyTag, signs, takesOver }) =>
        [`${keyTag}`, ...(signs ? [takesOver ? 'signs, takes over' : 'signs'] : [])].join(' '),
      );
      assert.deepEqual(offers, expected);
    });
  }
});
