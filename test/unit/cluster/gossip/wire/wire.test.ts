import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import { keyRing } from '../../../../../src/cluster/gossip/wire/key-ring.ts';
import { encode, type Message } from '../../../../../src/cluster/gossip/wire/messages.ts';
import {
  createStreamReader,
  decodeDatagram,
  encodeDatagram,
  encodeStream,
  type StreamResult,
} from '../../../../../src/cluster/gossip/wire/wire.ts';
import { wireLimits } from '../../../../../src/cluster/gossip/wire/wire-limits.ts';
import { compress } from '../../../../support/lzw-encoder.ts';
import {
  alive,
  ascii,
  bytes,
  compoundOf,
  compressOf,
  datagramMessages,
  encrypted,
  encryptedAsVersion0,
  frame,
  hex,
  joined,
  key,
  nonce,
  paddingFor,
  pushPull,
  ring,
  streamMessages,
} from './packets.ts';

const ack: Message = { type: 'ack', seqNo: 1, payload: new Uint8Array(0) };
const nack: Message = { type: 'nack', seqNo: 2 };
const [ackBytes, nackBytes] = [encode(ack), encode(nack)];
const opened = (plain: Uint8Array) => decodeDatagram(encrypted(plain), ring);
/** The plaintext of an encoded datagram, as a peer decrypts it. */
function inside(messages: readonly Message[], options: { crc: boolean }): string {
  const datagram = encodeDatagram(messages, ring, nonce, options);
  const probe = Array.from({ length: datagram.length - 29 }, () => 0);
  const stream = encrypted(Uint8Array.from(probe)).subarray(13, -16);
  // The same key and nonce give the same key stream, which encrypted zeros show.
  return hex(datagram.subarray(13, -16).map((byte, index) => byte ^ (stream[index] ?? 0)));
}
const withChecksum = (message: Uint8Array, checksum = crc32(message)) =>
  joined(Uint8Array.of(12, checksum >>> 24, (checksum >>> 16) & 255, (checksum >>> 8) & 255, checksum & 255), message);
const nested = (layers: number): Uint8Array => (layers === 0 ? ackBytes : compoundOf(nested(layers - 1)));

describe('encodeDatagram', () => {
  it('encodes a single message without a compound header', () => {
    assert.equal(inside([ack], { crc: false }), hex(ackBytes));
  });

  it('encodes several messages as a compound', () => {
    const [first, second] = [ascii('a'.repeat(58)), ascii('b'.repeat(58))].map((text): Message => ({ type: 'user', bytes: text }));
    assert(first !== undefined && second !== undefined);
    const whole = inside([first, second], { crc: false });
    assert(whole.startsWith('0702003b003b08'), whole);
    assert.equal(whole, hex(compoundOf(encode(first), encode(second))));
  });

  it('adds the checksum outside all other layers', () => {
    assert.equal(inside([ack], { crc: true }), hex(withChecksum(ackBytes)));
    assert.equal(inside([ack, nack], { crc: true }), hex(withChecksum(compoundOf(ackBytes, nackBytes))));
  });

  it('accepts 1 to 255 messages', () => {
    const many = (count: number) => Array.from({ length: count }, () => nack);
    assert.equal(decodeDatagram(encodeDatagram(many(255), ring, nonce, { crc: false }), ring).messages.length, 255);
    for (const count of [0, 256])
      assert.throws(() => encodeDatagram(many(count), ring, nonce, { crc: false }), new RegExp(`1 to 255 messages, not ${count}`));
  });

  it('encodes messages that decodeDatagram returns unchanged', () => {
    for (const crc of [false, true]) {
      for (const message of datagramMessages)
        assert.deepEqual(decodeDatagram(encodeDatagram([message], ring, nonce, { crc }), ring), { messages: [message], rejected: [] });
      assert.deepEqual(decodeDatagram(encodeDatagram(datagramMessages, ring, nonce, { crc }), ring), {
        messages: datagramMessages,
        rejected: [],
      });
    }
  });
});

