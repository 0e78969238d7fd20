/** Three overwatches that are peers, as the command line and the dashboard show them: a change to one is a change to all. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { after, before, test } from 'node:test';
import { until } from '../support/until.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import { type Operator, operatorAt, writeSettings } from './operator.ts';
import { api } from './overwatch-process.ts';
import { type Member, type Trio, threeOverwatches } from './three-overwatches.ts';

const service = 'app.example.com';
const [a, b] = ['127.0.0.7', '127.0.0.8'];
const both = `${a} ${b}`;

let trio: Trio;
let operator: Operator;
let [one, two, three] = [] as unknown as Trio['members'];
before(async () => {
  const servers = [a, b].map((address) => `{ service: ${service}, address: ${address}, port: 80 }`);
  trio = await threeOverwatches(
    ['127.0.0.57', '127.0.0.58', '127.0.0.59'],
    [`regions: [{ name: eu, servers: [${servers.join(', ')}] }]`, `domains: [{ name: ${service}, regions: [eu], answers: all, ttl: 1 }]`],
    ['validation: { enabled: false }'],
    { arePeers: true },
  );
  [one, two, three] = trio.members;
  await writeSettings(trio.folder, ['contexts:', `  production: { endpoints: [${trio.members.map(({ url }) => url).join(', ')}] }`]);
  operator = operatorAt(trio.folder);
  await Promise.all(trio.members.map(({ start }) => start()));
  for (const member of trio.members) await untilConnected(member);
});
after(() => trio?.remove());

const untilConnected = ({ name, url }: Member) =>
  until(`${name} reaches its peers`, async () =>
    (await api<{ peers: { connection: string }[] }>(`${url}/api/v1/peers`)).body.peers.every(
      ({ connection }) => connection === 'connected',
    ),
  );

async function answerOf({ address, dnsPort }: Member): Promise<string> {
  const resolver = new Resolver();
  resolver.setServers([`${address}:${dnsPort}`]);
  return (await resolver.resolve4(service)).sort().join(' ');
}
const answers = () => Promise.all(trio.members.map(answerOf));

/** Runs a command on one node, or on the context, and checks its exit code. */
async function run(member: Member | 'context', exitCode: number, ...args: readonly string[]) {
  const finished = await operator.run(...args, ...(member === 'context' ? [] : ['--api', member.url]));
  assert.equal(finished.code, exitCode, `${finished.stdout}${finished.stderr}`);
  return finished;
}

test('shares a plain REST change, and undoes an up override over that drain on another node', async () => {
  await api(`${one.url}/api/v1/overrides/${service}/${a}`, 'PUT', { action: 'drain', reason: 'repair' });
  assert.deepEqual(await answers(), [b, b, b]);
  const up = await run(two, 0, 'overrides', 'set', service, a, 'up', '--reason', 'test');
  const [, id = ''] = /change (\w+): applied on overwatch-2, overwatch-1, overwatch-3\n/.exec(up.stdout) ?? [];
  assert.match(up.stderr, new RegExp(`replaces the drain override \\("repair"\\).* opengslb undo ${id}\n`));
  assert.match((await run(three, 0, 'undo', '--dry-run')).stdout, /from up \("test"\) to drain \("repair"\)/);
  assert.deepEqual(await answers(), [both, both, both]);
  assert.match((await run(three, 0, 'undo', '--wait')).stdout, new RegExp(`^undo of ${id} .* on overwatch-2: test\n`));
  assert.deepEqual(await answers(), [b, b, b]);
  assert.match((await run(one, 0, 'drain', service, a, '--end', '--wait')).stdout, /applied on overwatch-1, overwatch-2, overwatch-3\n/);
});

