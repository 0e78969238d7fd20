import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Alive, decode, encode, type Message } from '../../../../../src/cluster/gossip/wire/messages.ts';
import { encodeMap } from '../../../../../src/cluster/gossip/wire/msgpack.ts';
import { alive, ascii, bytes, datagramMessages, hex, joined, pushPull, record, streamMessages, vsn } from './packets.ts';

/** Messages captured from memberlist. */
const seen: readonly [string, Message, string][] = [
  [
    'alive',
    {
      type: 'alive',
      incarnation: 1,
      node: 'go3',
      addr: Uint8Array.of(127, 0, 0, 1),
      port: 27_948,
      meta: Uint8Array.of(0xff, 0x80),
      vsn: Uint8Array.of(1, 5, 2, 2, 5, 5),
    },
    '04 86 a441646472 a47f000001 ab496e6361726e6174696f6e 01 a44d657461 a2ff80 a44e6f6465 a3676f33 a4506f7274 cd6d2c a356736e a6010502020505',
  ],
  [
    'ping',
    { type: 'ping', seqNo: 1, node: 'js3', sourceAddr: Uint8Array.of(127, 0, 0, 1), sourcePort: 27_948, sourceNode: 'go3' },
    '00 85 a44e6f6465 a36a7333 a55365714e6f 01 aa536f7572636541646472 a47f000001 aa536f757263654e6f6465 a3676f33 aa536f75726365506f7274 cd6d2c',
  ],
  ['ack', { type: 'ack', seqNo: 1, payload: new Uint8Array(0) }, '02 82 a75061796c6f6164 c0 a55365714e6f 01'],
  [
    'suspect',
    { type: 'suspect', incarnation: 2, node: 'js5', from: 'goml' },
    '03 83 a446726f6d a4676f6d6c ab496e6361726e6174696f6e 02 a44e6f6465 a36a7335',
  ],
  [
    'dead',
    { type: 'dead', incarnation: 2, node: 'js5', from: 'goml' },
    '05 83 a446726f6d a4676f6d6c ab496e6361726e6174696f6e 02 a44e6f6465 a36a7335',
  ],
];
const aliveBody = { Node: 'web-1', Incarnation: 7, Addr: Uint8Array.of(192, 0, 2, 7), Port: 7946, Meta: null, Vsn: vsn };
const written = (type: number, fields: Parameters<typeof encodeMap>[0], more: Uint8Array = new Uint8Array(0)) =>
  joined(Uint8Array.of(type), encodeMap(fields), more);

