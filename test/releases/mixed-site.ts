/** An installation that the newest release has set up with `init` and `join`. Command lines of both releases run in this process, which is faster. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { mock } from 'node:test';
import { pathToFileURL } from 'node:url';
import { parseDocument } from 'yaml';
import { mmdbFile } from '../../src/demo/mmdb-file.ts';
import { createIssuer, createSigningKey, signToken } from '../support/token-issuer.ts';
import { app, database, type NodeName } from './configurations.ts';
import { setupFlags, start } from './fleet-data.ts';
import { answers } from './operations.ts';
import { checkout, moduleOf, type Program } from './programs.ts';
import { dayMs, type Site } from './site.ts';

export const [upgraded, peer] = ['overwatch-3', 'overwatch-4'] as const;
/** The values of `$NAME` in command lines. */
export const variables: Record<string, string> = {};

/** The working directory must be the folder of the site. */
export async function attempt(program: Program, line: string, node: NodeName = upgraded) {
  const load = (name: string) => import(pathToFileURL(moduleOf(program, name)).href);
  const [{ runCommandLine }, { machineIo }] = [await load('cli/command-line'), await load('cli/machine-io')];
  const result = { code: 0, stdout: '', stderr: '' };
  const [stdout, stderr] = (['stdout', 'stderr'] as const).map((name) => new PassThrough().on('data', (bytes) => (result[name] += bytes)));
  const env = { XDG_CONFIG_HOME: join(process.cwd(), 'client'), OPENGSLB_CONTEXT: node, OPENGSLB_TIMEOUT: '60s' };
  const io = { ...machineIo, env, invocation: {}, stdout, stderr, exit() {}, setExitCode: (code: number) => (result.code = code) };
  const expanded = line.replace(/\$([A-Z_]+)/g, (_, name) => variables[name] ?? assert.fail(`${name} has no value`));
  await runCommandLine(expanded.trim().split(' '), io);
  await new Promise(setImmediate);
  return { ...result, text: `exit ${result.code}\n${result.stdout}${result.stderr}` };
}

export async function run(program: Program, line: string): Promise<string> {
  const { code, stdout, text } = await attempt(program, line);
  assert.equal(code, 0, `opengslb ${line}: ${text}`);
  return stdout.trim();
}

/** `settings`: values by their paths, such as `dns.workers`. */
function edit(site: Site, node: NodeName, settings: object): void {
  const file = parseDocument(readFileSync(join(site.folder, `${node}.yaml`), 'utf8'));
  for (const [path, value] of Object.entries(settings)) file.setIn(path.split('.'), value);
  site.write(`${node}.yaml`, String(file));
}

export async function upgrade(site: Site, node: NodeName): Promise<void> {
  await site.stop(node);
  await start(site, checkout, node);
}

/** The agent serves 127.0.1.101. */
export async function joinAgent(site: Site, program: Program, agent: NodeName): Promise<void> {
  const invitation = await run(program, `invite agent --service ${app}:$WEB --region east`);
  await run(program, `join ${invitation} ${setupFlags(site, 'agent-4').replaceAll('agent-4', agent)}`);
  await startAgent(site, program, agent);
  variables.AGENT = agent;
}

export async function startAgent(site: Site, program: Program, agent: NodeName): Promise<void> {
  await site.start(program, agent, async () => (await attempt(program, `agent status --config ${agent}.yaml`)).code === 0);
  await answers(site, [upgraded, peer], app, 1, 2, 101);
}

/** The server also accepts the messages of webhooks. */
async function startIssuer(site: Site): Promise<void> {
  const [url, key] = [site.url(upgraded, 'web'), createSigningKey('one')];
  const server = createServer(createIssuer(url, key).respond).on('connection', (socket) => socket.unref());
  await once(server.listen(site.port(upgraded, 'web'), '127.0.0.1').unref(), 'listening');
  const iat = Math.floor(Date.now() / 1_000);
  const claims = { iss: url, aud: 'gslb', sub: 'tester', groups: ['sre'], iat, exp: iat + 3_600 };
  Object.assign(variables, { ISSUER: url, HOOK: `${url}/hook`, JWT: signToken(key, claims) });
}

