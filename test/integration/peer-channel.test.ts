/** Requests between two channels over real TLS. `keys/key-sync-hostile.test.ts` has the invalid ones. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { z } from 'zod';
import { overwatchPaths } from '../../src/cluster/identity/node-identity.ts';
import { openIdentity, rotateIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { connectPeer } from '../../src/cluster/peers/client.ts';
import { startPeerServer } from '../../src/cluster/peers/server.ts';
import { newFolder, start } from './keys/node.ts';

const echo = { path: '/v1/echo', request: z.string(), response: z.string(), requestBytesMax: 100, responseBytesMax: 100 };

/** The client expects the first certificate of the server, which presents what `presented` makes of it. */
async function connect(test, presented) {
  const [own, first, another] = ['one', 'two', 'three'].map((name) => overwatchPaths(`${newFolder(test)}/secrets`, name));
  const [client, expected] = [openIdentity(own, start), openIdentity(first, start)];
  const received = [];
  const handle = (message) => {
    received.push(message);
    return message;
  };
  const server = await startPeerServer({
    listenAddress: '127.0.0.1:0',
    identity: presented({ renewed: () => rotateIdentity(first, expected, start), another: () => openIdentity(another, start) }),
    peers: () => [{ url: 'https://127.0.0.1:1', fingerprint: client.certificate.fingerprint }],
    services: new Map([[echo.path, { operation: echo, handle }]]),
    openServices: new Map(),
    isRemoved: () => false,
    onPeer() {},
    onUnknownPeer() {},
  });
  const peer = connectPeer({ url: `https://127.0.0.1:${server.port}`, fingerprint: expected.certificate.fingerprint }, client, () => {});
  test.after(() => {
    peer.close();
    return server.close();
  });
  return { peer, received };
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
