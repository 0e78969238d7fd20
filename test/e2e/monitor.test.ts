/** Monitor nodes as real processes: started like UptimeOAgent, and two of one datacenter of which one is killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parse } from 'yaml';
import { machineIo } from '../../src/cli/machine-io.ts';
import { program as programTree, withAllBelow } from '../../src/cli/program.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { openPostgres } from '../../src/platform/postgres/postgres.ts';
import { type PostgresServer, postgresMissing, startPostgres } from '../support/postgres-server.ts';
import { startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';
import { startReceiver } from '../support/webhook-receiver.ts';
import { exampleLines } from '../unit/cli/commands/example-lines.ts';
import { followProcess, saying, startMonitorProcess, stop } from './monitor-process.ts';
import { api, collectOutput, freePort, program, runProgram } from './overwatch-process.ts';

describe('monitor nodes', { skip: postgresMissing, timeout: 240_000 }, () => {
  let server: PostgresServer;
  let folder: string;
  before(async () => {
    server = await startPostgres();
    folder = await mkdtemp(join(tmpdir(), 'opengslb-monitors-'));
  });
  after(async () => {
    await server.remove();
    await rm(folder, { recursive: true });
  });

  const runWith = (environment: Readonly<Record<string, string>>, ...words: readonly string[]) =>
    collectOutput(spawn(process.execPath, [program, 'monitor', ...words], { env: { PATH: process.env.PATH, ...environment } }));

  test('start with the commands of docs/migrating-from-uptimeoagent.md, which need DB_CONN_STRING and DATACENTER_ID alone', async (context) => {
    const environment = { DB_CONN_STRING: `${server.url}?sslmode=disable`, DATACENTER_ID: '1', STATE_DIRECTORY: folder };
    assert.match((await runWith(environment, 'migrate')).stdout, /^created table regions\n/);
    assert.equal((await runWith(environment, 'migrate')).stdout, 'all tables exist\n');
    assert.match((await runWith(environment, 'migrate', '--triggers')).stdout, /^created trigger on schedules\n/);
    const web = await startCheckedServer(context);
    await server.postgres.transaction(async (query) => {
      await query("insert into datacenters (id, code) values (1, 'VA')");
      await query("insert into schedules (id, name, interval) values (1, 'fast', 1)");
      await query("insert into api_monitors (id, name, method, type, url, schedule_id) values (1, 'Shop', 'GET', 'HTTP', $1, 1)", [
        web.url,
      ]);
      await query('insert into datacenter_monitors values (1, 1)');
    });
    const document = await readFile(new URL('../../docs/migrating-from-uptimeoagent.md', import.meta.url), 'utf8');
    const [, commands = ''] = /^```sh\n(.*?)^```/ms.exec(document) ?? [];
    const script = commands
      .replace(/postgres:.*(?=\?)/, server.url)
      .replace(/^opengslb (?=monitor$)/m, `exec '${process.execPath}' '${program}' `);
    assert.match(script, /^export DB_CONN_STRING=.*\nexport DATACENTER_ID=1\nexec .* monitor\n$/);
    const port = await freePort();
    const node = followProcess(context, 'sh', ['-c', script], { STATE_DIRECTORY: folder, OPENGSLB_LISTEN: `127.0.0.41:${port}` });
    await saying(node, 'Acquired lock for datacenter:1');
    await until('the server is checked', () => web.requests[0]);
    for (const path of [`${port}/`, `${port}/api/v1/ready`, `${port + 1}/metrics`])
      assert.equal((await fetch(`http://127.0.0.41:${path}`)).status, 200, path);
    assert.equal(await stop(node, 'SIGTERM'), 0);
    assert.equal(node.messages.at(-1), 'stopped');
  });

  test('of docker-compose.monitors.yml write results', async (context) => {
    const repository = new URL('../../', import.meta.url);
    const compose = parse(await readFile(new URL('docker-compose.monitors.yml', repository), 'utf8'), { merge: true });
    const connect = (url: string) => {
      const postgres = openPostgres(machine.network, { url, timeoutMs: 10_000, connectionsMax: 1 });
      context.after(() => postgres.close());
      return postgres;
    };
    await connect(server.url).query('create database example');
    const url = server.url.replace(/postgres$/, 'example');
    const { query } = connect(url);
    /** As the container has it, but with the database of this test. */
    const environmentOf = (name: string) => ({
      ...compose.services[name].environment,
      DB_CONN_STRING: url,
      STATE_DIRECTORY: join(folder, name),
    });

    const [monitor, ...words] = compose.services.migrate.command;
    assert.equal(monitor, 'monitor');
    assert.equal((await runWith(environmentOf('migrate'), ...words)).code, 0);
    const rows = await readFile(new URL('config/docker-monitors.sql', repository), 'utf8');
    for (const _ of ['first start', 'second start']) await query(rows);
    const assigned = await query('select from datacenter_monitors');
    assert.equal(assigned.length, 9 * 2);

    const web = await startCheckedServer(context);
    await query("update api_monitors set url = replace(replace(url, 'http://web:8080', $1), 'postgres:5432', $2)", [
      web.url,
      `127.0.0.1:${server.port}`,
    ]);
    await query('update schedules set interval = 1');
    for (const name of ['va', 'syd']) startMonitorProcess(context, compose.services[name].command.slice(1), environmentOf(name));
    const successful =
      'select distinct datacenter, monitor_id from api_heartbeats join opengslb_results on monitor = monitor_id::text where ok';
    await until('both datacenters have a result of both monitors', async () => {
      const results = await query(successful).catch(() => []);
      return results.length === 4;
    });
  });

  test('answer every example of "opengslb monitors", and their events can be replayed from the database', async (context) => {
    const [web, receiver, port] = [await startCheckedServer(context), await startReceiver(context), await freePort()];
    const path = join(folder, 'examples.yaml');
    // The interval is also the timeout, and the uptime is 100 % only if no check reaches it.
    const configuration = {
      monitor: { node_id: 'examples', data_dir: join(folder, 'examples'), monitors: [{ id: 'shop', url: web.url, interval: '10s' }] },
      webhooks: [{ name: 'chat', url: receiver.url }],
      postgres: { url: server.url, events: true },
      api: { enabled: true, address: `127.0.0.1:${port}` },
    };
    await writeFile(path, JSON.stringify(configuration), { mode: 0o600 });
    assert.match((await runWith({}, 'migrate', '--config', path)).stdout, /table/);
    const node = startMonitorProcess(context, ['--config', path]);
    await until('the server is checked', () => web.requests[0]);

    const pages = await Promise.all(
      ['monitors', 'uptime'].map((page) => readFile(new URL(`../../docs/${page}.md`, import.meta.url), 'utf8')),
    );
    const examples = [...withAllBelow(await programTree(machineIo)).flatMap(exampleLines), ...pages.join('').split('\n')];
    const lines = new Set(examples.filter((line) => line.startsWith('opengslb monitors ')));
    assert.ok(lines.size >= 5, [...lines].join('\n'));
    for (const line of lines) {
      const { code, stdout, stderr } = await runProgram(...line.split(' ').slice(1), '--api', `http://127.0.0.1:${port}`);
      assert.equal(code, 0, `${line}\n${stderr}`);
      const expected = { uptime: /100 ?%/, incidents: /no incidents/ }[line.split(' ')[2]] ?? / ms\b|accepted|paused/;
      assert.match(stdout, expected, `${line}\n${stdout}`);
    }

    assert.equal(await stop(node, 'SIGTERM'), 0);
    const { code, stdout, stderr } = await runProgram('replay', `${server.url}?node=examples`, '--json');
    assert.equal(code, 0, stderr);
    const { source, events } = JSON.parse(stdout) as { source: string; events: number };
    assert.deepEqual([source, events > 0], ['examples (PostgreSQL)', true]);
  });

  test('name the missing variable', async () => {
    const failed = async (environment: Readonly<Record<string, string>>, ...words: readonly string[]) =>
      (await runWith(environment, ...words)).stderr;
    assert.match(await failed({}), /DB_CONN_STRING is not set/);
    assert.match(await failed({ DATACENTER_ID: '1' }), /DB_CONN_STRING is not set/);
    assert.match(await failed({ DB_CONN_STRING: server.url }), /DATACENTER_ID is not set/);
    assert.match(await failed({}, 'migrate'), /DB_CONN_STRING is not set/);
    assert.match(await failed({}, 'migrate', '--config', 'config/monitor.yaml'), /config\/monitor\.yaml has no postgres\.url/);
  });

  test('of one datacenter run each scheduled check once, also when the active one is killed', async (context) => {
    const web = await startCheckedServer(context);
    const configure = async (name: string) => {
      const port = await freePort();
      const path = join(folder, `${name}.yaml`);
      const monitor = {
        datacenter: 'ny',
        node_id: name,
        data_dir: join(folder, name),
        lease: { ttl: '2s' },
        monitors: Array.from({ length: 5 }, (_, index) => ({ id: `m${index}`, url: web.url, interval: '1s' })),
      };
      const configuration = { monitor, postgres: { url: server.url }, api: { enabled: true, address: `127.0.0.1:${port}` } };
      await writeFile(path, JSON.stringify(configuration), { mode: 0o600 });
      return { path, url: `http://127.0.0.1:${port}` };
    };
    const [a, b] = [await configure('a'), await configure('b')];
    const acquired = 'Acquired lock for datacenter:ny';
    const active = startMonitorProcess(context, ['--config', a.path]);
    await saying(active, acquired);
    const standby = startMonitorProcess(context, ['--config', b.path]);
    await saying(standby, 'serving');
    assert.ok(!standby.messages.includes(acquired));
    await until('five checks ran', () => web.requests.length >= 5);

    await stop(active, 'SIGKILL');
    await saying(standby, acquired);
    const killedAt = web.requests.length;
    await until('the other node runs the checks', () => web.requests.length >= killedAt + 10);
    const returned = startMonitorProcess(context, ['--config', a.path]);
    await saying(returned, 'serving');
    const listed = await runProgram('monitors', 'list', '--api', a.url, '--api', b.url, '--json');
    const { monitors, lease } = JSON.parse(listed.stdout);
    assert.match(lease.holder, /^b \(/);
    assert.deepEqual(new Set(monitors.map(({ status }: { status: string }) => status)), new Set(['up']));

    const times = async (url: string, id: string) => {
      const { body } = await api<{ results: { scheduled_at: string }[] }>(`${url}/api/v1/monitors/${id}/results?limit=1000`);
      return body.results.map(({ scheduled_at: at }) => at);
    };
    for (const { id } of monitors) {
      const [first, second] = [await times(a.url, id), await times(b.url, id)];
      assert.ok(first.length > 0 && second.length > 0, `${id} ran on both nodes`);
      assert.equal(new Set([...first, ...second]).size, first.length + second.length, `${id} has two results for one time`);
    }
  });

  test('send each notification once, also when the active one is killed or stopped for a while', async (context) => {
    const receiver = await startReceiver(context);
    const port = await freePort();
    const configure = async (name: string) => {
      const path = join(folder, `notify-${name}.yaml`);
      const monitor = {
        datacenter: 'notify',
        node_id: name,
        data_dir: join(folder, `notify-${name}`),
        lease: { ttl: '2s' },
        monitors: [{ id: 'shop', url: `tcp://127.0.0.1:${port}`, interval: '1s', failure_threshold: 1, success_threshold: 1 }],
      };
      const webhooks = [{ name: 'incidents', url: receiver.url }];
      const apiPort = await freePort();
      const api = { enabled: true, address: `127.0.0.1:${apiPort}` };
      await writeFile(path, JSON.stringify({ monitor, webhooks, api, postgres: { url: server.url } }), { mode: 0o600 });
      return { path, url: `http://127.0.0.1:${apiPort}` };
    };
    const [a, b] = [await configure('a'), await configure('b')];
    const acquired = 'Acquired lock for datacenter:notify';
    const shop = createServer((socket) => socket.destroy());
    context.after(() => shop.close());
    const told = (...story: readonly string[]) =>
      until(story.join(), () =>
        receiver.received.length >= story.length ? assert.deepEqual(receiver.story(), story) === undefined : undefined,
      );

    const killed = startMonitorProcess(context, ['--config', a.path]);
    await told('shop down');
    const active = startMonitorProcess(context, ['--config', b.path]);
    await saying(active, 'serving');
    await stop(killed, 'SIGKILL');
    await saying(active, acquired);
    // The down is not repeated.
    shop.listen(port, '127.0.0.1');
    await told('shop down', 'shop up');

    const standby = startMonitorProcess(context, ['--config', a.path]);
    await saying(standby, 'serving');
    const changes = () => active.messages.filter((message) => message === 'monitor status changed').length;
    const before = changes();
    shop.close();
    await until('the active node detects the failure', () => changes() > before);
    // It has not notified yet.
    active.child.kill('SIGSTOP');
    await told('shop down', 'shop up', 'shop down');
    active.child.kill('SIGCONT');
    await saying(active, 'lease lost');
    shop.listen(port, '127.0.0.1');
    await told('shop down', 'shop up', 'shop down', 'shop up');
    const tested = await runProgram('monitors', 'notify', '--api', a.url);
    assert.deepEqual([tested.code, tested.stdout.includes('accepted'), receiver.story().at(-1)], [0, true, 'test test']);
    for (const node of [active, standby]) assert.equal(await stop(node, 'SIGTERM'), 0);
    assert.equal(receiver.received.length, 5);
  });
});
