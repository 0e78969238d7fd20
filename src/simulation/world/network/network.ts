/**
 * The network of the simulated world: machines with addresses, a fixed latency for each pair of them, and links that are cut, lossy
 * or slow. It gives each process a `Network` whose sockets exist only in memory.
 */

import type { Socket as DatagramSocket } from 'node:dgram';
import type { NetworkInterfaceInfo } from 'node:os';
import { createDial } from '../../../platform/host/connect-first.ts';
import type { Network } from '../../../platform/host/network.ts';
import type { Time } from '../../../platform/host/time.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Lifetime } from '../lifetime.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Endpoint } from '../servers.ts';
import { simulatedClient } from './client.ts';
import { createConnections } from './connections.ts';
import { SimulatedDatagramSocket } from './datagrams.ts';
import { createLinks, type Degradation, type Path, type RoundTrip } from './links.ts';
import { createNames, type Names } from './names.ts';
import { createPorts, familyName } from './ports.ts';
import type { ProcessOnNetwork } from './process.ts';
import { drawRequestDelays, type RequestDelays } from './retransmission.ts';
import { adoptServer } from './server.ts';
import type { SimulatedSocket } from './socket.ts';
import { isLoopbackAddress, type Place, type Station, type Traffic } from './station.ts';
import { createCertificates } from './tls.ts';

export interface SimulatedNetwork {
  /** The machine is on. Addresses are in their shortest form. */
  attach(machine: Pick<Station, 'name' | 'addresses' | 'natAddress'>): NetworkInterface;
  /** Datagrams are lost, and stream data wait. Returns a function that heals this cut; cuts may overlap. */
  cut(path: Path): () => void;
  /** Makes a path lossy or slow. Returns a function that ends this; degradations add up. */
  degrade(path: Path, degradation: Degradation): () => void;
  /** Whether a request and its response can get through. Each end is an address, which need not be a machine's, or the name of a machine. */
  isOpen(from: string, to: string, traffic?: Traffic): boolean;
  /** Whether they certainly do, and soon enough for every timeout between nodes. */
  isReliable(from: string, to: string, traffic?: Traffic, tolerated?: RoundTrip): boolean;
  /** Undefined: the path is cut. A server with a loopback address belongs to no machine. */
  roundTripTo(from: string, server: Endpoint, traffic?: Traffic): RoundTrip | undefined;
  /** Draws the delays of one request to a server. Undefined: the path is cut. */
  drawDelays(from: string, server: Endpoint, traffic?: Traffic): RequestDelays | undefined;
  /** Whether a packet can get through in this direction. */
  passes(from: string, to: string, traffic?: Traffic): boolean;
  /** In one direction. */
  latencyMs(from: string, to: string): number;
  /** Without addresses, the name does not exist. Undefined: its lookups fail. */
  setName(name: string, addresses: readonly string[] | undefined): void;
  readonly breakResolver: Names['breakResolver'];
  /** Frees what Node keeps of the processes that still run. They must get no further event. */
  close(): void;
}

export interface NetworkInterface {
  networkFor(lifetime: Lifetime, time: Time): Network;
  /** A machine that is off is silent. Its processes are ended by the caller. */
  setPower(isOn: boolean): void;
}

/** A round trip that is longer by this much is still an ordinary one between continents. */
const harmlessDelayMs = 200;

