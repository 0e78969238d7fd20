/** The command line against nodes and agents of several releases, over real sockets. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createSocketServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createClient } from '../../src/cli/client/client.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { runInProcess } from '../support/command-in-process.ts';

interface Release {
  readonly version: string;
  readonly hasHeader?: true;
  /** The version of the peer that it reads. */
  readonly ofPeer?: string;
}

const read = { path: '/x' };
const change = { method: 'POST', path: '/x', key: 'one' } as const;

/** It has only the routes `/version` and `/x`. `asked` receives all requests. */
async function nodeOf(context: TestContext, { version, hasHeader, ofPeer }: Release) {
  const asked: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://node');
    const relayed = searchParams.get('path');
    const path = relayed ?? pathname.replace('/api/v1', '');
    asked.push(`${relayed === null ? method : 'peer'} ${path}`);
    if (hasHeader) response.setHeader('opengslb-version', version);
    if (path === '/version') response.end(JSON.stringify({ version: relayed === null ? version : ofPeer }));
    else if (path === '/x') response.end('{}');
    else response.writeHead(404).end('{"error":"there is no route","reason":"unknown-route","remedy":"check the path"}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const io = { ...machineIo, invocation: {} };
  const connect = () => createClient(io, { endpoint, timeoutMs: 5_000 });
  return { asked, endpoint, connect, client: connect() };
}

const run = (...words: readonly string[]) => runInProcess(words);

test('does not ask a node that names its version in a header, also not through a further client', async (context) => {
  const { asked, client, connect } = await nodeOf(context, { version: '0.8.0', hasHeader: true });
  await assert.rejects(client.send({ path: '/missing' }), { reason: 'unknown-route' });
  await client.send(read);
  await connect().send(change);
  await client.through({ name: 'ns2', fingerprint: 'f' }).send(read);
  assert.deepEqual(asked, ['GET /missing', 'GET /x', 'POST /x', 'peer /x']);
});

test('asks a node without that header once, and before the first change', async (context) => {
  const { asked, client } = await nodeOf(context, { version: '0.8.0' });
  await Promise.all([client.send(change), client.send(change)]);
  await client.send(read);
  assert.deepEqual(asked, ['GET /version', 'POST /x', 'POST /x', 'GET /x']);
});

test('returns no response of an older node, and sends it no change', async (context) => {
  const { asked, client, endpoint } = await nodeOf(context, { version: '0.7.0' });
  const rejection = { message: `the node ${endpoint} runs 0.7.0, but 0.8.0 or later is required`, remedy: /^upgrade it/ };
  for (const request of [read, { path: '/missing' }, change]) await assert.rejects(client.send(request), rejection);
  await assert.rejects(client.open({ path: '/missing' }), rejection);
  assert.ok(!asked.includes('POST /x'), asked.join());
});

test('rejects a node whose header names an older release', async (context) => {
  const { client } = await nodeOf(context, { version: '0.7.0', hasHeader: true });
  await assert.rejects(client.send(read), /runs 0\.7\.0, but 0\.8\.0 or later is required/);
});

test('rejects an older peer that a node without the header reads', async (context) => {
  const through = async (ofPeer: string) =>
    (await nodeOf(context, { version: '0.8.0', ofPeer })).client.through({ name: 'ns2', fingerprint: 'f' });
  assert.equal((await (await through('0.8.0')).send(read)).status, 200);
  await assert.rejects((await through('0.7.0')).send(read), { message: 'the node ns2 runs 0.7.0, but 0.8.0 or later is required' });
});

for (const line of ['status', 'status --all', 'changes', 'sync', 'drain 192.0.2.7 --reason work', 'tokens revoke ci', 'config reload'])
  test(`${line} names the release of an older node, and exits with 3`, async (context) => {
    const { asked, endpoint } = await nodeOf(context, { version: '0.7.0' });
    const { code, stdout, stderr } = await run(...line.split(' '), '--api', endpoint);
    assert.equal(code, 3, stderr);
    assert.match(stdout + stderr, /the node \S+ runs 0\.7\.0, but 0\.8\.0 or later is required/);
    assert.match(stderr, /what to do: upgrade it/);
    assert.ok(
      asked.every((request) => request.startsWith('GET ')),
      asked.join(),
    );
  });

test('sends no change to an older agent', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-'));
  const path = join(folder, 'agent.sock');
  const status = { agent: 'web1', version: '0.7.0' };
  const asked: string[] = [];
  const server = createSocketServer((socket) =>
    socket.once('data', (line) => {
      asked.push(JSON.parse(String(line)).command);
      socket.end(`${JSON.stringify({ ok: true, status })}\n`);
    }),
  ).listen(path);
  await once(server, 'listening');
  context.after(() => server.close(() => rmSync(folder, { recursive: true })));
  for (const words of [
    ['agent', 'status'],
    ['drain', 'on', '--reason', 'work'],
  ]) {
    const { code, stderr } = await run(...words, '--socket', path);
    assert.equal(code, 3);
    assert.match(stderr, /the agent web1 runs 0\.7\.0, but 0\.8\.0 or later is required/);
  }
  assert.deepEqual(asked, ['status', 'status']);
});
