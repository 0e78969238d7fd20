/** Single writes of a TCP connection. Everything else is tested on real sockets in test/integration/dns.test.ts. */
import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { describe, it } from 'node:test';
import type { Client } from '../../../../src/dns/authority/responder.ts';
import { dnsLimits } from '../../../../src/dns/protocol/limits.ts';
import type { Answer, TcpOptions } from '../../../../src/dns/server/tcp.ts';
import { serveConnection } from '../../../../src/dns/server/tcp.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const framed = (message: Buffer) => Buffer.concat([Buffer.from([message.length >> 8, message.length & 0xff]), message]);

/** A peer whose reads are given by the test, and whose writes are recorded. */
function peerOf(answer: TcpOptions['answer'], remoteAddress = '192.0.2.200') {
  const clock = virtualClock(0);
  const writes: Buffer[] = [];
  const socket = new Duplex({
    read() {},
    write(bytes: Buffer, _, done) {
      writes.push(bytes);
      done();
    },
  });
  Object.assign(socket, { remoteAddress, remotePort: 1024 });
  serveConnection(socket as Socket, { answer, onDrop() {}, onSocketError() {}, limits: dnsLimits, clock });
  return { writes, socket, clock };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));
const echo: Answer = (packet) => Buffer.from(packet);
const query = (byte: number, length = 20) => Buffer.alloc(length, byte);

describe('TCP connection', () => {
  it('writes length and message together, and all responses to one read at once', async () => {
    const { writes, socket } = peerOf(echo);
    socket.push(framed(query(1)));
    await turn();
    socket.push(Buffer.concat([2, 3, 4].map((byte) => framed(query(byte)))));
    await turn();
    assert.deepEqual(writes, [framed(query(1)), Buffer.concat([2, 3, 4].map((byte) => framed(query(byte))))]);
  });

  it('writes pending responses while a query is incomplete, and nothing for a query without a response', async () => {
    const { writes, socket } = peerOf((packet) => (packet[0] === 9 ? null : Buffer.from(packet)));
    socket.push(Buffer.concat([framed(query(1)), framed(query(9)), framed(query(2)).subarray(0, 5)]));
    await turn();
    assert.deepEqual(writes, [framed(query(1))]);
    socket.push(framed(query(2)).subarray(5));
    await turn();
    assert.deepEqual(writes.slice(1), [framed(query(2))]);
  });

  it('is not idle while the response to an update is pending', async () => {
    let respond = (_: Buffer) => {};
    const { writes, socket, clock } = peerOf(() => new Promise((resolve) => (respond = resolve)));
    socket.push(framed(query(1)));
    await turn();
    clock.moveTo(2 * dnsLimits.tcpIdleMs);
    respond(query(2));
    await turn();
    clock.moveTo(3 * dnsLimits.tcpIdleMs);
    assert.deepEqual([writes, socket.writableEnded], [[framed(query(2))], true]);
  });

  it('buffers responses up to the limit, and writes whole messages', async () => {
    const large = dnsLimits.tcpWriteBytes / 4;
    const { writes, socket } = peerOf((packet) => Buffer.alloc(large, packet[0] ?? 0));
    socket.push(Buffer.concat(Array.from({ length: 10 }, (_, index) => framed(query(index)))));
    await turn();
    assert.deepEqual(
      writes.map((bytes) => bytes.length),
      [4 * (2 + large), 4 * (2 + large), 2 * (2 + large)],
    );
  });

  it('sends pending responses before it closes because of a query that is too long', async () => {
    const { writes, socket } = peerOf(echo);
    socket.push(Buffer.concat([framed(query(1)), Buffer.from([0xff, 0xff])]));
    await turn();
    assert.deepEqual([writes.length, socket.destroyed], [1, true]);
  });

  for (const [remoteAddress, address] of [
    ['192.0.2.200', '192.0.2.200'],
    ['::ffff:192.0.2.200', '192.0.2.200'],
    ['2001:db8::200', '2001:db8::200'],
  ] as const) {
    it(`reports a client at ${remoteAddress} as ${address}`, async () => {
      const clients: Client[] = [];
      const { socket } = peerOf((packet, client) => {
        clients.push(client);
        return Buffer.from(packet);
      }, remoteAddress);
      socket.push(framed(query(1)));
      await turn();
      assert.deepEqual(clients, [{ address, port: 1024, transport: 'tcp' }]);
    });
  }

  it('stops answering when the peer disconnects', async () => {
    let answered = 0;
    const { socket } = peerOf((packet) => {
      answered += 1;
      return Buffer.from(packet);
    });
    socket.push(Buffer.concat(Array.from({ length: 3 * dnsLimits.tcpQueriesPerTurn }, () => framed(query(1)))));
    await turn();
    const before = answered;
    assert.ok(before >= dnsLimits.tcpQueriesPerTurn && before < 3 * dnsLimits.tcpQueriesPerTurn);
    socket.destroy();
    await turn();
    await turn();
    assert.equal(answered, before);
  });
});
