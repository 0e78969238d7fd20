/** Messages of the Linux kernel about TCP connections: real ones, shorter ones of older kernels, and invalid ones. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { portRanges, type Reading, readMessages, startReading } from '../../../src/native/tcp-info-messages.ts';
import { type Connection, emptyConnection } from '../../../src/native/tcp-info-sampler.ts';
import { attribute, connectionMessage, endMessage, join, message } from '../../support/diagnostic-messages.ts';

function read(view: DataView, sequence = 1): { readonly reading: Reading; readonly connections: readonly Connection[] } {
  const [reading, connection, connections] = [startReading(), emptyConnection(), [] as Connection[]];
  readMessages(view, 0, view.byteLength, sequence, reading, connection, () => connections.push(structuredClone(connection)));
  return { reading, connections };
}

const connection: Connection = {
  idHigh: 0,
  idLow: 0,
  localPort: 443,
  remote: [0, 0, 0xffff, 0xc000_0207],
  rttUs: 10_000,
  sentSegments: 8,
  retransmittedSegments: 3,
  acknowledgedSegments: 9,
  isClosed: false,
};

describe('messages about TCP connections', () => {
  test('are parsed from a dump of Linux 6.18', () => {
    const text = readFileSync(new URL('../../fixtures/tcp-info/connections-linux-6.18.hex', import.meta.url), 'utf8');
    const { reading, connections } = read(join(Buffer.from(text.replaceAll('\n', ''), 'hex')));
    const common = { idHigh: 0, localPort: 45_635, sentSegments: 1, retransmittedSegments: 0, acknowledgedSegments: 2, isClosed: false };
    assert.deepEqual(connections, [
      { ...common, idLow: 102_488, remote: [0, 0, 0, 1], rttUs: 7 },
      { ...common, idLow: 102_489, remote: [0, 0, 0xffff, 0x7f00_0001], rttUs: 18 },
    ]);
    assert.deepEqual(reading, startReading());
  });

  test('need the statistics of Linux 4.18', () => {
    for (const [infoBytes, isTooOld] of [
      [104, true],
      [136, true],
      [160, true],
      [192, true],
      [196, false],
      [232, false],
      [248, false],
      [280, false],
    ] as const) {
      const { reading, connections } = read(join(connectionMessage({ infoBytes })));
      assert.deepEqual([reading, connections], [{ ...startReading(), isTooOld }, isTooOld ? [] : [connection]], `${infoBytes} bytes`);
    }
  });

  test('about a closed connection do not count the segment that closed it', () => {
    const { connections } = read(join(connectionMessage({ state: 7 })));
    assert.deepEqual(connections, [{ ...connection, isClosed: true, acknowledgedSegments: 8 }]);
  });

  const short = connectionMessage().subarray(0, -4);
  const cases: Readonly<Record<string, readonly [parts: readonly Uint8Array[], reading: Partial<Reading>, connections: number]>> = {
    'the end of a dump': [[connectionMessage(), endMessage(3, 0)], { isDone: true }, 1],
    'the end of a dump with an error': [[endMessage(3, -2)], { isDone: true, errorNumber: 2 }, 0],
    'an error': [[endMessage(2, -1)], { isDone: true, errorNumber: 1 }, 0],
    'an interrupted dump': [[connectionMessage({ flags: 0x12 })], { isInterrupted: true }, 1],
    'an answer to another request': [[connectionMessage({ sequence: 9 }), connectionMessage()], {}, 1],
    'a truncated message': [[connectionMessage(), short], { isMalformed: true }, 1],
    'a message without attributes': [[message({}, new Uint8Array(72))], { isMalformed: true }, 0],
    'a message that is too short': [[message({}, new Uint8Array(71)), new Uint8Array(1)], { isMalformed: true }, 0],
    'an attribute without length': [[connectionMessage({ before: [new Uint8Array(4)] })], { isMalformed: true }, 0],
    'unknown attributes of any length': [
      [connectionMessage({ before: [attribute(8, new Uint8Array(1)), attribute(99, new Uint8Array(6))] })],
      {},
      1,
    ],
  };
  for (const [name, [parts, expected, count]] of Object.entries(cases)) {
    test(`report ${name}`, () => {
      const { reading, connections } = read(join(...parts));
      assert.deepEqual([reading, connections.length], [{ ...startReading(), ...expected }, count]);
    });
  }
});

test('port ranges contain each port, and are joined at the smallest gaps when there are too many', () => {
  assert.deepEqual(portRanges([443, 80, 81, 80, 8_080]), [
    { first: 80, last: 81 },
    { first: 443, last: 443 },
    { first: 8_080, last: 8_080 },
  ]);
  const [first, ...others] = portRanges([1, 3, ...Array.from({ length: 100 }, (_, index) => 100 + 10 * index)]);
  assert.deepEqual([first, others.length], [{ first: 1, last: 3 }, 99]);
  assert.deepEqual(others.at(-1), { first: 1_080, last: 1_090 });
});
