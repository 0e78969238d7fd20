import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import type { AgentStatus, ControlReply, ControlRequest } from '../../../src/nodes/agent/control/control-messages.ts';
import { type ControlSocket, openControlSocket, requestAgentStatus } from '../../../src/nodes/agent/control/control-socket.ts';
import { machine } from '../../../src/platform/host/machine.ts';

let folder: string;
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-control-'));
});
after(() => rm(folder, { recursive: true }));

const status: AgentStatus = {
  agent: 'web-1',
  version: '1.2.3',
  boot: 3,
  backends: [{ service: 'a.example.com', address: '192.0.2.1', port: 80, weight: 100, healthy: true, error: null, draining: null }],
  drains: [],
  overwatches: [
    {
      address: '192.0.2.53:7946',
      name: 'o1',
      reached: true,
      failures: 0,
      sent: 5,
      acknowledged: 4,
      current: true,
      problem: null,
      rejected: false,
    },
  ],
};

async function withSocket(
  name: string,
  act: (path: string, asked: ControlRequest[]) => Promise<void>,
  reply: ControlReply = { ok: true, status },
): Promise<void> {
  const asked: ControlRequest[] = [];
  const socket = await openControlSocket(machine, join(folder, name), (request) => {
    asked.push(request);
    return reply;
  });
  try {
    await act(socket.path, asked);
  } finally {
    await socket.close();
  }
}

/** Sends bytes and returns the whole response. */
async function say(path: string, bytes: string | Buffer): Promise<string> {
  const socket = connect(path);
  socket.on('error', () => {});
  socket.write(bytes);
  return text(socket);
}

test('request and response are one line each', () =>
  withSocket('one', async (path, asked) => {
    assert.deepEqual(await requestAgentStatus(machine, path, { command: 'status' }), status);
    await requestAgentStatus(machine, path, { command: 'drain-on', service: 'A.example.com.', reason: 'kernel update' });
    assert.deepEqual(asked, [{ command: 'status' }, { command: 'drain-on', service: 'a.example.com', reason: 'kernel update' }]);
    assert.equal(await say(path, '{"command": "status"}\nand more'), `${JSON.stringify({ ok: true, status })}\n`);
  }));

test('the socket is accessible only to its user from the start, whatever the umask is', async () => {
  const mask = process.umask(0);
  try {
    await withSocket('mode', async (path) => {
      assert.equal(statSync(path).mode & 0o777, 0o600);
      assert.equal(process.umask(), 0, 'the umask is unchanged');
    });
  } finally {
    process.umask(mask);
  }
  assert.equal(existsSync(join(folder, 'mode')), false, 'the socket is removed on close');
});

test('a rejection contains code, message and remedy', () =>
  withSocket(
    'refusal',
    (path) =>
      assert.rejects(requestAgentStatus(machine, path, { command: 'drain-off', service: null }), {
        kind: 'refused',
        code: 'not-draining',
        message: 'it is not',
        remedy: 'nothing',
      }),
    { ok: false, code: 'not-draining', error: 'it is not', remedy: 'nothing' },
  ));

for (const [name, bytes] of [
  ['no JSON', 'drain on\n'],
  ['an unknown command', '{"command": "stop"}\n'],
  ['an additional field', '{"command": "status", "x": 1}\n'],
  ['bytes that are not text', Buffer.from([0xff, 0xfe, 0x00, 0x0a])],
  ['a request above the size limit', `{"command": "status", "x": "${'x'.repeat(100_000)}"}\n`],
  ['a request above the size limit without a line end', 'x'.repeat(100_000)],
] as const) {
  test(`${name} is rejected with a message, and the next request is answered`, () =>
    withSocket('malformed', async (path, asked) => {
      const reply = await say(path, bytes);
      // A client that still sends when the response arrives may be disconnected before it reads it.
      if (reply !== '' || typeof bytes !== 'string' || bytes.length < 10_000) {
        assert.deepEqual(
          { ...JSON.parse(reply), error: '' },
          {
            ok: false,
            code: 'malformed-request',
            error: '',
            remedy: 'use the same release of opengslb as the agent',
          },
        );
      }
      assert.deepEqual(asked, []);
      await requestAgentStatus(machine, path, { command: 'status' });
    }));
}

