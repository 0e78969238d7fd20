/** Connects the judge to the simulated world: the truth of machines, network and servers, and the receiver of webhooks. */

import { createServer } from 'node:http';
import { isIPv6 } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Truth } from './judge/truth.ts';
import { ports } from './node-configurations.ts';
import type { ScenarioNode } from './node-process.ts';
import { clientsParty, type Parties, receiverParty } from './parties.ts';
import { commandResult } from './people/people.ts';
import { hostOfNode, isFault, type Step } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { clustersWithAllNames } from './scenario-servers.ts';
import type { Stage } from './stage.ts';
import type { SimulatedProcess } from './world/process.ts';
import type { Endpoint } from './world/servers.ts';
import type { World } from './world/world.ts';

/** `from`: the true time at which the scenario begins. */
export function truthOf(stage: Stage, from: number): Truth {
  const { world, scenario, overwatches, agents, clusters, zone, configuration, arePeers, periods, parties } = stage;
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
  const faults = (): readonly Step[] => periods.flatMap(({ step, until }) => (until === Infinity && isFault(step) ? step : []));
  const isRunning = (node: string): boolean => nodeOf(node).runningSince() !== undefined;
  const hasRoute = (node: string, { address }: Endpoint): boolean => !isIPv6(address) || !faults().some((step) => step.no_ipv6 === node);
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
    clients: scenario.clients,
    steps: () => periods,
    faults,
    isCalm: (since, until) =>
      !scenario.steps.some((step) => isFault(step) && from + step.at <= until && since <= from + step.at + (step.for ?? Infinity)),
    published: zone,
    provider: stage.provider,
    historyOf: stage.outsideNames.historyOf,
    move: stage.moving,
    runningSince: (node) => nodeOf(node).runningSince(),
    areLinked: (node, overwatch) =>
      [node, overwatch].every(isRunning) &&
      reaches(node, overwatch) &&
      network.isReliable(node, overwatch, isAgent(node) ? 'gossip' : 'peers'),
    mayBeLinked: (node, overwatch) =>
      reaches(node, overwatch) ||
      reachesSpare(node, overwatch) ||
      reachesSpare(overwatch, node) ||
      (isAgent(node) && nodeOf(node).hasProcess() && network.passes(node, overwatch, 'gossip')),
    reachesWebhook: (overwatch) =>
      isRunning(overwatch) &&
      !faults().some(({ stall }) => stall?.part === 'webhook') &&
      network.isOpen(overwatch, receiverParty) &&
      network.isReliable(overwatch, receiverParty),
    containerOf: (agent, server) => agents.find(({ name }) => name === agent)?.engine?.statusOf(server),
    hasDiskFault: (node) =>
      faults().some(
        ({ disk_full: full, stall }) => full === node || (stall?.part === 'disk' && parties.membersOf(stall.of ?? '').includes(node)),
      ),
    hasHungDisk: (node) => nodeOf(node).machine.disk.isHung(),
    hasRightClock: (node) => (nodes.get(node)?.machine.clockOffsetMs() ?? 0) === 0,
    isClockAhead: (overwatch) => nodeOf(overwatch).machine.clockOffsetMs() > 0,
    isOff: (address) => hosts.get(address)?.isOn() === false,
    disturbancesOf: (server) => [...servers.disturbancesOf(server)],
    roundTripTo: (node, server) => (hasRoute(node, server) ? network.roundTripTo(node, server, 'checks') : undefined),
    clientTripTo: (server) => network.roundTripTo(clientsParty, server),
    overwatchAt: (address) => overwatches.find(({ machine }) => machine === hosts.get(address))?.name,
    isBehindNat: (address) => hosts.get(address)?.localAddress !== undefined && hosts.get(address)?.addresses[0] === address,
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
