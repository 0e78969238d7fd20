/**
 * The course of the latency demo and of its end-to-end test: the clients get the region of their country, then the nearest one, and follow
 * when the paths swap. Each phase has an explanation and a count of the visits. Runs in a network of its own.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { Visit } from './clients.ts';
import { agentNameOf } from './configurations.ts';
import type { Path } from './delaying-router.ts';
import { type LatencyEnvironment, type LatencyEnvironmentOptions, openLatencyEnvironment } from './environment.ts';
import {
  learningLimitMs,
  missingIn,
  nearestTo,
  type Observation,
  type Observed,
  type Phase,
  type PlaceRow,
  placeRows,
  swappedRows,
} from './place-table.ts';
import { type Place, pathOfMap, placeOfNetwork, places, type RegionName, regions, swappedPlaces } from './places.ts';

export interface LatencyScenarioOptions extends Omit<LatencyEnvironmentOptions, 'pathBetween'> {
  /** Jitter and loss of all paths. */
  readonly noise?: Omit<Path, 'rttMs'>;
  readonly onObservation: (observation: Observation) => void;
}

const pollMs = 250;
/** The clients of a place are assigned to the region that answered most of the last visits: some explore other regions. */
const lastVisits = 30;
/** Visits of each place that are counted. Those of the first phase take less time than an agent needs for its first report. */
const countedVisits: Readonly<Record<Phase, number>> = { configured: 60, learned: 300, swapped: 300 };

/** Returns the environment, which still runs. Times count from the start of the process. */
export async function playLatencyScenario(options: LatencyScenarioOptions): Promise<LatencyEnvironment> {
  const observations: Observation[] = [];
  const observe = (observed: Observed) => {
    const observation = { ...observed, afterMs: performance.now() };
    observations.push(observation);
    options.onObservation(observation);
  };
  let map = places;
  const environment = await openLatencyEnvironment({
    ...options,
    pathBetween: (from, to) => ({ ...pathOfMap(map, from, to), ...options.noise }),
  });
  const visits = createVisitLog(observe);
  const readLatencies = latencyReader(environment, observe);
  const deadline = performance.now() + learningLimitMs;

  /** False: the time is over. */
  async function until(isDone: () => boolean): Promise<boolean> {
    while (!isDone()) {
      if (performance.now() > deadline) return false;
      await wait(pollMs);
      await readLatencies();
    }
    return true;
  }

  async function explain(phase: Phase): Promise<void> {
    for (const place of places) observe({ kind: 'explained', place: place.name, phase, text: await environment.explain(place) });
  }

  async function count(phase: Phase): Promise<boolean> {
    visits.clear();
    if (!(await until(() => map.every((place) => visits.of(place).length >= countedVisits[phase])))) return false;
    for (const place of map)
      for (const family of options.families) {
        const counted = visits.of(place).filter((visit, index) => index < countedVisits[phase] && visit.family === family);
        const nearest = counted.filter(({ region }) => region === nearestTo(place)).length;
        observe({ kind: 'counted', place: place.name, phase, family, visits: counted.length, nearest });
      }
    return true;
  }

  async function learn(phase: Phase, rowsOf: (all: readonly Observation[]) => readonly PlaceRow[]): Promise<boolean> {
    if (!(await until(() => missingIn(rowsOf(observations)).length === 0)) || !(await count(phase))) return false;
    await explain(phase);
    return true;
  }

  await explain('configured');
  environment.startClients(visits.add);
  if ((await count('configured')) && (await learn('learned', placeRows))) {
    map = swappedPlaces;
    observe({ kind: 'swapped' });
    await learn('swapped', swappedRows);
  }
  observe({ kind: 'advised', providers: await environment.advice() });
  return environment;
}

/** Keeps the first visits of each place since `clear`, and observes the region of most of its last ones. */
function createVisitLog(observe: (observed: Observed) => void) {
  const first = new Map<string, { readonly family: 4 | 6; readonly region: RegionName | undefined }[]>();
  const last = new Map<string, (RegionName | undefined)[]>();
  const assigned = new Map<string, RegionName>();
  const of = ({ name }: Place) => first.getOrInsertComputed(name, () => []);

  function add(place: Place, { family, server }: Visit): void {
    const region = regions.find((each) => agentNameOf(each) === server)?.name;
    if (of(place).length < countedVisits.learned) of(place).push({ family, region });
    const recent = last.getOrInsertComputed(place.name, () => []);
    if (recent.push(region) > lastVisits) recent.shift();
    if (region === undefined || region === assigned.get(place.name)) return;
    if (recent.filter((each) => each === region).length <= lastVisits / 2) return;
    assigned.set(place.name, region);
    observe({ kind: 'assigned', place: place.name, region });
  }

  return { add, of, clear: () => first.clear() };
}

/** The returned function observes the latencies that have changed since its last call. */
function latencyReader(environment: LatencyEnvironment, observe: (observed: Observed) => void): () => Promise<void> {
  const known = new Map<string, number>();
  return async () => {
    for (const { subnet: network, region, ewma_ms: rttMs } of await environment.latencies()) {
      const place = placeOfNetwork(network);
      if (place === undefined || known.get(`${network} ${region}`) === rttMs) continue;
      known.set(`${network} ${region}`, rttMs);
      observe({ kind: 'measured', place: place.name, region, network, rttMs });
    }
  };
}
