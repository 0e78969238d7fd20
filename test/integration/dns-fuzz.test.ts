/** The packet fuzzer finds faults that are planted in the answer table, in each part of its worlds. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answer } from '../../src/dns/compiled/answer.ts';
import { clientLayersMax } from '../../src/dns/compiled/layout.ts';
import { seed } from '../support/tries.ts';
import type { Answer } from '../torture/fuzz/beside.ts';
import { type Difference, FoundDifference, playFuzz } from '../torture/fuzz/fuzz.ts';

/** A header, the longest name, type and class, and OPT with a client subnet. */
const questionBytesMax = 12 + 255 + 4 + 11 + 24;

/** The difference that is found with this faulty implementation. */
async function foundIn(faulty: Answer, seed: number, packets = 200_000): Promise<Difference> {
  try {
    await playFuzz({ seed, packets, packetsPerWorld: 5_000, answer: faulty });
  } catch (error) {
    if (error instanceof FoundDifference) return error.difference;
    throw error;
  }
  return assert.fail('nothing was found');
}

/** The query type of an answered packet. */
const asked = (room: Parameters<Answer>[0], table: Parameters<Answer>[3]) => room.view.getUint16(table.query.questionEnd - 4);

/** The table as if it had no such block about clients. */
const withoutClientBlock =
  (index: number): Answer =>
  (...given) => {
    given[3].clientBlocks[index] = 0;
    return answer(...given);
  };

const faults: readonly (readonly [what: string, faulty: Answer, found: RegExp])[] = [
  [
    'a wrong bit in the answers to one type',
    (...given) => {
      const [room, , , table] = given;
      const length = answer(...given);
      if (length > 12 && room.view.getUint16(6) > 0 && asked(room, table) === 257) room.bytes[2]! ^= 4;
      return length;
    },
    /the reference says .*, the table /,
  ],
  [
    'a byte read behind the packet',
    (...given) => {
      const [room, length] = given;
      const behind = room.bytes[length]!;
      const said = answer(...given);
      if (said > 0 && room.view.getUint16(6) > 1) room.bytes[said - 1]! ^= behind;
      return said;
    },
    /the reference says .*, the table /,
  ],
  [
    'a byte written behind the reply',
    (...given) => {
      const [room, length] = given;
      const said = answer(...given);
      if (said > length) room.bytes[said]! ^= 1;
      return said;
    },
    /outside the reply/,
  ],
  [
    'a byte written before the packet',
    (...given) => {
      const [{ bytes }] = given;
      new Uint8Array(bytes.buffer, bytes.byteOffset - 1, 1)[0] = 7;
      return answer(...given);
    },
    /outside the reply/,
  ],
  [
    'a packet on which answering fails',
    (...given) => {
      const said = answer(...given);
      if (given[3].lastRcode === 16) throw new RangeError('out of bounds');
      return said;
    },
    /the table failed: RangeError: out of bounds/,
  ],
  ['a location database that is ignored', withoutClientBlock(1), /the reference says .*, the table /],
  ['latencies that are ignored', withoutClientBlock(clientLayersMax), /the reference says .*, the table /],
  [
    'a cookie that is always accepted',
    (...given) => {
      const said = answer(...given);
      given[3].isCookieValid = true;
      return said;
    },
    /the cookie is invalid only for the reference/,
  ],
  [
    'a signature that is verified with another secret',
    (room, length, { transport, tsig }, ...rest) => {
      const keys = () => tsig?.keys().map((key) => ({ ...key, secret: Buffer.from('wrong') })) ?? [];
      return answer(room, length, { transport, tsig: tsig && { ...tsig, keys } }, ...rest);
    },
    /the reference says .*, the table /,
  ],
];

describe('fuzzer', () => {
  for (const [what, faulty, expected] of faults) {
    it(`finds ${what}, minimizes the packet, and reproduces the fault from its report`, async () => {
      const found = await foundIn(faulty, seed);
      assert.match(found.fault, expected);
      assert.ok(found.shortest.length <= found.packet.length && found.shortest.length <= 2 * questionBytesMax, found.shortest);
      const { packet, transport, client } = await foundIn(faulty, found.seed, found.packets);
      assert.deepEqual({ packet, transport, client }, { packet: found.packet, transport: found.transport, client: found.client });
    });
  }
});
