import assert from 'node:assert/strict';
import { test } from 'node:test';
import { servedKeysIn } from '../../../../src/dns/delegation/served-keys.ts';

/** From `ldns-signzone`, valid in January 2026. */
const signed = [
  {
    algorithm: 8,
    keyTag: 20041,
    ksk: 'AwEAAdE6ru4JMp+BexHca3LI7t7T6om6sA5amZ4HFLFlz462HNO+eG6u90bQfLRldEQ2/efOjGZuS5FPvqWUhFGyMFKMi0xTRqS51O5K/fPl9wuDYFLv+joVG77X8HftvcL08kRl7lLQJEBmglE2a0jyjB2xWiedjQe90Gc8fFocEUb9',
    zsk: 'AwEAAbCRhdglLeXb7TbEXj5so62bhyd8a2CcSuF6xAupTnF0KeWBPygPO6LD2TAfuQfaum9JoOMENADUBexshoCTtcZSwyQGCIyGBJAumaRgn7L3Ug1MoL7Wf8KCMoBCkmbar/ba+s0+q/Qpg27kxU++7UoP1JHBEnDUQIpUPkSqh13X',
    signature:
      'Uqzx1cq6oc4AIBikFO5dgqo9ARkxBnUlxN5UQ7bE1qMX8W79EYzp3gkQvFYOZZkvDkuSsYRYp7CMvMXkKfr0+S0wF5nHw0r4JarrI+Ww0jHQGtO38jmleOqq8McKwQMgedU04lrPx89SoU6EZi+X2lKzZZUXYZ99gLLQiOKDlW8=',
  },
  {
    algorithm: 13,
    keyTag: 3926,
    ksk: 'VfMCB+NNg0UXrKnFYR9epHwrg757ilxzwkxBjk3EOXMEkz8I5zYXdz6BawdJZNhAhNC9GTAjc+M/fT/hCbnsCg==',
    zsk: 'EVgmJjz8XJhsZ6hgAUsDubf95ElnCrmZaUFvlwVelcgsg2w8MRvNzp4AwqniU0vGPyl8APJztKeMCChRsKZ0hg==',
    signature: 'bddPIY2cjHxFbbgDY9POqIgnzQ7TknyPAIar6ZO/GRkSfVd6ScujwU56E0Z9z50KP4U+nhBKoR702WjHEeHZ+g==',
  },
  {
    algorithm: 15,
    keyTag: 7493,
    ksk: 'Q3fvzXykckXUhdzxux7IswmEhdKrjgjd/SSXnMbCInU=',
    zsk: '0z5m7y/ol0L2W37zG+bZnPgXK99cOB+6aBu54DqvnEk=',
    signature: 'SJB+RZyRiEqF7rkfZe2/0AvnKmc/m68j2TVMKe8gmK+EHjcjo7hqzr/9bE2Gn0HSIaAGlHkPiISSDLslOgZhBw==',
  },
];
const [inception, expiration] = [Date.UTC(2026, 0, 1) / 1_000, Date.UTC(2026, 1, 1) / 1_000];

for (const { algorithm, keyTag, ksk, zsk, signature } of signed) {
  test(`finds the key of algorithm ${algorithm} that signs the keys, unless the signature has expired or covers other keys`, () => {
    const name = 'Example.com';
    const dnskey = (flags: number, key: string) => ({ type: 'DNSKEY', name, data: { flags, algorithm, key: Buffer.from(key, 'base64') } });
    const fields = { typeCovered: 'DNSKEY', algorithm, labels: 2, originalTTL: 60, inception, expiration, keyTag };
    const answers = [
      dnskey(257, ksk),
      dnskey(256, zsk),
      { type: 'RRSIG', name, data: { ...fields, signature: Buffer.from(signature, 'base64') } },
    ];
    const signers = (records, second: number) =>
      servedKeysIn(records, 'example.com', second * 1_000).flatMap((key) => (key.signsKeys ? [key.keyTag] : []));
    assert.deepEqual(signers(answers, inception), [keyTag]);
    assert.deepEqual(signers(answers, expiration + 1), []);
    assert.deepEqual(signers([...answers, dnskey(257, zsk)], inception), []);
  });
}
