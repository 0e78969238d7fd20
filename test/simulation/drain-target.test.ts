/** `drain TARGET` and `undrain TARGET` on two overwatches of `init` and `join`, with an address that serves three names. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOverwatches } from './overwatches.ts';

const hosts = ['ns1', 'ns2'] as const;
const [app, api, shop, later] = ['app', 'api', 'shop', 'later'].map((label) => `${label}.gslb.example.com`);
const three = [app, api, shop];
const [a, b] = ['10.0.9.1', '10.0.9.2'];
const { dig, attempt, run, write, init, join, start, stop, kill, fail, until } = createOverwatches(a, b);

async function distinctAnswers(names: readonly string[]): Promise<string[]> {
  const answers = new Set<string>();
  for (const host of hosts) for (const name of names) answers.add(await dig(host, name));
  return [...answers];
}
const allAnswer = (names: readonly string[], expected: string) =>
  until(expected, async () => String(await distinctAnswers(names)) === expected);

/** The exit code, and all output. */
async function outcome(args: string): Promise<string> {
  const { code, stdout, stderr } = await attempt('ns1', args);
  return `${code} ${stdout}${stderr}`;
}

async function serve(names: readonly string[]): Promise<void> {
  const check = { interval: '5s' };
  const region = (name: string, address: string) => ({
    name,
    health_check: check,
    servers: names.map((service) => ({ service, address, port: 80 })),
  });
  const domains = names.map((name) => ({ name, regions: ['eu', 'us'], answers: 'all', ttl: 1 }));
  write('ns1', 'names.yaml', JSON.stringify({ regions: [region('eu', a), region('us', b)], domains }));
  await run('ns1', 'apply names.yaml --wait');
  for (const host of hosts)
    for (const name of names)
      await until('passing checks', async () => /10\.0\.9\.2 .*active: healthy/.test(await run(host, `explain ${name}`)));
}

before(async () => {
  await init('gslb.example.com');
  await join('ns2');
  await serve(three);
  await allAnswer(three, `${a} ${b}`);
});

test('names the nearest target, and rejects options that do not apply', async () => {
  const drain = (args: string) => outcome(`drain ${args} --reason reboot`);
  assert.match(await drain('10.0.9.11'), /^1 .*no name has a server at 10\.0\.9\.11; the nearest is 10\.0\.9\.1\b/s);
  assert.match(await drain('usa'), /^1 .*usa is no address, host, agent or region; the nearest is us\b/s);
  assert.match(await drain(app), /^1 .*is a load-balanced name.*10\.0\.9\.1, 10\.0\.9\.2.*--service app\./s);
  assert.match(await drain(`${a} --over 10m`), /^2 .*--over is for regions/s);
  assert.match(await drain(`${app} ${a} --service ${api}`), /^2 .*require one target/s);
  assert.match(await outcome(`drain ${a}`), /^2 .*missing reason/s);
  assert.match(await outcome(`drain ${a} --dry-run`), /^0 .*drain of 10\.0\.9\.1: 3 changed answers/s);
  assert.deepEqual(await distinctAnswers(three), [`${a} ${b}`]);
});

test('keeps an address out of all names, also of a later one and across restarts, until it works again', async () => {
  assert.match(await run('ns1', `drain ${a} --reason reboot --wait`), /drained for 3 names.*safe to stop 10\.0\.9\.1/s);
  assert.deepEqual(await distinctAnswers(three), [b]);
  assert.match(await outcome(`drain ${b} --reason reboot`), /^1 .*would have 0 healthy servers/s);
  assert.match(await run('ns2', `changes --name ${shop}`), /address 10\.0\.9\.1: not drained -> drained \("reboot"\)/);
  for (const shown of ['status', `explain ${api}`])
    assert.match((await attempt('ns2', shown)).stdout, /drained address .*\n10\.0\.9\.1 +all +admin .* never +reboot/);

  await serve([...three, later]);
  await until('its check', async () => /10\.0\.9\.1 .*draining/.test(await run('ns2', `explain ${later}`)));
  assert.deepEqual(await distinctAnswers([later]), [b]);
  await kill('ns2');
  await stop('ns1');
  for (const host of hosts) await start(host);
  assert.deepEqual(await distinctAnswers([...three, later]), [b]);

  const repair = fail(a);
  for (const host of hosts)
    for (const name of [...three, later])
      await until('failed checks', async () => /503/.test(await run(host, `events tail --service ${name} --from -20 --json`)));
  assert.match(await outcome(`undrain ${a} --wait --timeout 3s`), /^1 .*undrained: address 10\.0\.9\.1.*not complete/s);
  repair();
  await run('ns2', `undrain ${a} --wait`);
  assert.deepEqual(await distinctAnswers([...three, later]), [`${a} ${b}`]);
});

test('names the other names of an address that is drained for one', async () => {
  const drained = await outcome(`drain ${a} --service ${app} --reason deployment`);
  assert.match(drained, /^0 .*10\.0\.9\.1 is not drained for 3 names: .*api\./s);
  assert.deepEqual([await distinctAnswers([app]), await distinctAnswers([api])], [[b], [`${a} ${b}`]]);
  assert.doesNotMatch(await outcome(`drain ${a} --service ${app} --reason deployment --wait`), /^safe to stop/m);
  await run('ns2', 'undo');
  await allAnswer(three, `${a} ${b}`);
});

test('ends drains of every form in one change, and names what still holds the address', async () => {
  await run('ns1', `drain ${app} ${a} --reason deployment`);
  await run('ns1', `overrides set ${api} ${a} down --reason "bad disk"`);
  await run('ns1', `drain ${a} --reason reboot`);
  await run('ns1', `drain eu --service ${shop} --reason migration --wait`);
  const { code, stdout, stderr } = await attempt('ns2', `undrain ${a} --json`);
  assert.deepEqual([code, JSON.parse(stdout).host.ended], [0, [`address ${a}`, `address ${a} for ${app}`]]);
  const commands = Array.from(stderr.matchAll(/To end that: opengslb (.*)/g), ([, command]) => command).sort();
  assert.deepEqual(commands, [`overrides clear ${api} ${a}`, `undrain eu --service ${shop}`]);
  await allAnswer([app], `${a} ${b}`);
  assert.match(await outcome(`undrain ${a}`), /^1 .*ends nothing that keeps 10\.0\.9\.1 out of DNS/s);
  assert.doesNotMatch(await outcome(`undrain ${a}`), /token/);
  for (const command of commands) await run('ns1', command);
  await allAnswer(three, `${a} ${b}`);
});

test('the undrain of a region that is a host also ends the drains of its address', async () => {
  await run('ns1', `drain ${a} --reason reboot`);
  await run('ns1', `drain ${app} ${a} --reason deployment`);
  assert.match(await run('ns1', 'undrain eu'), /undrained for \d+ names/);
  await allAnswer(three, `${a} ${b}`);
});

test('tells a tool that the drain of a person needs another token', async () => {
  const token = (await run('ns1', 'tokens create pipeline --role operator --kind tool')).trim();
  await run('ns1', `drain ${a} --reason reboot`);
  assert.match(
    await outcome(`undrain ${a} --token ${token}`),
    /^1 .*To end that: with a token of kind human: opengslb undrain 10\.0\.9\.1\n/s,
  );
  await run('ns1', `undrain ${a}`);
  await allAnswer(three, `${a} ${b}`);
});
