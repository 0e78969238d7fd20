/** An overwatch of `init` tries new health checks before it accepts a change, by every way in. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { configFile } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const [app, address] = ['app.gslb.example.com', '10.0.9.1'];
const { world, hosts, dig, attempt, run, filesOf, write, init, start, stop, output, until } = createOverwatches(address);
const requested: string[] = [];
const working = new Set(['/health', '/ready']);
world.servers.setPaths({ address, port: 80 }, (path) => {
  requested.push(path);
  return working.has(path);
});
const opengslb = (args: string) => attempt('ns1', args);
const names = (path) => `
regions: [{ name: eu, health_check: { path: ${path} }, servers: [{ service: ${app}, address: ${address}, port: 80 }] }]
domains: [{ name: ${app}, regions: [eu] }]
`;
let initial = '';

before(async () => {
  await init('gslb.example.com');
  await stop('ns1');
  initial = filesOf('ns1').readFileSync(configFile, 'utf8');
  write('ns1', configFile, initial + names('/health'));
  await start('ns1');
  await until('the check', async () => /\bhealthy\b/.test(await run('ns1', 'servers list')));
});

const typo = /eu: 0 of 1 server passes the new check: status 404 for \/helth/;

test('rejects a mistyped path in a dry run, in apply and in a reload', async () => {
  write('ns1', 'names.yaml', names('/helth'));
  write('ns1', configFile, initial + names('/helth'));
  const json = await opengslb('apply names.yaml --dry-run --json');
  assert.deepEqual([json.code, JSON.parse(json.stdout).rejected.reason], [1, 'check-fails']);
  for (const { code, stdout, stderr } of [json, await opengslb('apply names.yaml'), await opengslb('config reload')]) {
    assert.equal(code, 1);
    assert.match(stdout + stderr, typo);
  }
  assert.match(output('ns1'), /for \/helth.*configuration reload rejected/);
  assert.equal(await dig('ns1', app), address);
});

test('names a failing check when another guard asks for force', async () => {
  const other = 'other.gslb.example.com';
  write('ns1', 'names.yaml', names('/helth').replaceAll(app, other));
  const { code, stdout, stderr } = await opengslb('apply names.yaml --prune');
  assert.equal(code, 1);
  assert.match(stdout + stderr, /would not exist any more.*Also, eu: 0 of 1 server passes/s);
});

test('sends no request for a token that may not make the change', async () => {
  for (const limits of ['viewer', 'operator --services other.gslb.example.com']) {
    const { token } = JSON.parse(await run('ns1', `tokens create ${limits.split(' ')[0]} --role ${limits} --json`));
    const change = ['regions', 'set', 'eu', 'health_check.path=/denied', '--dry-run'];
    const { code, stderr } = await hosts.ns1.run(change, { env: { OPENGSLB_TOKEN: token } });
    assert.equal(code, 1);
    assert.match(stderr, /role|changes only/);
  }
  assert(!requested.includes('/denied'));
});

test('shows the results of an accepted change, and tries an undo too', async () => {
  write('ns1', 'names.yaml', names('/ready'));
  assert.match(await run('ns1', 'apply names.yaml --dry-run'), /^eu: 1 of 1 server passes the new check$/m);
  const adding = `servers add ${app} 10.0.9.2:80 --region eu`;
  assert.match(await run('ns1', `${adding} --dry-run`), /^eu: 0 of 1 server passes the new check: connection refused/m);
  assert.match((await opengslb(adding)).stderr, /^note: eu: 0 of 1 server passes/m);
  assert.equal(JSON.parse(await run('ns1', 'apply names.yaml --json')).change.trial[0].passed, 1);
  working.delete('/health');
  assert.match((await opengslb('undo')).stderr, /status 404 for \/health/);
});
