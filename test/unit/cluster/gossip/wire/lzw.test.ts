import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decompress } from '../../../../../src/cluster/gossip/wire/lzw.ts';
import { compress } from '../../../../support/lzw-encoder.ts';
import { ascii, bytes, hex } from './packets.ts';

/** Encodes codes with their widths, least significant bit first. */
function codesOf(...codes: readonly (readonly [code: number, width: number])[]): Uint8Array {
  const bits = codes.flatMap(([code, width]) => Array.from({ length: width }, (_, bit) => (code >> bit) & 1));
  return Uint8Array.from({ length: Math.ceil(bits.length / 8) }, (_, at) =>
    bits.slice(8 * at, 8 * at + 8).reduce((byte, bit, index) => byte | (bit << index), 0),
  );
}
/** Pseudorandom bytes, the same in each run. */
function pseudorandom(length: number, different: number): Uint8Array {
  let seed = 12_345;
  return Uint8Array.from({ length }, () => {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0;
    return (seed >>> 16) % different;
  });
}
/** No pair of neighbouring bytes occurs twice: each block of 256 bytes uses another odd step. */
function withoutRepetition(length: number): Uint8Array {
  let value = 0;
  return Uint8Array.from({ length }, (_, index) => (value = (value + 2 * Math.floor(index / 256) + 1) & 0xff));
}
const bytesMax = 1_000_000;

describe('LZW', () => {
  it('compresses as memberlist does', () => {
    assert.equal(hex(compress(ascii('a'.repeat(16)))), '00c3081c48b0609880');
    assert.deepEqual(decompress(bytes('00c3081c48b0609880'), bytesMax), ascii('a'.repeat(16)));
  });

  it('encodes empty input as a clear code and an end code', () => {
    assert.deepEqual(compress(new Uint8Array(0)), codesOf([256, 9], [257, 9]));
    assert.deepEqual(decompress(codesOf([256, 9], [257, 9]), bytesMax), new Uint8Array(0));
  });

  const lengths = [1, 2, 254, 255, 256, 257, 510, 511, 512, 3836, 3837, 3838, 3839, 3840, 7700, 60_000];
  for (const [what, input] of [
    ['one repeated byte', (length: number) => new Uint8Array(length)],
    ['random bytes', (length: number) => pseudorandom(length, 256)],
    ['bytes without repetition', withoutRepetition],
    ['few different bytes', (length: number) => pseudorandom(length, 3)],
  ] as const)
    it(`restores ${what}, for all code widths and a full dictionary`, () => {
      for (const length of lengths) assert.deepEqual(decompress(compress(input(length)), bytesMax), input(length), `${length} bytes`);
    });

  it('clears the dictionary at the same position as memberlist', () => {
    const packed = compress(withoutRepetition(4000));
    // Without repetition each byte is one code: 255 codes of 9 bits fill the dictionary up to 512, and so on up to 4095.
    const codesTo = (top: number) => top - 257;
    const width = (index: number) => {
      if (index < codesTo(512)) return 9;
      if (index < codesTo(1024)) return 10;
      return index < codesTo(2048) ? 11 : 12;
    };
    const bitsBefore = 9 + Array.from({ length: codesTo(4095) }, (_, index) => width(index)).reduce((sum, bits) => sum + bits, 0);
    const at = Math.floor(bitsBefore / 8);
    const found = (Buffer.from(packed).readUIntLE(at, 3) >>> (bitsBefore % 8)) & 0xfff;
    assert.equal(found, 256);
  });

  const rows: readonly [string, Uint8Array, Uint8Array | string][] = [
    ['no end code', codesOf([256, 9], [97, 9]), 'malformed'],
    ['empty input', new Uint8Array(0), 'malformed'],
    ['a code that is not in the dictionary', codesOf([256, 9], [97, 9], [259, 9], [257, 9]), 'malformed'],
    ['a dictionary code first', codesOf([258, 9], [257, 9]), 'malformed'],
    ['a dictionary code after a clear code', codesOf([97, 9], [98, 9], [256, 9], [258, 9], [257, 9]), 'malformed'],
    ['no clear code at the start', codesOf([97, 9], [257, 9]), ascii('a')],
    ['the code that is currently being added', codesOf([256, 9], [97, 9], [258, 9], [257, 9]), ascii('aaa')],
    ['bytes after the end code', Uint8Array.from([...codesOf([97, 9], [257, 9]), 1, 2, 3]), ascii('a')],
  ];
  for (const [what, input, expected] of rows)
    it(`decodes ${what}`, () => {
      assert.deepEqual(decompress(input, bytesMax), expected);
    });

  it('continues with a full dictionary that is not cleared', () => {
    // 3839 codes fill it: the first one adds no entry, the others add 258 to 4095.
    const literals = Array.from({ length: 3839 }, (_, index): [number, number] => {
      const top = 257 + index;
      return [index % 256, 9 + [512, 1024, 2048].filter((limit) => top >= limit).length];
    });
    const output = decompress(codesOf(...literals, [4095, 12], [4095, 12], [97, 12], [257, 12]), bytesMax);
    assert(output instanceof Uint8Array);
    const last = [3837 % 256, 3838 % 256];
    assert.deepEqual([...output.subarray(3839)], [...last, ...last, 97]);
  });

  it('stops at the output limit', () => {
    const bomb = compress(new Uint8Array(3_000_000));
    assert(bomb.length < 5_000, `${bomb.length} bytes`);
    assert.equal(decompress(bomb, 65_536), 'too-long');
    assert.equal(decompress(bomb, 2_999_999), 'too-long');
    assert.equal(decompress(bomb, 3_000_000).length, 3_000_000);
  });
});
