import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { test } from 'node:test';
import { gossipWaiting, makeKey, startTestMember, type TestMember } from '../../../../../support/gossip-members.ts';
import { until } from '../../../../../support/until.ts';
import { text } from '../../../../../unit/cluster/gossip/swim/swim-member.ts';

test('executes all commands between two members, and counts messages', async (t) => {
  const key = makeKey();
  const start = async (name: string): Promise<TestMember> => {
    const timing = { probeIntervalMs: 250, probeTimeoutMs: 200, gossipIntervalMs: 10, pushPullIntervalMs: 0 };
    const member = await startTestMember({ key, name, timing, thread: false });
    t.after(() => member.gossip.close());
    return member;
  };
  const [a, b] = [await start('a'), await start('b')];
  // Concurrent requests with different results.
  const joins = await Promise.all([b.gossip.join([a.place]), b.gossip.join([b.place])]);
  assert.deepEqual(
    joins.map(([outcome]) => [outcome?.address, outcome?.failure === undefined]),
    [
      [a.place, true],
      [b.place, false],
    ],
  );
  await until('both members joined', () => a.view('b') !== undefined && b.view('a') !== undefined, gossipWaiting);

  const words = ['one', 'two', 'three', 'four'];
  for (const [index, word] of words.entries()) {
    a.gossip.send('b', text(word), { reliable: index % 2 === 1 });
    await until(`${word} is received`, () => b.texts().length === index + 1, gossipWaiting);
  }
  assert.deepEqual(b.texts(), words);

  await until('they probed each other', async () => (await a.gossip.counters()).received.ack >= 2, gossipWaiting);
  const [ofA, ofB] = [await a.gossip.counters(), await b.gossip.counters()];
  assert.deepEqual([ofA.sent.user, ofB.received.user, ofB.sent.pushPull, ofA.received.pushPull], [4, 4, 1, 1]);
  assert.deepEqual([ofB.received.pushPull, ofA.members.alive + ofA.members.suspect, ofA.members.dead], [1, 2, 0]);
  assert.ok(ofA.sent.ping >= 2 && ofB.received.ping >= 2);

  await a.gossip.keys.install(makeKey());
  assert.equal((await a.gossip.keys.list()).length, 2);

  assert.deepEqual(await Promise.all([b.gossip.leave(5_000), b.gossip.leave(5_000)]), [true, true]);
  assert.equal(await b.gossip.leave(5_000), true, 'a second leave returns the same result');
  await until('b left', () => a.view('b')?.state === 'left', gossipWaiting);
  assert.deepEqual(
    a.told().filter((told) => told.startsWith('joined') || told.startsWith('left')),
    ['joined b', 'left b'],
  );
});

const isLinux = process.platform === 'linux';
test('accepts datagrams of a member although invalid ones come from its address', {
  skip: !isLinux && 'one loopback address',
}, async (t) => {
  const key = makeKey();
  const a = await startTestMember({ key, name: 'a', thread: false, limits: { invalidPerSecond: 1 } });
  t.after(() => a.gossip.close());
  const socket = (address: string) => {
    const made = createSocket('udp4').bind(0, address);
    t.after(() => made.close());
    return () => made.send(Uint8Array.of(9), a.gossip.port, '127.0.0.1');
  };
  const [sendFromUnknown, sendFromMember] = [socket('127.0.0.3'), socket('127.0.0.2')];
  const silenced = async () => (await a.gossip.counters()).dropped.garbage;
  await until(
    'the unknown address is blocked',
    async () => {
      sendFromUnknown();
      return (await silenced()) > 0;
    },
    gossipWaiting,
  );
  const b = await startTestMember({ key, name: 'b', thread: false, bind: '127.0.0.2:0' });
  t.after(() => b.gossip.close());
  await b.gossip.join([a.place]);
  await until('b is a member', () => a.view('b') !== undefined, gossipWaiting);
  const [before, read] = [await silenced(), (await a.gossip.counters()).rejected['unknown-version']];
  for (let count = 0; count < 20; count += 1) sendFromMember();
  await until(
    'all datagrams were processed',
    async () => (await a.gossip.counters()).rejected['unknown-version'] === read + 20,
    gossipWaiting,
  );
  assert.equal(await silenced(), before);
});