describe('messages', () => {
  for (const [what, message, text] of seen)
    it(`encodes and decodes ${what} as captured from memberlist`, () => {
      assert.equal(hex(encode(message)), text.replaceAll(' ', ''));
      assert.deepEqual(decode(bytes(text)), message);
    });

  it('encodes empty metadata as nil, and 40 bytes in the old format', () => {
    assert(hex(encode({ ...alive, meta: new Uint8Array(0) })).includes('a44d657461c0'));
    assert(hex(encode({ ...alive, meta: new Uint8Array(40) })).includes('a44d657461da0028'));
  });

  it('encodes the header of a push/pull as captured from memberlist', () => {
    const start = hex(encode({ type: 'pushPull', join: true, nodes: [record], userState: new Uint8Array(587) }, 'stream'));
    assert(start.startsWith('0683a44a6f696ec3a54e6f64657301ac5573657253746174654c656ecd024b87a441646472'), start);
  });

  it('encodes an ack in 18 bytes', () => {
    assert.equal(encode({ type: 'ack', seqNo: 1, payload: new Uint8Array(0) }).length, 18);
  });

  for (const message of datagramMessages)
    it(`restores ${message.type} from a datagram`, () => {
      assert.deepEqual(decode(encode(message)), message);
    });
  for (const message of streamMessages)
    it(`restores ${message.type} from a stream`, () => {
      assert.deepEqual(decode(encode(message, 'stream'), 'stream'), message);
    });

  it('accepts nil as empty bytes, keys in any order, unknown keys and trailing bytes', () => {
    for (const text of ['a0', 'c0', 'c400', '90'])
      assert.deepEqual(decode(bytes(`02 83 a55365714e6f 01 a15a 93010203 a75061796c6f6164 ${text} ffff`)), {
        type: 'ack',
        seqNo: 1,
        payload: new Uint8Array(0),
      });
  });

  it('accepts positive numbers in signed formats', () => {
    assert.deepEqual(decode(bytes('0b 81 a55365714e6f d1024b')), { type: 'nack', seqNo: 587 });
    assert.deepEqual(decode(bytes('0b 81 a55365714e6f d200012345')), { type: 'nack', seqNo: 0x1_2345 });
  });

  it('accepts booleans as numbers, and versions as arrays', () => {
    const indirect = written(1, { SeqNo: 1, Target: Uint8Array.of(1, 2, 3, 4), Port: 1, Node: 'x', Nack: 1 });
    assert.equal((decode(indirect) as { nack?: boolean }).nack, true);
    const text = hex(encode(alive)).replace('a356736ea6010502000000', 'a356736e96010502000000');
    assert.deepEqual(decode(bytes(text)), alive);
  });

  it('uses zero values for missing fields', () => {
    assert.deepEqual(decode(bytes('00 80')), { type: 'ping', seqNo: 0, node: '' });
    assert.deepEqual(decode(bytes('02 80')), { type: 'ack', seqNo: 0, payload: new Uint8Array(0) });
  });

  it('converts IPv4-mapped IPv6 to IPv4 in both directions', () => {
    const wrapped = bytes('00000000000000000000ffffc0000207');
    assert.deepEqual(decode(written(4, { ...aliveBody, Addr: wrapped })), { ...alive, meta: new Uint8Array(0) });
    assert.deepEqual(encode({ ...alive, addr: wrapped }), encode(alive));
    const nearly = bytes('00000000000000000001ffffc0000207');
    assert.deepEqual((decode(encode({ ...alive, addr: nearly })) as Alive).addr, nearly);
  });

  it('copies decoded bytes', () => {
    const packet = encode(alive);
    const message = decode(packet);
    packet.fill(0, 1);
    assert.deepEqual(message, alive);
  });

  it('truncates error text at a character boundary', () => {
    const error = encode({ type: 'err', error: `x${'é'.repeat(600)}` }, 'stream');
    assert.deepEqual(decode(error, 'stream'), { type: 'err', error: `x${'é'.repeat(511)}` });
    const longer = written(13, { Error: Buffer.from(`x${'é'.repeat(600)}`) });
    assert.deepEqual(decode(longer, 'stream'), { type: 'err', error: `x${'é'.repeat(511)}` });
    assert.deepEqual(decode(written(13, { Error: Uint8Array.of(0x61, 0xff) }), 'stream'), { type: 'err', error: 'a\ufffd' });
  });
});

