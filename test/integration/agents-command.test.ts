/** `opengslb agents` and the agent line of `opengslb status`, as separate processes with a real API. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { makeCertificate } from '../../src/cluster/identity/certificate.ts';
import { isRejection } from '../../src/commands/command.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { program } from '../e2e/overwatch-process.ts';
import { a, app, b, believing, oneDomain, order } from '../support/given.ts';
import { runApi, start } from '../support/running-api.ts';

interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** `web-1` claims `a`, healthy, and `b`, draining. `old` is a legacy agent without a heartbeat. */
async function running(context: TestContext) {
  const agent_tokens = { [app]: { token: believing.overwatch.agent_tokens[app], addresses: { 'web-1': [a, b] } } };
  const overwatch = { ...believing.overwatch, server_networks: ['192.0.2.0/24'], agent_tokens };
  const api = await runApi(context, { configuration: oneDomain([a, b], {}, { overwatch }) });
  const give = async (command: Parameters<typeof order>[0]) => {
    const outcome = await api.engine.execute(order(command));
    assert(!isRejection(outcome), JSON.stringify(outcome));
  };
  const { der, fingerprint } = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: start });
  const pin = { region: 'eu', services: [app], address: '192.0.2.9:7946' };
  await give({ kind: 'pinAgent', agent: 'web-1', fingerprint, certificate: Buffer.from(der).toString('base64'), ...pin, legacy: false });
  await give({ kind: 'pinAgent', agent: 'old', fingerprint: null, certificate: null, ...pin, legacy: true });
  const backends = [
    { service: app, address: a, port: 80, weight: 100, healthy: true, draining: null },
    { service: app, address: b, port: 80, weight: 100, healthy: true, draining: 'kernel upgrade' },
  ];
  const claims = { missedThreshold: 3, backends };
  await give({ kind: 'receiveClaims', heartbeat: { agent: 'web-1', boot: 7, sequence: 9, intervalMs: 10_000, claims } });
  const run = (...words: readonly string[]) =>
    new Promise<Said>((resolve) => {
      const args = [program, ...words, '--api', `http://127.0.0.1:${api.port}`];
      const env = { PATH: process.env.PATH, XDG_CONFIG_HOME: tmpdir(), NO_COLOR: '1' };
      execFile(process.execPath, args, { env }, (error, stdout, stderr) => resolve({ code: Number(error?.code ?? 0), stdout, stderr }));
    });
  return { ...api, run, fingerprint };
}

test('lists, shows and revokes', async (context) => {
  const { run, fingerprint, engine } = await running(context);
  const list = await run('agents', 'list');
  assert.equal(list.code, 0, list.stderr);
  assert.match(list.stdout, /^web-1 +healthy +now +eu +app\.example\.com +2 +192\.0\.2\.9:7946 +until 2027-11-\d\d$/m);
  assert.match(list.stdout, /^old +unknown +never .* none \(unauthenticated\)$/m);

  const { stdout } = await run('agents', 'show', 'web-1');
  assert(stdout.includes(fingerprint));
  assert.match(stdout, /^stale after 30\.0 s without a heartbeat\nboot 7, sequence 9$/m);
  assert.match(
    (await run('agents', 'show', 'old')).stdout,
    /^certificate none \(unauthenticated\); accepted by event #\d+\n\nno backends$/m,
  );
  assert.match(stdout, /app\.example\.com +192\.0\.2\.1:80 +healthy +healthy +100$/m);
  assert.match(stdout, /app\.example\.com +192\.0\.2\.2:80 +draining +draining +100 +kernel upgrade$/m);

  assert.match((await run('status')).stdout, /2 agents, 1 healthy: old unknown; 1 unauthenticated/);

  const preview = await run('agents', 'revoke', 'web-1', '--reason', 'its disk was stolen', '--dry-run');
  assert.match(preview.stdout, /^agent\.revoked[ ,]/m, preview.stderr);
  assert.equal(engine.state.trust.get('web-1')?.revokedBecause, null, 'a dry run changes nothing');

  const revoked = await run('agents', 'revoke', 'web-1', '--reason', 'its disk was stolen');
  assert.deepEqual([revoked.code, engine.state.trust.get('web-1')?.revokedBecause], [0, 'its disk was stolen']);
  assert.match((await run('agents', 'show', 'web-1')).stdout, /revoked: its disk was stolen/);
});

