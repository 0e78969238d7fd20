/** A pipeline and a person change two overwatches of `init` and `join`. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import type { HostName } from './installation.ts';
import { createOverwatches } from './overwatches.ts';

const { dig, attempt, run, write, init, join, start, kill, until, filesOf } = createOverwatches();
const zone = 'gslb.example.com';
const login = `login.${zone}`;
const plan = 'plan.json';
/** As a pipeline passes it to its next job. */
const copyPlan = () => write('ns2', plan, filesOf('ns1').readFileSync(plan, 'utf8'));

function fileWith(address: string): string {
  const path = `${address}.yaml`;
  const file = { dns: { zones: [{ name: zone, records: [{ name: 'login', type: 'A', address }] }] } };
  for (const host of ['ns1', 'ns2'] as const) write(host, path, JSON.stringify(file));
  return path;
}
const [good, next, bad] = ['10.0.9.1', '10.0.9.2', '10.0.9.66'].map(fileWith);

async function untilBoth(address: string): Promise<void> {
  for (const host of ['ns1', 'ns2']) await until(`${host} answers ${address}`, async () => (await dig(host, login)) === address);
}

async function fails(host: HostName, code: number, output: RegExp, args: string): Promise<void> {
  const { stdout, stderr, ...ended } = await attempt(host, args);
  assert.equal(ended.code, code, stdout + stderr);
  assert.match(stdout + stderr, output);
}

before(async () => {
  await init(zone);
  await run('ns1', `apply ${good}`);
  await join('ns2');
  await untilBoth('10.0.9.1');
});

test('a plan of one overwatch runs on the other, and --check reports drift until then', async () => {
  assert.match(await run('ns1', `apply ${next} --dry-run --save-plan ${plan}`), /replaces change \w{12} by \S+ on ns1 at \S+Z/);
  copyPlan();
  await fails('ns2', 4, /~ record login/, `apply ${next} --check`);
  await run('ns2', `apply --plan ${plan} --wait`);
  await until('no drift', async () => (await attempt('ns1', `apply ${next} --check`)).code === 0);
});

test('the change of a person outdates a plan, and needs force', async () => {
  await run('ns1', `apply ${good} --dry-run --save-plan ${plan}`);
  copyPlan();
  await run('ns1', `records set ${login} A 10.0.9.99 --reason incident`);
  await fails('ns2', 1, /changed since the plan was made: record login\S+ A, last changed by \S+ on ns1 at/, `apply --plan ${plan}`);
  await fails('ns2', 1, /reverts change \w{12} by \S+ on ns1 at \S+Z: incident.*--force/s, `apply ${good} --dry-run`);
  await run('ns2', `apply ${good} --force --reason "incident is over"`);
  await untilBoth('10.0.9.1');
});

test('a revert holds that reached only the overwatch which missed the wrong file, and a change of a person stays', async () => {
  await kill('ns2');
  await run('ns1', `apply ${bad}`);
  await run('ns1', `records set status.${zone} TXT mine`);
  await kill('ns1');
  await start('ns2');
  await fails('ns2', 6, /is unconfirmed/, `apply ${good} --check`);
  assert.match(await run('ns2', `apply ${good} --prune --reason revert`), /nothing to change/);
  await start('ns1');
  await untilBoth('10.0.9.1');
  await until('ns2 has the record', async () => (await dig('ns2', `status.${zone}`, 'TXT')) === 'mine');
  assert.match(await run('ns2', 'changes'), /conflict: record status\S+ TXT differs from the file that was applied by \S+ on ns2/);
});
