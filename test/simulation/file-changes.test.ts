/** A change of the configuration file is in the history like any other, with its way, its author, its reason and its values. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { addresses, service, zone } from './installation.ts';
import { configFile, createOperator } from './operator.ts';

const { world, run, attempt, json, configure, edit, start, stop, untilAnswered } = createOperator(1);
const { web1, web2 } = addresses;
const newest = async () => (await json('ns1', 'changes')).changes[0];
/** The lines of the newest change below its headline. */
const values = async () => (await run('ns1', 'changes --limit 1')).split('\n').slice(1).join('\n');

async function reload(from: string, to: string, flags = ''): Promise<void> {
  await world.pass(1_000);
  edit('ns1', configFile, from, to);
  await run('ns1', `config reload ${flags}`.trim());
}

before(async () => {
  configure(
    'ns1',
    `dns:
  default_ttl: 60
  zones:
    - name: ${zone}
      nameservers: [{ name: ns1.${zone}, address: ${addresses.ns1} }]
      records: [{ name: note, type: TXT, text: one }]
regions:
  - name: eu
    health_check: { path: /health, interval: 5s, timeout: 2s, headers: { Authorization: first-secret } }
    servers:
      - { service: ${service}, address: ${web1}, port: 80, weight: 100 }
      - { service: ${service}, address: ${web2}, port: 80 }
domains: [{ name: ${service}, regions: [eu], ttl: 30 }]
webhooks: [{ name: chat, url: "https://chat.example.com/second-secret" }]
api: { enabled: true }
overwatch: { public_servers: true }
`,
  );
  await start('ns1');
  await untilAnswered('ns1', [web1, web2]);
});

test('the first start is no change', async () => {
  assert.equal(await newest(), undefined);
});

test('a reload has the lines of the same command, its author and its reason', async () => {
  await run('ns1', `names set ${service} ttl=40`);
  const ofCommand = await values();
  assert.equal((await newest()).way, 'command');
  await run('ns1', 'undo');
  await reload('ttl: 30', 'ttl: 40', '--reason 3f2a9c1');
  assert.equal(await values(), ofCommand);
  const { id, way, actor, reason } = await newest();
  assert.deepEqual([way, actor.kind, reason], ['reload', 'human', '3f2a9c1']);
  assert.match(await run('ns1', `changes ${id}`), /reload by \S+ on ns1: 3f2a9c1\n.*\n.*ttl: 30 -> 40\n.*applied on ns1/);
  const { story } = await json('ns1', 'events changes --since 500ms');
  assert.deepEqual(
    story.map((entry) => `${entry.kind} ${entry.id ?? entry.change}`),
    [`change ${id}`, `answer ${id}`],
  );
});

test('undo names the way back, and takes back no older change instead', async () => {
  await run('ns1', `records set older.${zone} TXT text`);
  await reload('weight: 100', 'weight: 50');
  assert.match(await values(), /weight: 100 -> 50/);
  const { code, stderr } = await attempt('ns1', 'undo');
  assert.equal(code, 1);
  assert.match(stderr, /configuration file \(reload\).*restore the earlier file on ns1.*opengslb config reload/s);
  assert.equal((await newest()).way, 'reload');
});

test('a start with a changed file lists records and settings', async () => {
  await stop('ns1');
  edit('ns1', configFile, 'text: one', 'text: two');
  edit('ns1', configFile, 'default_ttl: 60', 'default_ttl: 45');
  await start('ns1');
  await untilAnswered('ns1', [web1, web2]);
  assert.match(
    await run('ns1', 'changes --limit 1'),
    /start on ns1\n.*setting dns.default_ttl: 60 -> 45\n.*record note.*\n.*one.* -> .*two/,
  );
  assert.equal((await json('ns1', `changes --name note.${zone}`)).changes[0].entries.length, 1);
  assert.equal((await json('ns1', 'changes --limit 1')).changes[0].actor.kind, 'system', 'programs read the actor of every change');
});

test('a changed secret is named, and not shown', async () => {
  edit('ns1', configFile, 'second-secret', 'fourth-secret');
  await reload('first-secret', 'third-secret');
  assert.match(await values(), /region eu\n +secrets: \(hidden\) -> \(changed\)\n.*webhook chat\n +secrets: /);
  assert.doesNotMatch(await run('ns1', 'changes --json'), /-secret|hmac/);
});

test('status tells where the node differs from its file', async () => {
  const words = async () => (await json('ns1', 'status')).problems.filter(({ code }) => /^(?:configuration|restart)-/.test(code));
  assert.deepEqual(await words(), [], 'a record that the file lacks overrides nothing');
  await run('ns1', `names set ${service} ttl=50`);
  await run('ns1', `servers add ${service} ${addresses.web3}:80 --region eu`);
  edit('ns1', configFile, 'dns:\n', 'dns:\n  workers: 1\n');
  await attempt('ns1', 'config reload');
  assert.deepEqual(
    (await words()).map(({ severity, code }) => `${severity} ${code}`),
    ['notice configuration-overridden', 'notice restart-required'],
  );
  assert.match(await run('ns1', 'status'), /override the configuration file: name app\S+, server app\S+ 198.*restart: dns.workers/s);
  await run('ns1', `servers remove ${service} ${addresses.web3}:80`);
  edit('ns1', configFile, '  workers: 1\n', '');
  await reload('ttl: 40', 'ttl: 50');
  assert.deepEqual(await words(), []);
});

test('a failure after a reload names it', async () => {
  await reload('port: 80, weight: 50', 'port: 81, weight: 50', '--force --reason bad-commit');
  const { id } = await newest();
  await world.pass(60_000);
  const { causes } = await json('ns1', 'status');
  assert.deepEqual([causes[0].key, causes[0].subject], ['change:reload', `reload ${id}`]);
  assert.match(
    (await attempt('ns1', 'status')).stdout,
    new RegExp(`correct the configuration file and reload it.*opengslb changes ${id}`, 's'),
  );
});

test('a bundle has the changes and the uptime of the node', async () => {
  const { id } = await newest();
  assert.match(await run('ns1', `explain ${service} --at -5s`), new RegExp(`change ${id} reload by \\S+ on ns1: bad-commit`));
  await run('ns1', 'bundle --since -30s --output incident.bundle');
  await run('ns1', 'bundle --since -10m --redact --output redacted.bundle');
  await run('ns1', 'bundle --since -10m --output whole.bundle');
  const [changes, one, uptime] = [await run('ns1', 'changes'), await run('ns1', `changes ${id}`), await json('ns1', 'uptime')];
  await stop('ns1');
  assert.equal(await run('ns1', 'changes --log incident.bundle'), changes);
  assert.equal(await run('ns1', `changes ${id} --log incident.bundle`), one);
  assert.deepEqual((await json('ns1', 'changes --log whole.bundle --since 30s')).changes, []);
  assert.doesNotMatch(await run('ns1', 'changes --log redacted.bundle'), /example|bad-commit|192\.0/);
  const starts = ({ services }) => services.map((each) => [each.service, each.incidents.map(({ from }) => from.slice(0, 19))]);
  assert.deepEqual(starts(await json('ns1', 'uptime --log whole.bundle')), starts(uptime));
  for (const command of ['changes', 'uptime'])
    assert.match(
      (await attempt('ns1', `${command} whole.bundle`)).stderr,
      new RegExp(`what to do: opengslb ${command} --log whole.bundle\n$`),
    );
  for (const command of ['replay whole.bundle', `explain ${service} --log whole.bundle`])
    assert.match(await run('ns1', command), new RegExp(`\\+ server .*:81.*change ${id} reload`), command);
});
