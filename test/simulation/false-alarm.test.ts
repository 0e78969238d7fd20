/** Checks that fail while the servers work, without and with a freeze, on overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostName } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const hosts = ['ns1', 'ns2'] as const;
const app = 'app.gslb.example.com';
const [a, b] = ['10.0.9.1', '10.0.9.2'];
const overwatches = createOverwatches(a, b);
const { world, dig, attempt, run, write, init, join, start, kill, until } = overwatches;

/** Returns a function that lets them through again. */
function blockChecks(...servers: readonly string[]): () => void {
  const unblock = world.network.cut({ from: [...hosts, 'client'], to: servers, only: 'checks' });
  for (const address of servers) assert.equal(overwatches.hosts.client.request({ address, port: 80 })?.status, 200);
  return unblock;
}

const allAnswer = (expected: string) =>
  until(expected, async () => (await dig('ns1', app)) === expected && (await dig('ns2', app)) === expected);
const bothAreHealthy = (host: HostName) =>
  until('passing checks', async () => (await run(host, `explain ${app}`)).match(/active: healthy/g)?.length === 2);
const statusOf = async (host: HostName) => (await attempt(host, 'status')).stdout;

test('keeps the addresses when all checks fail, and reports a critical problem', async () => {
  await init('gslb.example.com');
  await join('ns2');
  const servers = [a, b].map((address) => ({ service: app, address, port: 80 }));
  const file = { regions: [{ name: 'eu', servers }], domains: [{ name: app, regions: ['eu'], answers: 'all' }] };
  write('ns1', 'names.yaml', JSON.stringify(file));
  await run('ns1', 'apply names.yaml --wait');
  for (const host of hosts) await bothAreHealthy(host);

  const unblock = blockChecks(a, b);
  for (const host of hosts)
    await until('the problem', async () => /clients receive unhealthy servers|no healthy server/.test(await statusOf(host)));
  await allAnswer(`${a} ${b}`);
  const { problems } = JSON.parse((await attempt('ns1', 'status --json')).stdout);
  assert.ok(
    problems.some(({ code, severity }) => code === 'service-affected' && severity === 'critical'),
    JSON.stringify(problems),
  );

  await run('ns1', `drain ${app} ${a} --reason repair --force`);
  await allAnswer(b);
  await run('ns1', 'undo');
  await until('the undo', async () => !(await run('ns2', `explain ${app}`)).includes('repair'));
  await allAnswer(b);
  unblock();
  await allAnswer(`${a} ${b}`);
});

test('holds the answers during a freeze, also after a crash, and follows the checks after its undo', async () => {
  for (const host of hosts) await bothAreHealthy(host);
  assert.match(await run('ns1', 'freeze --for 30m --wait'), /frozen until/);
  blockChecks(a);
  for (const host of hosts)
    await until('the hold', async () => /10\.0\.9\.1:\d+ +healthy +unhealthy: no answer within/.test(await run(host, 'freeze list')));
  await kill('ns2');
  await start('ns2');
  await allAnswer(`${a} ${b}`);
  assert.match(await run('ns2', `explain ${app}`), /freeze of .*\nall +1 +admin .*held by a freeze, otherwise unhealthy/s);
  const drain = await attempt('ns1', `drain ${app} ${b} --reason repair`);
  assert.match(`${drain.code} ${drain.stderr}`, /^1 .*not counted, because health checks fail: 10\.0\.9\.1/);
  assert.match(await run('ns2', 'undo'), /health of all names: frozen .* -> not frozen/);
  await allAnswer(b);
});
