/** `drain on|off` and `agent status` as separate processes, with an agent's drains and its real control socket. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { type Drains, openDrains } from '../../../src/nodes/agent/backends/drains.ts';
import { executeControl, executeKeyRequest, isKeyRequest } from '../../../src/nodes/agent/control/control-commands.ts';
import type { AgentStatus } from '../../../src/nodes/agent/control/control-messages.ts';
import {
  type ControlHandler,
  type ControlSocket,
  controlPathIn,
  openControlSocket,
} from '../../../src/nodes/agent/control/control-socket.ts';
import { openStateFolder } from '../../../src/nodes/agent/state-folder.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { program } from '../../e2e/overwatch-process.ts';
import { oneDomain, order, settingOverride } from '../../support/given.ts';
import { runApi } from '../../support/running-api.ts';

const service = 'app.example.com';
const problem = '192.0.2.54:7946 cannot be reached: connection refused; check that the member runs and that the port is correct';
let folder: string;
let configFile: string;
let drains: Drains;
let socket: ControlSocket;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-host-drain-'));
  configFile = join(folder, 'agent.yaml');
  // The draining user does not have the key and does not need it.
  await writeFile(
    configFile,
    `mode: agent\nagent:\n  state_dir: ${folder}/state\n  gossip: { encryption_key: "\${NO_SUCH_KEY}", overwatch_nodes: [] }\n`,
    { mode: 0o600 },
  );
  drains = openDrains({ folder: openStateFolder(machine, join(folder, 'state')), changed: () => {} });
  const answer: ControlHandler = (request) =>
    isKeyRequest(request)
      ? executeKeyRequest(request, undefined, status)
      : executeControl(request, { drains, services: new Set([service]), status });
  socket = await openControlSocket(machine, controlPathIn(machine, configFile, {}), answer);
});
after(async () => {
  await socket.close();
  await rm(folder, { recursive: true });
});

let isReached = true;

function status(): AgentStatus {
  const backend = { service, address: '192.0.2.1', port: 80, weight: 100, healthy: true, error: null };
  return {
    agent: 'web-1',
    version: '1.2.3',
    boot: 4,
    drains: [...drains.list()],
    backends: [{ ...backend, draining: drains.reasonOf(service) }],
    overwatches: [
      { address: '192.0.2.53:7946', name: 'o1', reached: isReached, failures: 0, sent: 9, acknowledged: 8, current: true, problem: null },
      { address: '192.0.2.54:7946', name: null, reached: false, failures: 3, sent: 0, acknowledged: 0, current: false, problem },
      { address: '192.0.2.55:7946', name: null, reached: false, failures: 2, sent: 7, acknowledged: 6, current: true, problem: null },
    ].map((overwatch) => ({ ...overwatch, rejected: false })),
  };
}

async function run(...args: readonly string[]) {
  const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { code: child.exitCode, stdout, stderr };
}

test('--wait follows the drain on the overwatches', async (context) => {
  const server = { service, address: '192.0.2.1', port: 80 };
  const configuration = oneDomain([server.address, '192.0.2.2'], { ttl: 1 }, { overwatch: { validation: { enabled: false } } });
  const { port, engine } = await runApi(context, { configuration });
  const wait = () => run('drain', 'on', service, '--wait', '--config', configFile, '--api', `http://127.0.0.1:${port}`);
  const missed = await wait();
  assert.equal(missed.code, 1);
  assert.match(missed.stderr, /not safe to stop: 192\.0\.2\.1 of app\.example\.com is not draining: it is healthy/);
  await engine.execute(order(settingOverride(server.address, 'drain')));
  const followed = await wait();
  assert.equal(followed.code, 0, followed.stderr);
  assert.match(followed.stdout, /^safe to stop 192\.0\.2\.1;/m);
  assert.equal((await run('drain', 'off', service, '--config', configFile)).code, 0);
});

test('drains a host, shows the drain and ends it', async () => {
  const on = await run('drain', 'on', '--reason', 'kernel update', '--config', configFile);
  assert.equal(on.code, 0, on.stderr);
  assert.match(on.stdout, /^draining all names of this host\n/);
  assert.deepEqual(drains.list(), [{ by: 'socket', service: null, reason: 'kernel update' }]);

  const shown = await run('agent', 'status', '--config', configFile);
  assert.equal(shown.code, 0, shown.stderr);
  assert.match(
    shown.stdout,
    /^web-1: accepted by 1 of 3 overwatches, opengslb 1\.2\.3, boot 4\nall names draining \(command\): kernel update\n/,
  );
  assert.match(shown.stdout, /app\.example\.com +192\.0\.2\.1:80 +draining +100 +kernel update/);
  assert.match(shown.stdout, /192\.0\.2\.53:7946 +o1 +connected +9 +8 +up to date/);
  assert(shown.stdout.includes(`\n${problem}\n`), 'the reason of a failed connection is shown');
  assert.match(shown.stdout, /192\.0\.2\.55:7946 +- +unreachable +7 +6 +up to date when last connected/);
  assert.match(shown.stdout, /192\.0\.2\.54:7946 +- +unreachable +0 +0 +pending/);

  const off = await run('drain', 'off', '--config', configFile, '--json');
  assert.equal(off.code, 0, off.stderr);
  assert.deepEqual(JSON.parse(off.stdout), JSON.parse(JSON.stringify(status())));
  assert.deepEqual(drains.list(), []);
});

test('fails if no overwatch accepts the agent, and keeps the drain', async () => {
  isReached = false;
  for (const args of [
    ['agent', 'status'],
    ['drain', 'on'],
    ['drain', 'off'],
  ]) {
    const { code, stdout, stderr } = await run(...args, '--socket', socket.path);
    assert.equal(code, 3, stderr);
    assert.match(stdout, /accepted by 0 of 3 overwatches/);
    assert.match(stderr, /no overwatch accepts this agent/);
  }
  isReached = true;
});

test('drains one service with the default reason', async () => {
  const { code, stdout, stderr } = await run('drain', 'on', service, '--socket', socket.path);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /^draining app\.example\.com\n/);
  assert.deepEqual(drains.list(), [{ by: 'socket', service, reason: 'drained on the host' }]);
  assert.equal((await run('drain', 'off', service, '--socket', socket.path)).code, 0);
});

for (const [name, args, code, words] of [
  ['a rejection is 1', ['drain', 'off'], 1, /this agent is not draining\n {2}what to do: no action is needed/],
  [
    'a service of another host is 1',
    ['drain', 'on', '192.0.2.7'],
    1,
    /this agent has no backend of 192\.0\.2\.7\n.*use one of app\.example\.com/,
  ],
  ['an unreachable agent is 3', ['agent', 'status', '--socket', '/nonexistent'], 3, /no agent listens on \/nonexistent\n/],
  ['an invalid service name is 2', ['drain', 'on', 'not a name'], 2, /Expected a DNS name/],
  ['an empty reason is 2', ['drain', 'on', '--reason', ' '], 2, /Expected a text/],
  ['a server requires the other form with a reason', ['drain', service, '192.0.2.1', '--api', 'http://127.0.0.1:1'], 2, /missing reason/],
  [
    'a service that is called on has a final dot',
    ['drain', 'on.', '192.0.2.1', '--reason', 'x', '--api', 'http://127.0.0.1:1'],
    3,
    /127\.0\.0\.1:1/,
  ],
  [
    'the other form connects to the API',
    ['drain', service, '192.0.2.1', '--reason', 'x', '--api', 'http://127.0.0.1:1'],
    3,
    /127\.0\.0\.1:1/,
  ],
] as const) {
  test(`exit codes: ${name}`, async () => {
    const usesSocket = !args.some((word) => word === '--socket' || word === '--api');
    const finished = await run(...args, ...(usesSocket ? ['--socket', socket.path] : []));
    assert.match(finished.stderr, words);
    assert.equal(finished.code, code);
    assert.deepEqual(drains.list(), []);
  });
}

test('the socket path is read from the configuration, even if other settings are missing', async () => {
  const write = async (lines: string) => {
    await writeFile(configFile, lines, { mode: 0o600 });
    return () => controlPathIn(machine, configFile, { SET: '/run/set' });
  };
  assert.equal((await write('agent: { control_socket: /run/a.sock, state_dir: /var/b }\n'))(), '/run/a.sock');
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of the configuration
  assert.equal((await write('agent: { state_dir: "${SET}/b" }\n'))(), '/run/set/b/agent.sock');
  assert.equal((await write('mode: agent\n'))(), '/var/lib/opengslb/agent/agent.sock');
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of the configuration
  assert.throws(await write('agent: { control_socket: "${MISSING}" }\n'), /agent\.control_socket.*MISSING/);
  assert.throws(await write('agent: [\n'), { name: 'ConfigurationError' });
});
