/** The DNS server on real sockets: UDP and TCP on one port, and slow, greedy or disconnected clients. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { describe, it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { freePort } from '../../src/demo/ports.ts';
import { createResponder } from '../../src/dns/authority/responder.ts';
import { dnsLimits } from '../../src/dns/protocol/limits.ts';
import type { DropReason } from '../../src/dns/protocol/statistics.ts';
import { createTableReaders } from '../../src/dns/server/table-readers.ts';
import { startTableServer } from '../../src/dns/server/table-server.ts';
import { startThreadWorkers } from '../../src/dns/server/thread-workers.ts';
import { systemClock, virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { createDnsCounter, type DnsServerOptions, type Respond, startDnsServer } from '../support/reference-server.ts';
import { until } from '../support/until.ts';
import { createVariantSelector } from '../support/variant-selector.ts';
import { cookieOption, demoTable, query } from '../unit/dns/authority/demo.ts';

const hasIpv6 = Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ address }) => address === '::1'));
const text = { type: 16, edns: { size: 1232 } };

async function start(t: TestContext, options: Partial<DnsServerOptions> = {}) {
  const responder = createResponder(demoTable());
  const draw = createVariantSelector(() => 0.5);
  const clients = new Set<string>();
  const respond: Respond = (packet, client) => {
    clients.add(`${client.transport} ${client.address}`);
    return responder.respond(packet, client, draw);
  };
  const counter = createDnsCounter();
  const server = await startDnsServer({ listenAddress: '127.0.0.1:0', respond, onCount: counter.count, ...options });
  t.after(() => server.close());
  const dropped = (reason: DropReason) => counter.totals().dropped.find((entry) => entry.reason === reason)?.count ?? 0;
  return { server, counter, clients, dropped };
}

const eachTurn = { withinMs: 10_000, pause: 0 };

async function udpReply(port: number, packet: Buffer, host = '127.0.0.1'): Promise<Buffer> {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  socket.send(packet, port, host);
  const [reply] = (await once(socket, 'message')) as [Buffer];
  socket.close();
  return reply;
}

const framed = (packet: Buffer) => Buffer.concat([Buffer.from([packet.length >> 8, packet.length & 0xff]), packet]);

interface Peer {
  readonly socket: Socket;
  readonly replies: Buffer[];
  readonly closed: () => boolean;
}

async function tcpPeer(t: TestContext, port: number, { reading = true, host = '127.0.0.1' } = {}): Promise<Peer> {
  const socket = connect({ port, host, allowHalfOpen: true });
  t.after(() => socket.destroy());
  const replies: Buffer[] = [];
  let pending: Buffer = Buffer.alloc(0);
  let closed = false;
  if (reading) {
    socket.on('data', (bytes) => {
      pending = Buffer.concat([pending, bytes]);
      while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE(0)) {
        replies.push(pending.subarray(2, 2 + pending.readUInt16BE(0)));
        pending = pending.subarray(2 + pending.readUInt16BE(0));
      }
    });
  }
  for (const event of ['end', 'close', 'error']) {
    socket.on(event, () => {
      closed = true;
    });
  }
  await once(socket, 'connect');
  return { socket, replies, closed: () => closed };
}

describe('DNS server', () => {
  it('answers over UDP and TCP on one port, and counts both', async (t) => {
    const { server, counter, clients } = await start(t);
    const udp = await udpReply(server.port, query('app.demo.local', { id: 1 }));
    const peer = await tcpPeer(t, server.port);
    peer.socket.write(framed(query('app.demo.local', { id: 2 })));
    await until(() => peer.replies.length === 1, eachTurn);
    assert.equal(udp.readUInt16BE(0), 1);
    assert.equal(peer.replies[0]?.readUInt16BE(0), 2);
    assert.deepEqual([...clients], ['udp 127.0.0.1', 'tcp 127.0.0.1']);
    assert.deepEqual(counter.totals().answered, [
      { transport: 'udp', type: 'A', rcode: 'NOERROR', count: 1 },
      { transport: 'tcp', type: 'A', rcode: 'NOERROR', count: 1 },
    ]);
  });

  it('truncates a response over UDP, and returns it completely over TCP', async (t) => {
    const { server } = await start(t);
    const udp = await udpReply(server.port, query('big.demo.local', text));
    assert.equal(udp.readUInt16BE(2) & 0x0200, 0x0200);
    const peer = await tcpPeer(t, server.port);
    peer.socket.write(framed(query('big.demo.local', text)));
    await until(() => peer.replies.length === 1, eachTurn);
    assert.ok((peer.replies[0]?.length ?? 0) > 2000);
  });

  it('ignores responses and short packets', async (t) => {
    const { server, dropped } = await start(t);
    const socket = createSocket('udp4');
    t.after(() => socket.close());
    socket.send(Buffer.from('short'), server.port, '127.0.0.1');
    socket.send(query('app.demo.local', { flags: 0x8000 }), server.port, '127.0.0.1');
    await udpReply(server.port, query('app.demo.local'));
    assert.deepEqual([dropped('short'), dropped('response')], [1, 1]);
  });

  it('drops queries over UDP while too many responses are pending', async (t) => {
    const { server, dropped } = await start(t, { limits: { udpUnsentBytesMax: -1 } });
    const socket = createSocket('udp4');
    t.after(() => socket.close());
    socket.send(query('app.demo.local'), server.port, '127.0.0.1');
    await until(() => dropped('unsent-replies') === 1, eachTurn);
  });

  it('returns SERVFAIL if the responder throws, and continues', async (t) => {
    const respond = () => {
      throw new Error('a broken invariant');
    };
    const { server, counter } = await start(t, { respond });
    for (const id of [1, 2]) assert.equal((await udpReply(server.port, query('app.demo.local', { id }))).readUInt16BE(2), 0x8002);
    assert.equal(counter.totals().failed, 2);
  });

  it('listens on IPv6', { skip: hasIpv6 ? false : 'needs IPv6' }, async (t) => {
    const { server, clients } = await start(t, { listenAddress: '[::1]:0' });
    await udpReply(server.port, query('app.demo.local'), '::1');
    assert.deepEqual([...clients], ['udp ::1']);
  });

  it('listens on all addresses, and reports IPv4 clients with IPv4 addresses', async (t) => {
    const { server, clients } = await start(t, { listenAddress: ':0' });
    await udpReply(server.port, query('app.demo.local'));
    const peer = await tcpPeer(t, server.port);
    peer.socket.write(framed(query('app.demo.local')));
    await until(() => peer.replies.length === 1, eachTurn);
    assert.deepEqual([...clients], ['udp 127.0.0.1', 'tcp 127.0.0.1']);
    if (hasIpv6) await udpReply(server.port, query('app.demo.local'), '::1');
  });

  it('closes both sockets, and releases the port', async (t) => {
    const { server } = await start(t, { listenAddress: `127.0.0.1:${await freePort(['127.0.0.1'])}` });
    await server.close();
    const again = await startDnsServer({ listenAddress: `127.0.0.1:${server.port}`, respond: () => ({ reply: null, reason: 'short' }) });
    await again.close();
  });
});

describe('response', () => {
  it('comes from the queried address and port, also if the server listens on all addresses', async (t) => {
    const readers = createTableReaders(demoTable(), 1);
    const logger = pino({ level: 'silent' });
    const server = await startTableServer(machine.network, {
      listenAddress: ':0',
      readers,
      workers: startThreadWorkers(0),
      clock: systemClock(machine.time),
      random: () => 0,
      logger,
    });
    t.after(() => server.close());
    const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    const asked = own.filter(({ address }) => address === '127.0.0.1' || address === '::1');
    assert.ok(asked.length > 0);
    for (const { address } of asked) {
      const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
      t.after(() => socket.close());
      socket.send(query('app.demo.local'), server.port, address);
      const [, from] = (await once(socket, 'message')) as [Buffer, { address: string; port: number }];
      assert.deepEqual([from.address, from.port], [address, server.port]);
    }
  });
});

describe('a DNS cookie', () => {
  it('is the same over UDP and TCP, and is renewed when the secret changes', async (t) => {
    const readers = createTableReaders(demoTable(), 1);
    const logger = pino({ level: 'silent' });
    const server = await startTableServer(machine.network, {
      listenAddress: '127.0.0.1:0',
      readers,
      workers: startThreadWorkers(0),
      clock: systemClock(machine.time),
      random: () => 0,
      logger,
    });
    t.after(() => server.close());
    const [first, second] = [randomBytes(16), randomBytes(16)];
    const peer = await tcpPeer(t, server.port);
    const overTcp = async (packet: Buffer) => {
      peer.socket.write(framed(packet));
      await until(() => peer.replies.length > 0, eachTurn);
      return peer.replies.shift() as Buffer;
    };
    const overUdp = (packet: Buffer) => udpReply(server.port, packet);
    const cookieFor = async (ask: (packet: Buffer) => Promise<Buffer>, cookie: Buffer) => {
      const reply = await ask(query('app.demo.local', { edns: { options: cookieOption(cookie) } }));
      return reply.subarray(-24).toString('hex');
    };

    readers.setCookieSecrets(Buffer.concat([first, first]));
    const cookie = await cookieFor(overUdp, randomBytes(8));
    const repeated = await cookieFor(overTcp, Buffer.from(cookie, 'hex'));
    readers.setCookieSecrets(Buffer.concat([second, first]));
    const renewed = await cookieFor(overTcp, Buffer.from(cookie, 'hex'));
    assert.deepEqual([repeated, renewed.slice(0, 16), renewed === cookie], [cookie, cookie.slice(0, 16), false]);
    assert.equal(await cookieFor(overUdp, Buffer.from(renewed, 'hex')), renewed);
  });
});

describe('unavailable listen address', () => {
  const respond: Respond = () => ({ reply: null, reason: 'short' });
  const refusal = (listenAddress: string, code: string) =>
    assert.rejects(startDnsServer({ listenAddress, respond }), (error: Error & { code: string; remedy: string }) => {
      assert.equal(error.code, code);
      assert.match(error.remedy, /dns\.listen_address/);
      return true;
    });

  it('is rejected with its reason if TCP or UDP is in use, and all sockets are closed', async (t) => {
    const tcp = createServer().listen(0, '127.0.0.1');
    t.after(() => tcp.close());
    await once(tcp, 'listening');
    await refusal(`127.0.0.1:${(tcp.address() as { port: number }).port}`, 'dns-address-in-use');

    // A port that the kernel selects for UDP may be that of a TCP client.
    const port = await freePort(['127.0.0.1']);
    const udp = createSocket('udp4').bind(port, '127.0.0.1');
    t.after(() => udp.close());
    await once(udp, 'listening');
    await refusal(`127.0.0.1:${port}`, 'dns-address-in-use');
    const free = createServer().listen(port, '127.0.0.1');
    await once(free, 'listening');
    free.close();
  });

  it('is rejected if it belongs to another machine or is invalid', async () => {
    await refusal('192.0.2.1:0', 'dns-address-not-available');
    await refusal('localhost:53', 'dns-listen-address-invalid');
  });
});

describe('TCP client', () => {
  it('can send many queries at once, in any parts, and gets the responses in order', async (t) => {
    const { server } = await start(t);
    const peer = await tcpPeer(t, server.port);
    const count = 3 * dnsLimits.tcpQueriesPerTurn + 1;
    const stream = Buffer.concat(Array.from({ length: count }, (_, id) => framed(query('mail.demo.local', { id }))));
    const cuts = [0, 1, 3, 60, 61, stream.length];
    for (const [index, from] of cuts.entries()) peer.socket.write(stream.subarray(from, cuts[index + 1]));
    await until(() => peer.replies.length === count, eachTurn);
    assert.deepEqual(
      peer.replies.map((reply) => reply.readUInt16BE(0)),
      Array.from({ length: count }, (_, id) => id),
    );
  });

  it('does not block other clients', async (t) => {
    const order: string[] = [];
    const reply = Buffer.alloc(12);
    const respond: Respond = (_, client) => {
      order.push(client.transport);
      return { reply, type: undefined, rcode: 'NOERROR' };
    };
    const { server } = await start(t, { respond, limits: { tcpQueriesPerTurn: 1 } });
    const peer = await tcpPeer(t, server.port);
    const socket = createSocket('udp4');
    t.after(() => socket.close());
    peer.socket.write(Buffer.concat(Array.from({ length: 2000 }, () => framed(query('app.demo.local')))));
    await until(() => order.length > 0, eachTurn);
    socket.send(query('app.demo.local'), server.port, '127.0.0.1');
    await until(() => peer.replies.length === 2000, eachTurn);
    assert.ok(order.includes('udp') && order.at(-1) === 'tcp', 'a UDP query was answered in between');
  });

  it('can close its side after the last query and still gets all responses', async (t) => {
    const { server } = await start(t);
    const peer = await tcpPeer(t, server.port);
    const count = 2 * dnsLimits.tcpQueriesPerTurn;
    peer.socket.end(Buffer.concat(Array.from({ length: count }, () => framed(query('app.demo.local')))));
    await until(peer.closed, eachTurn);
    assert.equal(peer.replies.length, count);
  });

  it('can reuse a connection, and open several at once', async (t) => {
    const { server } = await start(t);
    const peers = await Promise.all([1, 2, 3].map(() => tcpPeer(t, server.port)));
    for (let round = 1; round <= 20; round += 1) {
      for (const { socket } of peers) socket.write(framed(query('mail.demo.local', { id: round })));
      await until(() => peers.every(({ replies }) => replies.length === round), eachTurn);
      assert.ok(peers.every(({ replies }) => replies.at(-1)?.readUInt16BE(0) === round));
    }
    assert.ok(peers.every(({ closed }) => !closed()));
  });

  it('is counted if it disconnects within a query', async (t) => {
    const { server, dropped } = await start(t);
    const peer = await tcpPeer(t, server.port);
    peer.socket.end(framed(query('app.demo.local')).subarray(0, 9));
    await until(() => dropped('unfinished') === 1, eachTurn);
  });

  it('is disconnected when it is idle, and not while it sends queries', async (t) => {
    const clock = virtualClock(0);
    const { server, counter } = await start(t, { clock });
    const [idle, busy] = [await tcpPeer(t, server.port), await tcpPeer(t, server.port)];
    for (const at of [6_000, 12_000]) {
      busy.socket.write(framed(query('app.demo.local')));
      await until(() => busy.replies.length === at / 6_000, eachTurn);
      await clock.moveTo(at);
    }
    await until(idle.closed, eachTurn);
    assert.equal(busy.closed(), false);
    await clock.moveTo(16_000);
    await until(busy.closed, eachTurn);
    assert.deepEqual(counter.totals().dropped, []);
  });

  it('is disconnected if it sends a query byte by byte', async (t) => {
    const clock = virtualClock(0);
    const { server, dropped } = await start(t, { clock });
    const [slow, other] = [await tcpPeer(t, server.port), await tcpPeer(t, server.port)];
    const bytes = framed(query('app.demo.local'));
    slow.socket.write(Buffer.concat([bytes, bytes.subarray(0, 5)]));
    await until(() => slow.replies.length === 1, eachTurn);
    for (let step = 1; step < 10; step += 1) {
      await clock.moveTo(step * 1_000);
      slow.socket.write(bytes.subarray(4 + step, 5 + step));
      // Everything that was sent before this query has arrived when it is answered.
      other.socket.write(bytes);
      await until(() => other.replies.length === step, eachTurn);
    }
    assert.equal(slow.closed(), false);
    await clock.moveTo(10_000);
    await until(slow.closed, eachTurn);
    assert.equal(dropped('slow'), 1);
    assert.equal(other.closed(), false);
  });

  it('is disconnected immediately if it announces a query that is too long', async (t) => {
    const { server, dropped } = await start(t);
    const peer = await tcpPeer(t, server.port);
    peer.socket.write(Buffer.from([0xff, 0xff, 1]));
    await until(peer.closed, eachTurn);
    assert.equal(dropped('oversized'), 1);
  });

  it('is not read while it does not read responses, and is disconnected eventually', async (t) => {
    const clock = virtualClock(0);
    const { respond, answered } = largeReplies();
    const { server, dropped } = await start(t, { clock, respond });
    const peer = await tcpPeer(t, server.port, { reading: false });
    const count = 2000;
    peer.socket.write(Buffer.concat(Array.from({ length: count }, () => framed(query('app.demo.local')))));
    await standstill(answered);
    // As many as fit into kernel buffers, and one or two more.
    assert.ok(answered() < count / 4, `${answered()} of ${count} replies were made`);
    await clock.moveTo(10_000);
    await until(() => dropped('slow') === 1, eachTurn);
  });

  it('gets all responses if it reads again', async (t) => {
    const { respond, answered } = largeReplies();
    const { server } = await start(t, { respond });
    const peer = await tcpPeer(t, server.port, { reading: false });
    const count = 500;
    peer.socket.write(Buffer.concat(Array.from({ length: count }, () => framed(query('app.demo.local')))));
    await standstill(answered);
    assert.ok(answered() < count);
    let bytes = 0;
    peer.socket.on('data', (chunk) => {
      bytes += chunk.length;
    });
    await until(() => bytes === count * (2 + 60_000), eachTurn);
  });

  it('that sends faster than it is answered has to buffer its queries itself', async (t) => {
    let answered = 0;
    const reply = Buffer.alloc(12);
    const respond: Respond = () => {
      answered += 1;
      return { reply, type: undefined, rcode: 'NOERROR' };
    };
    const { server } = await start(t, { respond });
    const peer = await tcpPeer(t, server.port);
    const megabyte = Buffer.concat(Array.from({ length: 31_000 }, () => framed(query('app.demo.local'))));
    for (let count = 0; count < 30; count += 1) peer.socket.write(megabyte);
    await until(() => answered > 30_000, eachTurn);
    // 1 MB of queries is answered. Kernel buffers contain some more, and the server almost nothing.
    assert.ok(peer.socket.writableLength > 15_000_000, `only ${peer.socket.writableLength} bytes wait`);
  });

  it('leaves no deadline after it disconnects', async (t) => {
    const clock = virtualClock(0);
    const deadlines = new Set<() => void>();
    const counted = {
      ...clock,
      schedule(at: number, wake: () => void) {
        deadlines.add(wake);
        const cancel = clock.schedule(at, wake);
        return () => {
          deadlines.delete(wake);
          cancel();
        };
      },
    };
    const { server } = await start(t, { clock: counted });
    const peer = await tcpPeer(t, server.port);
    await until(() => deadlines.size === 1, eachTurn);
    peer.socket.destroy();
    await until(() => deadlines.size === 0, eachTurn);
  });

  for (const [limit, reason] of [
    ['tcpConnectionsMax', 'connections'],
    ['tcpConnectionsPerClientMax', 'client-connections'],
  ] as const) {
    it(`closes the longest-idle connection at a limit: ${reason}`, async (t) => {
      const clock = virtualClock(0);
      const { server, dropped } = await start(t, { clock, limits: { [limit]: 2 } });
      const ask = async (peer: Peer) => {
        const before = peer.replies.length;
        peer.socket.write(framed(query('app.demo.local')));
        await until(() => peer.replies.length > before, eachTurn);
      };
      const [first, second] = [await tcpPeer(t, server.port), await tcpPeer(t, server.port)];
      await ask(first);
      await clock.moveTo(1);
      await ask(second);
      await clock.moveTo(2);
      await ask(first);
      const third = await tcpPeer(t, server.port);
      await ask(third);
      await until(second.closed, eachTurn);
      await ask(first);
      assert.deepEqual([first.closed(), third.closed(), dropped(reason)], [false, false, 1]);
    });
  }

  it('gets pending responses when the server closes, which does not wait for clients that do not read', async (t) => {
    const clock = virtualClock(0);
    const { respond, answered } = largeReplies();
    const { server } = await start(t, { clock, respond });
    const [peer, deaf] = [await tcpPeer(t, server.port), await tcpPeer(t, server.port, { reading: false })];
    deaf.socket.write(Buffer.concat(Array.from({ length: 2000 }, () => framed(query('app.demo.local')))));
    await standstill(answered);
    peer.socket.write(framed(query('app.demo.local')));
    await until(() => peer.replies.length === 1, eachTurn);
    let closed = false;
    const closing = server.close().then(() => {
      closed = true;
    });
    await until(peer.closed, eachTurn);
    assert.equal(closed, false);
    await clock.moveTo(dnsLimits.closeMs);
    await closing;
  });
});

/** A responder whose responses soon fill all kernel buffers. */
function largeReplies(): { readonly respond: Respond; readonly answered: () => number } {
  let answered = 0;
  const reply = Buffer.alloc(60_000);
  return {
    respond: () => {
      answered += 1;
      return { reply, type: undefined, rcode: 'NOERROR' };
    },
    answered: () => answered,
  };
}

/** Waits until a count has started to increase and then remains unchanged for many turns of the event loop. */
async function standstill(count: () => number): Promise<void> {
  await until(() => count() > 1, eachTurn);
  for (let before = -1; before !== count();) {
    before = count();
    for (let turn = 0; turn < 200; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  }
}
