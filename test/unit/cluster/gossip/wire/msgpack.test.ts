import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { encode as referenceEncode } from '@msgpack/msgpack';
import { bytesOf, encodeMap, readMap } from '../../../../../src/cluster/gossip/wire/msgpack.ts';
import { bytes, hex, joined } from './packets.ts';

const map = (text: string) => readMap(bytes(text), 0);
/** The value of the key `k` in a map. */
function decoded(text: string): unknown {
  const reading = map(`81 a16b ${text}`);
  if (typeof reading === 'string') return reading;
  const field = reading.fields.k;
  const content = bytesOf(field);
  if (content !== undefined) return `bytes ${hex(content)}`;
  return typeof field === 'object' && field !== null ? 'other' : field;
}

describe('encodeMap', () => {
  const rows: readonly [string, Parameters<typeof encodeMap>[0], string][] = [
    ['an empty map', {}, '80'],
    ['keys in ASCII order', { b: 1, B: 2, a: 3 }, '83 a14202 a16103 a16201'],
    ['no undefined values', { a: undefined, b: 1 }, '81 a16201'],
    ['nil and booleans', { a: null, b: true, c: false }, '83 a161c0 a162c3 a163c2'],
    ['numbers in the shortest format', { a: 0, b: 127, c: 128, d: 255, e: 256 }, '85 a16100 a1627f a163cc80 a164ccff a165cd0100'],
    ['numbers of two and four bytes', { a: 65_535, b: 65_536, c: 0xffff_ffff }, '83 a161cdffff a162ce00010000 a163ceffffffff'],
    ['text and bytes as the same type', { a: 'é', b: Uint8Array.of(0xff) }, '82 a161a2c3a9 a162a1ff'],
    ['empty text', { a: '' }, '81 a161a0'],
    ['31 bytes in the short format', { a: new Uint8Array(31) }, `81 a161bf ${'00'.repeat(31)}`],
    ['32 bytes in the str16 format, never in str8', { a: new Uint8Array(32) }, `81 a161da0020 ${'00'.repeat(32)}`],
    ['255 bytes in the str16 format', { a: 'x'.repeat(255) }, `81 a161da00ff ${'78'.repeat(255)}`],
    ['65536 bytes in the str32 format', { a: new Uint8Array(65_536) }, `81 a161db00010000 ${'00'.repeat(65_536)}`],
  ];
  for (const [what, fields, expected] of rows)
    it(`encodes ${what}`, () => {
      assert.equal(hex(encodeMap(fields)), expected.replaceAll(' ', ''));
    });

  it('rejects numbers that are not unsigned 32-bit integers', () => {
    for (const value of [-1, 0.5, Number.NaN, Number.POSITIVE_INFINITY, 0x1_0000_0000])
      assert.throws(() => encodeMap({ SeqNo: value }), /an unsigned 32-bit integer/, String(value));
  });
});

