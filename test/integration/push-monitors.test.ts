/** Push monitors with real nodes: the calls of a job, its deadlines, outages, and a takeover. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { monitorFolder, type RunningMonitor, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

const api = { enabled: true, address: '127.0.0.1:0' };
const token = 'kept-secret-0123456789';
const job = (id: string, words = {}) => ({ id, url: 'push:', token, interval: '1h', ...words });

async function ask({ apiPort }: RunningMonitor, path: string, init?: RequestInit) {
  const response = await fetch(`http://127.0.0.1:${apiPort}/api/v1/${path}`, init);
  const text = await response.text();
  assert.ok(!text.includes(token), text);
  return { code: response.status, text };
}

const call = async (node: RunningMonitor, rest = '', init?: RequestInit) => (await ask(node, `push/backup/${token}${rest}`, init)).code;

function reaches(node: RunningMonitor, status: string, reason = /./, init?: RequestInit) {
  return until(`the job is ${status}: ${reason}`, async () => {
    const shown = JSON.parse((await ask(node, 'monitors/backup', init)).text);
    return shown.status === status && reason.test(shown.reason) ? shown : undefined;
  });
}

describe('push monitors', { concurrency: true, timeout: 60_000 }, () => {
  test('take calls without an API token, and notify', async (context) => {
    const receiver = await startCheckedServer(context);
    const monitors = [job('backup', { grace: '2s' }), job('far', { allowed_networks: ['127.0.0.2/32'] })];
    const tokens = [{ name: 'admin', token: 'a'.repeat(32), kind: 'tool' as const, role: 'admin' as const }];
    const asAdmin = { headers: { authorization: `Bearer ${tokens[0]!.token}` } };
    const webhooks = [{ name: 'chat', url: receiver.url }];
    const node = await runMonitor(context, monitorFolder(context), { api: { ...api, tokens }, webhooks, monitor: { monitors } });
    const rejected = [
      `backup/${token}x`,
      `other/${token}`,
      token,
      `backup/${token}/a/b`,
      `backup/${token}/256`,
      `backup/${token}?status=down`,
      `far/${token}`,
    ];
    const codes = await Promise.all(rejected.map(async (path) => (await ask(node, `push/${path}`)).code));
    assert.deepEqual(codes, [404, 404, 401, 401, 400, 400, 403]);
    assert.equal(await call(node, '/a/b', asAdmin), 404);
    assert.equal(await call(node, '', { ...asAdmin, method: 'PUT' }), 405);
    assert.equal((await ask(node, 'monitors/backup/run', { ...asAdmin, method: 'POST' })).code, 400);

    assert.equal(await call(node, '/start', { method: 'HEAD' }), 200);
    await reaches(node, 'down', /did not end/, asAdmin);
    await until('the failure is reported', () => receiver.requests[0]);
    const output = { method: 'POST', body: 'x'.repeat(3_000_000), headers: { 'content-type': 'application/json' } };
    assert.equal(await call(node, '', output), 200);
    const { last, url } = await reaches(node, 'up', /./, asAdmin);
    assert.ok(last.timings.total >= 2_000 && url === 'push:');
    await until('the recovery is reported', () => receiver.requests[1]);
    assert.equal(await call(node, '/7', { method: 'POST' }), 200);
    await reaches(node, 'down', /exit code 7/, asAdmin);
    assert.match((await ask(node, 'events', asAdmin)).text, /monitor\.defined/);
    assert.ok(!JSON.stringify(node.lines).includes(token));
  });

  test('take calls from their own networks, which may not read the API', async (context) => {
    const monitors = [job('backup', { allowed_networks: ['127.0.0.1/32'] }), job('other')];
    const input = { api: { ...api, allowed_networks: ['127.0.0.2/32'] }, monitor: { monitors } };
    const node = await runMonitor(context, monitorFolder(context), input);
    assert.deepEqual(
      [await call(node), (await ask(node, `push/other/${token}`)).code, (await ask(node, 'monitors')).code],
      [200, 403, 403],
    );
  });

  test('report a call that was due while the node was stopped, and name the outage', async (context) => {
    const [folder, monitors] = [monitorFolder(context), [job('backup', { interval: '1s', grace: '2s' })]];
    const first = await runMonitor(context, folder, { api, monitor: { monitors } });
    assert.equal(await call(first, '/'), 400);
    assert.equal(await call(first), 200);
    const calledAt = Date.now();
    await first.stop('restart');
    await until('the deadline has passed', () => Date.now() > calledAt + 3_000);
    const startedAt = Date.now();
    const second = await runMonitor(context, folder, { api, monitor: { monitors } });
    const { since } = await reaches(second, 'down', /^checks failed: no call by .* may have been lost$/);
    assert.ok(Date.parse(since) >= startedAt + 2_000);
  });

  test('continue on another node, and confirm no call that is not stored', { skip: postgresMissing }, async (context) => {
    const server = await startPostgres();
    const input = {
      api,
      postgres: { url: server.url },
      monitor: { monitors: [job('backup'), job('often', { interval: '1s', grace: '1s' })], lease: { ttl: '6s' } },
    };
    const start = () => runMonitor(context, monitorFolder(context), input);
    const [holder, standby] = [await start(), await start()];
    context.after(() => server.remove());
    assert.equal(await call(standby, '/fail'), 200);
    await reaches(holder, 'down');
    assert.equal(await call(holder, '/start'), 200);
    await holder.stop('takeover');
    await reaches(standby, 'down', /reported a failure/);
    assert.equal(await call(standby), 200);
    assert.ok((await reaches(standby, 'up')).last.timings.total > 0);
    await server.kill();
    assert.equal(await call(standby), 503);
    await until('a due call is undecided', async () => /"unknown".*cannot use the store/.test((await ask(standby, 'monitors/often')).text));
    assert.ok(standby.lines.some(({ url }) => url === '/api/v1/push/***') && !JSON.stringify(standby.lines).includes(token));
  });
});
