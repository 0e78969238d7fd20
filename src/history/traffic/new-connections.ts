/** Collects the new connections that agents report, by service and region. Services that share a backend get equal parts of its count. */

import type { Steps } from '../../base/steps.ts';
import type { Connections } from '../../inputs/connections/server-connections.ts';
import type { Clock } from '../../platform/clock.ts';
import type { AddCount } from './recorder.ts';
import { ofRegion } from './series.ts';

/** Agents report every ten seconds. After a longer silence, one report has the connections of all that time, which is a false peak. */
const silenceMsMax = 35_000;
/** The parts of one report arrive within this time. */
const reportMs = 500;

/** Returns a function that reports the counts since its last call. */
export function followConnections(connections: Pick<Connections, 'onReport'>, clock: Pick<Clock, 'now'>): (add: AddCount) => Steps<void> {
  /** By region, then by service. */
  let counts = new Map<string, Map<string, number>>();
  const agents = new Map<string | null, { reportedAt: number; countsFrom: number }>();
  connections.onReport(({ service, region, agent }, added, sharedBy) => {
    const now = clock.now();
    const known = agents.getOrInsertComputed(agent, () => ({ reportedAt: Number.NEGATIVE_INFINITY, countsFrom: 0 }));
    if (now - known.reportedAt > silenceMsMax) known.countsFrom = now + reportMs;
    known.reportedAt = now;
    if (added === 0 || now < known.countsFrom) return;
    const ofServices = counts.getOrInsertComputed(region, () => new Map<string, number>());
    ofServices.set(service, (ofServices.get(service) ?? 0) + added / sharedBy);
  });
  return function* (add) {
    for (const [agent, { reportedAt }] of agents) if (clock.now() - reportedAt > silenceMsMax) agents.delete(agent);
    const taken = counts;
    counts = new Map();
    for (const [region, ofServices] of taken) {
      for (const [service, count] of ofServices) yield void add(service, ofRegion.connections + region, count);
    }
  };
}
