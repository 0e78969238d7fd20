/**
 * The public interface of gossip with real members on loopback, in their own threads unless a test sets another mode. Each test has
 * its own members and key.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { type AddressInfo, connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { after, describe, it } from 'node:test';
import type { GossipOptions } from '../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../src/cluster/gossip/host/start-gossip.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { failuresOf, gossipWaiting, makeKey, startTestMember, type TestMember } from '../support/gossip-members.ts';
import { until } from '../support/until.ts';

const hasIpv6 = Object.values(networkInterfaces()).some((of) => of?.some(({ address }) => address === '::1'));

const running = new Set<TestMember>();
async function start(options: Parameters<typeof startTestMember>[0]): Promise<TestMember> {
  const member = await startTestMember(options);
  running.add(member);
  return member;
}
async function closeAll(): Promise<void> {
  await Promise.all([...running].map(({ gossip }) => gossip.close()));
  running.clear();
}

/** `a`, `b` and `c`, which all have each other in their member lists. */
async function startThree(options: Partial<GossipOptions> = {}): Promise<{ key: string; a: TestMember; b: TestMember; c: TestMember }> {
  const key = makeKey();
  const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => start({ key, name, ...options })));
  assert.ok(a && b && c);
  assert.deepEqual(failuresOf(await b.gossip.join([a.place])), [undefined]);
  assert.deepEqual(failuresOf(await c.gossip.join([a.place])), [undefined]);
  await until('all members see each other', () => [a, b, c].every((one) => seen(one) === 'a alive, b alive, c alive'), {
    ...gossipWaiting,
    instead: () => [a, b, c].map(seen),
  });
  return { key, a, b, c };
}

const seen = ({ gossip }: TestMember) =>
  gossip
    .members()
    .map(({ name, state }) => `${name} ${state}`)
    .join(', ');

const bytes = (text: string) => new TextEncoder().encode(text);

for (const thread of [true, false]) {
  describe(`gossip in ${thread ? 'threads' : 'one thread'}`, { timeout: 60_000 }, () => {
    after(closeAll);

    it('synchronizes the member list and transports messages in both directions', async () => {
      const { a, b, c } = await startThree({ thread, meta: bytes('{"role":"test"}') });
      assert.equal(Buffer.from(b.view('c')?.meta ?? []).toString(), '{"role":"test"}');
      assert.deepEqual(b.view('a'), { ...a.view('a'), since: b.view('a')?.since });

      a.gossip.send('b', bytes('by name'));
      b.gossip.send(a.gossip.advertised, bytes('by address'));
      const long = 'x'.repeat(1_000_000);
      b.gossip.send('c', bytes(long), { reliable: true });
      const expected = [
        { at: a, text: 'by address' },
        { at: b, text: 'by name' },
        { at: c, text: long },
      ];
      const missing = () => expected.filter(({ at, text }) => !at.texts().includes(text)).map(({ text }) => text.slice(0, 20));
      await until('each message arrives', () => missing().length === 0, { ...gossipWaiting, instead: missing });
      assert.deepEqual(a.messages.find(({ bytes: of }) => Buffer.from(of).toString() === 'by address')?.from, b.gossip.advertised);
      const { swim, sent, received } = await b.gossip.counters();
      assert.equal(sent.user, 2);
      assert.ok(received.user === 1 && swim.suspicions === 0);
    });

    it('leaves, and rejoins with the same name at another address', async () => {
      const { key, a, b, c } = await startThree({ thread });
      assert.equal(await c.gossip.leave(5_000), true);
      assert.equal(await c.gossip.leave(5_000), true, 'a repeated leave has the same result');
      await c.gossip.close();
      await until(
        'both see that it left',
        () => seen(a) === 'a alive, b alive, c left' && seen(b) === 'a alive, b alive, c left',
        gossipWaiting,
      );
      assert.equal(a.told().includes('failed c'), false);

      const again = await start({ key, name: 'c', thread });
      await again.gossip.join([b.place]);
      await until('both see it again', () => a.view('c')?.state === 'alive' && b.view('c')?.state === 'alive', gossipWaiting);
      assert.equal(a.view('c')?.port, again.gossip.port);
    });

    it('rejoins after a restart with a lower incarnation', async () => {
      const { key, a, b } = await startThree({ thread });
      let running = b;
      // Each start has the incarnation 1, and raises it above the one that a knows.
      for (const meta of ['second', 'third', 'fourth']) {
        await running.gossip.close();
        running = await start({ key, name: 'b', bind: b.place, thread, meta: bytes(meta) });
        assert.deepEqual(failuresOf(await running.gossip.join([a.place])), [undefined]);
        await until('a believes the new one', () => Buffer.from(a.view('b')?.meta ?? []).toString() === meta, gossipWaiting);
        assert.ok((await running.gossip.counters()).swim.refutes > 0);
      }
      assert.ok((a.view('b')?.incarnation ?? 0) >= 4);
    });

    it('detects a killed member', async () => {
      const { a, b, c } = await startThree({ thread, timing: { probeIntervalMs: 200, probeTimeoutMs: 80 } });
      await c.gossip.close();
      // Each member is probed within 2 rounds, a probe takes one, and a suspicion 3 to 18 rounds.
      await until('both see that it failed', () => a.view('c')?.state === 'dead' && b.view('c')?.state === 'dead', {
        ...gossipWaiting,
        withinMs: 6_000,
      });
      assert.deepEqual(
        a.told().filter((told) => told.endsWith(' c')),
        ['joined c', 'suspected c', 'failed c'],
      );
    });
  });
}

