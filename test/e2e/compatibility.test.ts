/** The command line with and without `OPENGSLB_COMPATIBILITY`, against real nodes in both modes. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { appendFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { consume, isChange } from '../support/running-stream.ts';
import { until } from '../support/until.ts';
import { openAgentStage } from './agent-process.ts';
import { collectOutput, freePort, makeFolder, program, resolve, startOverwatchProcess } from './overwatch-process.ts';

const release = '2026-12-17';

function run(compatibility: string, ...args: readonly string[]) {
  const env = { ...process.env, OPENGSLB_COMPATIBILITY: compatibility };
  return collectOutput(spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env }));
}

/** Its only server is down, which is a critical problem. */
async function failingOverwatch(context: TestContext, compatibility: string) {
  const { configFile, remove } = await makeFolder({ addresses: ['127.0.0.1'], port: await freePort() });
  const metrics = `127.0.0.1:${await freePort()}`;
  await appendFile(configFile, `metrics: { enabled: true, address: "${metrics}" }\n`);
  const node = await startOverwatchProcess(configFile, { env: { OPENGSLB_COMPATIBILITY: compatibility } });
  context.after(() => node.end('SIGKILL').then(remove));
  await until('the server is down', async () => (await resolve(node.dnsPort)) === 'SERVFAIL');
  return { ...node, metrics, api: ['--api', node.apiUrl.replace('/api/v1', '')] };
}

for (const ofNode of ['', release]) {
  test(`the variable alone decides the output and exit code of the command line; node: ${ofNode || 'current'}`, async (context) => {
    const { api } = await failingOverwatch(context, ofNode);
    const [now, old] = [await run('', 'status', '--json', ...api), await run(release, 'status', '--json', ...api)];
    assert.deepEqual(JSON.parse(now.stdout).services[0].candidates, { healthy: 0, draining: 0, unknown: 0, unhealthy: 0, excluded: 1 });
    assert.deepEqual(JSON.parse(old.stdout).services[0].candidates, { fit: 0, draining: 0, unproven: 0, 'last-resort': 0, out: 1 });
    assert.deepEqual([now.code, old.code], [1, 0]);
    assert.match(old.stderr, /1 critical problem/);
    assert.match((await run(release, 'events', '--json', '--from', '1', ...api)).stdout, /"min_fit_servers"/);
    const exported = (await run(release, 'events', 'export', ...api)).stdout;
    assert(exported.includes('"min_healthy_servers"') && !exported.includes('"min_fit_servers"'));
  });
}

test('a node in the mode has old words in its stream and its metrics', async (context) => {
  const { apiUrl, metrics } = await failingOverwatch(context, release);
  const statuses = async (headers: Readonly<Record<string, string>>) => {
    const stream = consume(`${apiUrl.replace('http', 'ws')}/events/stream?from=1&changes=true`, { headers });
    const ofServers = () => stream.frames.filter(isChange).flatMap(({ change }) => (change.kind === 'server' ? [change.to] : []));
    await stream.until(() => ofServers().length >= 2);
    await stream.end();
    return ofServers();
  };
  assert.deepEqual(await statuses({}), ['unproven', 'down']);
  assert.deepEqual(await statuses({ 'opengslb-compatibility': 'none' }), ['unknown', 'unhealthy']);
  assert.match(await (await fetch(`http://${metrics}/metrics`)).text(), /^opengslb_dns_threads\{/m);
});

test('--draw is a hidden alias, and an unknown release is wrong usage', async (context) => {
  const { api } = await failingOverwatch(context, '');
  const explain = (...args: readonly string[]) => run('', 'explain', 'app.demo.local', ...api, ...args);
  assert.match((await explain('--draw', '1')).stderr, /--selection requires --client/);
  assert.equal((await explain('--client', '192.0.2.7', '--draw', '1', '--selection', '1')).code, 0);
  const both = await explain('--client', '192.0.2.7', '--draw', '1', '--selection', '2');
  assert.deepEqual([both.code, /--draw is the old name of --selection/.test(both.stderr)], [2, true]);
  assert.doesNotMatch((await explain('--help')).stdout, /--draw/);
  const unknown = await run('2026-12-18', 'status', ...api);
  assert.deepEqual([unknown.code, /"2026-12-18"\. Set it to 2026-12-17/.test(unknown.stderr)], [2, true]);
});

test('an agent in the mode replies in old words, and --wait keeps its exit code', async (context) => {
  const stage = await openAgentStage();
  context.after(() => stage.close());
  const host = { name: 'web-1', address: '127.0.0.2' };
  // No overwatch runs, so none accepts the agent.
  await stage.startAgent(host, { topLines: [`compatibility: ${release}`] });
  const reply = async (request: object) => JSON.parse(await text(connect(stage.socketOf(host)).end(`${JSON.stringify(request)}\n`)));
  assert('trouble' in (await reply({ command: 'status' })).status.overwatches[0]);
  const key = Buffer.alloc(32, 3).toString('base64');
  assert.equal((await reply({ command: 'gossip-key', action: 'use', key })).code, 'gossip-key-refused');
  const socket = ['--socket', stage.socketOf(host)];
  const [now, old] = [await run('', 'agent', 'status', '--json', ...socket), await run(release, 'agent', 'status', '--json', ...socket)];
  assert.deepEqual([now.code, now.stdout.includes('"trouble"'), old.code, old.stdout.includes('"trouble"')], [3, false, 0, true]);
  const { apiUrl } = await failingOverwatch(context, '');
  const wait = await run(release, 'drain', 'on', '--wait', ...socket, '--api', apiUrl.replace('/api/v1', ''));
  assert.deepEqual([wait.code, /no overwatch accepts this agent/.test(wait.stderr)], [3, true]);
});
