/** Three overwatches that are peers, as the command line shows them: a change to one is a change to all. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { type Member, threeOverwatches } from './overwatches.ts';

const service = 'app.example.com';
const [a, b] = ['192.0.2.7', '192.0.2.8'];
const both = `${a} ${b}`;

const names = `
regions: [{ name: eu, servers: [${[a, b].map((address) => `{ service: ${service}, address: ${address}, port: 80 }`)}] }]
domains: [{ name: ${service}, regions: [eu], answers: all, ttl: 1 }]`;
const { members, opengslb, begin, api, dig, startAll, start, kill, until } = threeOverwatches(names, { arePeers: true });
const [one, two, three] = members;
before(async () => {
  await startAll();
  for (const member of members) await untilConnected(member);
});

const untilConnected = ({ name, url }: Member) =>
  until(`${name} reaches its peers`, async () =>
    (await api(`${url}/api/v1/peers`)).body.peers.every(({ connection }) => connection === 'connected'),
  );

const answers = async () => [await dig(one.host, service), await dig(two.host, service), await dig(three.host, service)];

/** Runs a command on one node, or on the context, and checks its exit code. */
async function run(member: Member | 'context', exitCode: number, args: string) {
  const finished = await opengslb(member === 'context' ? args : `${args} --api ${member.url}`);
  assert.equal(finished.code, exitCode, `${finished.stdout}${finished.stderr}`);
  return finished;
}

test('shares a plain REST change, and undoes an up override over that drain on another node', async () => {
  await api(`${one.url}/api/v1/overrides/${service}/${a}`, 'PUT', { action: 'drain', reason: 'repair' });
  assert.deepEqual(await answers(), [b, b, b]);
  const up = await run(two, 0, `overrides set ${service} ${a} up --reason test`);
  const [, id = ''] = /change (\w+): applied on overwatch-2, overwatch-1, overwatch-3\n/.exec(up.stdout) ?? [];
  assert.match(up.stderr, new RegExp(`replaces the drain override \\("repair"\\).* opengslb undo ${id}\n`));
  assert.match((await run(three, 0, 'undo --dry-run')).stdout, /up \("test"\) -> drain \("repair"\)/);
  assert.deepEqual(await answers(), [both, both, both]);
  assert.match((await run(three, 0, 'undo --wait')).stdout, new RegExp(`^undo of ${id} .* on overwatch-2: test\n`));
  assert.deepEqual(await answers(), [b, b, b]);
  assert.match((await run(one, 0, `drain ${service} ${a} --end --wait`)).stdout, /applied on overwatch-1, overwatch-2, overwatch-3\n/);
});

test('counts a command and an undo for a context of three as one change each', async () => {
  const { results, change } = JSON.parse((await run('context', 0, `domains set ${service} ttl=2 --reason calm --json`)).stdout);
  assert.deepEqual(
    results.map(({ result }: { result: string }) => result),
    ['changed', 'changed', 'changed'],
  );
  assert.deepEqual(
    change.overwatches,
    members.map(({ name }) => ({ node: name, status: 'applied' })),
  );
  await run('context', 0, `undo ${change.id}`);
  const { stdout } = await run('context', 0, 'changes --limit 3');
  const ttl = `  ~ name ${service}\n      ttl:`;
  assert.match(stdout, new RegExp(`^.*, undo of ${change.id}\n${ttl} 2 -> 1\n${change.id} .*: calm\n${ttl} 1 `));
  assert.match(stdout, /-> 2\n {2}replaced by change \w+ on overwatch-\d\n.*\n {2}- override on/);
});

test('keeps a local override on its node, marks it, and does not call its server safe to stop', async () => {
  const drain = `drain ${service} ${a} --reason experiment --only-this-node`;
  await run('context', 2, drain);
  assert.match((await run(two, 1, `${drain} --wait`)).stderr, /not safe to stop: .* is not draining: .* at overwatch-1/);
  assert.deepEqual(await answers(), [both, b, both]);
  assert.match((await run('context', 0, 'status')).stdout, /drain +yes +only overwatch-2 /);
  await run('context', 0, 'undo');
  assert.deepEqual(await answers(), [both, both, both]);
});

test('names a peer that is away, and waits for its return', async () => {
  await kill(three.host);
  const down = await run('context', 1, `overrides set ${service} ${a} down --reason disk`);
  assert.match(down.stdout, /applied on overwatch-1, overwatch-2\n {2}missing on overwatch-3 \(.*ECONNREFUSED/);
  assert.match(down.stderr, /receive the change without a further command/);
  const drain = `drain ${service} ${a} --reason replacement --wait`;
  assert.match((await run(one, 3, `${drain} --timeout 1s`)).stderr, /not safe to stop: the change is missing on overwatch-3/);
  // A command that changes nothing does not hide the missing peer.
  assert.match((await run(one, 3, `domains set ${service} ttl=1 --wait --timeout 1s`)).stderr, /missing on overwatch-3/);
  assert.match((await run(one, 0, `domains set ${service} ttl=1`)).stdout, /missing on overwatch-3/);

  const waiting = begin(`${drain} --timeout 60s --api ${one.url}`);
  await start(three.host);
  const { code, stdout, stderr } = await waiting.finished();
  assert.equal(code, 0, stderr);
  assert.match(stdout, /answers of all 3 overwatches.*\nsafe to stop/);
  assert.deepEqual(await answers(), [b, b, b]);
  await run(one, 0, `drain ${service} ${a} --end`);
  assert.equal((await run(one, 0, `domains set ${service} ttl=1`)).stderr, '');
});
