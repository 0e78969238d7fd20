/** What real resolvers share between clients of different regions: the table in docs/reference/routing.md. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { stringify } from 'yaml';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { endOf } from '../support/unbound.ts';
import { until } from '../support/until.ts';

const clients = { eu: '127.1.0.1', us: '127.2.0.1' };
const [inEu, inUs] = ['127.0.0.11', '127.0.0.12'];
const serversOf = (address: string, ...names: string[]) => names.map((name) => ({ service: `${name}.example.com`, address }));
const byRegion = { regions: ['eu', 'us'], routing_algorithm: 'geolocation' };

const settings = (folder: string) => ({
  overwatch: {
    data_dir: join(folder, 'data'),
    validation: { enabled: false },
    geolocation: { default_region: 'us', custom_mappings: [{ cidr: '127.1.0.0/16', region: 'eu' }] },
  },
  dns: {
    listen_address: '127.0.0.1:0',
    zones: [{ name: 'example.com', records: [{ name: 'www', type: 'CNAME', target: 'app.example.com' }] }],
  },
  regions: [
    { name: 'eu', allowed_regions: ['eu'], servers: serversOf(inEu, 'app', '*.shop') },
    { name: 'us', servers: [...serversOf(inUs, 'app', '*.shop', 'us'), ...serversOf('::1', 'app')] },
  ],
  domains: [
    { name: 'app.example.com', ...byRegion },
    { name: '*.shop.example.com', ...byRegion },
    { name: 'us.example.com', regions: ['us'] },
  ],
});

/** Their arguments. */
const resolvers = {
  unbound(folder: string, port: number, nameserver: number) {
    const server = [
      `interface: 127.0.0.1@${port}`,
      'do-not-query-localhost: no',
      'chroot: ""',
      'username: ""',
      'pidfile: ""',
      'use-syslog: no',
    ];
    const subnets = ['module-config: "subnetcache iterator"', 'send-client-subnet: 127.0.0.1'];
    const stub = ['stub-zone:', 'name: example.com', `stub-addr: 127.0.0.1@${nameserver}`];
    writeFileSync(join(folder, 'unbound.conf'), ['server:', ...server, ...subnets, ...stub, ''].join('\n'));
    return ['-d', '-c', join(folder, 'unbound.conf')];
  },
  pdns_recursor: (folder: string, port: number, nameserver: number) => [
    ...[`--config-dir=${folder}`, `--socket-dir=${folder}`, `--local-address=127.0.0.1:${port}`, '--threads=1', '--disable-syslog'],
    ...[`--forward-zones=example.com=127.0.0.1:${nameserver}`, '--dont-query=', '--dnssec=off', '--security-poll-suffix='],
    ...['--edns-subnet-allow-list=0.0.0.0/0', '--ecs-add-for=0.0.0.0/0', '--use-incoming-edns-subnet=yes'],
  ],
};

/** Resolvers query the root servers by themselves. */
const connected = Object.keys(networkInterfaces()).some((name) => name !== 'lo') && 'needs a network with loopback alone';

for (const [program, debianPackage, sharesDenials] of [
  ['unbound', 'unbound', false],
  ['pdns_recursor', 'pdns-recursor', true],
] as const) {
  it(`${program} gives restricted clients no address from outside`, { skip: connected || missing(program, debianPackage) }, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'opengslb-scopes-'));
    const path = join(folder, 'config.yaml');
    writeFileSync(path, stringify(settings(folder)), { mode: 0o600 });
    const { configuration } = readConfiguration(machine, { path, environment: {} });
    const overwatch = await startOverwatch({ path, configuration, version: '1.2.3', logger: pino({ level: 'silent' }) }, machineNodeHost);
    const port = await freePort();
    const resolver = spawn(program, resolvers[program](folder, port, overwatch.dnsPort), {
      env: { PATH: pathWithServers },
      stdio: 'ignore',
    });
    t.after(async () => {
      await endOf(resolver);
      await overwatch.stop('the test is over');
      rmSync(folder, { recursive: true });
    });
    /** The address, or else the rcode. */
    const ask = async (client: keyof typeof clients, name: string, ...others: string[]) => {
      const to = ['-b', clients[client], '@127.0.0.1', '-p', `${port}`];
      const { stdout } = await promisify(execFile)('dig', [...to, `${name}.example.com`, ...others]);
      return (/^[^;].*\sIN\s+(?:A|AAAA)\s+(\S+)/m.exec(stdout) ?? /status: (\w+)/.exec(stdout))?.[1];
    };
    await until('the resolver answers', async () => (await ask('us', 'none').catch(String)) === 'NXDOMAIN');
    const inTurn = async (name: string, type = 'A') => [
      await ask('us', name, type),
      await ask('eu', name, type),
      await ask('us', name, type),
    ];

    for (const name of ['www', 'app', 'a.shop']) assert.deepEqual(await inTurn(name), [inUs, inEu, inUs], name);
    assert.deepEqual(await inTurn('app', 'AAAA'), ['::1', 'NOERROR', sharesDenials ? 'NOERROR' : '::1']);
    assert.deepEqual(await inTurn('us'), [inUs, 'SERVFAIL', sharesDenials ? 'SERVFAIL' : inUs]);
    await ask('us', 'b.shop', '+subnet=64.0.0.0/2');
    assert.equal(await ask('eu', 'b.shop'), inEu);
  });
}
