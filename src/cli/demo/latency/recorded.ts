/** A recorded run: the log of the overwatch, replayed. Each event gives the region of each place as the answer table did at the time. */
import { fileURLToPath } from 'node:url';
import { answerSetFor } from '../../../dns/authority/client-answer-set.ts';
import { createGeography } from '../../../dns/geography/geography.ts';
import { createEngine, type Listener } from '../../../engine/engine.ts';
import { openMemoryLog } from '../../../engine/log/memory-log.ts';
import { openReplaySource } from '../../../engine/log/offline-log.ts';
import { virtualClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { trusted } from '../../../projections/agents/trust.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import type { State } from '../../../projections/state.ts';
import { machineIo } from '../../machine-io.ts';
import { service } from '../servers.ts';
import type { Observation } from './place-table.ts';
import { type Place, places, type RegionName, regionNames } from './places.ts';

export const recordedRun = fileURLToPath(new URL('../../../../replay-fixtures/latency.ndjson', import.meta.url));

export async function replayObservations(path: string): Promise<readonly Observation[]> {
  const observations: Observation[] = [];
  const assigned = new Map<Place, RegionName>();
  let startedAt: number | undefined;
  const onChange: Listener = ({ cause }, state) => {
    startedAt ??= state.at;
    const afterMs = state.at - startedAt;
    for (const place of places) {
      const network = `${place.network4}.0/24`;
      if ('event' in cause && cause.event.type === 'latency.reported') {
        const region = trusted(state.trust, cause.event.data.agent)?.region as RegionName;
        for (const each of cause.event.data.networks)
          if (each.network === network)
            observations.push({ kind: 'measured', place: place.name, region, rttMs: each.rttUs / 1_000, afterMs });
      }
      const region = regionFor(state, `${place.network4}.0`);
      if (region === undefined || region === assigned.get(place)) continue;
      assigned.set(place, region);
      observations.push({ kind: 'assigned', place: place.name, region, afterMs });
    }
  };
  const { source, close } = await openReplaySource(machineIo, path, { skipBad: false });
  const world = { clock: virtualClock(0), random: () => 0, log: openMemoryLog({ node: source.node }) };
  try {
    await createEngine(machine.time, world, [onChange], () => {}).fold(source);
  } finally {
    await close();
  }
  return observations;
}

/** The region whose server a client gets; undefined while a region has no server. */
function regionFor(state: State, address: string): RegionName | undefined {
  const answer = answerOf(state, service);
  const family = answer?.families.A;
  if (answer === undefined || family?.regionAnswerSets?.length !== regionNames.length) return undefined;
  return answerSetFor(answer, family, createGeography(state).clients(), { address, subnet: undefined }).region as RegionName | undefined;
}