describe('decodeDatagram', () => {
  it('accepts encryption version 0', () => {
    assert.deepEqual(decodeDatagram(encryptedAsVersion0(ackBytes, paddingFor(ackBytes)), ring), { messages: [ack], rejected: [] });
  });

  it('accepts compressed messages, also as parts of a compound', () => {
    const compressed = compressOf(compress(ackBytes));
    assert.deepEqual(opened(compressed), { messages: [ack], rejected: [] });
    assert.deepEqual(opened(withChecksum(compressOf(compress(compoundOf(nackBytes, compressed))))), {
      messages: [nack, ack],
      rejected: [],
    });
  });

  it('accepts four layers and rejects five', () => {
    assert.deepEqual(opened(withChecksum(nested(4))), { messages: [ack], rejected: [] });
    assert.deepEqual(opened(nested(5)), { messages: [], rejected: ['too-deep'] });
    const packedTimes = (layers: number): Uint8Array => (layers === 0 ? ackBytes : compressOf(compress(packedTimes(layers - 1))));
    assert.deepEqual(opened(packedTimes(4)), { messages: [ack], rejected: [] });
    assert.deepEqual(opened(packedTimes(5)), { messages: [], rejected: ['too-deep'] });
  });

  it('rejects only the invalid parts of a compound', () => {
    assert.deepEqual(opened(compoundOf(ackBytes, Uint8Array.of(99), encode(pushPull), new Uint8Array(0), nackBytes)), {
      messages: [ack, nack],
      rejected: ['unknown-type', 'wrong-carrier', 'empty'],
    });
  });

  it('rejects only the missing parts of a truncated compound', () => {
    const whole = compoundOf(ackBytes, nackBytes, ackBytes);
    assert.deepEqual(opened(whole.subarray(0, -1)), { messages: [ack, nack], rejected: ['truncated'] });
    assert.deepEqual(opened(joined(whole, Uint8Array.of(1, 2, 3))), { messages: [ack, nack, ack], rejected: [] });
    const user = compoundOf(ackBytes, encode({ type: 'user', bytes: ascii('all or nothing') }));
    assert.deepEqual(opened(user.subarray(0, -1)), { messages: [ack], rejected: ['truncated'] });
  });

  it('decodes a limited number of messages, valid and invalid', () => {
    const [good, bad] = [nackBytes, Uint8Array.of(99)].map((part) => compoundOf(...Array.from({ length: 255 }, () => part)));
    assert(good !== undefined && bad !== undefined);
    const five = (part: Uint8Array) => opened(compoundOf(...Array.from({ length: 5 }, () => part)));
    assert.equal(five(good).messages.length, wireLimits.datagramMessagesMax);
    assert.deepEqual(five(good).rejected, ['too-many-parts']);
    assert.equal(five(bad).rejected.length, wireLimits.datagramMessagesMax + 1);
  });

  it('limits the decompressed size of all parts together', () => {
    const user = (length: number) => compressOf(compress(joined(Uint8Array.of(8), new Uint8Array(length - 1))));
    assert.equal(opened(user(65_536)).messages.length, 1);
    assert.deepEqual(opened(user(65_537)), { messages: [], rejected: ['too-long'] });
    assert.deepEqual(opened(user(8_000_000)), { messages: [], rejected: ['too-long'] });
    const half = opened(compoundOf(user(30_000), user(30_000), user(30_000), user(5000)));
    assert.equal(half.messages.length, 3);
    assert.deepEqual(half.rejected, ['too-long']);
  });

  const rows: readonly [string, Uint8Array, string][] = [
    ['an empty datagram', new Uint8Array(0), 'short'],
    ['an unencrypted datagram', ackBytes, 'unknown-version'],
    ['a datagram that only starts like an encrypted one', bytes('01 00 00'), 'short'],
    ['a datagram with another key', encodeDatagram([ack], keyRing(key(5)), nonce, { crc: false }), 'undecryptable'],
    ['a labelled datagram', joined(bytes('f4 03'), ascii('lbl'), encrypted(ackBytes, ascii('lbl'))), 'labelled'],
    ['an empty message', encrypted(new Uint8Array(0)), 'empty'],
    ['a wrong checksum', encrypted(withChecksum(ackBytes, crc32(ackBytes) ^ 1)), 'checksum'],
    ['a truncated checksum', encrypted(bytes('0c 01 02 03')), 'truncated'],
    ['a checksum without a message', encrypted(withChecksum(new Uint8Array(0))), 'empty'],
    ['a checksum within a compound', encrypted(compoundOf(withChecksum(ackBytes))), 'unknown-type'],
    ['a compound without a count', encrypted(bytes('07')), 'truncated'],
    ['a compound without its lengths', encrypted(bytes('07 02 0001')), 'truncated'],
    ['an empty compound', encrypted(bytes('07 00')), 'empty'],
    ['an unknown type in a compound', encrypted(compoundOf(bytes('63'))), 'unknown-type'],
    ['an unknown compression algorithm', encrypted(compressOf(compress(ackBytes), 1)), 'compression'],
    ['a compress message without data', encrypted(bytes('09 81 a4416c676f 00')), 'compression'],
    ['invalid LZW data', encrypted(compressOf(bytes('ffffff'))), 'compression'],
    ['compressed empty data', encrypted(compressOf(compress(new Uint8Array(0)))), 'empty'],
    ['a truncated compress message', encrypted(compressOf(compress(ackBytes)).subarray(0, -1)), 'truncated'],
    ['a compress message without a map', encrypted(bytes('09 01')), 'malformed'],
    ['a push/pull in a datagram', encrypted(encode(pushPull)), 'wrong-carrier'],
    ['a member without versions', encrypted(bytes(hex(encode(alive)).replace('a356736ea6010502000000', 'a356736ea0'))), 'bad-versions'],
  ];
  for (const [what, datagram, rejected] of rows)
    it(`rejects ${what}`, () => {
      assert.deepEqual(decodeDatagram(datagram, ring), { messages: [], rejected: [rejected] });
    });
});

const read = (stream: Uint8Array): StreamResult => createStreamReader(ring).push(stream);

