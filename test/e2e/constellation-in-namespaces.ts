/**
 * Runs in its own network (see `network-namespaces.ts`), started by `constellation.test.ts`: follows docs/constellation.md on three hosts with a
 * Docker Engine each. The files and commands are those of the page and of the repository; only the images of others, Cloudflare and the
 * certificate authority are not the real ones.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import type { Machine } from '../../src/demo/machines.ts';
import { editToken, startCloudflareApi } from '../support/cloudflare-api.ts';
import { packageFile } from '../support/packages.ts';
import { until } from '../support/until.ts';
import { servesNamesOfHosts, showsOnlyOwnPorts, startUnserved, within } from './constellation-exposure.ts';
import { followDns, startPebble } from './constellation-outside.ts';
import { type DockerHost, makeImages, startDockerHost } from './docker-hosts.ts';
import { buildNetwork, machine } from './network-namespaces.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../../', import.meta.url));
/** `plugins`: configuration of the Docker client with the plugin Compose. `traefik`: folder of the program. */
const [folder = '', plugins = '', traefik = ''] = process.argv.slice(2);
const limitMs = 90_000;

const page = readFileSync(join(root, 'docs/constellation.md'), 'utf8');
const blocksOf = (language: string) => [...page.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'gms'))].map(([, text]) => text!);
const commands = new Set(blocksOf('sh').flatMap((text) => text.trim().split('\n')));

/** Returns a command of the page, so that each is run as written. The test fails if one is left over. */
function command(start: string): string {
  const line = [...commands].find((each) => each.startsWith(start));
  assert(line !== undefined, `docs/constellation.md has no command \`${start}\``);
  used.add(line);
  return line;
}
const used = new Set<string>();

const startedAt = Date.now();
const report = (text: string) => console.log(`${((Date.now() - startedAt) / 1000).toFixed(1)} s: ${text}`);

interface Host extends DockerHost {
  readonly address: string;
}

/** The programs of the other images are those of this machine. */
const usr = '/usr:/usr:ro';
const authority = join(folder, 'pebble.crt');
const ofTraefik = {
  volumes: [usr, `${traefik}:/traefik:ro`, `${authority}:/pebble.crt:ro`],
  environment: { LEGO_CA_CERTIFICATES: '/pebble.crt' },
};
const mounts = { services: { traefik: ofTraefik, etcd: { volumes: [usr] } } };
const images = () =>
  makeImages(folder, [
    { name: 'traefik:v3.7', program: 'traefik', script: 'exec /traefik/traefik "$@"', settings: ['ENTRYPOINT ["traefik"]'] },
    { name: 'quay.io/coreos/etcd:v3.6.4', program: 'start', script: 'exec "$@"' },
    {
      name: 'traefik/whoami',
      program: 'whoami',
      script: 'mkdir /www && hostname > /www/index.html; trap exit TERM; httpd -f -p 80 -h /www & wait',
      settings: ['EXPOSE 80', 'ENTRYPOINT ["whoami"]'],
      hasShell: true,
    },
  ]);

const machines = [1, 2, 3].map((number) => machine(`host${number}`, `192.0.2.${number}`));
const [common = '', ofHttps = '', ofCloudflare = ''] = blocksOf('ini');
const commonOf = ({ name }: Pick<Host, 'name'>) => common.replace('HOST=host1', `HOST=${name}`);
const fileOf = ({ name }: Pick<Host, 'name'>, path: string) => join(folder, name, path);

async function boot(one: Machine): Promise<Host> {
  await run('nsenter', [`--net=/run/netns/${one.name}`, 'ip', 'link', 'set', 'eth0', 'up']);
  const environment = { DOCKER_CONFIG: plugins, COMPOSE_FILE: 'docker-compose.containers.yml:mounts.yml' };
  return { ...(await startDockerHost(one, fileOf(one, '.'), environment)), address: one.address };
}