describe('joining', { timeout: 60_000 }, () => {
  after(closeAll);

  it('returns a reason for each failed address', async () => {
    const [one, stranger] = await Promise.all([start({ key: makeKey(), name: 'one' }), start({ key: makeKey(), name: 'stranger' })]);
    const outcomes = await one.gossip.join(['127.0.0.1:1', stranger.place, 'no such place', '[::1]x', one.place]);
    assert.deepEqual(
      outcomes.map(({ failure }) => failure),
      [
        'connection refused; check that the member runs and that the port is correct',
        'connection closed without a response; check that both nodes have the same gossip key',
        'invalid member address "no such place"; use host:port, such as 192.0.2.7:7946',
        'invalid member address "[::1]x"; use host:port, such as 192.0.2.7:7946',
        'this is the address of the local member; add the address of another member',
      ],
    );
    assert.deepEqual(await one.gossip.join([]), []);
    assert.equal((await stranger.gossip.counters()).rejected.undecryptable, 1);
    assert.equal(seen(one), 'one alive');
  });

  it('times out if the member accepts the connection and does not respond', async () => {
    const one = await start({ key: makeKey(), name: 'one', timing: { tcpTimeoutMs: 300 } });
    const deaf = createServer(() => {});
    await new Promise<void>((resolve) => deaf.listen(0, '127.0.0.1', resolve));
    const { port } = deaf.address() as AddressInfo;
    const [outcome] = await one.gossip.join([`127.0.0.1:${port}`]);
    assert.equal(outcome?.failure, 'timed out; check that the member runs and that the firewall allows TCP');
    deaf.close();
  });

  it('times out on an incomplete frame', async () => {
    const one = await start({ key: makeKey(), name: 'one', timing: { tcpTimeoutMs: 300 } });
    const half = connect(one.gossip.port, '127.0.0.1');
    half.on('error', () => {});
    half.write(Buffer.from([10, 0, 0, 1, 0, 1, 2, 3]));
    let isEnded = false;
    half.once('close', () => {
      isEnded = true;
    });
    await until('the half frame is given up', () => isEnded, { ...gossipWaiting, withinMs: 3_000 });
    assert.equal((await one.gossip.counters()).dropped['stream-late'], 1);
  });

  it('accepts host names, and succeeds if one address responds', async () => {
    const key = makeKey();
    const [one, other] = await Promise.all([start({ key, name: 'one' }), start({ key, name: 'other' })]);
    const address = `localhost:${other.gossip.port}`;
    assert.deepEqual(failuresOf(await one.gossip.join([address])), [undefined]);
    await until('both see each other', () => seen(one) === 'one alive, other alive' && seen(other) === seen(one), gossipWaiting);
  });

  it('works over IPv6, and over IPv4 on a dual-stack socket', { skip: hasIpv6 ? false : 'needs IPv6' }, async () => {
    const key = makeKey();
    const six = await start({ key, name: 'six', bind: '[::1]:0' });
    const both = await start({ key, name: 'both', bind: ':0', advertise: '127.0.0.1:0' });
    const four = await start({ key, name: 'four' });
    assert.deepEqual(both.gossip.advertised, { address: '127.0.0.1', port: both.gossip.port });
    const place = `[::1]:${both.gossip.port}`;
    assert.deepEqual(failuresOf(await six.gossip.join([place])), [undefined]);
    assert.deepEqual(failuresOf(await four.gossip.join([both.place])), [undefined]);
    both.gossip.send('four', bytes('by IPv4'));
    both.gossip.send('six', bytes('by IPv6'));
    both.gossip.send('six', bytes('by IPv6, reliably'), { reliable: true });
    four.gossip.send('both', bytes('back'));
    await until('all is heard', () => four.texts().length === 1 && six.texts().length === 2 && both.texts().length === 1, gossipWaiting);
    assert.deepEqual(
      both.messages.map(({ from }) => from),
      [four.gossip.advertised],
      'the address of a member has one text form, whichever socket it was received on',
    );
    assert.equal(four.view('six')?.address, '::1');
  });

  it('reconnects to a remembered address', async () => {
    const key = makeKey();
    const one = await start({ key, name: 'one', rejoinIntervalMs: 200 });
    const late = await start({ key, name: 'late' });
    const place = late.place;
    await late.gossip.close();
    assert.notEqual((await one.gossip.join([place], { remember: true }))[0]?.failure, undefined);
    const again = await start({ key, name: 'late', bind: place });
    await until('it is found', () => one.view('late')?.state === 'alive' && again.view('one')?.state === 'alive', gossipWaiting);
  });
});

