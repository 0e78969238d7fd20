import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { issueServerCertificate, makeAuthority } from '../../../../../src/cluster/identity/certificate.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import type { Network } from '../../../../../src/platform/host/network.ts';
import { bareNetwork } from '../../../../support/simulated-network.ts';

const [addressA, addressB] = ['192.0.2.1', '192.0.2.2'];

function record(socket: Socket, events: string[]): Socket {
  socket.on('data', (bytes) => events.push(String(bytes)));
  return socket.on('connect', () => events.push('connect')).on('error', ({ code }: NodeJS.ErrnoException) => events.push(String(code)));
}

/** Listens on a port for streams and datagrams, and returns what arrives. */
function serve(network: Network, port = 7946, listener = 'gossip'): string[] {
  const events: string[] = [];
  const server = createServer((socket) => record(socket, events));
  network.adopt(server, listener).listen({ port });
  const datagrams = network.createSocket({ type: 'udp4' }).bind({ port });
  datagrams.on('message', (bytes) => events.push(`datagram ${bytes}`));
  return events;
}

/** A client on `a`, and a server on `b`. */
function twoMachines(seed = 1) {
  const world = bareNetwork({ seed });
  const [a, b] = [world.addMachine('a', addressA), world.addMachine('b', addressB)];
  const [client, server] = [a.start(), b.start()];
  const atClient: string[] = [];
  const connect = (port = 7946, host = addressB) => record(client.network.connect({ host, port }), atClient);
  const send = (text: string, port = 7946) => client.network.createSocket({ type: 'udp4' }).send(Buffer.from(text), port, addressB);
  return { world, a, b, client, server, atClient, atServer: serve(server.network), connect, send };
}

test('a connection takes one round trip, whose length depends on the seed only', async () => {
  const roundTripMs = async (seed: number) => {
    const { world, connect } = twoMachines(seed);
    const before = world.now();
    await world.finish(once(connect(), 'connect'));
    assert.equal(world.now() - before, 2 * world.latencyMs('b', addressA));
    return world.now() - before;
  };
  assert.equal(await roundTripMs(1), await roundTripMs(1));
  assert(new Set([await roundTripMs(1), await roundTripMs(2), await roundTripMs(3)]).size > 1);
});

test('datagrams are lost in a cut, and stream data wait until all cuts have healed', async () => {
  const { world, connect, send, atServer } = twoMachines();
  const socket = connect();
  await world.pass(100);
  const [first, second] = [world.cut({ from: 'a', to: 'b' }), world.cut({ from: [addressB], to: ['c', addressA] })];
  socket.write('one');
  socket.write('two');
  send('lost');
  first();
  await world.pass(60_000);
  assert.deepEqual(atServer, []);
  second();
  await world.pass(100);
  assert.deepEqual(atServer, ['one', 'two']);
});

test('a cut of the way back lets datagrams through, but no connection', async () => {
  const { world, connect, send, atClient, atServer } = twoMachines();
  const heal = world.cut({ from: 'b', to: 'a', oneWay: true });
  connect();
  send('through');
  await world.pass(10_000);
  assert.deepEqual([atClient, atServer, world.isOpen('a', 'b', 'checks')], [[], ['datagram through'], false]);
  heal();
  await world.pass(100);
  assert.deepEqual([atClient, world.isOpen('a', 'b', 'checks')], [['connect'], true]);
});

test('a cut of one kind of traffic leaves the others', async () => {
  const { world, server, connect, send, atServer } = twoMachines();
  const atPeers = serve(server.network, 8443, 'key-sync');
  world.cut({ from: 'a', to: 'b', only: 'gossip' });
  world.cut({ from: 'a', to: '198.51.100.1', only: 'checks' });
  for (const port of [7946, 8443]) {
    connect(port).write('stream');
    send('sent', port);
  }
  await world.pass(1_000);
  assert.deepEqual([atServer, atPeers], [[], ['datagram sent', 'stream']]);
  assert.deepEqual([world.isOpen(addressA, '198.51.100.1', 'checks'), world.isOpen(addressA, addressB, 'checks')], [false, true]);
});

test('an address of no machine is silent until the kernel gives up', async () => {
  const { world, connect, atClient } = twoMachines();
  connect(80, '198.51.100.1');
  await world.pass(120_000);
  assert.deepEqual(atClient, []);
  await world.pass(10_000);
  assert.deepEqual(atClient, ['ETIMEDOUT']);
});

