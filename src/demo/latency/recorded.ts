/**
 * A recorded run: the log of the overwatch, replayed, and the observations of the clients. Regions, explanations and the advice are
 * computed again from the log. Where a provider decides, they use no location database, because the log contains its networks.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { runSteps } from '../../base/steps.ts';
import { readCountryDatabase } from '../../dns/geography/country-database.ts';
import type { Databases } from '../../dns/geography/databases.ts';
import { createGeography } from '../../dns/geography/geography.ts';
import { createEngine, type Listener } from '../../engine/engine.ts';
import { machineLogs } from '../../engine/log/machine/machine-logs.ts';
import { openMemoryLog } from '../../engine/log/memory-log.ts';
import { openReplaySource } from '../../engine/log/offline-log.ts';
import type { EventOf } from '../../events/event.ts';
import { adviceRows } from '../../history/advice/advice-rows.ts';
import { type ClientExplanation, explainForClient } from '../../history/explanation.ts';
import type { AdviceRow } from '../../history/shapes/client-advice.ts';
import { createNetworkReader } from '../../inputs/latency/network-reader.ts';
import { virtualClock } from '../../platform/clock.ts';
import { machine } from '../../platform/host/machine.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { samplesOf, surveyGroups } from '../../projections/clients/group-survey.ts';
import type { State } from '../../projections/state.ts';
import { service } from '../machines.ts';
import { databaseNames, locationDatabases } from './location-databases.ts';
import type { Observation, Observed } from './place-table.ts';
import { type Place, placeOfNetwork, places, type RegionName, regionNames, resolverOf } from './places.ts';

const fixture = (name: string) => fileURLToPath(new URL(`../../../replay-fixtures/${name}`, import.meta.url));

/** A line of `latency.client.ndjson`, with its time in milliseconds since 1970. */
export type ClientEntry = Observed & { readonly at: number };

export async function recordedClientEntries(): Promise<ClientEntry[]> {
  const lines = (await readFile(fixture('latency.client.ndjson'), 'utf8')).trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as ClientEntry);
}

export async function replayObservations(): Promise<readonly Observation[]> {
  const observations: Observation[] = [];
  const entries = await recordedClientEntries();
  const databases = readDatabases();
  const assigned = new Map<Place, RegionName>();
  let startedAt: number | undefined;
  const onChange: Listener = ({ cause }, state) => {
    startedAt ??= state.at;
    const observe = (observed: Observed, at = state.at) => observations.push({ ...observed, afterMs: at - (startedAt as number) });
    while (entries[0] !== undefined && entries[0].at <= state.at) {
      const { at, ...observed } = entries.shift() as ClientEntry;
      observe(recomputed(observed, state, databases), at);
    }
    if ('event' in cause && cause.event.type === 'latency.reported') for (const each of measuredBy(cause.event, state)) observe(each);
    for (const place of places) {
      const region = explainResolver(place, state, databases)?.families.A?.region as RegionName | null | undefined;
      if (!region || region === assigned.get(place)) continue;
      assigned.set(place, region);
      observe({ kind: 'assigned', place: place.name, region });
    }
  };
  const host = { ...machine, logs: machineLogs, stdin: Readable.from([]) };
  const { source, close } = await openReplaySource(host, fixture('latency.ndjson'), { skipBad: false });
  const world = { clock: virtualClock(0), random: () => 0, log: openMemoryLog({ node: source.node }) };
  try {
    await createEngine(machine.time, world, [onChange], () => {}).fold(source);
  } finally {
    await close();
  }
  return observations;
}

function readDatabases(): Databases {
  const files = locationDatabases();
  const read = (setting: keyof typeof files) => readCountryDatabase(machine, databaseNames[setting], setting, files[setting]);
  return { database_path: read('database_path'), asn_database_path: read('asn_database_path') };
}

const geographyWith = (state: State, databases: Databases) => Object.assign(createGeography(state), { databases });

function measuredBy({ data }: EventOf<'latency.reported'>, state: State): readonly Observed[] {
  const region = trusted(state.trust, data.agent)?.region as RegionName;
  return data.networks.flatMap(({ network, rttUs }) => {
    const place = placeOfNetwork(network);
    return place === undefined ? [] : { kind: 'measured', place: place.name, region, network, rttMs: rttUs / 1_000 };
  });
}

function recomputed(observed: Observed, state: State, databases: Databases): Observed {
  if (observed.kind === 'advised') return { ...observed, providers: adviceOf(state, databases) };
  if (observed.kind !== 'explained') return observed;
  const place = places.find(({ name }) => name === observed.place) as Place;
  return { ...observed, text: explainResolver(place, state, databases)?.explanation ?? '' };
}

/** Undefined while a region has no server. Only the country needs the databases. */
function explainResolver(place: Place, state: State, databases: Databases): ClientExplanation | undefined {
  const answer = answerOf(state, service);
  if (answer?.families.A?.regionAnswerSets?.length !== regionNames.length) return undefined;
  const client = { network: `${resolverOf(place, 4)}/32` };
  const byLog = explainForClient({ state, geography: createGeography(state) }, answer, client);
  return byLog.latency_group ? byLog : explainForClient({ state, geography: geographyWith(state, databases) }, answer, client);
}

/** The advice sorts the measured networks by provider, so it needs the databases. */
function adviceOf(state: State, databases: Databases): readonly AdviceRow[] {
  const measurements = runSteps(createNetworkReader(state, geographyWith(state, databases))());
  const { configuration: active } = state;
  const domain = active?.domains.get(service);
  assert(measurements !== undefined && active !== undefined && domain !== undefined, 'the recording has the service of the demo');
  const { networks } = measurements;
  const survey = { ...measurements, groups: runSteps(surveyGroups(networks, state.latencyGroups)), samples: samplesOf(networks) };
  return runSteps(adviceRows(survey, { active, domain, answer: answerOf(state, service) })).providers;
}