describe('a busy main thread', { timeout: 60_000 }, () => {
  after(closeAll);

  it('does not cause a suspicion or lose messages', async () => {
    const { key, a, b, c } = await startThree({ timing: { probeIntervalMs: 250, probeTimeoutMs: 100 } });
    assert.ok(key);
    const before = (await b.gossip.counters()).received.ack;
    a.gossip.send('b', bytes('before'));
    c.gossip.send('b', bytes('before, too'));
    // This thread owns all three members, and is blocked for 5 s.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000);
    a.gossip.send('b', bytes('after'));
    await until('all is there', () => ['before', 'before, too', 'after'].every((text) => b.texts().includes(text)), gossipWaiting);
    for (const member of [a, b, c]) {
      const { swim } = await member.gossip.counters();
      assert.deepEqual([swim.suspicions, swim.refutes, swim.stalls], [0, 0, 0], member.gossip.name);
      assert.deepEqual(
        member.told().filter((told) => !told.startsWith('joined')),
        [],
      );
    }
    const probes = (await b.gossip.counters()).received.ack - before;
    assert.ok(probes >= 15, `in 5 s there are 20 turns, and b was answered ${probes} times`);
  });
});

describe('keys', { timeout: 60_000 }, () => {
  after(closeAll);

  it('can be rotated at run time without losing a message', async () => {
    const { key, a, b, c } = await startThree();
    const next = makeKey();
    let [sent, step] = [0, 'install'];
    const traffic = setInterval(() => a.gossip.send('b', bytes(`${++sent}`), { reliable: true }), 10);
    try {
      const arrives = (mark: number) => until(`message ${mark} arrives after ${step}`, () => b.texts().includes(`${mark}`), gossipWaiting);
      for (const action of ['install', 'use', 'remove'] as const) {
        step = action;
        for (const { gossip } of [a, b, c]) {
          const outcome = await gossip.keys[action](action === 'remove' ? key : next);
          assert.ok('keys' in outcome && outcome.changed);
          await arrives(sent + 2);
        }
      }
    } finally {
      clearInterval(traffic);
    }
    await until('all have arrived', () => new Set(b.texts()).size === sent, {
      ...gossipWaiting,
      instead: () => [sent, new Set(b.texts()).size],
    });
    const views = await a.gossip.keys.list();
    assert.deepEqual(
      views.map(({ primary }) => primary),
      [true],
    );
    assert.match(views[0]?.fingerprint ?? '', /^[0-9a-f]{16}$/);
    assert.deepEqual(await b.gossip.keys.list(), views);
    assert.equal((await b.gossip.counters()).rejected.undecryptable, 0);
  });

  it('are rejected with a reason and a remedy', async () => {
    const key = makeKey();
    const { gossip } = await start({ key, name: 'one' });
    const errorOf = async (change: ReturnType<typeof gossip.keys.use>) => {
      const outcome = await change;
      assert.ok('error' in outcome);
      return `${outcome.error.message}; ${outcome.error.remedy}`;
    };
    assert.match(await errorOf(gossip.keys.install('abc')), /not valid base64; generate one with `opengslb gossip-key generate`/);
    assert.match(await errorOf(gossip.keys.use(makeKey())), /^key [0-9a-f]{16} is not installed; install it on every member first$/);
    assert.match(await errorOf(gossip.keys.remove(key)), /^key [0-9a-f]{16} is the primary key; use another key first$/);
    assert.deepEqual(await gossip.keys.install(key), { ...(await gossip.keys.install(key)), changed: false });
  });
});

