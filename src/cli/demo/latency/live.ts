/**
 * The live run, a program of its own in its own network. Sends each step and observation to its parent, and ends when every region has
 * measured every place, or after the time limit. Arguments: the `opengslb` program, and an empty folder.
 */
import type { Lookup } from './clients.ts';
import { openLatencyEnvironment } from './environment.ts';
import { isComplete, learningLimitMs, type Observation, placeRows, type StartStep } from './place-table.ts';
import { type Place, pathOfMap, places, regions } from './places.ts';

const [program = '', folder = ''] = process.argv.slice(2);
const [pollMs, clientsPerPlace] = [500, 100];
/** The clients of a place are assigned to the region that most of the last lookups returned: some explore other regions. */
const lastLookups = 30;

const observations: Observation[] = [];
const startedAt = performance.now();
const observe = (observation: Pick<Observation, 'place' | 'region'> & ({ kind: 'assigned' } | { kind: 'measured'; rttMs: number })) => {
  observations.push({ ...observation, afterMs: performance.now() - startedAt });
  process.send?.(observations.at(-1));
};

const answers = new Map(places.map((place) => [place, [] as string[]]));
const onLookups = (place: Place, lookups: readonly Lookup[]) => {
  const last = answers.get(place)!;
  for (const { address } of lookups) {
    const region = regions.find(({ network4 }) => address?.startsWith(`${network4}.`));
    if (region === undefined) continue;
    last.push(region.name);
    if (last.length > lastLookups) last.shift();
    const isMost = last.filter((name) => name === region.name).length > lastLookups / 2;
    const row = placeRows(observations).find((row) => row.place === place);
    if (isMost && region.name !== row?.assigned.at(-1)) observe({ kind: 'assigned', place: place.name, region: region.name });
  }
};

const onStep = (step: string) => void process.send?.({ kind: 'step', step, afterMs: performance.now() - startedAt } satisfies StartStep);
const environment = await openLatencyEnvironment({
  program,
  folder,
  families: [4],
  clientsPerPlace,
  pathBetween: pathOfMap,
  onLookups,
  onStep,
});
const until = performance.now() + learningLimitMs;
while (!isComplete(placeRows(observations)) && performance.now() < until) {
  await new Promise((resolve) => setTimeout(resolve, pollMs));
  const latencies = await environment.latencies();
  for (const { place, rttMs: known } of placeRows(observations)) {
    const measured = latencies.get(`${place.network4}.0/24`) ?? {};
    for (const { name: region } of regions) {
      const rttMs = measured[region];
      if (rttMs !== undefined && rttMs !== known[region]) observe({ kind: 'measured', place: place.name, region, rttMs });
    }
  }
}
await environment.stopOverwatch();
process.disconnect?.();
process.exit(0);