test('idle connections block no request, and connections above the limit are closed', () =>
  withSocket('silent', async (path) => {
    const silent: Socket[] = [];
    for (let count = 0; count < 15; count++) {
      const socket = connect(path);
      socket.on('error', () => {});
      await once(socket, 'connect');
      silent.push(socket);
    }
    assert.deepEqual(await requestAgentStatus(machine, path, { command: 'status' }), status);
    const last = connect(path);
    await once(last, 'connect');
    await assert.rejects(requestAgentStatus(machine, path, { command: 'status' }), { kind: 'unreachable' });
    for (const socket of [...silent, last]) socket.destroy();
  }));

test('closing ends all connections', async () => {
  const socket = await openControlSocket(machine, join(folder, 'closing'), () => ({ ok: true, status }));
  const client = connect(socket.path);
  await once(client, 'connect');
  await socket.close();
  client.resume();
  await once(client, 'close');
});

test('a second agent with the same socket is rejected, and the first continues', () =>
  withSocket('twice', async (path) => {
    await assert.rejects(
      openControlSocket(machine, path, () => ({ ok: true, status })),
      {
        code: 'control-socket-in-use',
        message: `another agent is running: it listens on ${path}`,
        remedy: /agent\.state_dir/,
      },
    );
    assert.deepEqual(await requestAgentStatus(machine, path, { command: 'status' }), status);
  }));

test('the socket of a killed agent is replaced', async () => {
  const path = join(folder, 'stale');
  const child = spawn(process.execPath, ['-e', `require('net').createServer().listen(${JSON.stringify(path)}, () => console.log('up'))`], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data');
  child.kill('SIGKILL');
  await once(child, 'close');
  assert(existsSync(path), 'the killed process left its socket');
  await assert.rejects(requestAgentStatus(machine, path, { command: 'status' }), {
    kind: 'unreachable',
    message: /no agent listens on .* any more/,
  });
  await withSocket('stale', async () => void assert.deepEqual(await requestAgentStatus(machine, path, { command: 'status' }), status));
});

test('a path that is not a socket is not replaced', async () => {
  const file = join(folder, 'file');
  writeFileSync(file, 'precious');
  symlinkSync(file, join(folder, 'link'));
  for (const path of [file, join(folder, 'link'), folder, join(folder, 'no/such/folder'), join(folder, 'x'.repeat(100))])
    await assert.rejects(
      openControlSocket(machine, path, () => ({ ok: true, status })),
      { code: 'control-socket-unusable', remedy: /control_socket/ },
    );
  assert.equal(statSync(file).size, 8);
});

test('a failed request reports the reason', async () => {
  await assert.rejects(requestAgentStatus(machine, join(folder, 'nothing'), { command: 'status' }), {
    kind: 'unreachable',
    message: /^no agent listens on/,
  });
  const impostor = createServer((socket) => socket.end('hello\n')).listen(join(folder, 'impostor'));
  await once(impostor, 'listening');
  await assert.rejects(requestAgentStatus(machine, join(folder, 'impostor'), { command: 'status' }), {
    kind: 'unreachable',
    message: /^invalid reply from /,
  });
  impostor.close();
});

test('a closed socket can be opened again', async () => {
  const open = (): Promise<ControlSocket> => openControlSocket(machine, join(folder, 'again'), () => ({ ok: true, status }));
  await (await open()).close();
  await (await open()).close();
});

test('a pipe that denies access leads to an administrator', async () => {
  const denied = () => new Socket().destroy(Object.assign(new Error('connect EPERM'), { code: 'EPERM' }));
  const host = { ...machine, network: { ...machine.network, connect: denied } };
  await assert.rejects(requestAgentStatus(host, join(folder, 'denied'), { command: 'status' }), { remedy: /as administrator/ });
});