test('counts a command and an undo for a context of three as one change each', async () => {
  const { results, change } = JSON.parse(
    (await run('context', 0, 'domains', 'set', service, 'ttl=2', '--reason', 'calm', '--json')).stdout,
  );
  assert.deepEqual(
    results.map(({ result }: { result: string }) => result),
    ['changed', 'changed', 'changed'],
  );
  assert.deepEqual(
    change.overwatches,
    trio.members.map(({ name }) => ({ node: name, status: 'applied' })),
  );
  await run('context', 0, 'undo', change.id);
  const { stdout } = await run('context', 0, 'changes', '--limit', '3');
  const ttl = `  ttl of domain ${service}: from`;
  assert.match(stdout, new RegExp(`^.*, undo of ${change.id}\n${ttl} 2 to 1 \\(as configured\\)\n${change.id} .*: calm\n${ttl} 1 `));
  assert.match(stdout, /to 2\n {2}replaced by change \w+ on overwatch-\d\n.*\n {2}override on/);
});

test('keeps a local override on its node, marks it, and does not call its server safe to stop', async () => {
  const drain = ['drain', service, a, '--reason', 'experiment', '--only-this-node'];
  await run('context', 2, ...drain);
  assert.match((await run(two, 1, ...drain, '--wait')).stderr, /not safe to stop: .* is not draining: .* at overwatch-1/);
  assert.deepEqual(await answers(), [both, b, both]);
  assert.match((await run('context', 0, 'status')).stdout, /drain +yes +only overwatch-2 /);
  await run('context', 0, 'undo');
  assert.deepEqual(await answers(), [both, both, both]);
});

test('names a peer that is away, and waits for its return', async () => {
  await three.kill();
  const down = await run('context', 1, 'overrides', 'set', service, a, 'down', '--reason', 'disk');
  assert.match(down.stdout, /applied on overwatch-1, overwatch-2\n {2}missing on overwatch-3 \(.*ECONNREFUSED/);
  assert.match(down.stderr, /receive the change without a further command/);
  const drain = ['drain', service, a, '--reason', 'new disk', '--wait'];
  assert.match((await run(one, 3, ...drain, '--timeout', '1s')).stderr, /not safe to stop: the change is missing on overwatch-3/);
  // A command that changes nothing does not hide the missing peer.
  assert.match((await run(one, 3, 'domains', 'set', service, 'ttl=1', '--wait', '--timeout', '1s')).stderr, /missing on overwatch-3/);

  const waiting = run(one, 0, ...drain, '--timeout', '60s');
  await three.start();
  assert.match((await waiting).stdout, /answers of all 3 overwatches.*\nsafe to stop/);
  assert.deepEqual(await answers(), [b, b, b]);
  await run(one, 0, 'drain', service, a, '--end');
});

test('shows in the dashboard which overwatches may still answer', withBrowser, async (t) => {
  const browser = await startBrowser();
  t.after(() => browser.close());
  const override = `${one.url}/api/v1/overrides/${service}/${a}:80?only_this_node=true`;
  await api(override, 'PUT', { action: 'drain', reason: 'experiment' });
  const { page } = await openPage(browser, one.url);
  await page.getByRole('link', { name: service }).first().click();
  const row = page.locator('.servers tr', { hasText: a });
  for (const text of ['override only on this overwatch', 'overwatch-2 still answers']) await row.getByText(text).waitFor();
  const { page: ofPeer } = await openPage(browser, two.url);
  await ofPeer.getByRole('link', { name: service }).first().click();
  await ofPeer.locator('.servers tr', { hasText: a }).getByText('override "drain" only on overwatch-1: not in DNS there').waitFor();
  await ofPeer.close();

  await three.kill();
  await row.getByRole('button').click();
  await page.getByLabel('Take out').check();
  await page.getByLabel('Reason').fill('disk');
  await page.getByRole('button', { name: 'Preview' }).click();
  const sent = page.waitForRequest((request) => request.url().includes('dry_run=false'));
  await page.getByRole('button', { name: 'Apply' }).click();
  assert.ok((await sent).headers()['idempotency-key']);
  for (const text of ['applied on overwatch-1, overwatch-2', 'missing on overwatch-3'])
    await page.getByRole('status').getByText(text).waitFor();
  await page.getByRole('alert').getByText('overwatch-3 is unreachable').waitFor();
  await row.getByText('overwatch-3 cannot be read').waitFor();
  await row.getByText('overwatch-2').waitFor({ state: 'detached' });
});
