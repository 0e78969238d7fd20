/** Backup and restore of a real LevelDB under writes. `test/simulation/backup.test.ts` has the other cases. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../support/until.ts';
import { type AgentStage, openAgentStage } from './agent-process.ts';
import { api, freePort, resolve, runProgram, startWebServer, type WebServer } from './overwatch-process.ts';

interface Result {
  readonly position: number;
  readonly hash: string;
  readonly restarted: boolean;
  readonly previousData: string | null;
}

async function run(...args: readonly string[]): Promise<Result> {
  const { code, stdout, stderr } = await runProgram(...args, '--json');
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

describe('an overwatch', () => {
  const host = { name: 'web-1', address: '127.0.0.81' };
  let stage: AgentStage;
  let web: WebServer;
  let apiPort: number;
  let saved: Result;
  let keys: readonly string[];
  const at = (name: string) => join(stage.folder, name);
  const url = (path: string) => `http://127.0.0.1:${apiPort}/api/v1${path}`;
  const restore = () => ['restore', at('backup.tar.gz'), '--config', at('overwatch.yaml')];
  const override = (reason: string) => api(url(`/overrides/*.demo.local/${host.address}`), 'PUT', { action: 'up', reason });
  const reasons = async () =>
    (await api<{ overrides: { reason: string }[] }>(url('/overrides'))).body.overrides.map(({ reason }) => reason);
  const count = async (type: string, from = 1) =>
    (await api<{ events: unknown[] }>(url(`/events?type=${type}&from=${from}`))).body.events.length;
  const dnskeys = () =>
    execFileSync('dig', ['@127.0.0.1', '-p', String(stage.dnsPort), 'demo.local', 'DNSKEY', '+short'], { encoding: 'utf8' })
      .split('\n')
      .sort();
  const editConfiguration = async (from: RegExp, to: string) =>
    writeFile(at('overwatch.yaml'), (await readFile(at('overwatch.yaml'), 'utf8')).replace(from, to));

  async function assertAsSaved(): Promise<void> {
    assert.deepEqual(dnskeys(), keys);
    assert.match((await reasons()).join(), /^during \d+$/);
    await until('the agent is connected again', async () => (await count('heartbeat.received', saved.position + 1)) > 0);
    assert.equal(await count('agent.pinned'), 1);
    assert.equal(await resolve(stage.dnsPort), host.address);
  }

  before(async () => {
    stage = await openAgentStage();
    apiPort = await freePort();
    await editConfiguration(/ {2}dnssec:.*\n(?: {4}.*\n)*/, '');
    await editConfiguration(/^api:.*$/m, `api: { enabled: true, address: "127.0.0.1:${apiPort}" }`);
    web = await startWebServer(host.address, stage.webPort);
    await stage.startOverwatch();
    await stage.startAgent(host);
    await until('the agent adds its server', async () => (await resolve(stage.dnsPort)) === host.address);
    keys = dnskeys();
    assert.match(keys.join(), /257 3 13 /);
  });
  after(async () => {
    await web.close();
    await stage.close();
  });

  test('is backed up while it writes, to a private file that tar and sha256sum read, and restored while it runs', async () => {
    await override('during 0');
    let isDone = false;
    const backup = run('backup', at('backup.tar.gz'), '--data-dir', at('data')).finally(() => {
      isDone = true;
    });
    for (let index = 1; index < 2_000 && !isDone; index++) await override(`during ${index}`);
    saved = await backup;
    assert.equal((await stat(at('backup.tar.gz'))).mode & 0o777, 0o600);
    await mkdir(at('unpacked'));
    const sums = execFileSync('sh', ['-ec', 'tar -xzf ../backup.tar.gz; sha256sum -c SHA256SUMS'], {
      cwd: at('unpacked'),
      encoding: 'utf8',
    });
    for (const name of [/^secrets\/dnssec\/demo\.local\+\d+: OK/m, /^secrets\/overwatch\.key: OK/m, /^security\/agent\.pinned/m])
      assert.match(sums, name);
    const last = (await readFile(at('unpacked/security/override.set.ndjson'), 'utf8')).trim().split('\n').at(-1) ?? '';
    assert(JSON.parse(last).position <= saved.position);

    await until('a later override is set', async () => (await override('later')).status < 300);
    const { restarted, previousData } = await run(...restore());
    assert(restarted);
    await assertAsSaved();
    const head = `${saved.position}:${saved.hash}`;
    assert((await run('log', 'verify', previousData as string, '--head', head)).position > saved.position);

    // LevelDB still has its deleted files open.
    await rm(at('data'), { recursive: true, maxRetries: 5 });
    assert((await run(...restore())).restarted);
    await assertAsSaved();
  });
});
