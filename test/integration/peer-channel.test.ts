/** Requests between two channels over real TLS. `keys/key-sync-hostile.test.ts` has the invalid ones. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { it } from 'node:test';
import { pino } from 'pino';
import { z } from 'zod';
import { overwatchPaths } from '../../src/cluster/identity/node-identity.ts';
import { openIdentity, rotateIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { openChannel } from '../../src/cluster/peers/channel.ts';
import { connectPeer } from '../../src/cluster/peers/client.ts';
import { startPeerServer } from '../../src/cluster/peers/server.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { initialState } from '../../src/projections/state.ts';
import { newFolder, start } from './keys/node.ts';

const echo = { path: '/v1/echo', request: z.string(), response: z.string(), requestBytesMax: 100, responseBytesMax: 200 };

function renewed(paths, times) {
  for (let count = 0; count < times; count += 1) rotateIdentity(machine, paths, openIdentity(machine, paths, start), start);
  return openIdentity(machine, paths, start);
}

/** The client expects the first certificate of the server, which presents what `presented` makes of it. */
async function connect(test, presented, { ownRenewals = 0, urls = (url) => ({ url }) } = {}) {
  const [own, first, another] = ['one', 'two', 'three'].map((name) => overwatchPaths(`${newFolder(test)}/secrets`, name));
  const [client, expected] = [openIdentity(machine, own, start), openIdentity(machine, first, start)];
  const received = [];
  const handle = (message) => {
    received.push(message);
    return message;
  };
  const server = await startPeerServer(machine.network, {
    listenAddress: '127.0.0.1:0',
    identity: presented({ renewed: (times = 1) => renewed(first, times), another: () => openIdentity(machine, another, start) }),
    peers: () => [{ url: 'https://127.0.0.1:1', fingerprint: client.certificate.fingerprint }],
    services: new Map([[echo.path, { operation: echo, handle }]]),
    openServices: new Map(),
    isRemoved: () => false,
    onPeer() {},
    onUnknownPeer() {},
  });
  const url = `https://127.0.0.1:${server.port}`;
  const peer = connectPeer(machine, { ...urls(url), fingerprint: expected.certificate.fingerprint }, renewed(own, ownRenewals), () => {});
  test.after(() => {
    peer.close();
    return server.close();
  });
  return { peer, received, url };
}

it('sends no message to a server with another certificate', async (test) => {
  const { peer, received } = await connect(test, ({ another }) => another());
  await assert.rejects(peer.request(echo, 'secret', 10_000), /does not match the configuration/);
  assert.deepEqual(received, []);
});

it('sends a message once to a peer that has renewed its certificate', async (test) => {
  const { peer, received } = await connect(test, ({ renewed }) => renewed());
  assert.equal(await peer.request(echo, 'secret', 10_000), 'secret');
  assert.deepEqual(received, ['secret']);
  assert.notEqual(peer.currentFingerprint(), peer.fingerprint);
});

it('sends more requests at once than the peer accepts connections', async (test) => {
  const { peer, received } = await connect(test, ({ renewed }) => renewed());
  await Promise.all(Array.from({ length: 400 }, () => peer.request(echo, 'many', 60_000)));
  assert.equal(received.length, 400);
});

it('recognizes a peer at once after many renewals', async (test) => {
  const { peer } = await connect(test, ({ renewed }) => renewed(12));
  assert.equal(await peer.request(echo, 'secret', 10_000), 'secret');
});

it('is recognized after renewals that the peer has missed, by the signature of one earlier certificate after another', async (test) => {
  const { peer, received } = await connect(test, ({ renewed }) => renewed(0), { ownRenewals: 3 });
  for (const message of ['first', 'second']) await assert.rejects(peer.request(echo, message, 10_000), /rejected this node's certificate/);
  for (const message of ['third', 'fourth']) await peer.request(echo, message, 10_000);
  assert.deepEqual(received, ['third', 'fourth']);
});

const closed = 'https://127.0.0.1:1';
const unchanged = ({ renewed }) => renewed(0);

it('reaches a peer at its announced URL if that of the file is closed, silent or has another certificate', async (test) => {
  const silent = createServer((socket) => test.after(() => socket.destroy())).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  test.after(() => silent.close());
  const other = await connect(test, unchanged);
  for (const old of [closed, `https://127.0.0.1:${silent.address().port}`, other.url]) {
    const { peer, url } = await connect(test, unchanged, { urls: (announcedUrl) => ({ url: old, announcedUrl }) });
    assert.deepEqual([await peer.request(echo, 'secret', 10_000), peer.url], ['secret', url]);
  }
  assert.deepEqual(other.received, []);
});

it('reaches a peer at the URL of the file if the announced one is closed, as behind NAT', async (test) => {
  const { peer, url } = await connect(test, unchanged, { urls: (url) => ({ url, announcedUrl: closed }) });
  assert.deepEqual([await peer.request(echo, 'secret', 10_000), peer.url], ['secret', url]);
});

it('renews the certificate of a running node when its clock is corrected', async (test) => {
  let wall = start - 1_000 * 86_400_000;
  const clock = { now: () => start, systemNow: () => wall };
  const configuration = { configuration: { overwatch: { peer_address: '127.0.0.1:0', dnssec: {} } } };
  const parts = { clock, secrets: `${newFolder(test)}/secrets`, node: 'one', logger: pino({ level: 'silent' }) };
  const channel = openChannel(machine, { state: { ...initialState(), configuration }, ...parts });
  test.after(channel.close);
  channel.serveOpenly(echo, async (message) => message);
  await channel.listen();
  const fingerprint = channel.fingerprint();
  wall = start;
  const identity = channel.identity();
  assert(identity.certificate.notAfter > start);
  const peer = connectPeer(machine, { url: `https://127.0.0.1:${channel.port()}`, fingerprint }, identity, () => {});
  test.after(peer.close);
  await peer.request(echo, 'secret', 10_000);
  assert.equal(peer.currentFingerprint(), identity.certificate.fingerprint);
});