test('each machine has its own loopback, and no route to a family that it lacks', async () => {
  const { world, connect, atClient } = twoMachines();
  connect(7946, '2001:db8::1');
  connect(7946, '127.0.0.1');
  await world.pass(100);
  assert.deepEqual(atClient, ['ENETUNREACH', 'ECONNREFUSED']);
});

test('a paused process accepts, and reads when it continues', async () => {
  const { world, server, connect, atClient, atServer } = twoMachines();
  const resume = server.lifetime.pause();
  connect().write('held');
  await world.pass(10_000);
  assert.deepEqual([atClient, atServer], [['connect'], []]);
  resume();
  await world.pass(1);
  assert.deepEqual(atServer, ['held']);
});

test('a process that exits resets its connections, frees its ports, and sends nothing more', async () => {
  const { world, b, client, server, connect, send, atClient } = twoMachines();
  connect();
  await world.pass(100);
  server.lifetime.end('exit');
  await world.pass(100);
  assert.deepEqual(atClient, ['connect', 'ECONNRESET']);
  const atSuccessor = serve(b.start().network);
  send('before');
  client.lifetime.end('exit');
  send('after');
  connect().write('after');
  await world.pass(100);
  assert.deepEqual(atSuccessor, ['datagram before']);
});

for (const when of ['before', 'after'])
  test(`a power loss is silent, and data sent just ${when} it cause a reset after the start`, async () => {
    const { world, b, server, connect, atClient } = twoMachines();
    const socket = connect();
    await world.pass(100);
    if (when === 'before') socket.write('lost');
    b.setPower(false);
    server.lifetime.end('power-loss');
    if (when === 'after') socket.write('lost');
    await world.pass(60_000);
    assert.deepEqual(atClient, ['connect']);
    b.setPower(true);
    const atSuccessor = serve(b.start().network);
    await world.pass(100);
    assert.deepEqual([atClient, atSuccessor], [['connect', 'ECONNRESET'], []]);
  });

test('a share of the datagrams can be lost', async () => {
  const { world, send, atServer } = twoMachines();
  world.degrade({ from: 'a', to: 'b' }, { lossShare: 0.3 });
  for (let count = 0; count < 200; count += 1) send('one');
  await world.pass(100);
  assert(atServer.length > 110 && atServer.length < 170, `${atServer.length} of 200 arrived`);
});

test('a lossy uplink affects all paths of its machine, and no others', () => {
  const { world } = twoMachines();
  const heal = world.degrade({ from: 'a' }, { lossShare: 0.1 });
  const reliable = () => ['ab', 'ba', 'ac', 'aa', 'bc'].filter(([from, to]) => world.isReliable(from, to));
  assert.deepEqual([reliable(), world.isOpen('a', 'b')], [['aa', 'bc'], true]);
  heal();
  assert.equal(reliable().length, 5);
});

test('a slow link delays packets in its direction, and only those of its traffic', async () => {
  const { world, connect, send, atServer } = twoMachines();
  const [before, usualMs] = [world.now(), world.latencyMs('a', 'b')];
  world.degrade({ from: 'a', to: 'b', oneWay: true, only: 'gossip' }, { delayMs: 300 });
  world.degrade({ from: 'a', to: 'b', only: 'checks' }, { delayMs: 1_000 });
  const socket = connect();
  await world.finish(once(socket, 'connect'));
  assert.equal(world.now() - before, 2 * usualMs + 300);
  socket.write('late');
  send('late');
  await world.pass(usualMs + 299);
  assert.deepEqual(atServer, []);
  await world.pass(2);
  assert.deepEqual(atServer.toSorted(), ['datagram late', 'late']);
});

test('a lost handshake is repeated after 1, 3 and 7 seconds, as the seed decides', async () => {
  const secondsOf = async (seed: number) => {
    const { world, connect } = twoMachines(seed);
    const [before, seconds] = [world.now(), []];
    world.degrade({ from: 'b', oneWay: true }, { lossShare: 0.5 });
    for (let count = 0; count < 100; count += 1) connect().on('connect', () => seconds.push(Math.floor((world.now() - before) / 1_000)));
    await world.pass(10_000);
    return seconds;
  };
  assert.deepEqual([...new Set(await secondsOf(1))], [0, 1, 3, 7]);
  assert.deepEqual(await secondsOf(1), await secondsOf(1));
  assert.notDeepEqual(await secondsOf(1), await secondsOf(2));
});

