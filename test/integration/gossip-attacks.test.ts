/**
 * Attacks on the gossip of a real overwatch over its sockets, with and without the gossip key. Each
 * is counted, memory is limited, and an honest agent stays a member and in DNS all the time.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { Socket as UdpSocket } from 'node:dgram';
import { connect, type Socket } from 'node:net';
import { after, afterEach, before, beforeEach, describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { swimLimits } from '../../src/cluster/gossip/swim/swim-interface.ts';
import { transportLimits } from '../../src/cluster/gossip/transport/transport-limits.ts';
import { encrypt, nonceBytes } from '../../src/cluster/gossip/wire/key-ring.ts';
import type { Message, NodeRecord } from '../../src/cluster/gossip/wire/messages.ts';
import { encodeMap } from '../../src/cluster/gossip/wire/msgpack.ts';
import { compressType } from '../../src/cluster/gossip/wire/wire.ts';
import { wireLimits } from '../../src/cluster/gossip/wire/wire-limits.ts';
import { type AttackedOverwatch, type HonestAgent, startAttackedOverwatch, startHonestAgent } from '../support/attacked-overwatch.ts';
import { gossipWaiting, makeKey, startTestMember } from '../support/gossip-members.ts';
import { datagramOf, frameOf, openStranger, ringOf, writeStream } from '../support/hostile-peer.ts';
import { compress } from '../support/lzw-encoder.ts';
import { until } from '../support/until.ts';

/** An address without a member. */
const strange = '127.0.0.66';
const nothing = new Uint8Array();
/** Memory limit of an attack in MiB: 64 for unfinished streams, one decompressed frame, and their garbage. */
const memoryMax = 500;

let overwatch: AttackedOverwatch;
let honest: HonestAgent;
/** Memory of the overwatch before any attack, so that leaks of earlier attacks count. */
let restMiB: number;
let watching: { peak: number; readonly timer: NodeJS.Timeout };

async function start() {
  overwatch = await startAttackedOverwatch();
  honest = await startHonestAgent(overwatch);
  restMiB = overwatch.rssMiB();
}
async function stop() {
  await honest?.close();
  await overwatch?.close();
}
function watchMemory() {
  const timer = setInterval(() => {
    watching.peak = Math.max(watching.peak, overwatch.rssMiB());
  }, 20);
  watching = { peak: overwatch.rssMiB(), timer };
}
/** Conditions after every attack. */
async function survived(context: Pick<TestContext, 'diagnostic'>) {
  clearInterval(watching.timer);
  const { peak } = watching;
  context.diagnostic(`memory: ${restMiB.toFixed(0)} MiB at rest, ${peak.toFixed(0)} at most, ${overwatch.rssMiB().toFixed(0)} after`);
  assert(peak - restMiB < memoryMax, `it took ${(peak - restMiB).toFixed(0)} MiB`);
  await honest.wasUndisturbed();
}

const rejected = (reason: string) => overwatch.metric('gossip_rejected_total', { reason });
const dropped = (reason: string) => overwatch.metric('gossip_dropped_total', { reason });

async function counted(what: string, count: () => Promise<number>, least: number): Promise<void> {
  await until(`${what} is counted`, async () => (await count()) >= least, { ...gossipWaiting, instead: count, withinMs: 40_000 });
}

/** Sends datagrams at a rate as steady as this process can. Returns the actual rate per second. */
async function flood(socket: UdpSocket, datagrams: readonly Uint8Array[], perSecond: number, seconds: number): Promise<number> {
  const began = performance.now();
  let sent = 0;
  for (let ms = 0; ms < seconds * 1_000; ms = performance.now() - began) {
    for (; sent < (ms / 1_000) * perSecond; sent += 1)
      socket.send(datagrams[sent % datagrams.length] as Uint8Array, overwatch.gossipPort, '127.0.0.1');
    await nextTurn();
  }
  return (sent * 1_000) / (performance.now() - began);
}

/** A frame with arbitrary bytes as its message. */
function frameAround(plain: Uint8Array): Uint8Array {
  const header = Buffer.from([10, 0, 0, 0, 0]);
  header.writeUInt32BE(plain.length + 29, 1);
  return Buffer.concat([header, encrypt(ringOf(overwatch.key), randomBytes(nonceBytes), header, plain)]);
}
const datagramAround = (plain: Uint8Array) => encrypt(ringOf(overwatch.key), randomBytes(nonceBytes), nothing, plain);
const compressed = (plain: Uint8Array) => Buffer.concat([Uint8Array.of(compressType), encodeMap({ Algo: 0, Buf: compress(plain) })]);

