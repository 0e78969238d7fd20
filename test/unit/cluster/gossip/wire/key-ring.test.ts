import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { inspect } from 'node:util';
import { decrypt, encrypt, keyErrorOf, keyRing, parseKey } from '../../../../../src/cluster/gossip/wire/key-ring.ts';
import { ascii, bytes, encryptedAsVersion0, hex, joined, key, nonce, paddingFor, rawKey, ring } from './packets.ts';

const noBytes = new Uint8Array(0);

describe('keyErrorOf', () => {
  const rows: readonly [string, string, RegExp | undefined][] = [
    ['32 bytes', rawKey(0).toString('base64'), undefined],
    ['empty text', '', /the gossip key is empty/],
    ['text without base64', 'correct horse battery staple', /is not valid base64/],
    ['a truncated key', rawKey(0).toString('base64').slice(0, -2), /is not valid base64/],
    ['a key with a line break', `${rawKey(0).toString('base64')}\n`, /is not valid base64/],
    ['a key in URL-safe base64', 'AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBka-_wdHh8=', /is not valid base64/],
    ['31 bytes', rawKey(0).subarray(1).toString('base64'), /has 31 bytes instead of 32/],
    ['16 bytes', rawKey(0).subarray(16).toString('base64'), /has 16 bytes instead of 32/],
    ['33 bytes', Buffer.alloc(33, 1).toString('base64'), /has 33 bytes/],
  ];
  for (const [what, text, message] of rows)
    it(`${message === undefined ? 'accepts' : 'rejects'} ${what}`, () => {
      const error = keyErrorOf(text);
      assert.equal(parseKey(text) === undefined, message !== undefined);
      if (message === undefined) assert.equal(error, undefined);
      else {
        assert.match(error?.message ?? '', message);
        assert.match(error?.remedy ?? '', /^generate one with `opengslb gossip-key generate`/);
      }
    });

  it('identifies a key by fingerprint, and never prints the key', () => {
    const one = key(0);
    assert.equal(one.fingerprint, key(0).fingerprint);
    assert.notEqual(one.fingerprint, key(1).fingerprint);
    assert.match(one.fingerprint, /^[0-9a-f]{16}$/);
    const shown = inspect(keyRing(one), { depth: 9, showHidden: true }) + JSON.stringify(keyRing(one));
    for (const secret of [rawKey(0).toString('base64'), rawKey(0).toString('hex'), '<Buffer']) assert(!shown.includes(secret), secret);
  });
});

describe('a key ring', () => {
  const [a, b] = [key(1), key(2)];
  const both = keyRing(a, b);

  it('decrypts with an added key, and still encrypts with the primary key', () => {
    assert.deepEqual(decrypt(both, noBytes, encrypt(keyRing(b), nonce, noBytes, ascii('hello'))), Buffer.from('hello'));
    assert.deepEqual(decrypt(keyRing(a), noBytes, encrypt(both, nonce, noBytes, ascii('hello'))), Buffer.from('hello'));
  });

  it('encrypts with the new primary key', () => {
    const turned = keyRing(b, a);
    assert.deepEqual(decrypt(keyRing(b), noBytes, encrypt(turned, nonce, noBytes, ascii('hello'))), Buffer.from('hello'));
  });

  it('does not decrypt with a key that it lacks', () => {
    assert.deepEqual(decrypt(keyRing(a), noBytes, encrypt(keyRing(b), nonce, noBytes, ascii('hello'))), {
      rejected: 'undecryptable',
    });
  });

  it('can be rotated one member at a time without an undecryptable packet', () => {
    const [added, turned] = [both, keyRing(b, a)];
    for (const [from, to] of [
      [keyRing(a), added],
      [added, keyRing(a)],
      [added, turned],
      [turned, added],
      [turned, keyRing(b)],
    ] as const)
      assert.deepEqual(decrypt(to, noBytes, encrypt(from, nonce, noBytes, ascii('x'))), Buffer.from('x'));
  });
});

describe('encryption', () => {
  const plain = bytes('0282a55365714e6f01a75061796c6f6164c0');

  it('encrypts as memberlist does', () => {
    assert.equal(
      hex(encrypt(ring, nonce, ascii('lbl'), plain)),
      '0111111111111111111111111182e231ecdd7161c169d8756338497fdb87df55d52892cf141710d9356f8499341381',
    );
    assert.equal(hex(decrypt(ring, ascii('lbl'), encrypt(ring, nonce, ascii('lbl'), plain)) as Uint8Array), hex(plain));
  });

  it('adds 29 bytes', () => {
    assert.equal(encrypt(ring, nonce, noBytes, plain).length, plain.length + 29);
  });

  it('decrypts version 0 with padding', () => {
    for (let length = 0; length <= 33; length += 1) {
      const message = new Uint8Array(randomBytes(length));
      assert.equal(
        hex(decrypt(ring, noBytes, encryptedAsVersion0(message, paddingFor(message))) as Uint8Array),
        hex(message),
        `${length} bytes`,
      );
    }
  });

  const message = ascii('fourteen bytes');
  const whole = encrypt(ring, nonce, noBytes, message);
  const rows: readonly [string, Uint8Array, string][] = [
    ['an empty packet', noBytes, 'short'],
    ['28 bytes', whole.subarray(0, 28), 'short'],
    ['44 bytes of version 0', joined(Uint8Array.of(0), new Uint8Array(43)), 'short'],
    ['version 2', joined(Uint8Array.of(2), whole.subarray(1)), 'unknown-version'],
    ['a plain message', bytes('0282a55365714e6f01a75061796c6f6164c0'), 'unknown-version'],
    ['another key', encrypt(keyRing(key(9)), nonce, noBytes, message), 'undecryptable'],
    ['different authenticated data', encrypt(ring, nonce, ascii('label'), message), 'undecryptable'],
    ['another nonce', joined(whole.subarray(0, 1), new Uint8Array(12), whole.subarray(13)), 'undecryptable'],
    ['a truncated tag', whole.subarray(0, -1), 'undecryptable'],
    [
      'version 1 marked as version 0',
      joined(Uint8Array.of(0), encrypt(ring, nonce, noBytes, ascii('sixteen bytes ..')).subarray(1)),
      'padding',
    ],
    ['version 0 with an incomplete block', encryptedAsVersion0(ascii('fifteen bytes .'), bytes('0202')), 'padding'],
    ['padding of 0', encryptedAsVersion0(ascii('fifteen bytes .'), Uint8Array.of(0)), 'padding'],
    ['padding of 17', encryptedAsVersion0(new Uint8Array(15), new Uint8Array(17).fill(17)), 'padding'],
    ['inconsistent padding', encryptedAsVersion0(ascii('fourteen bytes'), bytes('0102')), 'padding'],
  ];
  for (const [what, encrypted, rejected] of rows)
    it(`rejects ${what}`, () => {
      assert.deepEqual(decrypt(ring, noBytes, encrypted), { rejected });
    });
});
