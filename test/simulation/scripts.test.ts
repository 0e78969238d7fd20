/** What scripts and cron jobs rely on: the compatibility modes, exit codes of incomplete results, and a quiet standard error. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { parse } from 'yaml';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { addresses, type HostName, service, wordsOf, zone } from './installation.ts';
import { configFile } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const servers = ['10.0.9.1', '10.0.9.2'];
const names = JSON.stringify({
  regions: [{ name: 'eu', servers: servers.map((address) => ({ service, address })) }],
  domains: [{ name: service, regions: ['eu'], answers: 'all', ttl: 2 }],
  dns: { zones: [{ name: zone, records: [{ type: 'MX', target: 'mail.example.net', preference: 10 }] }] },
});

describe('a script of 0.2.0 in its compatibility mode', () => {
  const { hosts, write, filesOf, attempt, fail, untilDig, world } = createOverwatches(...servers);
  async function run(line: string, host: HostName = 'ns1'): Promise<string> {
    const { code, stdout, stderr } = await hosts[host].run(wordsOf(line), { env: { OPENGSLB_COMPATIBILITY: '2026-12-26' } });
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout;
  }

  before(async () => {
    await run(`init --zone ${zone} --address ${addresses.ns1}`);
    write('ns1', 'names.yaml', names);
    await run('apply names.yaml');
    await untilDig('ns1', service, servers.join(' '));
  });

  test('needs no --force to revert a command, remove mail records or add a failing check', async () => {
    const failingCheck = 'regions set eu health_check.expected_status=418 --dry-run';
    for (const line of [`domains set ${service} ttl=5`, 'apply names.yaml', `records remove ${zone} MX`, failingCheck]) await run(line);
  });

  test('gets the lines that the modes of 0.1.0 omit, and does not wait for the health of a returning server', async () => {
    assert.match(await run(`drain ${service} ${servers[0]} --reason repair`), /applied on ns1/);
    fail(servers[0]);
    await world.pass(120_000);
    const line = `drain ${service} ${servers[0]} --end --wait`;
    await run(line);
    assert.equal((await attempt('ns1', line)).code, 1);
  });

  test('gets no lines with runbooks', async () => {
    assert.match((await attempt('ns1', 'status')).stdout, /runbook:/);
    assert.doesNotMatch(await run('status'), /runbook:/);
  });

  test('gets the settings of that release from init and join, and the DS record before the peer starts', async () => {
    await run(`join ${(await run('invite overwatch')).trim()} --address ${addresses.ns2} --no-start`, 'ns2');
    assert.match(await run('dnssec ds'), / IN DS /);
    for (const host of ['ns1', 'ns2'] as const) {
      const text = filesOf(host).readFileSync(configFile, 'utf8');
      assert.deepEqual(Object.keys(parse(text)), ['dns', 'api', 'overwatch']);
      assert.doesNotMatch(text, /return_|delegation|ds_requires_peers|tls_resumption|providers/);
    }
  });
});

describe('a script of 0.3.0 in its compatibility mode', () => {
  const { hosts, write, filesOf, attempt, fail, untilDig, until, start, edit, world } = createOverwatches(...servers);
  const setting = 'compatibility: 2026-12-29';
  async function run(line: string, host: HostName = 'ns1') {
    const result = await hosts[host].run(wordsOf(line), { env: { OPENGSLB_COMPATIBILITY: '2026-12-29', OPENGSLB_STRICT: 'true' } });
    assert.equal(result.code, 0, `${line}: ${result.stderr}`);
    return result;
  }

  before(async () => {
    await run(`init --zone ${zone} --address ${addresses.ns1}`);
    const regions = [{ name: 'eu', servers: servers.map((address, index) => ({ service, address, weight: index })) }];
    write(
      'ns1',
      'names.yaml',
      JSON.stringify({ regions, domains: [{ name: service, regions: ['eu'], routing_algorithm: 'failover', failback: 'manual' }] }),
    );
    await run('apply names.yaml');
    await world.pass(60_000);
  });

  test('gets the lines of that release', async () => {
    const { stdout, stderr } = await run('status');
    assert.doesNotMatch(stdout, /runbook:|weight 0/);
    assert.match(stderr, /^log of ns1: events since /);
    await run('tokens create ci --role viewer');
    assert.doesNotMatch((await run('tokens revoke ci')).stdout, /behind/);
  });

  test('gets the mode and the settings of that release from init and join', async () => {
    await run(`join ${(await run('invite overwatch')).stdout.trim()} --address ${addresses.ns2} --no-start`, 'ns2');
    for (const host of ['ns1', 'ns2'] as const) {
      const { compatibility, overwatch, guards, logging } = parse(filesOf(host).readFileSync(configFile, 'utf8'));
      assert.deepEqual(
        [compatibility, guards.prove_checks, overwatch.latency_learning, logging],
        ['2026-12-29', true, undefined, undefined],
      );
    }
  });

  test('cancels invitations while a peer is stopped, and is told about that peer', async () => {
    assert.match((await run('invite cancel')).stderr, /ns2 may still be valid/);
    assert.equal((await attempt('ns1', 'invite cancel')).code, 3);
  });

  test('is told about a peer that leaves the mode by a reload', async () => {
    await start('ns2');
    await until('the peers agree', async () => (await attempt('ns1', 'status --all')).code === 0);
    edit('ns2', configFile, setting, '');
    await run('config reload', 'ns2');
    await until('a problem', async () => (await run('status --json')).stdout.includes('peer-differs'));
    const { code, stdout } = await attempt('ns1', 'status --all');
    assert.equal(code, 4);
    assert.match(stdout, /configuration compatibility +2026-12-29/);
  });

  test('gets the standby of weight 0 only from the overwatch in the mode, whose replay needs no variable', async () => {
    const recover = fail(servers[1]);
    await untilDig('ns1', service, servers[0]);
    await world.pass(120_000);
    await untilDig('ns2', service, servers[1]);
    recover();
    await untilDig('ns1', service, servers[1]);
    await world.pass(120_000);
    await run('bundle --output node.bundle');
    const { code, stdout, stderr } = await attempt('ns1', 'replay node.bundle --json');
    assert.equal(code, 0, stderr);
    assert.deepEqual(JSON.parse(stdout).recomputed, []);
  });

  test('is warned of the standby there, and a weight ends the warning without a failover', async () => {
    assert.match((await run('status', 'ns2')).stdout, /^warning .*no standby can take over/m);
    await run(`servers set ${service} ${servers[0]}:80 --weight 100`);
    await world.pass(120_000);
    assert.doesNotMatch((await run('status', 'ns2')).stdout, /no standby/);
    await untilDig('ns2', service, servers[1]);
    fail(servers[1]);
    await untilDig('ns2', service, servers[0]);
  });
});

describe('without a compatibility mode', () => {
  const { hosts, write, init, run, attempt, untilDig, request, world, edit } = createOverwatches(...servers);
  const strictly = (line: string) => hosts.ns1.run(wordsOf(line), { env: { OPENGSLB_STRICT: 'true' } });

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
      const { code, stderr } = await strictly(line);
      assert.deepEqual([code, stderr], [0, '']);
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

  test('an incomplete result has exit code 6 on request, and always for a command that no release had', async () => {
    await run('ns1', 'invite overwatch');
    await run('ns2', `join TOKEN --address ${addresses.ns2} --no-start`);
    edit('ns1', configFile, '127.0.0.1:9090', '127.0.0.1:9095');
    for (const line of ['dnssec ds', `dnssec ds --zone ${zone} --json`, 'dnssec sync', 'traffic', 'config reload']) {
      const [strict, released] = [await strictly(line), await attempt('ns1', line)];
      assert.deepEqual([released.code, strict.code], [0, 6], `${line}: ${strict.stderr}`);
      assert.match(strict.stderr, /^note: /, line);
    }
    assert.match((await attempt('ns1', 'dnssec ds')).stderr, /no DS of .* ns2 does not respond/);
    assert.equal((await attempt('ns1', 'dnssec dnskey')).code, 6);
  });
});
