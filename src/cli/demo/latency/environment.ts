/**
 * The environment of the latency demo: a delaying router between three places with clients, three regions with a web server and an agent
 * each, and the overwatch. Runs in a network of its own (`own-network.ts`), whose end also ends all processes.
 */
import { z } from 'zod';
import { generateSecrets } from '../agents/machines.ts';
import { siblingFile } from '../child.ts';
import { overwatchApi } from '../overwatch-api.ts';
import { createProcessGroup, stopInOrder, untilReady } from '../processes.ts';
import { service } from '../servers.ts';
import type { ClientsOptions, Lookup } from './clients.ts';
import { agentNameOf, agentText, apiOrigin, overwatchText } from './configurations.ts';
import { addressAt, type DelayingRouter, type Path, type Site, startDelayingRouter } from './delaying-router.ts';
import { startForwardingResolver } from './forwarding-resolver.ts';
import { centre, hosts, type Place, places, type RegionName, regionNames, regions } from './places.ts';

export interface LatencyEnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** An empty folder for all files. */
  readonly folder: string;
  readonly families: readonly (4 | 6)[];
  readonly clientsPerPlace: number;
  readonly pathBetween: (from: Site, to: Site) => Path;
  /** Receives the results of all lookups. */
  readonly onLookups: (place: Place, lookups: readonly Lookup[]) => void;
  /** Called after each step of the start, which takes half a minute on a slow machine. */
  readonly onStep?: (step: string) => void;
}

export interface LatencyEnvironment {
  readonly router: DelayingRouter;
  /** Measured latencies in milliseconds, by client network and region. */
  latencies(): Promise<ReadonlyMap<string, MeasuredLatencies>>;
  /** Resolves after an orderly stop. */
  stopOverwatch(): Promise<void>;
  stop(): Promise<void>;
}

export type MeasuredLatencies = Readonly<Partial<Record<RegionName, number>>>;

const lookupsPerSecond = 80;
const latenciesBody = z.object({
  entries: z.array(z.object({ subnet: z.string(), region: z.enum(regionNames), ewma_ms: z.number() })),
});

export async function openLatencyEnvironment(options: LatencyEnvironmentOptions): Promise<LatencyEnvironment> {
  const { program, folder, families, clientsPerPlace, pathBetween, onLookups, onStep = () => {} } = options;
  const secrets = generateSecrets();
  const children = createProcessGroup(folder);
  const api = overwatchApi(apiOrigin);
  const router = await startDelayingRouter([centre, ...regions, ...places], pathBetween);
  const startNode = async (mode: 'overwatch' | 'agent', name: string, text: string, within: readonly string[]) => {
    const child = await children.startNode(program, { mode, name, file: `${name}.yaml`, text, within });
    onStep(`${name} started`);
    return child;
  };
  for (const family of families) {
    const [address, nameserver] = [addressAt(centre, family, hosts.resolver), addressAt(centre, family, hosts.server)];
    await startForwardingResolver({ address, nameserver, sendsSubnet: true });
  }
  const startRegion = async (region: Site) => {
    await children.startWebServer({ name: agentNameOf(region), address: '::', within: router.within(region) }, [80]);
    await startNode('agent', agentNameOf(region), agentText(region, secrets), router.within(region));
  };
  // Agents find a running overwatch at once, and one that starts later after some seconds.
  const overwatch = await startNode('overwatch', 'overwatch', overwatchText(secrets), []);
  await Promise.all(regions.map(startRegion));
  await untilReady('the overwatch', overwatch, undefined, () => api.allHealthy(service));
  onStep('all servers healthy, starting clients');
  for (const place of places) {
    const settings: ClientsOptions = { place, families, clients: clientsPerPlace, lookupsPerSecond };
    const clients = children.start([siblingFile('latency/clients'), JSON.stringify(settings)], router.within(place));
    clients.onMessage((message) => onLookups(place, message as readonly Lookup[]));
  }
  return {
    router,
    async latencies() {
      const { entries } = latenciesBody.parse(await (await fetch(`${api.url}/overwatch/latency`)).json());
      const found = new Map<string, MeasuredLatencies>();
      for (const { subnet, region, ewma_ms: ms } of entries) found.set(subnet, { ...found.get(subnet), [region]: ms });
      return found;
    },
    stopOverwatch: () => stopInOrder('the overwatch', overwatch),
    async stop() {
      await children.stop();
      await router.stop();
    },
  };
}
