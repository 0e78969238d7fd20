/** The network of the machine, on loopback, and the simulated one behave the same. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, type TestContext, test } from 'node:test';
import { createSecureContext, type TLSSocket } from 'node:tls';
import { fastify } from 'fastify';
import { issueServerCertificate, makeAuthority } from '../../../src/cluster/identity/certificate.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { machineNetwork, type Network } from '../../../src/platform/host/network.ts';
import { bareNetwork } from '../../support/simulated-network.ts';

const host = '127.0.0.1';
const dayMs = 86_400_000;

function credentials(address = host, fromDay = -1, toDay = 1) {
  const { der, privateKey } = makeAuthority(machine.randomness, 'test', [address]);
  const authority = new X509Certificate(der);
  const issued = issueServerCertificate(
    machine.randomness,
    authority,
    privateKey,
    Date.now() + fromDay * dayMs,
    Date.now() + toDay * dayMs,
  );
  return { ca: String(authority), cert: String(issued), key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })) };
}

const fingerprintOf = (pem: string) => new X509Certificate(pem).fingerprint256;

function toolsFor(network: Network, context: TestContext) {
  async function listen(server: Server, options: { host?: string; port?: number } = {}): Promise<number> {
    network.adopt(server, 'test').listen({ host, port: 0, ...options });
    await once(server, 'listening');
    context.after(() => {
      server.close();
      (server as http.Server).closeAllConnections?.();
    });
    return (server.address() as AddressInfo).port;
  }
  const get = (url: string, options: https.RequestOptions = {}) =>
    new Promise<string>((resolve, reject) => {
      const request = network.request(new URL(url), options, (response) => resolve(text(response)));
      request.on('timeout', () => request.destroy(new Error('silent')));
      request.on('error', reject).end();
    });
  async function bindUdp(port = 0) {
    const socket = network.createSocket({ type: 'udp4' }).unref();
    await once(socket.bind({ address: host, port }), 'listening');
    return socket;
  }
  async function closedPort(): Promise<number> {
    const server = createServer();
    const port = await listen(server);
    await once(server.close(), 'close');
    return port;
  }
  const serveTls = async ({ cert, key }: { cert: string; key: string }) =>
    `https://${host}:${await listen(https.createServer({ cert, key }, (_request, response) => response.end('secret')))}`;
  return { network, context, listen, get, bindUdp, closedPort, serveTls };
}

const cases: Record<string, (tools: ReturnType<typeof toolsFor>) => Promise<void>> = {
  async 'a stream keeps its order, and the server answers after the client has ended its half'({ network, listen }) {
    const answer = (socket: Socket) => {
      let received = '';
      socket.on('data', (bytes) => (received += bytes)).on('end', () => socket.end(`${received} ${socket.remotePort}`));
    };
    const socket = network.connect({ host, port: await listen(createServer({ allowHalfOpen: true }, answer)) });
    socket.write('a'.repeat(200_000));
    socket.end('b');
    await once(socket, 'connect');
    const { localPort } = socket;
    assert.equal(await text(socket), `${'a'.repeat(200_000)}b ${localPort}`);
  },

  async 'a port without a listener refuses'({ network, closedPort }) {
    const port = await closedPort();
    await assert.rejects(once(network.connect({ host, port }), 'connect'), { message: `connect ECONNREFUSED ${host}:${port}` });
  },

  async 'a port in use and an address of another machine cannot be bound'({ listen, bindUdp }) {
    await assert.rejects(listen(createServer(), { port: await listen(createServer()) }), { code: 'EADDRINUSE' });
    await assert.rejects(listen(createServer(), { host: '192.0.2.200' }), { code: 'EADDRNOTAVAIL' });
    await assert.rejects(bindUdp((await bindUdp()).address().port), { code: 'EADDRINUSE' });
  },

  async 'a server closes when its last connection has'({ network, listen }) {
    const server = createServer();
    const socket = network.connect({ host, port: await listen(server) });
    const [accepted] = await once(server, 'connection');
    const closed = once(server.close(), 'close').then(() => accepted.destroyed);
    assert.equal(server.listening, false);
    socket.destroy();
    assert.equal(await closed, true);
  },

  async 'a Unix socket connects while it is listened on'({ network, context }) {
    const folder = mkdtempSync(join(tmpdir(), 'network-'));
    context.after(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'test.sock');
    const greeter = () =>
      network.adopt(
        createServer((socket) => socket.end('hello')),
        'test',
      );
    const [server, second] = [greeter(), greeter()];
    await new Promise<void>((resolve) => network.listenPrivately(server, path, resolve));
    network.listenPrivately(second, path, () => {});
    await assert.rejects(once(second, 'listening'), { code: 'EADDRINUSE' });
    assert.equal(await text(network.connect({ path })), 'hello');
    await once(server.close(), 'close');
    await assert.rejects(text(network.connect({ path })), { code: 'ENOENT' });
  },

  async 'a datagram is answered, and a connected socket learns of a closed port'({ network, bindUdp }) {
    const server = await bindUdp();
    server.on('message', (bytes, { port, address }) => server.send(Buffer.from(`${bytes} ${address}`), port, address));
    const client = network.createSocket({ type: 'udp4' }).unref();
    client.connect(server.address().port, host);
    await once(client, 'connect');
    client.send(Buffer.from('from'));
    assert.equal(String((await once(client, 'message'))[0]), `from ${host}`);
    await once(server.close(), 'close');
    client.send(Buffer.from('again'));
    await assert.rejects(once(client, 'message'), { code: 'ECONNREFUSED' });
    client.close();
  },

  async 'HTTP keeps its connection, unless there is no agent'({ listen, get }) {
    const url = `http://${host}:${await listen(http.createServer(({ socket }, response) => response.end(String(socket.remotePort))))}`;
    const first = await get(url);
    assert.equal(await get(url), first);
    assert.notEqual(await get(url, { agent: false }), first);
  },

  async 'client and server notice an idle connection'({ listen, get }) {
    const server = http.createServer();
    const url = `http://${host}:${await listen(server)}`;
    await assert.rejects(get(url, { timeout: 50 }), { message: 'silent' });
    server.setTimeout(50);
    await assert.rejects(get(url), { code: 'ECONNRESET' });
  },

  async 'closing an HTTP server ends idle connections, and lets a running request finish'({ listen, get }) {
    const server = http.createServer({ keepAliveTimeout: 0 });
    const url = `http://${host}:${await listen(server)}`;
    const running = get(url, { agent: false });
    const [, response] = await once(server, 'request');
    server.once('request', (_request, second) => second.end());
    await get(url, { agent: new http.Agent({ keepAlive: true }) });
    const closed = once(server.close(), 'close');
    response.end('late');
    assert.equal(await running, 'late');
    await closed;
  },

  async 'Fastify listens and closes'({ network, get }) {
    const api = fastify({ pluginTimeout: 0 }).get('/', async ({ ip }) => ip);
    network.adopt(api.server, 'api');
    const url = await api.listen({ host, port: 0 });
    assert.equal(await get(url), host);
    await api.close();
    await assert.rejects(get(url, { agent: false }), { code: 'ECONNREFUSED' });
  },

  async 'TLS trusts only the given authority'({ get, serveTls }) {
    const own = credentials();
    const url = await serveTls(own);
    assert.equal(await get(url, { ca: own.ca }), 'secret');
    await assert.rejects(get(url), { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' });
    await assert.rejects(get(url, { ca: credentials().ca }), { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' });
    await assert.rejects(get(await serveTls({ ...own, cert: own.cert + own.ca })), { code: 'SELF_SIGNED_CERT_IN_CHAIN' });
    const selfSigned = await serveTls({ ...own, cert: own.ca });
    await assert.rejects(get(selfSigned), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
    assert.equal(await get(selfSigned, { ca: own.ca }), 'secret');
  },

  async 'TLS rejects another address and other dates'({ get, serveTls }) {
    for (const [own, code] of [
      [credentials('127.0.0.2'), 'ERR_TLS_CERT_ALTNAME_INVALID'],
      [credentials(host, -2, -1), 'CERT_HAS_EXPIRED'],
      [credentials(host, 1, 2), 'CERT_NOT_YET_VALID'],
    ] as const)
      await assert.rejects(get(await serveTls(own), { ca: own.ca }), { code });
  },

  async 'each side sees the current certificate of the other, to compare it with a pin'({ network, listen }) {
    const [first, renewed, client] = [credentials(), credentials(), credentials()];
    const server = https.createServer({ cert: first.cert, key: first.key, requestCert: true, rejectUnauthorized: false });
    const port = await listen(server);
    server.prependListener('connection', () => server.setSecureContext({ cert: renewed.cert + renewed.ca, key: renewed.key }));
    const secureContext = createSecureContext({ cert: client.cert, key: client.key });
    const socket = network.connectTls({ host, port, secureContext, rejectUnauthorized: false });
    const [[accepted]] = await Promise.all([once(server, 'secureConnection'), once(socket, 'secureConnect')]);
    const { fingerprint256, issuerCertificate } = socket.getPeerCertificate(true);
    assert.deepEqual([fingerprint256, issuerCertificate.fingerprint256], [renewed.cert, renewed.ca].map(fingerprintOf));
    assert.deepEqual([socket.authorized, socket.authorizationError], [false, 'SELF_SIGNED_CERT_IN_CHAIN']);
    assert.equal((accepted as TLSSocket).getPeerX509Certificate()?.fingerprint256, fingerprintOf(client.cert));
    socket.destroy();
  },

  async 'TLS begins on an open connection'({ network, serveTls }) {
    const own = credentials();
    const plain = network.connect({ host, port: Number(new URL(await serveTls(own)).port) });
    await once(plain, 'connect');
    const socket = network.connectTls({ socket: plain, host, ca: own.ca });
    socket.write('GET / HTTP/1.0\r\n\r\n');
    assert.match(await text(socket), /secret$/);
  },

  async 'plain HTTP and TLS do not understand each other'({ listen, get, serveTls }) {
    await assert.rejects(get((await serveTls(credentials())).replace('https', 'http')), { code: 'ECONNRESET' });
    await assert.rejects(get(`https://${host}:${await listen(http.createServer())}`), { code: 'EPROTO' });
  },

  async 'localhost and the interfaces have the loopback address'({ network }) {
    assert((await network.lookup('localhost')).some(({ address }) => address === host));
    assert(Object.values(network.interfaces()).some((entries) => entries?.some(({ address, internal }) => address === host && internal)));
  },
};

describe('the network of the machine', () => {
  for (const [name, run] of Object.entries(cases)) test(name, (context) => run(toolsFor(machineNetwork, context)));
});

describe('the simulated network', () => {
  for (const [name, run] of Object.entries(cases))
    test(name, (context) => {
      const world = bareNetwork({ beginning: Date.now() });
      return world.finish(run(toolsFor(world.addMachine('one', '192.0.2.1').start().network, context)));
    });
});