describe('readMap', () => {
  const rows: readonly [string, string, unknown][] = [
    ['a small number', '7f', 127],
    ['a small negative number', 'ff', -1],
    ['u8', 'cc80', 128],
    ['u16', 'cd6d2c', 27_948],
    ['u32', 'ceffffffff', 0xffff_ffff],
    ['an exact u64', 'cf0000000100000000', 0x1_0000_0000],
    ['a u64 above the exact range', 'cfffffffffffffffff', 2 ** 64],
    ['i8', 'd080', -128],
    ['i16, as some encoders write positive numbers', 'd1024b', 587],
    ['i32', 'd200010000', 65_536],
    ['i64', 'd3ffffffffffffffff', -1],
    ['a 32-bit float', 'ca3fc00000', 1.5],
    ['a 64-bit float', 'cb3ff8000000000000', 1.5],
    ['nil', 'c0', null],
    ['false', 'c2', false],
    ['true', 'c3', true],
    ['short text', 'a2ff80', 'bytes ff80'],
    ['str8', 'd902ff80', 'bytes ff80'],
    ['str16', 'da0002ff80', 'bytes ff80'],
    ['str32', 'db00000002ff80', 'bytes ff80'],
    ['bin8', 'c402ff80', 'bytes ff80'],
    ['bin16', 'c50002ff80', 'bytes ff80'],
    ['bin32', 'c600000002ff80', 'bytes ff80'],
    ['an array of small numbers as bytes', '93 01 ccff 00', 'bytes 01ff00'],
    ['an array16 of small numbers', 'dc0002 0105', 'bytes 0105'],
    ['an empty array', '90', 'bytes '],
    ['an array with a number above 255', '91 cd0100', 'other'],
    ['an array with a negative number', '91 ff', 'other'],
    ['an array of text', '91 a161', 'other'],
    ['a map', '81 a161 01', 'other'],
    ['an extension of a fixed size', 'd6 ff 00000000', 'malformed'],
    ['an extension of variable size', 'c7 02 05 0102', 'malformed'],
    ['the reserved byte', 'c1', 'malformed'],
    ['truncated text', 'a3ff80', 'more'],
    ['text with a length of 4 GiB', 'dbffffffff 00', 'more'],
    ['truncated bytes', 'c403ff80', 'more'],
    ['a truncated number', 'cd01', 'more'],
    ['an array with a length of 4 billion', 'ddffffffff 01', 'malformed'],
    ['a truncated array', '92 01', 'more'],
    ['a truncated nested map', '81 a161', 'more'],
    ['the reserved byte within an array', '92 01 c1', 'malformed'],
  ];
  for (const [what, text, expected] of rows)
    it(`decodes ${what}`, () => {
      assert.equal(decoded(text), expected);
    });

  it('starts at the given offset and ignores bytes after the map', () => {
    const reading = readMap(bytes('ffff 82 a16101 a16202 c1c1'), 2);
    assert(typeof reading === 'object');
    assert.deepEqual(Object.entries(reading.fields), [
      ['a', 1],
      ['b', 2],
    ]);
    assert.equal(reading.end, 9);
  });

  it('distinguishes incomplete maps from malformed ones', () => {
    const whole = encodeMap({ Node: 'web-1', SeqNo: 70_000, Meta: new Uint8Array(40) });
    for (let end = 0; end < whole.length; end += 1) assert.equal(readMap(whole.subarray(0, end), 0), 'more', `${end} bytes`);
    assert.equal(typeof readMap(whole, 0), 'object');
    for (const text of ['93 01 02 03', 'a161', '05', 'c1', '81 c3 02', '81 a95f5f70726f746f5f5f 02', '81 c40161 02'])
      assert.equal(map(text), 'malformed', text);
  });

  it('accepts the long map formats, and limits the number of keys', () => {
    for (const text of ['de0001 a16b05', 'df00000001 a16b05']) assert.equal(typeof map(text), 'object', text);
    for (const text of ['de0021', 'df00000021', 'dfffffffff']) assert.equal(map(text), 'malformed', text);
  });

  it('reads known keys after unknown ones', () => {
    const reading = readMap(joined(bytes('82 d940'), new Uint8Array(64).fill(0x61), bytes('01 a16b 05')), 0);
    assert(typeof reading === 'object');
    assert.equal(reading.fields.k, 5);
  });

  it('rejects deeply nested values', () => {
    const depth = 200_000;
    for (const level of ['91', '81a161']) {
      const nested = Buffer.from(level.repeat(depth), 'hex');
      assert.equal(readMap(joined(bytes('81 a16b'), nested, bytes('c0')), 0), 'malformed', level);
      assert.equal(readMap(joined(bytes('81 a16b'), nested), 0), 'malformed', level);
    }
  });

  it('decodes the output of an independent encoder', () => {
    const reading = readMap(referenceEncode({ SeqNo: 70_000, Node: 'x'.repeat(300), Addr: Uint8Array.of(1, 2, 3, 4), Nack: true }), 0);
    assert(typeof reading === 'object');
    assert.deepEqual(
      Object.entries(reading.fields).map(([name, value]) => [name, value instanceof Uint8Array ? hex(value) : value]),
      [
        ['SeqNo', 70_000],
        ['Node', '78'.repeat(300)],
        ['Addr', '01020304'],
        ['Nack', true],
      ],
    );
  });
});
