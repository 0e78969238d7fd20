/** A command line that knows one overwatch compares it with its peers. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../support/until.ts';
import { operatorAt } from './operator.ts';
import { api } from './overwatch-process.ts';
import { type Trio, threeOverwatches } from './three-overwatches.ts';

const service = 'app.example.com';
const [a, b] = ['127.0.0.7', '127.0.0.8'];

let trio: Trio;
let [one, two, three] = [] as unknown as Trio['members'];
before(async () => {
  const servers = [a, b].map((address) => `{ service: ${service}, address: ${address}, port: 80 }`);
  trio = await threeOverwatches(
    ['127.0.0.67', '127.0.0.68', '127.0.0.69'],
    [`regions: [{ name: eu, servers: [${servers.join(', ')}] }]`, `domains: [{ name: ${service}, regions: [eu], answers: all }]`],
    ['validation: { enabled: false }'],
    { arePeers: true },
  );
  [one, two, three] = trio.members;
  await Promise.all(trio.members.map(({ start }) => start()));
  await until('the peers are compared', async () =>
    (await api<{ peers: { differing: unknown }[] }>(`${one.url}/api/v1/drift`)).body.peers.every(({ differing }) => differing !== null),
  );
});
after(() => trio?.remove());

async function run(exitCode: number, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await operatorAt(trio.folder).run(...args, '--api', one.url, '--timeout', '1m');
  assert.equal(code, exitCode, `${stdout}${stderr}`);
  return `${stdout}${stderr}`;
}

test('lists an override for one node without an alarm, and shows its effect at a past moment', async () => {
  const from = new Date().toISOString();
  const override = `${two.url}/api/v1/overrides/${service}/${a}?only_this_node=true`;
  await api(override, 'PUT', { action: 'down', reason: 'test' });
  const at = new Date().toISOString();
  assert.match(await run(0, 'status', '--all'), /down, for this node only.*\(at overwatch-2\).*records.* of 3 nodes agree/s);
  await api(override, 'DELETE');
  assert.match(await run(4, 'explain', service, '--at', at, '--all'), /3 nodes differ.*overwatch-2 .*Z +127.0.0.8, TTL/s);
  assert.match(
    await run(4, 'diff', '--from', from, '--to', at, '--all'),
    /overwatch-3 +unchanged\n +overwatch-2 +127.0.0.7 127.0.0.8 +127.0.0.8\n/,
  );
});

test('fails for a name that overrides for one node have emptied there', async () => {
  const overrides = [a, b].map((address) => `${two.url}/api/v1/overrides/${service}/${address}?only_this_node=true&force=true`);
  for (const override of overrides) await api(override, 'PUT', { action: 'drain', reason: 'test' });
  assert.match(await run(4, 'status', '--all'), /critical +app.example.com: no healthy server at overwatch-2.*clear .* --only-this-node/s);
  for (const override of overrides) await api(`${override}&reason=test`, 'DELETE');
});

test('rejects positions, and names logs that begin later', async () => {
  assert.match(await run(2, 'diff', '--from', '7', '--all'), /7 is a position/);
  assert.match(await run(1, 'explain', service, '--at', '-1h', '--all'), /overwatch-2 +unknown +its log does not reach back/);
});

test('names an unreachable peer, and the setting in which a file differs', async () => {
  await three.kill();
  assert.match(await run(3, 'status', '--all'), /of 2 nodes agree\nnot compared: overwatch-3/);
  const file = join(trio.folder, two.name, 'config.yaml');
  await writeFile(file, (await readFile(file, 'utf8')).replace('answers: all', 'answers: all, slow_start: 1m'));
  await api(`${two.url}/api/v1/config/reload`, 'POST');
  assert.match(await run(4, 'status', '--all'), /domain app.example.com slow_start +0s +http\S+\n +1m +overwatch-2.*files differ/s);
  await until('the lost peer is noticed', async () => /peer overwatch-3: unreachable/.test(await run(0, 'status')));
  assert.match(await run(0, 'status'), /peer overwatch-2: differs in: domain/);
});

test('fails for a name that drains on two separated overwatches have emptied', async () => {
  await two.kill();
  const file = join(trio.folder, two.name, 'config.yaml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(', slow_start: 1m', ''));
  await api(`${one.url}/api/v1/overrides/${service}/${a}`, 'PUT', { action: 'drain', reason: 'test' });
  await one.kill();
  await Promise.all([two.start(), three.start()]);
  await api(`${two.url}/api/v1/overrides/${service}/${b}`, 'PUT', { action: 'drain', reason: 'test' });
  await one.start();
  const emptied = async ({ url }: typeof one) => (await api<{ emptied: unknown[] }>(`${url}/api/v1/drift`)).body.emptied.length > 0;
  await until('the drains are merged', async () => (await Promise.all(trio.members.map(emptied))).every(Boolean));
  const named = /app.example.com: changes .* left no healthy server: (\w+) on overwatch-2, \w+ on overwatch-1.*opengslb undo \1/s;
  for (const flags of [[], ['--all']]) assert.match(await run(1, 'status', ...flags), named);
});