describe('attackers without the gossip key', () => {
  before(start);
  after(stop);
  beforeEach(watchMemory);
  afterEach((context) => survived(context as TestContext));

  it('cannot join with another key, over TCP or UDP', async () => {
    const failures = () => overwatch.metric('gossip_decryption_failures_total');
    const members = await overwatch.metric('gossip_members_total');
    const before = await failures();
    const stranger = await startTestMember({ name: 'stranger', key: makeKey(), thread: false });
    const [outcome] = await stranger.gossip.join([overwatch.place]);
    assert.match(outcome?.failure ?? '', /key/);
    await counted('the stream', failures, before + 1);
    stranger.gossip.send({ address: '127.0.0.1', port: overwatch.gossipPort }, Buffer.from('hello'));
    await counted('the datagram', failures, before + 2);
    await stranger.gossip.close();
    assert.equal(await overwatch.metric('gossip_members_total'), members);
  });

  for (const [words, from] of [
    ['an unknown address', strange],
    ['the address of a member', '127.0.0.1'],
  ] as const) {
    it(`send 10,000 invalid datagrams per second from ${words}`, async (context) => {
      const socket = await openStranger(from);
      const garbage = [
        randomBytes(1_400),
        randomBytes(1),
        // Valid, but encrypted with another key: the most expensive to reject.
        ...Array.from({ length: 8 }, () => datagramOf([{ type: 'user', bytes: randomBytes(1_200) }], makeKey())),
      ];
      const before = { undecryptable: await rejected('undecryptable'), garbage: await dropped('garbage') };
      const perSecond = await flood(socket, garbage, 10_000, 5);
      socket.close();
      assert(perSecond > 8_000, `only ${perSecond.toFixed(0)} datagrams a second were sent`);
      const read = (await rejected('undecryptable')) - before.undecryptable;
      const unread = (await dropped('garbage')) - before.garbage;
      context.diagnostic(`${perSecond.toFixed(0)} a second were sent; ${read} were tried with the key, ${unread} were not read`);
      if (from === strange)
        assert(
          unread > read && read < 6 * transportLimits.invalidPerSecond,
          'datagrams from an unknown address are dropped after some invalid ones',
        );
      else assert(read > 0 && unread === 0, 'a member cannot be silenced by datagrams from its address');
    });
  }

  it('hold idle and slow connections open', async () => {
    const before = { late: await dropped('stream-late'), full: await dropped('streams-in') };
    const sockets = await slowStreams(transportLimits.streamsInPerAddress + 40);
    await counted('a connection beyond the limit', () => dropped('streams-in'), before.full + 40);
    // Other members can join meanwhile.
    const member = await startTestMember({ name: 'newcomer', key: overwatch.key, thread: false });
    const [outcome] = await member.gossip.join([overwatch.place]);
    assert.equal(outcome?.failure, undefined);
    await member.gossip.leave(1_000);
    await member.gossip.close();
    await counted('a connection that is late', () => dropped('stream-late'), before.late + transportLimits.streamsInPerAddress);
    for (const socket of sockets) socket.destroy();
  });

  it('send incomplete frames of 20 MiB', async () => {
    const before = await dropped('stream-bytes');
    const header = Buffer.from([10, 0, 0, 0, 0]);
    header.writeUInt32BE(wireLimits.streamBytesMax, 1);
    const part = Buffer.concat([header, Buffer.alloc(wireLimits.streamBytesMax - 1_024)]);
    const sockets = Array.from({ length: 16 }, () => {
      const socket = connect({ host: '127.0.0.1', port: overwatch.gossipPort, localAddress: strange });
      socket.on('error', () => {});
      socket.write(part);
      return socket;
    });
    await counted('a stream that is one too many', () => dropped('stream-bytes'), before + 1);
    for (const socket of sockets) socket.destroy();
  });
});

/** Each connection starts a frame and sends one byte at a time. */
async function slowStreams(count: number): Promise<readonly Socket[]> {
  const sockets = Array.from({ length: count }, () => {
    const socket = connect({ host: '127.0.0.1', port: overwatch.gossipPort, localAddress: strange });
    socket.on('error', () => {});
    // A frame of 64 KiB, whose remaining bytes are sent one at a time.
    socket.write(Uint8Array.of(10, 0, 1, 0, 0));
    const timer = setInterval(() => socket.write(Uint8Array.of(0)), 100);
    socket.once('close', () => clearInterval(timer));
    return socket;
  });
  await Promise.all(
    sockets.map((socket) => new Promise<void>((resolve) => socket.once('connect', resolve).once('close', () => resolve()))),
  );
  return sockets;
}

