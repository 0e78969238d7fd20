/** What a newcomer sees: the short help, hints after wrong guesses, rejections, and the same spellings in all commands. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOverwatches, threeOverwatches } from './overwatches.ts';

const [name, a, b] = ['app.example.com', '192.0.2.7', '192.0.2.8'];
const { opengslb, startAll } = threeOverwatches(`
regions: [{ name: eu, servers: [${[a, b].map((address) => `{ service: ${name}, address: ${address}, port: 80 }`)}] }]
domains: [{ name: ${name}, regions: [eu], answers: all }]`);
before(startAll);

async function outputOf(line: string): Promise<string> {
  const { code, stdout, stderr } = await opengslb(line);
  assert.equal(code, 0, `${line}: ${stderr}`);
  return stdout;
}

test('the help fits one screen, and one flag shows all commands', async () => {
  const [short, all] = [await outputOf('--help'), await outputOf('--help --all')];
  assert.match(short, /^(?:.{0,80}\n){1,23}$/);
  const everyday = short.match(/(?<=^ {2})(?!opengslb)[a-z]+/gm) ?? [];
  assert(everyday.length <= 14);
  for (const command of [...everyday, 'gossip-key']) assert(all.includes(`\n  ${command} `), command);
  assert.match(await outputOf(`help drain ${a} --reason`), /^Usage: opengslb drain/);
});

test('names an unknown command, also after the help that it gets instead', async () => {
  for (const [line, exitCode, expected] of [
    ['help nope', 0, /^\nnote: unknown command 'nope'\nSearch the manual/],
    ['help events chnages', 0, /unknown command 'chnages'\nDid you mean:\n {2}opengslb events changes\n/],
    ['events chnages', 2, /^error: unknown command 'chnages'\nDid you mean:\n {2}opengslb events changes\n/],
    ['help events', 0, /^$/],
    ['records help list', 0, /^$/],
    ['events --since 1m --help', 0, /^$/],
  ] as const) {
    const { code, stderr } = await opengslb(line);
    assert.equal(code, exitCode, line);
    assert.match(stderr, expected);
  }
});

const url = `https://${name}/up`;
for (const [guess, expected] of [
  ['statsu', 'status'],
  ['agent statsu', 'agent status'],
  ['list services', 'names list'],
  [`status ${name}`, `explain ${name}`],
  [`create ${name} --backup ${b} --primary ${a} --check /up`, `add ${url} ${a} ${b} --failover`],
  [`add-server ${name} ${a}`, `add ${name} ${a}`],
  [`add ${url} ${a} --ttl 30`, `add ${url} ${a} ttl=30`],
  [`remove ${name} --server ${a}`, `remove ${name} ${a}`],
  [`remove ${name} --region eu`, `remove ${name} --dry-run`],
  [`remove ${name} TXT`, `records remove ${name} TXT`],
  [`delete check ${name}`, `remove ${name} --dry-run`],
  [`remove ${a}`, `remove NAME ${a}`],
  [`backend rm ${name}`, `servers remove ${name} SERVER`],
  ['add record example.com MX 10 mail.example.com', "records add example.com MX '10 mail.example.com'"],
  ['records add example.com TXT v=spf1 mx -all --ttl 60', "records add example.com TXT 'v=spf1 mx -all' --ttl 60"],
  ['records add example.com TXT v=spf1 mx -all', "records add example.com TXT 'v=spf1 mx -all'"],
  ['tokens add alice --read-only', 'tokens create alice --role viewer'],
  ['alerts add slack https://hooks.example.com/x', 'webhooks add https://hooks.example.com/x --name slack'],
  [`set ttl ${name} 30`, `names set ${name} ttl=30`],
  [`names set ${name} interval=5s`, `names set ${name} health_check.interval=5s`],
  [`names set ${name} check=${url}`, `add ${url}`],
  [`disable ${a} --duration=2h -m "new disk" --token secret`, `drain ${a} --for 2h --reason 'new disk' --token TOKEN`],
  [`maintenance off ${a}`, `undrain ${a}`],
  [`changes ${name}`, `changes --name ${name}`],
  ['webhooks set json --essential-problems', 'webhooks set json --dry-run'],
  ['undo last', 'undo'],
  ['zzzzzz', undefined],
  ['traffic --from nonsense', undefined],
  [`names set ${name} ttl=-1`, undefined],
] as const) {
  test(`"${guess}" fails, and suggests ${expected ?? 'nothing'}`, async () => {
    const { code, stderr } = await opengslb(guess);
    assert.notEqual(code, 0);
    assert.equal(/Did you mean:\n {2}opengslb (.*)/.exec(stderr)?.[1], expected, stderr);
  });
}

test('no guess has changed anything, and the status shows what clients get', async () => {
  assert.deepEqual(JSON.parse(await outputOf('changes --json')).changes, []);
  assert.match(await outputOf('status'), new RegExp(`clients get\n${name} .* ${a} ${b}`));
});

test('a rejection by three overwatches is printed once, in plain words, with a command as its remedy', async () => {
  for (const [line, expected] of [
    [`names set ${name} colour=red`, /^opengslb: unknown key colour\n.*\n$/],
    [`names set ${name} min_healthy_share=-1 --dry-run`, /^opengslb: min_healthy_share: expected [a-z\d ]+\n.*\n$/],
    [`names set ${name} routing_algorithm=best`, /^opengslb: routing_algorithm: expected one of [a-z_, -]+\n.*\n$/],
    ['peers remove nobody --reason test', /what to do: "opengslb peers list"/],
  ] as const) {
    const { code, stdout, stderr } = await opengslb(line);
    assert.match(stderr, expected);
    assert.deepEqual([code, stdout], [1, '']);
  }
});

test('shown and released spellings have the same effect', async () => {
  await outputOf(`names set ${name} --ttl 17`);
  assert.match(await outputOf(`domains show ${name}`), /^ttl +17$/m);
  await outputOf(`servers set ${name} ${a}:80 weight=99`);
  assert.match(await outputOf(`servers list --name ${name}`), / 99 /);
  await outputOf(`overrides set ${name} ${a} up reason=test --for 1h`);
  assert(JSON.parse(await outputOf('overrides list --json')).overrides[0].expires_at);
  assert.equal(await outputOf('events export --since 2 --until 3'), await outputOf('events export --from 2 --to 3'));
});

test('the status without names shows how to add one', async () => {
  const { init, run } = createOverwatches();
  await init('example.com');
  assert.match(await run('ns1', 'status'), /no names; add one with: opengslb add URL/);
});
