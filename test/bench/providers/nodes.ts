/** The real overwatch and the real agents of the model. The model writes the location databases, and takes the place of the agents' kernel. */

import { timingPresets } from '../../../src/cluster/gossip/swim/timing.ts';
import { configuration as schema } from '../../../src/events/settings/configuration.ts';
import { pollIntervals } from '../../../src/inputs/connections/connection-counter.ts';
import type { TcpInfo, TcpSamples } from '../../../src/native/tcp-info.ts';
import { startAgent } from '../../../src/nodes/agent/agent.ts';
import type { NodeHost } from '../../../src/nodes/node-host.ts';
import { startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { silentLogger as logger } from '../../../src/platform/logger.ts';
import { closedConnections } from '../../../src/simulation/client-connections.ts';
import { writeBlocks } from '../../../src/simulation/location-databases.ts';
import { version } from '../../../src/simulation/scenario-overwatch.ts';
import type { Machine } from '../../../src/simulation/world/machine.ts';
import type { DnsProbe } from '../../../src/simulation/world/simulated-dns-workers.ts';
import type { World } from '../../../src/simulation/world/world.ts';
import { type Network, type Population, regions } from './population.ts';

export const service = 'app.example.com';
/** The addresses of the servers, by region. Each server has an agent. */
export const servers = regions.map((_, region) => [`10.0.${region}.1`, `10.0.${region}.2`] as const);
const overwatchAddress = '10.1.0.53';
const databasePaths = { database_path: '/country.mmdb', asn_database_path: '/asn.mmdb' };
const token = 'the token of the model';
const gossip = { encryption_key: Buffer.alloc(32, 1).toString('base64'), preset: 'wan' };

interface Connection {
  readonly network: Network;
  readonly rttMs: number;
}

export interface Nodes {
  readonly dns: DnsProbe;
  /** The agent of the server gets one sample at its next poll. */
  connect(server: string, connection: Connection): void;
}

/** `learning`: settings of `overwatch.latency_learning`. */
export async function startNodes(world: World, population: Population, learning: object): Promise<Nodes> {
  lengthenIntervals();
  const machine = world.addMachine({ name: 'ns1', addresses: [overwatchAddress] });
  writeBlocks(machine, databasePaths, [...population.blocks], { builtAt: world.now() / 1_000 });
  for (const address of servers.flat()) world.servers.add({ address, port: 80 });
  const options = { configuration: overwatchSettings(learning), path: undefined, version, logger };
  await startOn(world, machine, (host) => startOverwatch(options, { ...host, addInvariant() {} }));
  const pending = new Map(servers.flat().map((address): [string, Connection[]] => [address, []]));
  for (const [region, { name }] of regions.entries()) {
    for (const address of servers[region]!) await startAgentAt(world, name, address, pending.get(address)!);
  }
  await world.pass(120_000);
  return { dns: machine.dns()!, connect: (server, connection) => void pending.get(server)!.push(connection) };
}

/** Agents have no settings for these intervals. They do not affect latencies, but would take most of the CPU time. */
function lengthenIntervals(): void {
  Object.assign(timingPresets.wan, { probeIntervalMs: 120_000, gossipIntervalMs: 30_000, pushPullIntervalMs: 1_800_000 });
  Object.assign(pollIntervals, { drainingMs: 60_000, otherMs: 60_000 });
}

function startOn(world: World, machine: Machine, start: (host: NodeHost) => Promise<unknown>): Promise<unknown> {
  return world.finish(new Promise((resolve, reject) => machine.start((io) => io.nodeHost().then(start).then(resolve, reject))));
}

function overwatchSettings(learning: object) {
  return schema.parse({
    overwatch: {
      identity: { node_id: 'ns1' },
      agent_tokens: { [service]: token },
      gossip,
      validation: { check_interval: '5m' },
      geolocation: { ...databasePaths, ecs_enabled: true, default_region: regions[0].name },
      latency_learning: learning,
    },
    dns: { listen_address: `${overwatchAddress}:53` },
    regions: regions.map((region, index) => ({ ...region, servers: servers[index]!.map((address) => ({ service, address, port: 80 })) })),
    domains: [{ name: service, regions: regions.map(({ name }) => name), routing_algorithm: 'learned_latency', ttl: 60 }],
  });
}

function startAgentAt(world: World, region: string, address: string, pending: Connection[]): Promise<unknown> {
  const name = `${region}-${address.at(-1)}`;
  const configuration = schema.parse({
    mode: 'agent',
    agent: {
      identity: { agent_id: name, region, service_token: token },
      backends: [{ service, address, port: 80, health_check: { type: 'tcp', interval: '5m' } }],
      gossip: { ...gossip, overwatch_nodes: [`${overwatchAddress}:7946`] },
      heartbeat: { interval: '1m' },
      latency_learning: { enabled: true },
    },
  });
  const tcpInfo = async (): Promise<TcpInfo> => ({
    kind: 'linux',
    poll: async () => ({ status: { state: 'ok' }, samples: samplesOf(pending.splice(0)), connections: 0 }),
    close: async () => {},
  });
  const options = { configuration, path: '/etc/opengslb/agent.yaml', version, logger, environment: {} };
  const machine = world.addMachine({ name, addresses: [address] });
  return startOn(world, machine, (host) => startAgent(options, { ...host, probes: { ...host.probes, tcpInfo } }));
}

function samplesOf(connections: readonly Connection[]): TcpSamples {
  const wordsOf = ({ bits, number }: Network): number[] =>
    bits === 32 ? [0, 0, 0xffff, number * 256 + 1] : [Math.floor(number / 2 ** 16), (number % 2 ** 16) * 2 ** 16, 0, 1];
  const [words, rttsMs] = [connections.flatMap(({ network }) => wordsOf(network)), connections.map(({ rttMs }) => rttMs)];
  return closedConnections(80, words, rttsMs);
}