describe('attackers with the gossip key', () => {
  before(start);
  after(stop);
  beforeEach(watchMemory);
  afterEach((context) => survived(context as TestContext));

  it('send decompression bombs in a datagram and on a stream', async () => {
    const before = await rejected('too-long');
    const socket = await openStranger(strange);
    const small = datagramAround(compressed(new Uint8Array(4 * 1024 * 1024)));
    socket.send(small, overwatch.gossipPort, '127.0.0.1');
    await counted('the datagram', () => rejected('too-long'), before + 1);
    socket.close();
    const bomb = frameAround(compressed(new Uint8Array(wireLimits.streamDecompressedBytesMax + 1_024)));
    for (let count = 0; count < 4; count += 1) await writeStream(overwatch.gossipPort, bomb);
    await counted('the streams', () => rejected('too-long'), before + 5);
  });

  it('send a push/pull with a million members', async () => {
    const [before, members] = [await rejected('too-long'), await overwatch.metric('gossip_members_total')];
    const claim = Buffer.concat([Uint8Array.of(6), encodeMap({ Nodes: 1_000_000, UserStateLen: 0, Join: true })]);
    await writeStream(overwatch.gossipPort, frameAround(claim));
    await counted('the claim', () => rejected('too-long'), before + 1);
    assert.equal(await overwatch.metric('gossip_members_total'), members);
  });

  it('send messages of the maximum size', async () => {
    const user = { type: 'user', bytes: randomBytes(swimLimits.reliableBytes) } as const;
    const before = await overwatch.metric('overwatch_agent_rejections_total', { reason: 'too-large' });
    user.bytes[0] = 0x4f;
    const frame = frameOf(user, overwatch.key);
    for (let round = 0; round < 4; round += 1) await Promise.all(Array.from({ length: 8 }, () => writeStream(overwatch.gossipPort, frame)));
    const tooLarge = () => overwatch.metric('overwatch_agent_rejections_total', { reason: 'too-large' });
    const given = async () =>
      (await tooLarge()) + (await dropped('stream-bytes')) + (await dropped('inbox-full')) + (await dropped('stream-late'));
    await counted('each of them', given, before + 32);
    assert((await overwatch.rejections('(nameless)', 'too-large')) >= 1);
  });

  it('send 5,000 invalid application messages per second', async () => {
    const malformed = () => overwatch.metric('overwatch_agent_rejections_total', { reason: 'malformed' });
    const before = await malformed();
    const socket = await openStranger(strange);
    const messages = Array.from({ length: 16 }, () =>
      datagramOf([{ type: 'user', bytes: Buffer.concat([Uint8Array.of(0x4f, 1, 6), randomBytes(900)]) }], overwatch.key),
    );
    await flood(socket, messages, 5_000, 3);
    socket.close();
    await counted('most of them', malformed, before + 5_000);
    // They are recorded in one event, not in thousands.
    const told = (await overwatch.events('agent.rejected')).filter(({ data }) => data.reason === 'malformed');
    assert.equal(told.length, 1);
  });
});

describe('an attacker that sends alive messages for many names', () => {
  before(start);
  after(stop);
  beforeEach(watchMemory);
  afterEach((context) => survived(context as TestContext));

  const names = (spoken: number, round: number): Message => ({
    type: 'pushPull',
    join: false,
    userState: nothing,
    nodes: Array.from({ length: 30_000 }, (_, index): NodeRecord => {
      const addr = Uint8Array.of(127, 66, index >> 8, index & 255);
      const vsn = Uint8Array.of(1, 5, spoken, 0, 0, 0);
      return { name: `${spoken}-${round}-${index}`, addr, port: 9, meta: nothing, incarnation: 1, state: 'alive', vsn };
    }),
  });
  const flooded = async (spoken: number) => {
    for (let round = 0; round < 3; round += 1) await writeStream(overwatch.gossipPort, frameOf(names(spoken, round), overwatch.key));
    await until('they were taken', async () => (await overwatch.metric('gossip_members_total')) > 1_000, {
      ...gossipWaiting,
      withinMs: 60_000,
    });
    assert((await overwatch.metric('gossip_members_total')) <= swimLimits.members);
  };

  it('fills the member list up to its limit', () => flooded(2));
});