describe('starting', { timeout: 60_000 }, () => {
  after(closeAll);
  const base: GossipOptions = { name: 'one', bind: '127.0.0.1:0', key: makeKey(), listeners: {} };

  for (const [what, options, message, remedy] of [
    ['no key', { key: '' }, /gossip\.encryption_key: the gossip key is empty$/, /^generate one with `opengslb gossip-key generate`/],
    ['a short key', { key: Buffer.alloc(16).toString('base64') }, /has 16 bytes instead of 32$/, /^generate one with/],
    ['an invalid second key', { otherKeys: ['?'] }, /is not valid base64$/, /^generate one with/],
    ['an invalid bind address', { bind: 'here' }, /gossip cannot listen on "here"/, /^set gossip\.bind_address/],
    ['an empty name', { name: '' }, /^invalid node name: 0 bytes$/, /^use a name of 1 to 255 bytes$/],
    ['metadata above the limit', { meta: new Uint8Array(513) }, /^invalid member metadata: 513 bytes$/, /^use at most 512 bytes$/],
    ['an unknown host name', { advertise: 'absent.invalid:7946' }, /^cannot resolve host name absent\.invalid$/, /^check its spelling/],
  ] as const)
    it(`fails with a reason and a remedy for ${what}`, async () => {
      await assert.rejects(startGossip(machine, { ...base, ...options }), { message, remedy });
    });

  it('fails with a code and a remedy if the port is in use, also in a thread', async () => {
    const one = await start({ key: makeKey(), name: 'one' });
    for (const thread of [true, false])
      await assert.rejects(startGossip(machine, { ...base, bind: one.place, thread }), {
        name: 'ListenError',
        code: 'gossip-address-in-use',
        message: `gossip cannot listen on ${one.place}: address already in use`,
        remedy: /set gossip\.bind_address to another address or port/,
      });
  });

  it('joins with an address that it advertises after the start', async () => {
    const key = makeKey();
    const [a, b] = await Promise.all([start({ key, name: 'a' }), start({ key, name: 'b', advertise: '127.0.0.9' })]);
    b.gossip.advertise('127.0.0.1');
    await b.gossip.join([a.place]);
    const { address } = await until('a has b', () => a.view('b'), gossipWaiting);
    assert.deepEqual([address, b.view('b')?.address, b.gossip.advertised.address], Array(3).fill('127.0.0.1'));
  });

  it('uses the configured advertised address and port', async () => {
    const one = await start({ key: makeKey(), name: 'one', advertise: '192.0.2.9:7000' });
    assert.deepEqual(one.gossip.advertised, { address: '192.0.2.9', port: 7000 });
    assert.equal(one.view('one')?.address, '192.0.2.9');
  });

  it('stops, and rejects requests afterwards', async () => {
    const one = await start({ key: makeKey(), name: 'one' });
    const asked = one.gossip.counters();
    await Promise.all([one.gossip.close(), one.gossip.close()]);
    assert.equal((await asked).members.alive, 1);
    await assert.rejects(one.gossip.counters(), { code: 'gossip-closed' });
    one.gossip.send('one', bytes('no member is there'));
    assert.deepEqual(one.failures, []);
    // The port is released immediately.
    await start({ key: makeKey(), name: 'two', bind: one.place });
  });
});