describe('streams', () => {
  for (const message of streamMessages)
    it(`transport ${message.type}, plain and compressed`, () => {
      assert.deepEqual(read(encodeStream(message, ring, nonce)), { type: 'message', message });
    });

  it('encode frames as memberlist does', () => {
    assert.deepEqual(new Uint8Array(encodeStream(pushPull, ring, nonce)), frame(encode(pushPull, 'stream')));
  });

  it('accept compressed messages that are longer than plain ones', () => {
    assert.deepEqual(read(frame(compressOf(compress(ackBytes)))), { type: 'message', message: ack });
  });

  it('are decoded byte by byte', () => {
    const whole = encodeStream(pushPull, ring, nonce);
    const reader = createStreamReader(ring);
    for (const [index, byte] of whole.entries()) {
      const result = reader.push(Uint8Array.of(byte));
      if (index < whole.length - 1) assert.deepEqual(result, { type: 'more' }, `after ${index + 1} bytes`);
      else assert.deepEqual(result, { type: 'message', message: pushPull });
    }
  });

  it('are decoded from a reused buffer', () => {
    const whole = encodeStream(pushPull, ring, nonce);
    const reader = createStreamReader(ring);
    const buffer = new Uint8Array(8);
    let result: StreamResult = { type: 'more' };
    for (let at = 0; at < whole.length; at += 8) {
      const part = whole.subarray(at, at + 8);
      buffer.set(part);
      result = reader.push(buffer.subarray(0, part.length));
      buffer.fill(0xee);
    }
    assert.deepEqual(result, { type: 'message', message: pushPull });
  });

  it('ignore bytes after the first frame', () => {
    const reader = createStreamReader(ring);
    const result = reader.push(joined(encodeStream(ack, ring, nonce), encodeStream(pushPull, ring, nonce)));
    assert.deepEqual(result, { type: 'message', message: ack });
    assert.equal(reader.push(encodeStream(pushPull, ring, nonce)), result);
    const rejecting = createStreamReader(ring);
    rejecting.push(ascii('x'));
    assert.deepEqual(rejecting.push(encodeStream(ack, ring, nonce)), { type: 'rejected', reason: 'not-encrypted' });
  });

  it('wait for more bytes while the frame is valid', () => {
    for (const start of ['', '0a', '0a014000', '0a01400000', '0a01400000ff']) assert.deepEqual(read(bytes(start)), { type: 'more' }, start);
  });

  it('buffer only received bytes, not the claimed length', () => {
    const before = process.memoryUsage().arrayBuffers;
    const readers = Array.from({ length: 100 }, () => createStreamReader(ring));
    for (const reader of readers) assert.deepEqual(reader.push(bytes('0a 01400000 01')), { type: 'more' });
    const grown = process.memoryUsage().arrayBuffers - before;
    assert(grown < 5_000_000, `${grown} bytes for 100 streams that claim 20 MiB each`);
    assert.equal(readers.length, 100);
  });

  const header = bytes('0a 0000002f');
  const million = joined(bytes('06 83 a44a6f696e c2 a54e6f646573 ce00100000 ac5573657253746174654c656e 00'), new Uint8Array(2000));
  const rows: readonly [string, Uint8Array, string][] = [
    ['an unencrypted stream', ackBytes, 'not-encrypted'],
    ['a labelled stream', bytes('f4 03'), 'labelled'],
    ['a length of one byte more than 20 MiB', bytes('0a 01400001'), 'too-long'],
    ['a length of 4 GiB', bytes('0a ffffffff'), 'too-long'],
    ['a length below the encryption overhead', bytes('0a 0000001c'), 'short'],
    ['an empty frame', frame(new Uint8Array(0)), 'empty'],
    ['a frame with another key', encodeStream(ack, keyRing(key(5)), nonce), 'undecryptable'],
    ['a frame with an unauthenticated header', joined(header, encrypted(ackBytes)), 'undecryptable'],
    ['an unknown encryption version', joined(bytes('0a 0000001d 07'), new Uint8Array(28)), 'unknown-version'],
    ['a message type of datagrams', frame(encode({ type: 'nack', seqNo: 1 })), 'wrong-carrier'],
    ['a compound', frame(bytes('07 01 0001 00')), 'unknown-type'],
    ['a message compressed twice', frame(compressOf(compress(compressOf(compress(ackBytes))))), 'unknown-type'],
    ['compressed empty data', frame(compressOf(compress(new Uint8Array(0)))), 'empty'],
    ['decompressed data above 40 MiB', frame(compressOf(compress(new Uint8Array(40 * 1024 * 1024 + 1)))), 'too-long'],
    ['a push/pull of a million members', frame(million), 'too-long'],
    ['a truncated message', frame(encode(pushPull, 'stream').subarray(0, -1)), 'truncated'],
  ];
  for (const [what, stream, reason] of rows)
    it(`reject ${what}`, () => {
      assert.deepEqual(read(stream), { type: 'rejected', reason });
    });

  it('do not encode frames above the limit', () => {
    assert.throws(() => encodeStream({ type: 'user', bytes: new Uint8Array(20 * 1024 * 1024) }, ring, nonce), /at most 20971520 bytes/);
  });
});