test('cordons and uncordons, and shows who did it and why', async (context) => {
  const { run, engine } = await running(context);
  const cordoned = await run('agents', 'cordon', 'web-1', '--reason', 'new disk', '--force');
  assert.match(cordoned.stdout, /^cordoned$/m, cordoned.stderr);
  assert.match((await run('agents', 'list')).stdout, /^web-1 +healthy, cordoned +now /m);
  assert.match((await run('agents', 'show', 'web-1')).stdout, /^cordoned by \S+ since 2026-.*: new disk$/m);
  assert.match((await run('status')).stdout, /^2 agents, .*; cordoned: web-1; /m);
  assert.match((await run('explain', app)).stdout, /draining, agent web-1 cordoned by \S+: new disk/);
  const ended = await run('agents', 'uncordon', 'web-1', '--reason', 'disk replaced');
  assert.deepEqual([ended.code, engine.state.cordons.size], [0, 0], ended.stderr);
});

test('cordon --wait fails if the backends of the host still answer', async (context) => {
  const { run } = await running(context);
  const { code, stderr } = await run('agents', 'cordon', 'web-1', '--reason', 'new disk', '--force', '--wait');
  assert.equal(code, 1);
  assert.match(stderr, /not safe to stop: 192\.0\.2\.[12] still answers for app\.example\.com, because no other server is healthy/);
});

test('drain cordons a host, and undrain names the drain that the host has set itself', async (context) => {
  const { run, engine } = await running(context);
  const drained = await run('drain', 'web-1', '--reason', 'new disk', '--force');
  assert.deepEqual([drained.code, engine.state.cordons.get('web-1')?.reason], [0, 'new disk'], drained.stderr);
  assert.match(drained.stderr, /web-1 is still answered for app\.example\.com, because no other server is healthy/);
  const waited = await run('drain', 'web-1', '--reason', 'new disk', '--wait');
  assert.match(`${waited.code} ${waited.stderr}`, /^1 .*not safe to stop: .* still answers for app\.example\.com/s);
  const ended = await run('undrain', 'web-1');
  assert.deepEqual([ended.code, engine.state.cordons.size], [0, 0], ended.stderr);
  assert.match(ended.stdout, /undrained: host web-1; still held/);
  assert.match(ended.stderr, /host web-1 drains itself: kernel upgrade\. To end that: on web-1: opengslb drain off/);
});

test('drain of a host fails if its cordon leaves a server in DNS', async (context) => {
  const { run } = await running(context);
  assert.equal((await run('overrides', 'set', app, a, 'up', '--reason', 'false alarm')).code, 0);
  const { code, stderr } = await run('drain', 'web-1', '--reason', 'new disk');
  assert.match(`${code} ${stderr}`, /^1 .*is not drained for 1 name: app\.example\.com.*opengslb drain ADDRESS/s);
});

test('drain rejects a name that is both an agent and a region, and suggests an agent for a misspelled one', async (context) => {
  const { run, engine } = await running(context);
  const misspelled = await run('drain', 'web1', '--reason', 'new disk');
  assert.match(`${misspelled.code} ${misspelled.stderr}`, /^1 .*the nearest is web-1/s);
  const pin = { region: 'eu', services: [app], address: '192.0.2.10:7946', fingerprint: null, certificate: null, legacy: true };
  assert(!isRejection(await engine.execute(order({ kind: 'pinAgent', agent: 'eu', ...pin }))));
  const { code, stderr } = await run('drain', 'eu', '--reason', 'new disk');
  assert.match(`${code} ${stderr}`, /^2 .*eu is both a region and an agent.*opengslb regions drain eu/s);
});

test('prints why a claim is rejected, with the remedy', async (context) => {
  const { run, engine } = await running(context);
  const backend = { service: app, address: '198.51.100.7', port: 80, weight: 100, healthy: true, draining: null };
  const heartbeat = { agent: 'web-1', boot: 7, sequence: 10, intervalMs: 10_000, claims: { missedThreshold: 3, backends: [backend] } };
  assert(!isRejection(await engine.execute(order({ kind: 'receiveClaims', heartbeat }))));
  const { stdout } = await run('agents', 'show', 'web-1');
  assert.match(stdout, /198\.51\.100\.7:80 +healthy +rejected: address-not-allowed +100$/m);
  assert.match(stdout, /^rejected: address-not-allowed\n {2}Agents may not register servers in this network\. Add it to .*networks/m);
});

test('rejects an unknown agent and a missing reason', async (context) => {
  const { run } = await running(context);
  const unknown = await run('agents', 'show', 'absent');
  assert.equal(unknown.code, 1);
  assert.match(unknown.stderr, /there is no agent absent\n.*list agents with "opengslb agents list"/);
  assert.equal((await run('agents', 'revoke', 'web-1')).code, 2);
});