async function cutPower(host: Host): Promise<void> {
  await run('nsenter', [`--net=/run/netns/${host.name}`, 'ip', 'link', 'set', 'eth0', 'down']);
  await host.kill();
}

/** Three hosts, each with its copy of the repository. */
async function prepareHosts(): Promise<Host[]> {
  const imports = await images();
  assert.match(common, /^COMPOSE_FILE=docker-compose.containers.yml$/m);
  return Promise.all(
    machines.map(async (one, index) => {
      await run(one.within[0]!, [...one.within.slice(1), 'ip', 'address', 'add', `100.64.0.${index + 1}/24`, 'dev', 'eth0']);
      mkdirSync(fileOf(one, '.'));
      cpSync(join(root, 'docker-compose.containers.yml'), fileOf(one, 'docker-compose.containers.yml'));
      writeFileSync(fileOf(one, '.env'), commonOf(one));
      writeFileSync(fileOf(one, 'mounts.yml'), stringify(mounts));
      const host = await boot(one);
      await host.type(`docker load --input ${packageFile('.image.tar.gz')}\n${imports}`, limitMs);
      return host;
    }),
  );
}

/** Cloudflare's API at the address of this client, which the hosts reach. */
async function cloudflare() {
  const api = await startCloudflareApi({ after: () => {} }, { zones: ['example.com'] });
  const { port, pathname } = new URL(api.url);
  const relay = createServer((incoming) => {
    const outgoing = connect(Number(port), '127.0.0.1');
    incoming.on('error', () => outgoing.destroy());
    outgoing.on('error', () => incoming.destroy());
    incoming.pipe(outgoing).pipe(incoming);
  });
  relay.listen(443, '192.0.2.100');
  return { api, url: `http://192.0.2.100:443${pathname}` };
}

const roots = join(folder, 'roots.pem');
const client = async (line: string) =>
  (await run('sh', ['-ec', line], { timeout: 10_000, env: { ...process.env, CURL_CA_BUNDLE: roots } })).stdout.trim();
const at = ({ address }: Host, line: string) => line.replaceAll('192.0.2.2', address);
const sorted = (text: string) => text.split('\n').sort().join(' ');

/** Waits until DNS of each host answers with exactly these hosts, and until their Traefik returns the page of a container. */
async function reaches(hosts: readonly Host[], answered = hosts, curl = 'curl --fail --location'): Promise<void> {
  const wanted = answered.map(({ address }) => address).join(' ');
  for (const host of hosts) {
    const line = at(host, command('dig @'));
    await until(`${line} returns ${wanted}`, async () => sorted(await client(line).catch(String)) === wanted, within);
  }
  for (const host of answered) {
    const line = at(host, command(curl));
    const page = await until(`${line} succeeds`, () => client(line).catch(() => undefined), within);
    assert.match(page, /^[0-9a-f]{12}$/);
  }
}

const overwatch = (words: string) => command(`docker compose exec overwatch opengslb ${words}`);
const dockerRun = ({ name }: Host) => command('docker run').replace('100.64.0.1', `100.64.0.${name.at(-1)}`);
const up = (host: Host) => host.type(command('docker compose up'), limitMs);

async function install([first, ...others]: readonly Host[]): Promise<void> {
  await first!.type(command('docker compose run --rm setup init'));
  await up(first!);
  await until('the first host serves', () => client(`dig @${first!.address} example.com SOA +tries=1`).catch(() => undefined), within);
  const tokens = await until('the first host invites', () => first!.type(overwatch('invite')).catch(() => undefined), within);
  await Promise.all(
    others.map(async (host, index) => {
      const line = command('docker compose run --rm setup join').replaceAll(/\.2\b(?!\.)/g, `.${index + 2}`);
      await host.type(line.replace('TOKEN', tokens.split('\n')[index]!));
      await up(host);
    }),
  );
}

