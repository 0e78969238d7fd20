/** A webhook that is applied on one overwatch is notified by its peer, with real processes and a real receiver. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort, runProgram, startWebServer } from '../../e2e/overwatch-process.ts';
import { threeOverwatches } from '../../e2e/three-overwatches.ts';
import { until } from '../../support/until.ts';
import { isSigned, startReceiver } from '../../support/webhook-receiver.ts';

test('a peer notifies an applied webhook, also after a restart and the loss of its secret', { timeout: 120_000 }, async (context) => {
  const [receiver, port, secret] = [await startReceiver(context), await freePort(), 'a secret of the webhook'];
  const [service, address] = ['a.demo.local', '127.0.78.11'];
  let server = await startWebServer(address, port);
  context.after(() => server.close());
  const { members, folder, remove } = await threeOverwatches(
    ['127.0.78.1', '127.0.78.2', '127.0.78.3'],
    [
      `regions: ${JSON.stringify([{ name: 'eu', servers: [{ service, address, port }] }])}`,
      `domains: [{ name: ${service}, regions: [eu] }]`,
    ],
    ['validation: { check_interval: 500ms }', 'notifications: { group_wait: 500ms, peer_wait: 1s, resolve_wait: 500ms }'],
    { arePeers: true },
  );
  context.after(remove);
  const [first, second] = members;
  await Promise.all([first.start(), second.start()]);
  const text = async (url: string, path: string) => (await fetch(`${url}/api/v1${path}`)).text();
  const waitFor = (what: string, condition: () => boolean | Promise<boolean>) => until(what, condition, { withinMs: 30_000 });
  const story = () => receiver.received.flatMap(({ text }) => JSON.parse(text).causes.map(({ status }) => status));
  const hasSecret = async () => (await text(second.url, '/webhooks')).includes('"error":null');

  const file = join(folder, 'webhooks.yaml');
  const webhooks = [{ name: 'incidents', url: receiver.url, secret, headers: { Authorization: 'long'.repeat(100) } }];
  writeFileSync(file, JSON.stringify({ webhooks }), { mode: 0o600 });
  const applied = await runProgram('apply', file, '--api', first.url);
  assert.match(applied.stdout, /^\+ webhook incidents: template=json$/m, applied.stderr);
  await waitFor('the secret', hasSecret);
  assert.match((await runProgram('apply', file, '--api', second.url)).stdout, /nothing to change/);

  await first.kill();
  await server.close();
  await waitFor('the outage', () => story().length > 0);
  // A message is recorded after its delivery.
  const records = join(folder, second.name, 'data', 'notifications.json');
  await waitFor('its record', () => existsSync(records) && readFileSync(records, 'utf8').includes('"key"'));
  await second.kill();
  server = await startWebServer(address, port);
  await second.start();
  await waitFor('the recovery', () => story().includes('resolved'));
  assert.ok(receiver.received.every((message) => isSigned(message, secret, Date.now())));

  const events = await text(second.url, '/events?limit=1000');
  assert.match(events, /"section":"webhook"/);
  const exported = await text(second.url, '/config/export');
  assert.doesNotMatch(events + exported + applied.stdout + (await text(second.url, '/changes')), /T0SECRETPATH|a secret of the|longlong/);
  const data = join(folder, second.name, 'data');
  await second.kill();
  const holders = readdirSync(data, { recursive: true }).filter(
    (name) => statSync(join(data, name)).isFile() && readFileSync(join(data, name)).includes(secret),
  );
  assert.match(holders.join(), /^secrets\/shared\/\w{64}$/);

  rmSync(join(data, 'secrets', 'shared'), { recursive: true });
  await second.start();
  assert.match(await text(second.url, '/problems'), /this node lacks its URL and secrets/);
  await first.start();
  await waitFor('the lost secret', hasSecret);
});
