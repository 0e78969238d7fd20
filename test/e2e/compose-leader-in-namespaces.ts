/** Runs in its own network, started by `compose-leader.test.ts`. tailscaled is a stand-in; Traefik and etcd are the programs of this machine. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { Machine } from '../../src/demo/machines.ts';
import { packageFile } from '../support/packages.ts';
import { startTailscaled, tailscaleStatus } from '../support/tailscaled.ts';
import { until } from '../support/until.ts';
import { type DockerHost, makeImages, startDockerHost } from './docker-hosts.ts';
import { buildNetwork, machine } from './network-namespaces.ts';

const [folder = '', plugins = '', traefik = ''] = process.argv.slice(2);
const limitMs = 240_000;
const machines = [1, 2].map((number) => machine(`host${number}`, `192.0.2.${number}`));
const inTailnet = ({ name, address }: Machine) => ({ name, addresses: [address.replace('192.0.2', '100.64.0')], tags: ['tag:opengslb'] });
const files = ['containers', 'tailscale', 'leader'].map((name) => `docker-compose.${name}.yml`);
const usr = '/usr:/usr:ro';
const mounts = { services: { traefik: { volumes: [usr, `${traefik}:/traefik:ro`] }, etcd: { volumes: [usr] } } };

function blockOf(page: string, heading: string, language: string): string {
  const section = readFileSync(page, 'utf8').split(`### ${heading}\n`)[1] ?? '';
  return new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'ms').exec(section)![1]!;
}
const ofTailscale = parse(blockOf('docs/agents.md', 'Find overwatches in a tailnet', 'yaml'));
const ofLeader = parse(blockOf('docs/leases.md', 'A leader with Compose', 'yaml'));
const commands = blockOf('docs/leases.md', 'A leader with Compose', 'sh');

async function prepare(one: Machine, imports: string): Promise<DockerHost> {
  const own = join(folder, one.name);
  const [address] = inTailnet(one).addresses;
  mkdirSync(join(own, 'tailscale'), { recursive: true });
  for (const file of [...files, 'config/container.mjs']) cpSync(file, join(own, file));
  writeFileSync(join(own, 'mounts.yml'), stringify(mounts));
  const members = machines.map((each) => `${each.name}=http://${inTailnet(each).addresses[0]}:2380`);
  const variables = [`COMPOSE_FILE=${files.join(':')}:mounts.yml`, 'DOMAIN=example.com', `HOST=${one.name}`, `PRIVATE_ADDRESS=${address}`];
  writeFileSync(join(own, '.env'), [...variables, 'COMPOSE_PROFILES=etcd', `ETCD_MEMBERS=${members}`].join('\n'));
  const others = machines.filter((each) => each !== one).map(inTailnet);
  await startTailscaled(join(own, 'tailscale/tailscaled.sock'), tailscaleStatus(inTailnet(one), others));
  const host = await startDockerHost(one, own, { DOCKER_CONFIG: plugins });
  await host.type(`ip address add ${address}/24 dev eth0; mkdir /run/tailscale; mount --bind tailscale /run/tailscale`);
  await host.type(`docker load --input ${packageFile('.image.tar.gz')}\n${imports}`, limitMs);
  return host;
}

async function install(host: DockerHost, setup: string): Promise<void> {
  await host.type(`docker compose run --rm setup ${setup}`, limitMs);
  // The pages begin with a running host; a new one works too.
  if (host === hosts[0]) await host.type(`COMPOSE_FILE=${files[0]}:mounts.yml docker compose up --detach`, limitMs);
  for (const [file, role, added] of [
    ['config.yaml', 'overwatch', ofLeader],
    ['agent.yaml', 'agent', {}],
  ]) {
    const path = join(folder, host.name, 'etc', file);
    const settings = parse(readFileSync(path, 'utf8').replace(/(?<=bind_address: "?)[\d.]+/, '0.0.0.0'));
    writeFileSync(path, stringify({ ...settings, ...ofTailscale, ...added, [role]: { ...settings[role], ...added[role] } }));
  }
  await host.type(commands, limitMs);
}

const eventually = <T>(what: string, look: () => Promise<T>) => until(what, () => look().catch(() => undefined), { withinMs: limitMs });
const opengslb = (host: DockerHost, words: string) => host.type(`docker compose exec overwatch opengslb ${words}`);
const hosts: DockerHost[] = [];

/** The index of the only host that runs Traefik, once the DNS of `asked` leads to it alone, and it serves the container. */
function servingHost(asked: number): Promise<{ readonly index: number }> {
  const resolver = new Resolver({ timeout: 1_000, tries: 1 });
  return eventually('one host runs Traefik, and serves the container', async () => {
    const states = await Promise.all(hosts.map((host) => host.type("docker inspect --format '{{.State.Running}}' traefik")));
    assert.deepEqual(states.toSorted(), ['false', 'true']);
    const index = states.indexOf('true');
    const { address } = machines[index]!;
    resolver.setServers([machines[asked]!.address]);
    assert.deepEqual(await resolver.resolve4('app.example.com'), [address]);
    assert.equal(await hosts[0]!.type(`curl --noproxy '*' -m 5 --resolve app.example.com:80:${address} http://app.example.com/`), 'app');
    return { index };
  });
}

async function main(): Promise<void> {
  await buildNetwork('192.0.2.100', machines);
  const app = 'mkdir /www && echo app > /www/index.html; exec httpd -f -p 80 -h /www';
  const imports = await makeImages(folder, [
    { name: 'traefik:v3.7', program: 'traefik', script: 'exec /traefik/traefik "$@"', settings: ['ENTRYPOINT ["traefik"]'] },
    { name: 'quay.io/coreos/etcd:v3.6.4', program: 'start', script: 'exec "$@"' },
    { name: 'app', program: 'app', script: app, settings: ['EXPOSE 80', 'ENTRYPOINT ["app"]'], hasShell: true },
  ]);
  hosts.push(...(await Promise.all(machines.map((one) => prepare(one, imports)))));
  const [first, second] = hosts as [DockerHost, DockerHost];
  await install(first, 'init --address 192.0.2.1');
  const token = await eventually('the first host invites', () => opengslb(first, 'invite overwatch'));
  await install(second, `join ${token} --address 192.0.2.2`);
  await second.type('docker run --detach --name app --publish 100.64.0.2::80 --label traefik.enable=true app');

  const { index: leader } = await servingHost(0);
  const standby = 1 - leader;
  console.log(`${hosts[leader]!.name} runs Traefik, and reaches the container at its Tailscale address`);
  for (const host of hosts) {
    assert.doesNotMatch(await opengslb(host, 'status'), /warning/);
    assert.match(
      await host.type('docker compose logs overwatch'),
      /100\.64\.0\.1.*Tailscale hosts changed|Tailscale hosts changed.*100\.64\.0\.1/s,
    );
  }
  await hosts[standby]!.type('docker compose up --detach', limitMs);
  assert.equal(await hosts[standby]!.type("docker inspect --format '{{.State.Running}}' traefik"), 'false');

  await hosts[leader]!.type('docker compose stop overwatch', limitMs);
  assert.equal((await servingHost(standby)).index, standby);
  console.log(`${hosts[standby]!.name} has taken over`);
  await Promise.all(hosts.map((host) => host.kill()));
}

await main().catch(async (error) => {
  const state = 'docker ps --all; docker compose logs --tail 15; docker compose exec overwatch opengslb status';
  for (const host of hosts) console.log(host.name, await host.type(`(set +e; ${state}) 2>&1 || true`).catch(() => 'is down'));
  throw error;
});
process.exit(0);
