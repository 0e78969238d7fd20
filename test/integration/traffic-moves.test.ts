/** Drains of regions and shifts between two overwatches in this process, with real health checks and DNS. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pino } from 'pino';
import { type ApiRequest, createClient } from '../../src/cli/client/client.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import type { JoinToken } from '../../src/cluster/peers/join-protocol.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { type NewNode, writeFiles } from '../../src/nodes/install/new-node.ts';
import { firstOverwatch, type OverwatchFiles, overwatchFiles } from '../../src/nodes/install/overwatch-files.ts';
import { parseJoinToken, redeemToken } from '../../src/nodes/install/redeem-token.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { freePort, resolve, startWebServer } from '../e2e/overwatch-process.ts';
import { app } from '../support/given.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-moves-'));
const stops = new Map<string, () => Promise<unknown>>();
async function stop(name: string): Promise<void> {
  await stops.get(name)?.();
  stops.delete(name);
}
after(async () => {
  for (const name of stops.keys()) await stop(name);
  rmSync(folder, { recursive: true, force: true });
});

async function host(name: string): Promise<NewNode> {
  const ports = { dns: await freePort(), api: await freePort(), peer: await freePort(), gossip: await freePort() };
  return { name, address: '127.0.0.1', listen: '127.0.0.1', ports, config: join(folder, `${name}.yaml`), dataDir: join(folder, name) };
}

async function install(node: NewNode, files: OverwatchFiles) {
  writeFiles(machine.files, node, files);
  const { endpoints, token_file: tokenFile, ca_file: caFile } = files.context;
  const [token, ca] = [tokenFile, caFile].map((path) => readFileSync(path, 'utf8')) as [string, string];
  const client = createClient(machineIo, { endpoint: endpoints[0] as string, token, ca, timeoutMs: 30_000 });
  async function start(): Promise<void> {
    const { configuration } = readConfiguration(machine, { path: node.config, environment: {} });
    delete configuration.overwatch.gossip;
    const running = await startOverwatch(
      {
        path: node.config,
        configuration,
        version: '1.2.3',
        logger: pino({ level: 'silent' }),
        environment: {},
      },
      machineNodeHost,
    );
    stops.set(node.name, () => running.stop('test'));
  }
  await start();
  return {
    start,
    send: async (request: ApiRequest) => (await client.send(request)).body,
    answers: (expected: string) => until(`${node.name} answers ${expected}`, async () => (await resolve(node.ports.dns, app)) === expected),
  };
}

const [eu, us] = ['127.0.71.1', '127.0.71.2'];
const port = await freePort(eu);
for (const address of [eu, us]) stops.set(address, (await startWebServer(address, port)).close);
const region = (name: string, address: string) => `
  - name: ${name}
    health_check: { type: tcp, interval: 400ms, timeout: 400ms, failure_threshold: 3, success_threshold: 1 }
    servers: [{ service: ${app}, address: ${address}, port: ${port} }]`;
const domains = `\nregions:${region('eu', eu)}${region('us', us)}\ndomains: [{ name: ${app}, regions: [eu, us], answers: all }]\n`;

const [firstHost, secondHost] = [await host('first'), await host('second')];
const initial = overwatchFiles(machine.randomness, firstHost, firstOverwatch(machine.randomness, 'example.com', ['127.0.0.0/8']));
const first = await install(firstHost, { ...initial, configuration: initial.configuration + domains });
const { tokens } = await first.send({ method: 'POST', path: '/invitations', body: { role: 'overwatch' } });
const { admission, certificate } = await redeemToken(machine, parseJoinToken(tokens[0]) as JoinToken, secondHost, {});
assert(admission.role === 'overwatch');
const second = await install(secondHost, overwatchFiles(machine.randomness, secondHost, admission, certificate));

async function healthy(): Promise<void> {
  for (const node of [first, second]) {
    await until('healthy servers', async () => (await node.send({ path: '/state' })).services[0].problems.length === 0);
    await node.answers(`${eu} ${us}`);
  }
}

test('completes a gradual drain on both, also on one that was away, and ends it from the other', async () => {
  await healthy();
  await stop('second');
  const { drains } = await first.send({ method: 'POST', path: '/regions/eu/drain', body: { over: '2s', reason: 'power work' } });
  await second.start();
  for (const node of [first, second]) {
    const drainOn = async () => (await node.send({ path: '/drains' })).drains[0];
    await until('the last step', async () => (await drainOn())?.state === 'drained');
    assert.equal((await drainOn()).change, drains[0].change);
    await node.answers(us);
  }

  await second.send({ method: 'DELETE', path: '/regions/eu/drain' });
  await healthy();
});

test('pauses a shift while its target reboots, and a peer that missed it continues from the same step', async () => {
  await healthy();
  const shiftOn = async (node: typeof first) => (await node.send({ path: '/shifts' })).shifts[0];
  const eventsOn = async (node: typeof first, type: string) => (await node.send({ path: '/events', query: { type } })).events;
  await first.send({ method: 'PUT', path: `/domains/${app}/shift`, body: { to: 'us', steps: [10, 100], every: '1h', reason: 'canary' } });
  await until('the shift on the peer', async () => (await shiftOn(second))?.state === 'active');
  await stop('second');

  await first.send({ method: 'POST', path: '/regions/us/drain', body: { reason: 'reboot' } });
  await stop(us);
  await first.send({ method: 'DELETE', path: '/regions/us/drain' });
  await until('the failure', async () => /is unhealthy/.test((await shiftOn(first)).paused?.reason ?? ''));
  await first.send({ method: 'POST', path: '/regions/us/drain', body: { reason: 'it does not boot' } });
  const resumedBefore = (await eventsOn(first, 'shift.resumed')).length;
  const { completes_at: planned } = await shiftOn(first);
  await until('a delay beyond the tolerance', async () => Date.parse((await shiftOn(first)).completes_at) > Date.parse(planned) + 2_000);
  stops.set(us, (await startWebServer(us, port)).close);
  await first.send({ method: 'DELETE', path: '/regions/us/drain' });
  await until('the end of the pause', async () => (await eventsOn(first, 'shift.resumed')).length > resumedBefore);

  await second.start();
  await until('the same clock on both', async () => {
    const [one, other] = await Promise.all([shiftOn(first), shiftOn(second)]);
    return other.paused === null && Math.abs(Date.parse(one.completes_at) - Date.parse(other.completes_at)) < 1_500;
  });
  assert.deepEqual([(await shiftOn(first)).state, (await shiftOn(second)).percent], ['active', 10]);
  await first.send({ method: 'DELETE', path: `/domains/${app}/shift` });
});

test('rolls a shift back on both when its target fails, and keeps it so after the target recovers', async () => {
  await healthy();
  const body = { to: 'us', steps: [10, 100], every: '1h', reason: 'canary' };
  const { shift } = await first.send({ method: 'PUT', path: `/domains/${app}/shift`, body });
  const shiftOn = async (node: typeof first) => (await node.send({ path: '/shifts' })).shifts[0];
  await until('the shift on the peer', async () => (await shiftOn(second))?.state === 'active');

  // The peer never sees the failure, so only the entry can abort its shift.
  await stop('second');
  await stop(us);
  await until('the abort', async () => (await shiftOn(first)).state === 'aborted');
  stops.set(us, (await startWebServer(us, port)).close);
  await second.start();
  await until('the abort on the peer', async () => (await shiftOn(second)).state === 'aborted');
  const { id, percent, actual_percent: actual, next_step: next, aborted } = await shiftOn(second);
  assert.deepEqual([id, percent, actual, next, aborted.node], [shift.id, 10, 0, null, 'first']);
  assert.match(aborted.reason, /^127\.0\.71\.2:\d+ is unhealthy: /);
  assert.equal((await first.send({ path: '/events', query: { type: 'shift.aborted' } })).events.length, 1);
});