/** The commands that show the state, and a record that one command adds on all hosts. */
async function inspect([first, second, third]: readonly Host[]): Promise<void> {
  assert.match(await first!.type(overwatch('status')), /3 agents, all healthy/);
  assert.equal((await second!.type(overwatch('agents list'))).match(/^host\d +healthy/gm)?.length, 3);
  assert.match(await first!.type(command('docker compose exec agent opengslb agent status')), /accepted by 3 of 3 overwatches/);
  assert.match(await first!.type(overwatch('explain')), /^app\.example\.com: host\d \(192\.0\.2\.\d\) /m);
  assert.match(await first!.type(overwatch('publishers')), /^traefik +active/m);
  const token = await first!.type(command('docker compose exec overwatch cat'));
  assert.match(
    await first!.type(`curl -fk -H 'Authorization: Bearer ${token}' https://${first!.address}:8080/api/v1/state`),
    /app\.example/,
  );
  await second!.type(overwatch('records set'));
  assert.equal(await client(`dig @${third!.address} example.com MX +short`), '10 mail.example.net.');
  await third!.type(`${overwatch('status')} --all`);
}

const services = (version: number) => {
  const shop = { image: 'traefik/whoami:latest', ports: [{ container: 80, address: 'private' }], environment: { VERSION: version } };
  const labels = { 'traefik.enable': true, 'traefik.http.routers.shop.rule': 'Host(`shop.example.com`)' };
  return `export default ${JSON.stringify({ name: 'shop', services: { shop: { ...shop, labels } } })};`;
};

/** Fails unless a client that follows DNS gets a page of the application for each request during `work`, and for 3 s after it. */
async function withoutFailures(what: string, name: string, work: () => Promise<unknown>): Promise<void> {
  const stop = followDns(name, machines, readFileSync(roots));
  await work();
  const outcomes = await stop();
  const wrong = outcomes.filter(({ text }) => !/^[0-9a-f]{12}$/.test(text));
  assert.deepEqual(wrong, [], `${what}: ${wrong.length} of ${outcomes.length} requests`);
  assert(outcomes.length >= 10, `${what}: only ${outcomes.length} requests`);
  report(`${what}: 0 of ${outcomes.length} requests failed`);
}

async function writeAtCloudflare(hosts: readonly Host[]): Promise<void> {
  const { api, url } = await cloudflare();
  const recordsAre = (answered: readonly Host[]) => {
    const wanted = answered.map(({ address }) => `*.example.com A ${address}`).join();
    const records = () => api.recordsOf('example.com').filter((record) => record.startsWith('*.example.com A '));
    return until(`Cloudflare has ${wanted}`, () => records().join() === wanted, within);
  };
  const publishers = blocksOf('yaml')[0]!.replace(/^( +)token: .*$/m, `$&\n$1api_url: ${url}`);
  await Promise.all(
    hosts.map(async (host, index) => {
      const own = ofCloudflare.replaceAll(/(?<=host|\.)1$/gm, `${index + 1}`).replace(/(?<=^CLOUDFLARE_TOKEN=).*/m, editToken);
      // Without ACME_EMAIL: no nameserver answers with the records of this Cloudflare.
      writeFileSync(fileOf(host, '.env'), commonOf(host) + own);
      const file = fileOf(host, 'etc/config.yaml');
      writeFileSync(file, readFileSync(file, 'utf8').replace(/^publishers:\n(?: .*\n)+/m, publishers));
      await up(host);
    }),
  );
  await recordsAre(hosts);
  report('Cloudflare has the records');
  await until('Cloudflare has the name of a host', () => api.recordsOf('example.com').includes('*.host2.example.com A 192.0.2.2'), within);
  const named = async () => /dns-writer: (host\d)/.exec(await hosts[0]!.type(`${overwatch('status')} || true`))?.[1];
  const writer = await until('status names the writer', named, within);
  await cutPower(hosts.find(({ name }) => name === writer)!);
  await recordsAre(hosts.filter(({ name }) => name !== writer));
  report(`${writer} wrote the records at Cloudflare, and another host took over`);
}

