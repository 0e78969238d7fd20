/** Connects the judge to the simulated world: the truth of machines, network and servers, and the receiver of webhooks. */

import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { cutsReceiver } from './judge/messages/episodes.ts';
import type { Truth } from './judge/truth.ts';
import { mayLackDatabases } from './location-databases.ts';
import { ports } from './node-configurations.ts';
import type { ScenarioNode } from './node-process.ts';
import { clientsParty, type Parties, parentServers, receiverParty } from './parties.ts';
import { commandResult } from './people/people.ts';
import { hostOfNode, isFault } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { clustersWithAllNames } from './scenario-servers.ts';
import type { Stage } from './stage.ts';
import { stalledAgoMs } from './stalls.ts';
import type { SimulatedProcess } from './world/process.ts';
import type { World } from './world/world.ts';

export function truthOf(stage: Stage): Truth {
  const { world, scenario, overwatches, agents, clusters, zone, configuration, arePeers, periods } = stage;
  const { network, servers } = world;
  const nodes = new Map([...overwatches, ...agents, ...clusters].map((node) => [node.name, node]));
  const nodeOf = (name: string): ScenarioNode => nodes.get(name) as ScenarioNode;
  const isAgent = (name: string): boolean => !overwatches.some((overwatch) => overwatch.name === name);
  const hosts = new Map([...agents, ...overwatches].flatMap(({ machine }) => machine.addresses.map((address) => [address, machine])));
  function reaches(node: string, overwatch: string, address = overwatch): boolean {
    if (node === overwatch || !nodeOf(node).hasProcess() || !nodeOf(overwatch).hasProcess()) return false;
    return isAgent(node) ? network.isOpen(node, address, 'gossip') : arePeers && network.isOpen(node, address, 'peers');
  }
  const reachesSpare = (node: string, overwatch: string): boolean =>
    hostOfNode(scenario, overwatch)?.spare?.some((address) => reaches(node, overwatch, address)) === true;
  return {
    now: world.now,
    configuration,
    installation: scenario.installation,
    overwatches: overwatches.map(({ name }) => name),
    hosts: overwatches.flatMap(({ name }) => {
      const host = scenario.installation === 'init' ? hostOfNode(scenario, name) : undefined;
      return host === undefined || (host.ipv6 !== undefined && !host.serves_ipv6)
        ? []
        : { name, addresses: [host.address, host.ipv6 ?? []].flat() };
    }),
    agents: scenario.agents,
    clusters: clustersWithAllNames(scenario),
    providers: scenario.providers,
    clusterOf: (name) => nodeOf(name) as ScenarioCluster,
    hasServer: servers.has,
    arePeers,
    isDisturbed: () => [...stage.running.keys()].some(isFault),
    steps: () => periods,
    published: zone,
    provider: stage.provider,
    hasResolver: (overwatch) => !periods.some(({ step, until }) => step.resolver_fails?.on === overwatch && until === Infinity),
    historyOf: stage.outsideNames.historyOf,
    move: stage.moving,
    runningSince: (node) => nodeOf(node).runningSince(),
    wasPaused: (node) => nodeOf(node).wasPaused(),
    areConnected: (node, overwatch) => reaches(node, overwatch),
    mayBeConnected: (node, overwatch) => reaches(node, overwatch) || reachesSpare(node, overwatch) || reachesSpare(overwatch, node),
    isReliable: (node, overwatch, tolerated) => network.isReliable(node, overwatch, isAgent(node) ? 'gossip' : 'peers', tolerated),
    mayDelayWebhooks: (overwatch) =>
      stalledAgoMs(stage, 'webhook') === 0 ||
      periods.some(({ step, until }) => cutsReceiver(step) && until === Infinity) ||
      (nodeOf(overwatch).machine.isOn() && !network.isReliable(overwatch, receiverParty)),
    isSilent: (agent, overwatch) => !nodeOf(agent).hasProcess() || !network.passes(agent, overwatch, 'gossip'),
    containerOf: (agent, server) => agents.find(({ name }) => name === agent)?.engine?.statusOf(server),
    hasFullDisk: (name) => overwatches.some((overwatch) => overwatch.name === name && overwatch.hasFullDisk()),
    hasHungDisk: (node) => nodeOf(node).machine.disk.isHung(),
    diskStalledAgoMs: (node) => stalledAgoMs(stage, 'disk', node),
    mayLackDatabases: (overwatch) => mayLackDatabases(nodeOf(overwatch), periods, world.now()),
    hasRightClock: (node) => (nodes.get(node)?.machine.clockOffsetMs() ?? 0) === 0,
    isClockAhead: (overwatch) => nodeOf(overwatch).machine.clockOffsetMs() > 0,
    conditionOf: (server, timeoutMs) => (hosts.get(server.address)?.isOn() === false ? 'fails' : servers.conditionOf(server, timeoutMs)),
    disturbancesOf: (server) => [...servers.disturbancesOf(server)],
    logAt: stage.accessLogs.logAt,
    roundTripTo: (node, server) => network.roundTripTo(node, server, 'checks'),
    clientTripTo: (server) => network.roundTripTo(clientsParty, server),
    overwatchAt: (address) => overwatches.find(({ machine }) => machine === hosts.get(address))?.name,
    isBehindNat: (address) => hosts.get(address)?.localAddress !== undefined && hosts.get(address)?.addresses[0] === address,
    witnessTripsOf: (overwatch) =>
      stage.moving === undefined
        ? []
        : parentServers.map((server) => network.roundTripTo(overwatch, { address: server, port: ports.dns }, 'dns')),
    dnsOf: (overwatch) => nodeOf(overwatch).machine.dns(),
    status: (overwatch) => commandResult(nodeOf(overwatch).machine, ['status', '--json']),
  };
}

export function startWebhookReceiver(world: World, parties: Parties, onBody: (body: string) => void): SimulatedProcess {
  const host = parties.addressOf(receiverParty);
  return world.addMachine({ name: receiverParty, addresses: [host] }).start(async (io) => {
    const server = createServer(async (request, response) => {
      // The sender may lose power in the middle of a request.
      const body = await text(request).catch(() => undefined);
      if (body !== undefined) onBody(body);
      response.end();
    });
    io.network.adopt(server, 'webhook').listen({ host, port: ports.webhook });
    await new Promise(() => {});
  });
}
