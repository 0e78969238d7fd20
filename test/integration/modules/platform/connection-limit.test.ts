/** Which connection is closed for a new one, over HTTP and HTTPS. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { on, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { clientNetwork, limitConnections } from '../../../../src/platform/connection-limit.ts';

const connectionsMax = 8;
/** Responds to all paths but `/slow`. */
const answer: RequestListener = ({ url }, response) => void (url !== '/slow' && response.end('ok'));
const [cert, key] = ['crt', 'key'].map((kind) => readFileSync(new URL(`../../../fixtures/tls/valid.${kind}`, import.meta.url)));

const protocols = {
  HTTP: { create: () => createServer(answer), wrap: (socket: Socket) => socket },
  HTTPS: {
    create: () => createTlsServer({ cert, key }, answer),
    wrap: (socket: Socket): Socket => connectTls({ socket, rejectUnauthorized: false }),
  },
};

async function listening(test: TestContext, { create, wrap }: (typeof protocols)['HTTP']) {
  const server = create();
  limitConnections(server, connectionsMax);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  test.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  /** Opens a connection, with one complete request on it. */
  return async (localAddress: string) => {
    const socket = wrap(connect({ host: '127.0.0.1', port, localAddress }));
    socket.on('error', () => {});
    const closed = once(socket, 'close');
    const ask = async (path: string) => {
      socket.write(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`);
      if (path !== '/slow') await once(socket, 'data');
      else await once(server, 'request');
    };
    await ask('/');
    return { socket, closed, ask };
  };
}

for (const [name, protocol] of Object.entries(protocols)) {
  test(`${name}: a client with half of the connections closes its longest-idle one, an active one last`, async (test) => {
    const open = await listening(test, protocol);
    const other = await open('127.0.0.2');
    const [active, first, second, third] = [
      await open('127.0.0.1'),
      await open('127.0.0.1'),
      await open('127.0.0.1'),
      await open('127.0.0.1'),
    ];
    await active.ask('/slow');
    await first.ask('/');
    await open('127.0.0.1');
    await second.closed;
    await open('127.0.0.1');
    await third.closed;
    for (const { socket } of [other, active, first]) assert.equal(socket.destroyed, false);
  });

  test(`${name}: without a free connection, a new client closes the longest-idle one of all`, async (test) => {
    const open = await listening(test, protocol);
    const [oldest, next] = [await open('127.0.0.1'), await open('127.0.0.2')];
    for (let nth = 3; nth <= connectionsMax; nth += 1) await open(`127.0.0.${nth}`);
    await open('127.0.0.99');
    await oldest.closed;
    assert.equal(next.socket.destroyed, false);
  });
}

test('an IPv6 /64 and an IPv4 address are one client each', () => {
  assert.equal(clientNetwork('2001:db8::1'), clientNetwork('2001:db8::ffff:0:1%eth0'));
  assert.notEqual(clientNetwork('2001:db8::1'), clientNetwork('2001:db8:0:1::1'));
  assert.equal(clientNetwork('::ffff:192.0.2.1'), clientNetwork('192.0.2.1'));
});

for (const [name, protocol] of Object.entries(protocols))
  test(`${name}: closes a connection with more than 16 pipelined requests, and begins only the first`, async (test) => {
    const paths: string[] = [];
    const handle: RequestListener = (request, response) => {
      paths.push(request.url as string);
      answer(request, response);
    };
    const create = () => protocol.create().removeAllListeners('request').on('request', handle);
    const { socket, closed, ask } = await (await listening(test, { ...protocol, create }))('127.0.0.1');
    for (let count = 0; count < 20; count += 1) await ask('/');
    socket.write('GET /slow HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(1_000));
    await closed.catch(() => {});
    assert.equal(paths.filter((path) => path === '/slow').length, 1);
  });

for (const [name, protocol] of Object.entries(protocols))
  test(`${name}: responds to a few pipelined requests in their order`, async (test) => {
    const handle: RequestListener = (request, response) => void setImmediate(() => response.end(`<${request.url}>`));
    const create = () => protocol.create().removeAllListeners('request').on('request', handle);
    const { socket } = await (await listening(test, { ...protocol, create }))('127.0.0.1');
    socket.write(['/a', '/b', '/c'].map((path) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    let received = '';
    for await (const [bytes] of on(socket, 'data')) {
      received += bytes;
      if (received.includes('</c>')) break;
    }
    assert.deepEqual(received.match(/<.*?>/g), ['</a>', '</b>', '</c>']);
  });

test('handles no request of a client that has reset its connection already, because its address is lost', async (test) => {
  const clients: unknown[] = [];
  const server = createServer(({ socket }, response) => response.end(String(clients.push(socket.remoteAddress))));
  limitConnections(server, connectionsMax);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  test.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const closed = new Promise((resolve) => server.once('connection', (socket) => socket.on('close', resolve)));
  // This process accepts the connection only after the other one has ended.
  const resetting = `const socket = net.connect(${port}, '127.0.0.1', () =>
    socket.write('GET / HTTP/1.0\\r\\n\\r\\n', () => socket.resetAndDestroy()))`;
  execFileSync(process.execPath, ['-e', resetting]);
  await closed;
  await fetch(`http://127.0.0.1:${port}/`);
  assert.deepEqual(clients, ['127.0.0.1']);
});
