/** What scripts and cron jobs rely on: exit codes of incomplete results, and a quiet standard error. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { addresses, service, wordsOf, zone } from './installation.ts';
import { configFile } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const servers = ['10.0.9.1', '10.0.9.2'];
const names = JSON.stringify({
  regions: [{ name: 'eu', servers: servers.map((address) => ({ service, address })) }],
  domains: [{ name: service, regions: ['eu'], answers: 'all', ttl: 2 }],
  dns: { zones: [{ name: zone, records: [{ type: 'MX', target: 'mail.example.net', preference: 10 }] }] },
});

describe('a script', () => {
  const { hosts, write, init, run, attempt, untilDig, request, world, edit } = createOverwatches(...servers);

  before(async () => {
    await init(zone);
    write('ns1', 'names.yaml', names);
    await run('ns1', 'apply names.yaml');
    await untilDig('ns1', service, servers.join(' '));
    await world.pass(120_000);
  });

  for (const line of [
    ...['status', 'status --all', 'changes', 'traffic', 'dnssec ds', 'dnssec dnskey', 'backup node.tar.gz', 'apply names.yaml'],
    ...['events export', 'events tail --type override.set', 'config reload', `zones export ${zone}`, 'tokens create ci --role viewer'],
    ...['events changes --since 10s', 'config export --at 10s', 'invite overwatch'],
  ])
    test(`${line} succeeds without a line on standard error`, async () => {
      const { code, stderr } = await attempt('ns1', line);
      assert.deepEqual([code, stderr], [0, '']);
    });

  test('config export is complete beside a webhook', async () => {
    await attempt('ns1', 'webhooks add http://10.0.9.1/hook --name chat');
    assert.match(await run('ns1', 'webhooks list'), /chat/);
    const { code, stderr } = await attempt('ns1', 'config export');
    assert.deepEqual([code, stderr], [0, '']);
    await run('ns1', 'webhooks remove chat');
  });

  test('a terminal gets the advice', async () => {
    const terminal = hosts.ns1.start(async (io) => {
      Object.assign(io.stderr, { isTTY: true });
      for (const line of ['status', 'events export', `zones export ${zone}`]) await runCommandLine(wordsOf(line), io);
    });
    await world.pass(10_000);
    assert.match(terminal.stderr, /log of ns1: events since \d.*no hash chain.*present addresses.*app\.gslb/s);
  });

  test('the notices of drained services follow the other notices', async () => {
    await run('ns1', `drain ${servers[0]} --reason work`);
    assert.match((await attempt('ns1', 'status')).stdout, /^notice .*delegation.*^notice +app\./ms);
    await run('ns1', `undrain ${servers[0]}`);
  });

  test('a second node serves its metrics at the next port, unless the default address is required', async () => {
    const monitor = { datacenter: 'eu', data_dir: '/var/lib/monitor', monitors: [{ id: 'web', url: `tcp://${servers[0]}:80` }] };
    const configure = (metrics: object) => write('ns1', 'monitor.yaml', JSON.stringify({ mode: 'monitor', monitor, metrics }));
    configure({ enabled: true, required: true });
    assert.equal((await attempt('ns1', 'monitor --config monitor.yaml')).code, 1);
    configure({ enabled: true });
    const second = hosts.ns1.spawn(wordsOf('monitor --config monitor.yaml'));
    await world.pass(5_000);
    assert.match(second.stdout, /127\.0\.0\.1:9091.*default metrics port taken/);
    assert.match((await request('ns1', 'http://127.0.0.1:9091/metrics')).body, /^opengslb_monitor_/m);
    second.kill();
  });

  test('an incomplete result has exit code 6', async () => {
    await run('ns1', 'invite overwatch');
    await run('ns2', `join TOKEN --address ${addresses.ns2} --no-start`);
    edit('ns1', configFile, '127.0.0.1:9090', '127.0.0.1:9095');
    for (const line of ['dnssec ds', `dnssec ds --zone ${zone} --json`, 'dnssec sync', 'traffic', 'config reload']) {
      const { code, stderr } = await attempt('ns1', line);
      assert.equal(code, 6, `${line}: ${stderr}`);
      assert.match(stderr, /^note: /, line);
    }
    assert.match((await attempt('ns1', 'dnssec ds')).stderr, /no DS of .* ns2 does not respond/);
    assert.equal((await attempt('ns1', 'dnssec dnskey')).code, 6);
  });
});
