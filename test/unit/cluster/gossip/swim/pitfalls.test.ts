/**
 * Known defects of other memberlist implementations, each with the test that covers it here. Defects without another test are
 * covered below.
 *
 *      1  text decoding corrupts bytes                  messages: encodes and decodes alive as captured from memberlist
 *      2  bin instead of text format                    msgpack: encodes text and bytes as the same type
 *      3  other members always compress                 wire: accepts compressed messages
 *      4  authenticated data besides the frame          key-ring: encrypts as memberlist does; wire: encode frames as memberlist does
 *      5  incompatible versions in a reply              push-pull: rejects a push/pull with incompatible versions; below
 *      6  records without versions                      messages: without versions; push-pull: skips records with invalid versions
 *      7  a busy process is declared dead               gossip (integration): a busy main thread; probe: extends all deadlines
 *      8  IPv4-mapped IPv6                              messages: converts IPv4-mapped IPv6; member-status: the same address
 *      9  duplicate messages                            swim: sends an application broadcast up to the retransmit limit
 *     10  bytes after a frame, unencrypted streams      wire: ignore bytes after the first frame; reject an unencrypted stream
 *     11  checksums on some packets only                wire: adds the checksum outside all other layers; below
 *     12  reply address differs from the source         probe: replies to the address in the ping
 *     13  acknowledgements with a payload               below
 *     14  a leave that never completes                  swim: completes a leave at once without peers
 *     15  integer overflow                              messages: with a number above 32 bits; below
 *     16  reused nonces                                 below
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { nextSequence, type SwimState, wordMax } from '../../../../../src/cluster/gossip/swim/swim-state.ts';
import { startTestMember } from '../../../../support/gossip-members.ts';
import { alive, memberA, only, pushPull, record, sentOf, suspect } from './swim-member.ts';

test('5: replies to a push/pull with incompatible versions and counts the rejection', () => {
  const a = memberA({ peers: ['b'] });
  const clash = pushPull([record('x', 'alive', 1, { vsn: Uint8Array.of(1, 5, 2, 2, 5, 5) })], true);
  const outputs = a.step({ type: 'request', stream: 1, message: clash, from: { address: '10.0.0.120', port: 7946 } });
  assert.deepEqual(
    outputs.map(({ type }) => type),
    ['reply'],
  );
  assert.deepEqual([a.rejected()['version-clash'], a.stateOf('x')], [1, undefined]);
});

test('11: adds a checksum only to broadcasts, and only for members that support it', () => {
  const a = memberA({ peers: ['b'] });
  a.receive(alive('o', 1, { vsn: Uint8Array.of(1, 4, 2, 0, 0, 0) }));
  const packets = only(a.moveTo(a.now() + 5_000), 'send');
  const broadcasts = packets.filter(({ messages }) => messages[0]?.type === 'alive');
  assert.deepEqual(new Set(broadcasts.map(({ to, crc }) => `${to.address} ${crc}`)), new Set(['10.0.0.98 true', '10.0.0.111 false']));
  const pings = packets.filter(({ messages: [first, second] }) => first?.type === 'ping' && second?.type !== 'suspect');
  const [answer] = only(a.receive({ type: 'ping', seqNo: 1, node: 'a' }), 'send');
  assert.ok(pings.length > 0 && pings.every(({ crc }) => !crc) && answer?.crc === false);
});

test('13: accepts an acknowledgement with any payload', () => {
  const a = memberA({ peers: ['b'] });
  a.moveTo(a.now() + 5_000, (output) => {
    const [ping] = sentOf([output], 'ping');
    return (
      ping && {
        type: 'datagram',
        messages: [{ type: 'ack', seqNo: ping.seqNo, payload: new Uint8Array(130) }],
        from: { address: '10.0.0.98', port: 7946 },
      }
    );
  });
  assert.ok(a.swim.counters().probes > 2);
  assert.deepEqual([a.swim.counters().probesFailed, a.stateOf('b')], [0, 'alive']);
});

test('15: wraps sequence numbers and compares incarnations as unsigned integers', () => {
  const state = { sequence: wordMax - 1 } as SwimState;
  assert.deepEqual([nextSequence(state), nextSequence(state), nextSequence(state)], [wordMax, 0, 1]);
  const a = memberA({ peers: ['b', 'c'] });
  a.receive(alive('b', 2 ** 31 - 1));
  a.receive(alive('b', 2 ** 31));
  a.receive(suspect('b', 2 ** 31 - 1, 'c'));
  assert.deepEqual([a.member('b')?.incarnation, a.stateOf('b')], [2 ** 31, 'alive']);
  a.receive(suspect('a', wordMax, 'c'));
  a.step({ type: 'advertise', address: '10.0.1.1' });
  assert.equal(a.member('a')?.incarnation, wordMax, 'the largest incarnation cannot be exceeded');
});

test('16: uses a new nonce for each packet', async (t) => {
  const { gossip } = await startTestMember({ key: Buffer.alloc(32, 7).toString('base64'), name: 'a', thread: false });
  t.after(() => gossip.close());
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  t.after(() => socket.close());
  await once(socket, 'listening');
  const { port } = socket.address() as AddressInfo;
  const nonces: string[] = [];
  for (let sent = 0; sent < 50; sent++) {
    gossip.send({ address: '127.0.0.1', port }, Uint8Array.of(1));
    const [packet] = (await once(socket, 'message')) as [Buffer];
    nonces.push(packet.toString('hex', 1, 13));
  }
  assert.equal(new Set(nonces).size, nonces.length);
});