describe('decode rejects a message', () => {
  const name256 = 'x'.repeat(256);
  const rows: readonly [string, Uint8Array, string][] = [
    ['without bytes', new Uint8Array(0), 'empty'],
    ['of an unknown type', bytes('0e 80'), 'unknown-type'],
    ['with a layer type', bytes('0c 00000000 00'), 'unknown-type'],
    ['of a stream-only type', encode(pushPull), 'wrong-carrier'],
    ['of type error in a datagram', written(13, { Error: 'x' }), 'wrong-carrier'],
    ['without a body', bytes('00'), 'truncated'],
    ['with a truncated body', bytes('02 82 a75061796c6f6164 c0 a55365714e6f'), 'truncated'],
    ['whose body is not a map', bytes('02 93 01 02 03'), 'malformed'],
    ['with a negative number', bytes('0b 81 a55365714e6f ff'), 'bad-field'],
    ['with a number above 32 bits', bytes('0b 81 a55365714e6f cf0000000100000000'), 'bad-field'],
    ['with a fraction', bytes('0b 81 a55365714e6f cb3ff8000000000000'), 'bad-field'],
    ['with text instead of a number', bytes('0b 81 a55365714e6f a131'), 'bad-field'],
    ['with an invalid boolean', written(1, { SeqNo: 1, Target: Uint8Array.of(1, 2, 3, 4), Port: 1, Node: 'x', Nack: 2 }), 'bad-field'],
    ['with a number instead of bytes', bytes('02 81 a75061796c6f6164 05'), 'bad-field'],
    ['with an empty name', written(5, { Incarnation: 1, Node: '', From: 'b' }), 'bad-field'],
    ['without a sender', written(3, { Incarnation: 1, Node: 'a' }), 'bad-field'],
    ['with a name that is too long', written(3, { Incarnation: 1, Node: name256, From: 'b' }), 'bad-field'],
    ['for a name that is too long', written(0, { SeqNo: 1, Node: name256 }), 'bad-field'],
    ['with a name that is not UTF-8', written(3, { Incarnation: 1, Node: Uint8Array.of(0xc3, 0x28), From: 'b' }), 'bad-field'],
    ['with an address of 5 bytes', written(4, { ...aliveBody, Addr: new Uint8Array(5) }), 'bad-field'],
    ['without an address', written(4, { ...aliveBody, Addr: null }), 'bad-field'],
    ['with a source of 3 bytes', written(0, { SeqNo: 1, Node: 'x', SourceAddr: new Uint8Array(3) }), 'bad-field'],
    ['with a port above 65535', written(4, { ...aliveBody, Port: 65_536 }), 'bad-field'],
    ['with metadata of 513 bytes', written(4, { ...aliveBody, Meta: new Uint8Array(513) }), 'bad-field'],
    ['without versions', written(4, { ...aliveBody, Vsn: undefined }), 'bad-versions'],
    ['with nil versions', written(4, { ...aliveBody, Vsn: null }), 'bad-versions'],
    ['with five versions', written(4, { ...aliveBody, Vsn: vsn.subarray(1) }), 'bad-versions'],
    ['with seven versions', written(4, { ...aliveBody, Vsn: new Uint8Array(7) }), 'bad-versions'],
  ];
  for (const [what, packet, rejected] of rows)
    it(`${what}`, () => {
      assert.deepEqual(decode(packet), { rejected });
    });

  const streams: readonly [string, Uint8Array, string][] = [
    ['of a datagram-only type', encode(alive), 'wrong-carrier'],
    ['shorter than its length field', written(8, { UserMsgLen: 3 }, ascii('ab')), 'truncated'],
    ['with a negative length', bytes('08 81 aa557365724d73674c656e ff'), 'bad-field'],
    ['with a length above 20 MiB', written(8, { UserMsgLen: 20 * 1024 * 1024 + 1 }), 'too-long'],
    ['with a claimed count of a million members', written(6, { Nodes: 1_048_576, UserStateLen: 0, Join: false }), 'too-long'],
    ['with more members than bytes', written(6, { Nodes: 65_536, UserStateLen: 0, Join: false }, new Uint8Array(65_535)), 'truncated'],
    ['with a negative number of members', bytes('06 81 a54e6f646573 ff'), 'bad-field'],
    ['with truncated application state', written(6, { Nodes: 0, UserStateLen: 2, Join: false }, ascii('a')), 'truncated'],
    [
      'whose last member record includes the application state',
      written(6, { Nodes: 1, UserStateLen: 2, Join: false }, bytes('81 a16b 05')),
      'truncated',
    ],
    ['whose second member is not a map', written(6, { Nodes: 2, UserStateLen: 0, Join: false }, bytes('80 c1')), 'malformed'],
  ];
  for (const [what, packet, rejected] of streams)
    it(`on a stream ${what}`, () => {
      assert.deepEqual(decode(packet, 'stream'), { rejected });
    });

  it('but only skips and counts an invalid member of a push/pull', () => {
    const body = { Name: 'web-1', Addr: Uint8Array.of(192, 0, 2, 7), Port: 7946, Meta: null, Incarnation: 3, State: 1, Vsn: vsn };
    const broken = [{ ...body, Vsn: undefined }, { ...body, Name: '' }, { ...body, State: 4 }, { ...body, Addr: new Uint8Array(3) }, {}];
    for (const one of broken) {
      const packet = written(
        6,
        { Nodes: 3, UserStateLen: 1, Join: true },
        joined(...[body, one, body].map((node) => encodeMap(node)), ascii('s')),
      );
      assert.deepEqual(decode(packet, 'stream'), {
        type: 'pushPull',
        join: true,
        nodes: [record, record],
        userState: ascii('s'),
        rejectedRecords: 1,
      });
    }
  });
});

describe('encode rejects a message', () => {
  const rows: readonly [string, Message, RegExp][] = [
    ['without six versions', { ...alive, vsn: new Uint8Array(0) }, /six version numbers, not 0/],
    ['with an empty name', { ...alive, node: '' }, /1 to 255 bytes, not 0/],
    ['with a name of 256 bytes', { ...alive, node: 'ü'.repeat(128) }, /1 to 255 bytes, not 256/],
    ['with an address of 5 bytes', { ...alive, addr: new Uint8Array(5) }, /4 or 16 bytes, not 5/],
    ['with metadata of 513 bytes', { ...alive, meta: new Uint8Array(513) }, /at most 512 bytes, not 513/],
    ['with an invalid port', { ...alive, port: 65_536 }, /not 65536/],
    ['with an invalid incarnation', { ...alive, incarnation: Number.NaN }, /not NaN/],
    ['with a member without versions', { ...pushPull, nodes: [{ ...record, vsn: new Uint8Array(5) }] }, /six version numbers, not 5/],
  ];
  for (const [what, message, reason] of rows)
    it(`${what}`, () => {
      assert.throws(() => encode(message), reason);
    });
});
