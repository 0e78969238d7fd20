/** The headers that commands give to health checks, on two overwatches of `init` and `join` whose servers are behind a firewall. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { dataFolder } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const [one, two] = ['10.0.9.1', '10.0.9.2'];
const name = 'www.example.com';
const [first, second] = ['first-value-7f3a', 'second-value-91cc'];
const { world, init, join, untilDig, attempt, run, json, stop, start, write, filesOf } = createOverwatches(one, two);
let accepted = [first];
/** By the address of the overwatch, the headers of its last check. */
const sent = new Map<string, object>();
for (const address of [one, two])
  world.servers.setRoutes({ address, port: 80 }, ({ check }) => (accepted.includes(check?.headers['X-Monitor']) ? 200 : 403));
world.servers.onCheck(({ headers }, source) => void sent.set(source, headers));

async function assertSent(headers: object): Promise<void> {
  await world.pass(15_000);
  sent.clear();
  await world.pass(6_000);
  assert.deepEqual([...sent.values()], [headers, headers]);
}

const storedSecrets = () => filesOf('ns1').readdirSync(`${dataFolder}/secrets/shared`).length;
const set = (words: string) => `names set ${name} ${words}`;

before(async () => {
  await init('example.com');
  await join('ns2');
});

test('add tries its check with the header, and both overwatches send it, also after a restart', async () => {
  const line = `add http://${name}/healthz ${one} ${two} --failover`;
  assert.match((await attempt('ns1', line)).stderr, /status 403/);
  assert.match(await run('ns1', `${line} health_check.headers.X-Monitor=${first}`), /applied on ns1, ns2/);
  await untilDig('ns2', name, one);
  await stop('ns1', 'ns2');
  await start('ns1');
  await start('ns2');
  await assertSent({ 'X-Monitor': first });
});

test('a repeated value changes nothing, and a dry run or a value that fails its trial leaves no secret', async () => {
  const count = storedSecrets();
  assert.equal((await json('ns2', set(`health_check.headers.X-Monitor=${first}`))).change, undefined);
  assert.match((await attempt('ns1', set(`health_check.headers.X-Monitor=${second}`))).stderr, /0 healthy servers.*status 403/s);
  accepted = [first, second];
  const preview = await run('ns1', set(`health_check.headers.X-Monitor=${second} --dry-run --json`));
  assert.deepEqual([preview.includes('1 of 1 server passes'), preview.includes(second), storedSecrets()], [true, false, count]);
});

test('headers change one by one, and an undo on the peer restores the earlier value', async () => {
  await run('ns1', set(`health_check.headers.X-Monitor=${second} health_check.headers.User-Agent=12345`));
  await assertSent({ 'X-Monitor': second, 'User-Agent': '12345' });
  await run('ns2', 'undo');
  await assertSent({ 'X-Monitor': first });
  await run('ns1', set('health_check.headers.User-Agent=Mozilla'));
  await run('ns2', set('health_check.headers.user-agent= health_check.path=/ready'));
  await assertSent({ 'X-Monitor': first });
});

test('an applied export keeps the header', async () => {
  const { stdout, stderr } = await attempt('ns1', 'config export');
  assert.match(stdout + stderr, /header X-Monitor/);
  assert.doesNotMatch(stdout, /shared-secret/);
  write('ns1', 'names.yaml', stdout);
  await run('ns1', 'apply names.yaml');
  await run('ns2', set(`health_check.headers.X-Monitor=${second}`));
  await run('ns1', 'apply names.yaml');
  await assertSent({ 'X-Monitor': second });
  assert.deepEqual(
    (await json('ns2', 'status')).problems?.filter(({ code }) => /drift|differ|conflict/.test(code)),
    [],
  );
});

test('a region gives its header to the names without headers', async () => {
  const { regions } = (await json('ns1', `names show ${name}`)).domain;
  for (const region of regions) {
    const { stdout, stderr } = await attempt('ns1', `regions set ${region} health_check.headers.X-Monitor=${first}`);
    assert.match(stdout + stderr, /health_check.headers does not reach .*: the setting of a name takes precedence/);
  }
  await run('ns1', set('health_check.headers='));
  await assertSent({ 'X-Monitor': first });
});

test('only the folder of secrets has a value', async () => {
  const values = new RegExp(`${first}|${second}`);
  for (const line of ['changes --json', `names show ${name}`, 'regions list --json', 'events export', `explain ${name} --json`])
    assert.doesNotMatch(await run('ns2', line), values, line);
  assert.doesNotMatch((await attempt('ns2', 'config export')).stdout, values);
  await stop('ns1', 'ns2');
  for (const files of [filesOf('ns1'), filesOf('ns2')]) {
    const pathsIn = (path: string): string[] =>
      files.statSync(path).isDirectory() ? files.readdirSync(path).flatMap((each) => pathsIn(`${path}/${each}`)) : [path];
    const holders = pathsIn(dataFolder).filter((path) => values.test(files.readFileSync(path).toString('latin1')));
    assert.deepEqual([...new Set(holders.map((path) => path.replace(/\w+$/, '')))], [`${dataFolder}/secrets/shared/`]);
  }
});
