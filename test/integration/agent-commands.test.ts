/** The checks of an agent with real programs and sockets. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { commandCheckFails } from '../../src/events/agents/heartbeats.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { watchBackends } from '../../src/nodes/agent/backends/watched-backends.ts';
import { createAgentReport, ownStatusOf } from '../../src/nodes/agent/reports/agent-report.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { app, configurationOf } from '../support/given.ts';
import { until } from '../support/until.ts';

const options = { skip: process.platform !== 'linux', timeout: 30_000 };
const shell = (script: string, ...words: readonly string[]) => ({ type: 'command', command: ['sh', '-c', script, 'sh', ...words] });

function agentWith(check: object, port = 1) {
  const backend = { service: app, address: '127.0.0.1', port, health_check: { interval: '1m', timeout: '10s', ...check } };
  return configurationOf({
    mode: 'agent',
    agent: {
      identity: { service_token: 'a token of enough length' },
      gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64') },
      backends: [backend],
    },
  } as never);
}

/** The error of the first result. */
async function errorOf(context: TestContext, check: object, port = 1): Promise<string | null | undefined> {
  const configuration = agentWith(check, port);
  const backends = watchBackends(machine.env, {
    configuration,
    clock: systemClock(machine.time),
    checks: createChecks(),
    changed() {},
    failed() {},
  });
  context.after(() => backends.stop());
  await until('the first result', () => backends.list()[0]?.since !== null);
  return backends.list()[0]?.error;
}

function newFile(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-command-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return join(folder, 'file');
}

function hasEnded(pid: string): boolean {
  try {
    return /\) Z /.test(readFileSync(`/proc/${pid.trim()}/stat`, 'utf8'));
  } catch {
    return true;
  }
}

test('the exit code decides, and the error has the end of the output', options, async (context) => {
  assert.equal(await errorOf(context, { type: 'command', command: ['test', '$HOME;', '=', '$HOME;'] }), null);
  assert.match(
    (await errorOf(context, shell('seq 100000; echo replica; exit 2'))) ?? '',
    /^command ended with code 2: ….{100,150}0 replica$/,
  );
  assert.match((await errorOf(context, { type: 'command', command: ['/no/program'] })) ?? '', /^cannot start the command: .*ENOENT/);
});

test('a command gets the backend, and nothing of the environment but PATH', options, async (context) => {
  const file = newFile(context);
  await errorOf(context, shell('cat /proc/$$/environ > "$1"', file), 5432);
  const expected = [`PATH=${process.env.PATH}`, 'OPENGSLB_CHECK_ADDRESS=127.0.0.1', 'OPENGSLB_CHECK_PORT=5432', ''];
  assert.deepEqual(readFileSync(file, 'utf8').split('\0'), expected);
});

for (const [cause, last, expected] of [
  ['timeout', 'wait', 'no answer within 1s (waiting for the answer)'],
  ['exit', 'true', null],
] as const) {
  test(`the ${cause} of a command ends the programs that it started`, options, async (context) => {
    const file = newFile(context);
    assert.equal(await errorOf(context, { timeout: '1s', ...shell(`sleep 60 & echo $! > "$1"; ${last}`, file) }), expected);
    await until('the end of the program', () => hasEnded(readFileSync(file, 'utf8')));
  });

  test(`the ${cause} of a command ends programs in other process groups`, options, async (context) => {
    const file = newFile(context);
    const script = `timeout 60 sh -c 'echo $$ > "$0"; exec sleep 60' "$1" > /dev/null 2>&1 & until [ -s "$1" ]; do sleep 0.05; done; ${last}`;
    assert.equal(await errorOf(context, { timeout: '1s', ...shell(script, file) }), expected);
    await until('the end of the program', () => hasEnded(readFileSync(file, 'utf8')));
  });
}

test('a command does not start while its previous run exists', options, async (context) => {
  const file = newFile(context);
  const script = 'if [ -s "$1" ]; then ! kill -0 $(cat "$1"); else echo $$ > "$1"; exec sleep 60; fi';
  const target = { ...shell(script, file), address: '127.0.0.1', port: 1, timeoutMs: 10_000 } as never;
  const command = createChecks();
  const first = command(target, AbortSignal.timeout(10_000));
  await until('the first run', () => existsSync(file) && readFileSync(file, 'utf8') !== '');
  const second = command(target, AbortSignal.timeout(10_000));
  setTimeout(() => process.kill(Number(readFileSync(file, 'utf8'))), 300);
  assert.deepEqual([(await first).error, (await second).error], ['command ended with SIGTERM', null]);
});

test('parts run at the same time, and the error names the failed one', options, async (context) => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const [one, other] = [newFile(context), newFile(context)];
  const meet = 'touch "$1"; until [ -e "$2" ]; do sleep 0.05; done';
  const all = [{ type: 'tcp' }, shell(meet, one, other), shell(meet, other, one), { name: 'primary', ...shell('echo no; exit 1') }];
  const error = await errorOf(context, { all }, (server.address() as AddressInfo).port);
  assert.equal(error, '1 of 4 checks failed: primary: command ended with code 1: no');
});

for (const [check, draining] of [
  [shell('false'), commandCheckFails],
  [shell('true'), null],
  [{ type: 'tcp' }, null],
] as const) {
  test(`the agent reports ${JSON.stringify(check)} with the reason ${draining}`, options, async (context) => {
    const report = createAgentReport(machine, {
      configuration: agentWith(check),
      clock: systemClock(machine.time),
      checks: createChecks(),
      drains: { reasonOf: () => null },
      containers: { backends: () => [], restarts: () => [] },
      changed() {},
    } as never);
    context.after(() => report.stop());
    await until('the first result', () => report.backends()[0]?.healthy !== null);
    assert.equal(report.claims().backends[0]?.draining, draining);
    const none = { status: () => [] };
    const drains = { reasonOf: () => null, list: () => [] };
    const { backends } = ownStatusOf({ report, drains, links: none, containers: none, overwatches: none, latency() {} } as never);
    assert.equal(backends[0]?.draining, null);
    if (draining !== null) assert.deepEqual([backends[0]?.healthy, backends[0]?.error], [false, 'command ended with code 1']);
  });
}

test('a part of the check of an agent connects to its own address', options, async (context) => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const error = await errorOf(context, { type: 'tcp', all: [{}, { name: 'other', address: '127.0.0.2' }] }, port);
  assert.equal(error, `1 of 2 checks failed: other at 127.0.0.2:${port}: connection refused`);
});