export function createNetwork({ scheduler, seed }: { readonly scheduler: Scheduler; readonly seed: number }): SimulatedNetwork {
  const links = createLinks(seed);
  const connections = createConnections(scheduler, links);
  const names = createNames();
  const shared = { links, connections, names, certificates: createCertificates() };
  const parsers = watchParsers(scheduler);
  const passesBothWays = (client: Place, server: Place, traffic: Traffic | undefined): boolean =>
    links.passes(client, server, traffic) && links.passes(server, client, traffic);
  const roundTripOf = (client: Place, server: Place, traffic: Traffic | undefined): RoundTrip | undefined =>
    passesBothWays(client, server, traffic) ? links.roundTripOf(client, server, traffic) : undefined;
  const placeOfServer = ({ address, port }: Endpoint): Place => ({ ...links.placeOf(address), endpoint: endpointText(address, port) });
  /** The packets of a node have the address of its machine, so a fault that names this address affects them too. */
  function placeOfNode(name: string, seenFrom?: Station): Place {
    const { station, address } = links.placeOf(name, seenFrom);
    return { station, address: station?.name === name ? (station.natAddress ?? (station.addresses[0] as string)) : address };
  }
  const withRetry = (heal: () => void) => (): void => {
    heal();
    connections.retry();
  };

  return {
    attach({ name, addresses, natAddress }) {
      const station: Station = { name, addresses, natAddress, ports: createPorts(addresses, natAddress), isOn: true };
      links.add(station);
      connections.retry();
      return {
        networkFor: (lifetime, time) => networkOf({ ...shared, station, lifetime, time, sockets: parsers.socketsOf(lifetime) }),
        setPower(isOn) {
          station.isOn = isOn;
          if (isOn) connections.retry();
        },
      };
    },
    cut: (path) => withRetry(links.cut(path)),
    degrade: (path, degradation) => withRetry(links.degrade(path, degradation)),
    isOpen: (from, to, traffic) => passesBothWays(placeOfNode(from), placeOfNode(to, links.placeOf(from).station), traffic),
    isReliable(from, to, traffic, tolerated = { lossShare: 0, delayMs: harmlessDelayMs }) {
      const trip = roundTripOf(placeOfNode(from), placeOfNode(to), traffic);
      return trip !== undefined && trip.lossShare <= tolerated.lossShare && trip.delayMs <= tolerated.delayMs;
    },
    roundTripTo: (from, server, traffic) => roundTripOf(links.placeOf(from), placeOfServer(server), traffic),
    drawDelays(from, endpoint, traffic) {
      const [client, server] = [links.placeOf(from), placeOfServer(endpoint)];
      return passesBothWays(client, server, traffic) ? drawRequestDelays(links, client, server, traffic) : undefined;
    },
    passes: (from, to, traffic) => links.passes(placeOfNode(from), placeOfNode(to), traffic),
    latencyMs: (from, to) => links.latencyMs(links.placeOf(from), links.placeOf(to, links.placeOf(from).station)),
    setName: names.set,
    breakResolver: names.breakResolver,
    close: parsers.closeAll,
  };
}

/** Node keeps each HTTP parser until it is closed, and with it all memory of its process and of its world. */
function watchParsers(scheduler: Scheduler): { socketsOf(lifetime: Lifetime): Set<SimulatedSocket>; closeAll(): void } {
  const ofProcesses = new Set<Set<SimulatedSocket>>();
  function close(sockets: Set<SimulatedSocket>): void {
    ofProcesses.delete(sockets);
    for (const socket of sockets) {
      socket.parser?.close();
      // If the socket is destroyed later, Node would put its closed parser into a pool that all worlds share.
      socket.parser = null;
    }
  }
  return {
    socketsOf(lifetime) {
      const sockets = new Set<SimulatedSocket>();
      ofProcesses.add(sockets);
      // The last event of a process has ended by the next one.
      lifetime.onEnd(() => scheduler.schedule(scheduler.now(), () => close(sockets)));
      return sockets;
    },
    closeAll: () => ofProcesses.forEach(close),
  };
}

function networkOf(own: ProcessOnNetwork): Network {
  const client = simulatedClient(own);
  const lookups = own.names.lookupsFor(own.lifetime, own.station.name);
  return {
    ...client,
    ...lookups,
    dial: createDial(own.time, lookups.lookup, client.connect),
    interfaces: () => ({ lo: ['127.0.0.1', '::1'].map(interfaceWith), eth0: own.station.addresses.map(interfaceWith) }),
    adopt: (server, listener) => adoptServer(own, server, listener),
    listenPrivately: (server, path, onListening) => void server.listen({ path }, onListening),
    createSocket: ({ type }) => new SimulatedDatagramSocket(own, type) as unknown as DatagramSocket,
  };
}

function interfaceWith(address: string): NetworkInterfaceInfo {
  const common = { address, mac: '00:00:00:00:00:00', internal: isLoopbackAddress(address) };
  return familyName(address) === 'IPv4'
    ? { ...common, family: 'IPv4', netmask: '255.255.255.0', cidr: `${address}/24` }
    : { ...common, family: 'IPv6', netmask: 'ffff:ffff:ffff:ffff::', cidr: `${address}/64`, scopeid: 0 };
}