test('stream data on a lossy link arrive late, but complete and in order', async () => {
  const { world, connect, atServer } = twoMachines();
  const socket = connect();
  await world.pass(100);
  world.degrade({ from: 'a' }, { lossShare: 0.4 });
  const text = 'abcdefghijklmnopqrst';
  for (const letter of text) {
    socket.write(letter);
    await world.pass(5);
  }
  await world.pass(50);
  assert(atServer.length < text.length / 2, atServer.join(''));
  await world.pass(60_000);
  assert.equal(atServer.join(''), text);
});

test('a connection times out if all its packets are lost', async () => {
  const { world, connect, atClient } = twoMachines();
  const heal = world.degrade({ from: 'a' }, { lossShare: 1 });
  connect();
  await world.pass(128_000);
  heal();
  await world.pass(300_000);
  assert.deepEqual(atClient, ['ETIMEDOUT']);
});

test('a request to a server has the delays of TCP', () => {
  const { world } = twoMachines();
  world.degrade({ from: 'a', oneWay: true }, { lossShare: 0.5, delayMs: 50 });
  const all = Array.from({ length: 100 }, () => world.drawDelays('a', { address: addressB, port: 80 }));
  const shortest = (key: string) => [...new Set(all.map((each) => each[key]))].sort((one, other) => one - other).slice(0, 3);
  const timeoutMs = 200 + world.latencyMs('a', 'b') + world.latencyMs('b', 'a');
  assert.deepEqual(shortest('connectMs'), [50, 1_050, 3_050]);
  assert.deepEqual(shortest('exchangeMs'), [50, 50 + timeoutMs, 50 + 3 * timeoutMs]);
});

test('names come from the table of the world', async () => {
  const { world, client, connect, atClient } = twoMachines();
  world.setName('b.example.com', [addressB]);
  connect(7946, 'c.example.com');
  connect(7946, 'b.example.com');
  await world.pass(100);
  assert.deepEqual(atClient, ['ENOTFOUND', 'connect']);
  const resolver = client.network.createResolver();
  assert.deepEqual(await world.finish(resolver.resolve4('B.example.com.')), [addressB]);
  await assert.rejects(world.finish(resolver.resolve6('b.example.com')), { code: 'ENODATA' });
  await assert.rejects(world.finish(resolver.resolve4('c.example.com')), { code: 'ECONNREFUSED' });
  await assert.rejects(world.finish(client.network.lookup('c.example.com')), { code: 'ENOTFOUND' });
});

test('a client judges the dates of a certificate by its own clock', async () => {
  const { world, a, server } = twoMachines();
  const { der, privateKey } = makeAuthority(machine.randomness, 'test', [addressB]);
  const authority = new X509Certificate(der);
  const cert = String(issueServerCertificate(machine.randomness, authority, privateKey, world.now(), world.now() + 60_000));
  server.network.adopt(createHttpsServer({ cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) }), 'api').listen({ port: 443 });
  const shakeHands = (clockOffsetMs: number) =>
    world.finish(once(a.start(clockOffsetMs).network.connectTls({ host: addressB, port: 443, ca: String(authority) }), 'secureConnect'));
  await shakeHands(0);
  await assert.rejects(shakeHands(120_000), { code: 'CERT_HAS_EXPIRED' });
});

test('an HTTP server starts no real timer, and dates its responses by the simulated clock', async () => {
  const { world, client, server } = twoMachines();
  const timers: unknown[] = [];
  // The test runner starts a timer when a test first waits.
  await world.finish(Promise.resolve());
  const hook = createHook({ init: (_id, type) => type === 'Timeout' && timers.push(new Error().stack) }).enable();
  const http = createHttpServer((_request, response) => response.end());
  server.network.adopt(http, 'api').listen({ port: 80 });
  const [response] = await world.finish(once(client.network.request(new URL(`http://${addressB}`), {}, () => {}).end(), 'response'));
  hook.disable();
  assert.equal(response.headers.date, 'Thu, 01 Jan 2026 00:00:00 GMT');
  assert.deepEqual(timers, []);
});
