/** What a soak runs against: two overwatches with checked servers in two regions, an agent, a webhook and metrics. */
import { createServer } from 'node:http';
import { parse, stringify } from 'yaml';
import { addresses, createInstallation, service, zone } from '../../simulation/installation.ts';

export const overwatches = ['ns1', 'ns2'] as const;
export const names = Array.from({ length: 4 }, (_, index) => `n${index}.${zone}`);
export const regions = ['east', 'west'];
/** Of each region, for the name with this index. */
export const addressesOf = (region: number, name: number): readonly string[] => [1, 2].map((last) => `10.${region + 1}.${name}.${last}`);
/** Each round has another one. */
export const newAddress = (network: number, round: number): string => `10.${network}.${(round >> 7) & 255}.${(round & 127) + 1}`;
/** The name that `configure` adds. */
const passingName = (round: number): string => `round-${round}.${zone}`;

const algorithms = ['round-robin', 'weighted', 'failover'];
const check = { type: 'http', path: '/', interval: '5s', timeout: '2s', failure_threshold: 2, success_threshold: 1 };
const configFile = '/etc/opengslb/config.yaml';
const agentFile = '/etc/opengslb/agent.yaml';

/** They differ from those of each other round: in a TTL, and in a name with its servers that no other round has. */
function namesOf(round: number): object {
  const serversIn = (region: number) => [
    ...names.flatMap((name, index) => addressesOf(region, index).map((address) => ({ service: name, address, port: 80 }))),
    { service: passingName(round), address: newAddress(region + 4, round), port: 80 },
  ];
  return {
    regions: regions.map((name, region) => ({ name, health_check: check, servers: serversIn(region) })),
    domains: [...names, passingName(round)].map((name, index) => ({
      name,
      regions,
      routing_algorithm: algorithms[index % algorithms.length],
      ttl: index === round % names.length ? 20 : 30,
    })),
  };
}

/** For `opengslb apply`: the name of the agent. */
export const appliedFile = (round: number): string =>
  stringify({ regions: [{ name: 'eu', health_check: check }], domains: [{ name: service, regions: ['eu'], ttl: 10 + (round % 50) }] });

export type SoakedInstallation = Awaited<ReturnType<typeof install>>;

export async function install(seed: number) {
  const installation = createInstallation(seed);
  const { world, hosts, run, write } = installation;
  let notifications = 0;
  hosts.client.start(async (io) => {
    const webhook = createServer((request, response) => {
      notifications += 1;
      request.resume().on('end', () => response.end());
    });
    io.network.adopt(webhook, 'webhook').listen({ host: addresses.client, port: 80 });
    await new Promise(() => {});
  });
  const checked = regions.flatMap((_, region) => names.flatMap((_, name) => addressesOf(region, name)));
  for (const address of checked) world.servers.add({ address, port: 80 });

  const networks = '--server-network 192.0.2.0/24 --server-network 10.0.0.0/8 --api-network 203.0.113.0/24';
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} ${networks}`);
  write('ns1', 'gslb.yaml', appliedFile(0));
  await run('ns1', 'apply gslb.yaml');
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await run('ns1', `invite agent --service ${service}:80`);
  await run('web1', `join TOKEN --address ${addresses.web1} --region eu`);

  function configure(round: number): void {
    for (const host of overwatches) {
      const settings = parse(hosts[host].disk.files.readFileSync(configFile, 'utf8'));
      const log = { ...settings.log, retention: '1m', changes_retention: '2m' };
      const webhooks = [{ name: 'soak', url: `http://${addresses.client}/notifications`, problems: true }];
      settings.overwatch.notifications = { group_wait: '2s', peer_wait: '2s', resolve_wait: '5s' };
      write(host, configFile, stringify({ ...settings, ...namesOf(round), log, webhooks }, { aliasDuplicateObjects: false }));
    }
  }

  /** Replaces the second backend. */
  function configureAgent(port: number): void {
    const settings = parse(hosts.web1.disk.files.readFileSync(agentFile, 'utf8'));
    const [first] = settings.agent.backends;
    settings.agent.backends = [first, { ...structuredClone(first), port }];
    write('web1', agentFile, stringify(settings));
  }

  configure(0);
  for (const host of overwatches) await installation.systemctl(host, 'systemctl restart opengslb-overwatch');
  await world.pass(20_000);
  return { ...installation, configure, configureAgent, notifications: () => notifications };
}
