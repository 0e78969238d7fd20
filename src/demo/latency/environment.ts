/**
 * The environment of the latency demo: a delaying router between three places with clients, three regions with a web server and an agent
 * each, and the overwatch. Runs in a network of its own (`own-network.ts`), whose end also ends all processes.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { getAnswers } from '../../api/operations/answers.ts';
import { getClientAdvice } from '../../api/operations/client-advice.ts';
import { filledPath, type ResponseOf } from '../../api/operations/operation.ts';
import type { AdviceRow } from '../../history/shapes/client-advice.ts';
import { siblingFile } from '../child.ts';
import { generateSecrets, service } from '../machines.ts';
import { overwatchApi } from '../overwatch-api.ts';
import { createProcessGroup, stopInOrder, untilReady } from '../processes.ts';
import type { ClientsOptions, Visit } from './clients.ts';
import { agentNameOf, apiOrigin, centreOverwatchText, regionAgentText } from './configurations.ts';
import { type Path, type Site, startDelayingRouter } from './delaying-router.ts';
import { databaseNames, locationDatabases } from './location-databases.ts';
import { centre, type Place, places, regionNames, regions, resolverOf } from './places.ts';

export interface LatencyEnvironmentOptions {
  /** The absolute path of the `opengslb` program. */
  readonly program: string;
  /** An empty folder for all files. */
  readonly folder: string;
  readonly families: readonly (4 | 6)[];
  readonly pathBetween: (from: Site, to: Site) => Path;
  /** Whether some clients keep their connections after a visit. Default: false. */
  readonly keepsConnections?: boolean;
  /** Starts the resolver of a place with a command prefix. Default: a small one that forwards each query. */
  readonly startResolver?: (place: Place, within: readonly string[]) => Promise<void>;
  /** Called after each step of the start, which takes half a minute on a slow machine. */
  readonly onStep?: (step: string) => void;
}

export interface LatencyEnvironment {
  startClients(onVisit: (place: Place, visit: Visit) => void): void;
  /** The measured latency of each client network to each region. */
  latencies(): Promise<z.output<typeof latenciesBody>['entries']>;
  /** The sentence of `explain` for the resolver of the place. */
  explain(place: Place): Promise<string>;
  advice(): Promise<readonly AdviceRow[]>;
  /** Resolves after an orderly stop. */
  stopOverwatch(): Promise<void>;
}

const latenciesBody = z.object({
  entries: z.array(z.object({ subnet: z.string(), region: z.enum(regionNames), ewma_ms: z.number() })),
});

export async function openLatencyEnvironment(options: LatencyEnvironmentOptions): Promise<LatencyEnvironment> {
  const { program, folder, families, pathBetween, keepsConnections = false, startResolver, onStep = () => {} } = options;
  const secrets = generateSecrets();
  const children = createProcessGroup(folder);
  const api = overwatchApi(apiOrigin);
  const read = async (path: string): Promise<unknown> => (await fetch(`${api.url}${path}`)).json();
  const router = await startDelayingRouter([centre, ...regions, ...places], pathBetween);
  const startNode = async (mode: 'overwatch' | 'agent', name: string, text: string, within: readonly string[]) => {
    const child = await children.startNode(program, { mode, name, file: `${name}.yaml`, text, within });
    onStep(`${name} started`);
    return child;
  };
  for (const [setting, bytes] of Object.entries(locationDatabases()))
    await writeFile(join(folder, databaseNames[setting as keyof typeof databaseNames]), bytes);
  const startRegion = async (region: Site) => {
    await children.startWebServer({ name: agentNameOf(region), address: '::', within: router.within(region) }, [80]);
    await startNode('agent', agentNameOf(region), regionAgentText(region, secrets), router.within(region));
  };
  // Agents find a running overwatch at once, and one that starts later after some seconds.
  const overwatch = await startNode('overwatch', 'overwatch', centreOverwatchText(secrets), []);
  await Promise.all(regions.map(startRegion));
  await untilReady('the overwatch', overwatch, undefined, () => api.allHealthy(service));
  for (const place of places) await startResolver?.(place, router.within(place));
  onStep('all servers healthy, starting clients');
  return {
    startClients(onVisit) {
      for (const place of places) {
        const settings: ClientsOptions = { place, families, keepsConnections, hasResolver: startResolver !== undefined };
        const clients = children.start([siblingFile('latency/clients'), JSON.stringify(settings)], router.within(place));
        clients.onMessage((visits) => {
          for (const visit of visits as readonly Visit[]) onVisit(place, visit);
        });
      }
    },
    latencies: async () => latenciesBody.parse(await read('/overwatch/latency')).entries,
    async explain(place) {
      const answers = await read(`${filledPath(getAnswers.path, { service })}?client=${resolverOf(place, 4)}`);
      return (answers as ResponseOf<typeof getAnswers>).client?.explanation ?? '';
    },
    advice: async () => ((await read(getClientAdvice.path)) as ResponseOf<typeof getClientAdvice>).providers,
    stopOverwatch: () => stopInOrder('the overwatch', overwatch),
  };
}
