/**
 * Runs in its own network, started by `learned-latency.test.ts`: clients of three places behind paths with jitter, loss and downloads, for
 * both address families. Prints the observations as one line of JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lookup } from '../../src/cli/demo/latency/clients.ts';
import { siteServersOf } from '../../src/cli/demo/latency/configurations.ts';
import type { Site } from '../../src/cli/demo/latency/delaying-router.ts';
import { type MeasuredLatencies, openLatencyEnvironment } from '../../src/cli/demo/latency/environment.ts';
import { type Place, pathOfMap, places, type RegionName, regionNames, regions } from '../../src/cli/demo/latency/places.ts';
import { until } from '../support/until.ts';
import { program } from './overwatch-process.ts';

const families = [4, 6] as const;
const [clientsPerPlace, answersPerClient] = [100, 5];

/** How many clients with one kind of resolver get each region most of the time, and the share of their other answers. */
export interface ClientsSeen {
  readonly place: string;
  readonly family: 4 | 6;
  readonly sendsSubnet: boolean;
  readonly clients: Readonly<Partial<Record<RegionName, number>>>;
}

export interface LearnedSeen {
  /** By client network. */
  readonly latencies: Readonly<Record<string, MeasuredLatencies>>;
  readonly clients: readonly ClientsSeen[];
  /** Share of the answers that were not the usual one of the client. */
  readonly exploredShare: number;
  /** After the path from london to eu became longer than that to us: the time until the answers in london are us. */
  readonly changedAfterMs: number;
  /** The latencies of london, when the new one was measured as well. */
  readonly changed: Readonly<Record<string, MeasuredLatencies>>;
}

const [london] = places as [Place];
const longerRttMs = 70;
let isLonger = false;
const pathBetween = (from: Site, to: Site) => {
  const ends = [from.name, to.name];
  const isChanged = isLonger && ends.includes('london') && ends.includes('eu');
  return { rttMs: isChanged ? longerRttMs : pathOfMap(from, to).rttMs, jitterMs: 2, loss: 0.01 };
};

/** The last answers of all clients in london. */
const [lastOfLondon, answersOfLondon]: readonly [RegionName[], number] = [[], 100];
/** The answers of each client since the last `clear`, by place, family and client. */
const answers = new Map<string, RegionName[]>();
const keyOf = (place: Place, family: 4 | 6, client: number) => `${place.name} ${family} ${client}`;
const onLookups = (place: Place, lookups: readonly Lookup[]) => {
  for (const { family, client, address } of lookups) {
    const region = regions.find((each) => siteServersOf(each).includes(address ?? ''));
    if (region === undefined) continue;
    if (place === london && lastOfLondon.push(region.name) > answersOfLondon) lastOfLondon.shift();
    const key = keyOf(place, family, client);
    answers.set(key, [...(answers.get(key) ?? []), region.name]);
  }
};

/** The region of most answers of a client; undefined before it has enough of them. */
function usualRegion(place: Place, family: 4 | 6, client: number): RegionName | undefined {
  const own = answers.get(keyOf(place, family, client)) ?? [];
  if (own.length < answersPerClient) return undefined;
  return regionNames.find((region) => own.filter((each) => each === region).length > own.length / 2);
}

const clientNumbers = Array.from({ length: clientsPerPlace }, (_, client) => client);
const hasAllAnswers = () =>
  places.every((place) =>
    families.every((family) =>
      clientNumbers.every((client) => (answers.get(keyOf(place, family, client))?.length ?? 0) >= answersPerClient),
    ),
  );

function clientsSeen(): readonly ClientsSeen[] {
  return places.flatMap((place) =>
    families.flatMap((family) =>
      [false, true].map((sendsSubnet) => {
        const usual = clientNumbers
          .filter((client) => (client % 2 === 1) === sendsSubnet)
          .map((client) => usualRegion(place, family, client));
        const clients = Object.fromEntries(regionNames.map((region) => [region, usual.filter((each) => each === region).length]));
        return { place: place.name, family, sendsSubnet, clients };
      }),
    ),
  );
}

function exploredShare(): number {
  const all = [...answers.values()];
  const unusual = all.map((own) => own.length - Math.max(...regionNames.map((region) => own.filter((each) => each === region).length)));
  return unusual.reduce((sum, count) => sum + count, 0) / all.flat().length;
}

const networksOf = ({ network4, network6 }: Place) => [`${network4}.0/24`, `${network6}::/48`];

const folder = await mkdtemp(join(tmpdir(), 'opengslb-e2e-'));
const environment = await openLatencyEnvironment({ program, folder, families, clientsPerPlace, pathBetween, onLookups });
try {
  const measured = async (of: readonly Place[], isEnough: (latencies: MeasuredLatencies) => boolean) => {
    const latencies = await environment.latencies();
    const found = of.flatMap(networksOf).map((network) => [network, latencies.get(network) ?? {}] as const);
    return found.every(([, each]) => isEnough(each)) ? Object.fromEntries(found) : undefined;
  };
  const isMeasured = (latencies: MeasuredLatencies) => regionNames.every((region) => latencies[region] !== undefined);
  await until('every region measured every place', () => measured(places, isMeasured), { withinMs: 120_000 });
  answers.clear();
  await until('every client has its answers', () => hasAllAnswers());
  const learned = { latencies: await measured(places, isMeasured), clients: clientsSeen(), exploredShare: exploredShare() };

  isLonger = true;
  const changedAt = performance.now();
  const isMoved = () =>
    lastOfLondon.length === answersOfLondon && lastOfLondon.filter((region) => region === 'us').length >= 0.95 * answersOfLondon;
  await until('clients in london get us', () => isMoved());
  const changedAfterMs = performance.now() - changedAt;
  const changed = await until('eu measures the longer path', () => measured([london], ({ eu = 0 }) => Math.abs(eu - longerRttMs) < 5));
  process.stdout.write(`${JSON.stringify({ ...learned, changedAfterMs, changed })}\n`);
} finally {
  await environment.stop();
  await rm(folder, { recursive: true, force: true, maxRetries: 10 });
}
process.exit(0);
