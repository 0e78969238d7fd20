/** A complete overwatch that publishes its answers in a zone at Cloudflare, with a local API that has its documented behaviour. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { stringify } from 'yaml';
import { readConfiguration } from '../../../src/inputs/configuration/read.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { program } from '../../e2e/overwatch-process.ts';
import { editToken, startCloudflareApi } from '../../support/cloudflare-api.ts';
import { app } from '../../support/given.ts';
import { until } from '../../support/until.ts';

const [first, second] = ['127.0.0.1', '127.0.0.2'];

/** Returns its port, and a function that closes it. */
async function startServer(context: TestContext, address: string, port = 0) {
  const server = createServer((socket) => socket.end()).listen(port, address);
  await once(server, 'listening');
  const close = () => void server.close();
  context.after(close);
  return { port: (server.address() as AddressInfo).port, close };
}

async function start(context: TestContext, token = editToken) {
  const cloudflare = await startCloudflareApi(context, { zones: ['example.com'] });
  cloudflare.change('example.com', { posts: [{ type: 'A', name: 'www.example.com', content: first }] });
  const { port, close } = await startServer(context, first);
  await startServer(context, second, port);
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-records-'));
  const path = join(folder, 'config.yaml');
  const servers = [first, second].map((address) => ({ service: app, address, port }));
  const health_check = { type: 'tcp', interval: '200ms', timeout: '200ms', failure_threshold: 1 };
  const settings = {
    overwatch: { data_dir: join(folder, 'data'), dnssec: { bootstrap: true } },
    dns: { listen_address: '127.0.0.1:0' },
    regions: [{ name: 'eu', health_check, servers }],
    domains: [{ name: app, regions: ['eu'], ttl: 60, aliases: ['www.example.com'] }],
    api: { enabled: true, address: '127.0.0.1:0' },
    metrics: { enabled: true, address: '127.0.0.3:0' },
    publishers: { cloudflare: [{ zone: 'example.com', policy: 'sync', token, api_url: cloudflare.url }] },
  };
  await writeFile(path, stringify(settings), { mode: 0o600 });
  const { configuration } = readConfiguration(machine, { path, environment: {} });
  const overwatch = await startOverwatch({ path, configuration, version: '1.2.3', logger: pino({ level: 'silent' }) }, machineNodeHost);
  context.after(async () => {
    await overwatch.stop('the test is over');
    await rm(folder, { recursive: true });
  });
  const run = (...words: readonly string[]) =>
    new Promise<{ readonly code: number; readonly stdout: string }>((resolve) => {
      const args = [program, ...words, '--api', `http://127.0.0.1:${overwatch.apiPort}`];
      const env = { PATH: process.env.PATH, XDG_CONFIG_HOME: folder, NO_COLOR: '1' };
      execFile(process.execPath, args, { env }, (error, stdout) => resolve({ code: Number(error?.code ?? 0), stdout }));
    });
  const has = (...addresses: readonly string[]) =>
    until(`the records are ${addresses}`, () => {
      const found = cloudflare.recordsOf('example.com').filter((text) => text.startsWith(`${app} A `));
      return found.join() === addresses.map((address) => `${app} A ${address}`).join();
    });
  return { cloudflare, overwatch, folder, close, run, has };
}

test('a failed server leaves the records, and differences are shown', { timeout: 120_000 }, async (context) => {
  const { cloudflare, overwatch, close, run, has } = await start(context);
  await has(first, second);
  close();
  await has(second);

  const published = await until('both writes are events', async () => {
    const response = await fetch(`http://127.0.0.1:${overwatch.apiPort}/api/v1/events?type=records.published`);
    const { events } = (await response.json()) as { events: { data: { changes: { before: string[]; after: string[] }[] } }[] };
    return events.length < 2 ? undefined : events.map(({ data }) => data.changes.map(({ before, after }) => [before, after]));
  });
  assert.deepEqual(published, [[[[], [first, second]]], [[[first, second], [second]]]]);

  assert.match((await run('publishers', 'list')).stdout, /^cloudflare example\.com +active +record sets: 1$/m);
  // It reads the last write back, and would repair the records before the comparison.
  await until('the last write was read back', () => cloudflare.requests.at(-1)?.startsWith('GET') || undefined);
  cloudflare.change('example.com', { deletes: cloudflare.storedIn('example.com').filter(({ name }) => name === app) });
  const { code, stdout } = await run('publishers', 'diff');
  assert.match(stdout, new RegExp(`^cloudflare example\\.com +${app} +A +none +${second}$`, 'm'));
  assert.match(stdout, /^www\.example\.com has A records that opengslb did not create/m);
  assert.equal(code, 4);
  assert.match((await run('status')).stdout, /^warning +publisher cloudflare example\.com: 1 problem$/m);

  const metrics = await (await fetch(`http://127.0.0.3:${overwatch.metricsPort}/metrics`)).text();
  assert.match(metrics, /^opengslb_publisher_writes_total\{publisher="cloudflare example\.com",result="success"\} 2$/m);
});

test('a zone that cannot be read is not reported as unchanged', { timeout: 120_000 }, async (context) => {
  const { run } = await start(context, 'token-of-another-account');
  const { code, stdout } = await run('publishers', 'diff');
  assert.match(stdout, /^cloudflare example\.com: /m);
  assert.doesNotMatch(stdout, /no changes/);
  assert.equal(code, 1);
});
