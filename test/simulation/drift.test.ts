/** A command line that knows one overwatch compares it with its peers. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { configFile } from './operator.ts';
import { type Member, threeOverwatches } from './overwatches.ts';

const service = 'app.example.com';
const [a, b] = ['192.0.2.7', '192.0.2.8'];

const names = `
regions: [{ name: eu, servers: [${[a, b].map((address) => `{ service: ${service}, address: ${address}, port: 80 }`)}] }]
domains: [{ name: ${service}, regions: [eu], answers: all }]`;
const { world, members, opengslb, api, edit, startAll, start, kill, until } = threeOverwatches(names, { arePeers: true });
const [one, two, three] = members;
before(async () => {
  await startAll();
  await until('the peers are compared', async () =>
    (await api(`${one.url}/api/v1/drift`)).body.peers.every(({ differing }) => differing !== null),
  );
});

async function run(exitCode: number, args: string): Promise<string> {
  const { code, stdout, stderr } = await opengslb(`${args} --api ${one.url} --timeout 1m`);
  assert.equal(code, exitCode, `${stdout}${stderr}`);
  return `${stdout}${stderr}`;
}

test('lists an override for one node without an alarm, and shows its effect at a past moment', async () => {
  const from = new Date(world.now()).toISOString();
  const override = `${two.url}/api/v1/overrides/${service}/${a}?only_this_node=true`;
  await api(override, 'PUT', { action: 'down', reason: 'test' });
  const at = new Date(world.now()).toISOString();
  assert.match(await run(0, 'status --all'), /down, for this node only.*\(at overwatch-2\).*records.* of 3 nodes agree/s);
  assert.match(await run(0, 'status'), /^notice +peer overwatch-2: has 1 override of its own/m);
  await api(override, 'DELETE');
  assert.doesNotMatch(await run(0, 'status'), /of its own/);
  assert.match(await run(4, `explain ${service} --at ${at} --all`), /3 nodes differ.*overwatch-2 .*Z +192.0.2.8, TTL/s);
  assert.match(
    await run(4, `diff --from ${from} --to ${at} --all`),
    /overwatch-3 +unchanged\n +overwatch-2 +192.0.2.7 192.0.2.8 +192.0.2.8\n/,
  );
});

test('fails for a name that overrides for one node have emptied there', async () => {
  const overrides = [a, b].map((address) => `${two.url}/api/v1/overrides/${service}/${address}?only_this_node=true&force=true`);
  for (const override of overrides) await api(override, 'PUT', { action: 'drain', reason: 'test' });
  assert.match(await run(4, 'status --all'), /critical +app.example.com: no healthy server at overwatch-2.*clear .* --only-this-node/s);
  for (const override of overrides) await api(`${override}&reason=test`, 'DELETE');
});

test('fails while no server of a name works, although the nodes agree', async () => {
  const overrides = [a, b].map((address) => `${one.url}/api/v1/overrides/${service}/${address}?force=true`);
  for (const override of overrides) await api(override, 'PUT', { action: 'down', reason: 'test' });
  assert.match(await run(1, 'status --all'), /of 3 nodes agree.*1 critical problem/s);
  await run(1, 'status --all --json');
  for (const override of overrides) await api(`${override}&reason=test`, 'DELETE');
  await run(0, 'status --all');
});

test('rejects positions, and names logs that begin later', async () => {
  assert.match(await run(2, 'diff --from 7 --all'), /7 is a position/);
  assert.match(await run(1, `explain ${service} --at -1h --all`), /overwatch-2 +unknown +its log does not reach back/);
});

test('names an unreachable peer, and the setting in which a file differs', async () => {
  await kill(three.host);
  assert.match(await run(3, 'status --all'), /of 2 nodes agree\nnot compared: overwatch-3/);
  edit(two.host, configFile, 'answers: all', 'answers: all, slow_start: 1m');
  await api(`${two.url}/api/v1/config/reload`, 'POST');
  assert.match(await run(4, 'status --all'), /name app.example.com slow_start +0s +http\S+\n +1m +overwatch-2.*files differ/s);
  await until('the lost peer is noticed', async () => /peer overwatch-3: unreachable/.test(await run(0, 'status')));
  assert.match(await run(0, 'status'), /peer overwatch-2: differs in: names/);
});

test('fails for a name that drains on two separated overwatches have emptied', async () => {
  await kill(two.host);
  edit(two.host, configFile, ', slow_start: 1m', '');
  await api(`${one.url}/api/v1/overrides/${service}/${a}`, 'PUT', { action: 'drain', reason: 'test' });
  await kill(one.host);
  await start(two.host);
  await start(three.host);
  await api(`${two.url}/api/v1/overrides/${service}/${b}`, 'PUT', { action: 'drain', reason: 'test' });
  await start(one.host);
  const emptied = async ({ url }: Member) => (await api(`${url}/api/v1/drift`)).body.emptied.length > 0;
  for (const member of members) await until('the drains are merged', () => emptied(member));
  const named = /app.example.com: changes .* left no healthy server: (\w+) on overwatch-2, \w+ on overwatch-1.*opengslb undo \1/s;
  // The drained servers still work.
  assert.match(await run(0, 'status'), named);
  assert.match(await run(1, 'status --all'), named);
});

test('advises commands that go to the nodes that it has asked', async () => {
  for (const flags of ['--context production', `--api ${one.url}`]) {
    const [text, json, all] = [
      await opengslb(`status ${flags}`),
      await opengslb(`status --json ${flags}`),
      await opengslb(`status --all ${flags}`),
    ];
    const { command } = JSON.parse(json.stdout).problems.find(({ code }) => code === 'service-emptied');
    assert.match(command, new RegExp(`^opengslb undo \\w+ ${flags}$`));
    assert(text.stdout.includes(`${command}\n`), text.stdout);
    assert(all.stderr.includes(`"${command}"`), all.stderr);
  }
});