const hosts: Host[] = [];

async function main(): Promise<void> {
  await buildNetwork('192.0.2.100', machines);
  const pebble = await startPebble(folder, '192.0.2.100', machines[0]!.address);
  writeFileSync(roots, pebble.root);
  hosts.push(...(await prepareHosts()));
  const [first, second, third] = hosts as [Host, Host, Host];
  report('the hosts have their images');
  await install(hosts);
  report('the hosts have joined');
  await first.type(dockerRun(first));
  await reaches(hosts, hosts, 'curl --fail --resolve');
  report('one container is reachable through each host');
  await inspect(hosts);
  report('the commands show three hosts');

  const option = `TRAEFIK_OPTIONS=--certificatesResolvers.letsencrypt.acme.caServer=${pebble.url}\n`;
  for (const host of hosts) appendFileSync(fileOf(host, '.env'), ofHttps + option);
  await Promise.all(hosts.map(up));
  report('Traefik has restarted with HTTPS');
  writeFileSync(fileOf(first, 'etc/services.mjs'), services(1));
  const deploy = () => first.type(command('docker compose exec agent opengslb deploy'));
  const payroll = dockerRun(third).replace('--name app', '--name payroll --hostname payroll');
  await Promise.all([second.type(dockerRun(second)), third.type(`${payroll}\n${dockerRun(third)}`), deploy()]);
  const isReported = await startUnserved(first, dockerRun(first));
  for (const { address } of hosts)
    await until(`${address} has a certificate`, () => pebble.serialAt(address).catch(() => undefined), within);
  await reaches(hosts);
  report('each host redirects to HTTPS, with a verified certificate');
  // This precedes the firewall rules below, which fail the checks of the other hosts for the only container of that name.
  writeFileSync(fileOf(first, 'etc/services.mjs'), services(2));
  await withoutFailures('deploy', 'shop.example.com', deploy);
  await showsOnlyOwnPorts(
    hosts,
    dockerRun(first),
    [command('iptables --insert DOCKER-USER --in'), command('iptables --insert DOCKER-USER --s')],
    client,
  );
  report('only the ports of Traefik and opengslb answer, and a container that opens another is reported');
  await servesNamesOfHosts(hosts, client);
  report('the name of each host leads to it, with a verified certificate');
  await isReported();
  report('status fails for a name without a route, and for one without a certificate');

  await withoutFailures('docker stop and cordon', 'app.example.com', async () => {
    await first.type('docker stop app');
    await first.type(overwatch('drain'));
    await reaches(hosts, [first, third]);
    await third.type(overwatch('undrain'));
    await reaches(hosts);
  });

  await cutPower(third);
  await reaches([first, second]);
  const before = await pebble.serialAt(second.address);
  // Traefik renews at its start and once a day.
  await second.type('docker compose restart traefik');
  await until('the certificate is renewed', async () => (await pebble.serialAt(second.address).catch(() => before)) !== before, within);
  await reaches([first, second]);
  report('host2 has renewed its certificate while host3 is down');

  await withoutFailures('boot', 'app.example.com', async () => {
    hosts[2] = await boot(machines[2]!);
    await reaches(hosts);
  });
  await writeAtCloudflare(hosts);
  await Promise.all(hosts.map((host) => host.kill()));

  command('git clone');
  assert.deepEqual(
    [...commands].filter((line) => !used.has(line)),
    [],
    'commands of the page that were not run',
  );
}

await main().catch(async (error) => {
  const state = 'docker ps --all; docker compose logs --tail 12; docker compose exec agent opengslb agent status';
  for (const host of hosts) console.log(host.name, await host.type(`(set +e; ${state}) 2>&1 || true`).catch(() => 'is down'));
  throw error;
});
process.exit(0);