describe('invalid input', { timeout: 60_000 }, () => {
  after(closeAll);

  it('is counted and has no effect on members', async () => {
    const { a, b } = await startThree({ limits: { invalidPerSecond: 20 } });
    const socket = createSocket('udp4');
    const garbage = [Buffer.alloc(0), Buffer.from('hello'), Buffer.alloc(100, 1), Buffer.alloc(60_000, 0), Buffer.from([244, 1, 65])];
    // From an address without a member, whose datagrams are dropped after too many invalid ones.
    await new Promise<void>((resolve) => socket.bind(0, '127.0.0.77', resolve));
    for (let index = 0; index < 400; index += 1) {
      const packet = garbage[index % garbage.length] as Buffer;
      await new Promise((resolve) => socket.send(packet, a.gossip.port, '127.0.0.1', resolve));
    }
    socket.close();
    const stream = connect(a.gossip.port, '127.0.0.1');
    stream.on('error', () => {});
    stream.write('GET / HTTP/1.1\r\n\r\n');
    await until(
      'all of it was counted',
      async () => {
        const { rejected, dropped } = await a.gossip.counters();
        const kinds = [rejected.short, rejected['unknown-version'] + rejected.undecryptable, rejected.labelled, rejected['not-encrypted']];
        return kinds.every((count) => count > 0) && dropped.garbage > 300;
      },
      gossipWaiting,
    );
    b.gossip.send('a', bytes('still there'));
    await until('members are heard', () => a.texts().includes('still there'), gossipWaiting);
    assert.equal(seen(a), 'a alive, b alive, c alive');
  });

  it('is limited in connections, which are released when they close', async () => {
    const key = makeKey();
    const { place, gossip } = await start({ key, name: 'one', limits: { streamsInPerAddress: 3 }, timing: { tcpTimeoutMs: 500 } });
    let closed = 0;
    for (let index = 0; index < 5; index += 1) {
      const socket = connect(gossip.port, '127.0.0.1');
      socket.on('error', () => {});
      socket.once('close', () => {
        closed += 1;
      });
    }
    await until('two are refused', async () => (await gossip.counters()).dropped['streams-in'] === 2, gossipWaiting);
    await until('the others end as late', () => closed === 5, gossipWaiting);
    assert.equal((await gossip.counters()).dropped['stream-late'], 3);
    const other = await start({ key, name: 'other' });
    assert.deepEqual(failuresOf(await other.gossip.join([place])), [undefined]);
  });
});