function regionOf({ webPort: port }: Site, name: string, hosts: Readonly<Record<string, number>>): object {
  const servers = Object.entries(hosts).map(([service, host]) => ({ service, address: `127.0.1.${host}`, port }));
  return { name, servers, health_check: { type: 'http', path: '/', interval: '2s', timeout: '2s', success_threshold: 1 } };
}

function writeAppliedFiles(site: Site): void {
  const failover = { name: database, regions: ['east', 'west'], routing_algorithm: 'failover', failback: 'manual' };
  const files = {
    names: {
      regions: [regionOf(site, 'east', { [app]: 1, [database]: 11 }), regionOf(site, 'west', { [app]: 2, [database]: 12 })],
      domains: [{ name: app, regions: ['east', 'west'], answers: 'all' }, failover],
    },
    more: { dns: { zones: [{ name: 'shop.test', records: [{ name: 'applied', type: 'TXT', text: 'applied' }] }] } },
  };
  for (const [name, content] of Object.entries(files)) site.write(`${name}.yaml`, JSON.stringify(content));
}

/** The next start of each node is a day later, so the node then records a checkpoint. */
export async function installYesterday(site: Site, old: Program): Promise<void> {
  await startIssuer(site);
  const { now } = Date;
  site.setClock(now() - dayMs);
  const clock = mock.method(Date, 'now', () => now() - dayMs);
  await install(site, old).finally(() => clock.mock.restore());
  site.setClock(now());
  await Promise.all(([peer, 'monitor', 'agent-4'] as const).map((node) => site.stop(node, 'SIGKILL')));
}

export async function restartOldNodes(site: Site, old: Program): Promise<void> {
  await Promise.all([start(site, old, peer), site.start(old, 'monitor')]);
  await startAgent(site, old, 'agent-4');
}

async function install(site: Site, old: Program): Promise<void> {
  Object.assign(variables, {
    WEB: String(site.webPort),
    PEER_DNS: `127.0.0.1:${site.port(peer, 'dns')}`,
    FIRST_HOST: setupFlags(site, 'overwatch-1'),
    SECOND_HOST: setupFlags(site, 'overwatch-2'),
    LOG_READER: `${setupFlags(site, 'agent-4').replaceAll('agent-4', 'reader').replace('127.0.1.101', '127.0.1.1')} --access-log access.log`,
  });
  site.write('access.log', '');
  const countries = join(site.folder, 'countries.mmdb');
  writeFileSync(countries, mmdbFile({ '127.8.0.0/16': { country: { iso_code: 'SE' } } }, { builtAt: Math.floor(Date.now() / 1_000) }));
  const settings = {
    'overwatch.geolocation.database_path': countries,
    'dns.default_ttl': 1,
    'dns.workers': 1,
    'overwatch.dnssec.dnskey_ttl': '1s',
    'overwatch.dnssec.parents': [{ zone: 'test', servers: [`127.0.0.1:${site.port(peer, 'closed')}`] }],
    regions: [regionOf(site, 'filed', { 'filed.shop.test': 21 })],
    domains: [{ name: 'filed.shop.test', regions: ['filed'] }],
  };
  await run(old, `init --zone shop.test ${setupFlags(site, upgraded)}`);
  edit(site, upgraded, settings);
  site.configure('monitor');
  edit(site, 'monitor', { webhooks: [{ name: 'chat', url: variables.HOOK }] });
  await Promise.all([start(site, old, upgraded), site.start(old, 'monitor')]);
  await run(old, `join ${await run(old, 'invite overwatch')} ${setupFlags(site, peer)}`);
  edit(site, peer, settings);
  await start(site, old, peer);
  writeAppliedFiles(site);
  await run(old, 'apply names.yaml --wait');
  await joinAgent(site, old, 'agent-4');
  await run(old, `failover ${database} --to east --reason start --wait`);
}
