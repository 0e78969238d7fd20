/**
 * Keeps the recent results of the servers that are under observation, and when checks have removed each server. An observation begins with a
 * failed check or a closer look, and `compare-servers.ts` ends it. So a quiet server has no record, and its results stay routine.
 *
 *     a result                                                   counts
 *     while the server is drained or overridden, or in a freeze  no
 *     a further failure of a server that is dead                 no
 *     a timeout that began before the pass that ended an outage  no
 *     a failure without a reply, where vantage points decide     only towards being dead: the path from this overwatch may be at fault
 *     a failure without a route                                  the same, and it is no removal
 *     any other                                                  yes
 *
 * A removal counts also without `outlier_detection`, for the problem of a flapping server, but not if the server is kept, or the overwatch is blind.
 */

import { deleteNested } from '../../base/maps.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import { isWithoutRoute } from '../../events/health/check-errors.ts';
import type { RecentResult, ServerRecord } from '../../events/health/outliers.ts';
import { isLateForAgent } from '../agents/agent-timeouts.ts';
import { hasLeft } from '../answers/fallback.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { deadAfterFailures, harmOfTime, recentRemovals, resultsMs } from '../decision/evidence.ts';
import { hasReply } from '../health/family-failures.ts';
import { healthOf } from '../health/health.ts';
import { needsVotes } from '../health/votes.ts';
import { endpointText } from '../servers/endpoint.ts';
import { readFlags } from '../servers/read-sources.ts';
import { type Server, serverOf } from '../servers/registry.ts';
import { isReplacedServer } from '../servers/replaced-servers.ts';
import type { MutableState, State } from '../state.ts';
import { isKept } from './comparisons.ts';

export type ServerKey = Pick<Server, 'service' | 'address' | 'port'>;

/** Two minutes of closer looks, and of checks every two seconds. */
const resultsMax = 180;
const removalsMax = 20;
/** So many siblings tell whether the overwatch is blind. */
const siblingsMax = 16;

export function detectsOutliers(active: ActiveConfiguration | undefined, service: string): boolean {
  const validation = active?.configuration.overwatch.validation;
  if (validation?.outlier_detection !== true || !validation.enabled) return false;
  const domain = active?.domains.get(service);
  return domain !== undefined && domain.outlier_detection !== false;
}

export function recordOf({ serverRecords }: Pick<State, 'serverRecords'>, { service, address, port }: ServerKey): ServerRecord | undefined {
  return serverRecords.get(service)?.get(endpointText(address, port));
}

/** Whether the checks of the server say anything about its clients: no person, tool or agent has announced that they may fail. */
export function isInUse(state: State, server: Server): boolean {
  if (state.frozenServices.has(server.service) || hasLeft(state, server)) return false;
  const { administrative } = readFlags(state, server);
  return administrative === 'none' || (administrative === 'self-drained' && isLateForAgent(state, server));
}

/** The same, and the checks reach the server. Those of a server that admits only a CDN do not (`health/inside-reports.ts`). */
export function isMeasured(state: State, server: Server): boolean {
  return healthOf(state.health, server.service, server.address, server.port)?.inside === undefined && isInUse(state, server);
}

/** Whether such a result of a scheduled check may change a record. If not, neither does the next one of its kind. */
export function mayChangeRecord(state: State, result: ServerKey & { readonly ok: boolean }): boolean {
  const record = recordOf(state, result);
  if (result.ok) return record !== undefined && (record.results.length > 0 || record.failedRun > 0);
  if (!detectsOutliers(state.configuration, result.service) || (record?.failedRun ?? 0) >= deadAfterFailures) return false;
  const server = serverOf(state.registry, result.service, result.address, result.port);
  return server !== undefined && isMeasured(state, server);
}

/** Implements the table above. Returns whether a record has changed. */
export function evolveRecord(state: MutableState, event: EventOf<'validation.recorded' | 'look.recorded'>): boolean {
  const { data, at, position } = event;
  const look = event.type === 'look.recorded' ? event.data : undefined;
  if (look === undefined ? !mayChangeRecord(state, data) : !detectsOutliers(state.configuration, data.service)) return false;
  const server = serverOf(state.registry, data.service, data.address, data.port);
  if (server === undefined || !isMeasured(state, server)) return false;
  const before = recordOf(state, server) ?? emptyRecord(server);
  if (!data.ok && before.failedRun >= deadAfterFailures) return false;
  if (!data.ok && isUnobservedOutage(state, before)) {
    storeRecord(state, { ...before, failedRun: deadAfterFailures });
    return true;
  }
  const usualUs = look?.usualUs ?? before.usualUs;
  const result = {
    at,
    position,
    ...outcomeOf(data, look?.late ?? false, usualUs),
    ...(!data.ok && hasReply(data) && { isError: true as const }),
  };
  const counts = hasReply(data) || !(needsVotes(state, data.service) || isWithoutRoute(data.error));
  const recent = before.results.slice(1 - resultsMax).filter((each) => each.at > at - resultsMs);
  if (!data.ok && endsOutage(recent, at - data.totalUs / 1_000)) return false;
  storeRecord(state, {
    ...before,
    results: counts ? [...recent, result] : before.results,
    failedRun: data.ok ? 0 : before.failedRun + 1,
    noticedAt: look !== undefined || result.harm > 0 ? at : before.noticedAt,
    usualUs,
  });
  return true;
}

/** Whether the server has been out since before `outlier_detection` was turned on. Its failures would count as a relapse. */
function isUnobservedOutage({ health, at }: State, { service, address, port, results, failedRun, removals }: ServerRecord): boolean {
  if (results.length > 0 || failedRun > 0) return false;
  const removedAt = removals.at(-1) ?? at;
  return removedAt < at && (healthOf(health, service, address, port)?.lastOkAt ?? at) < removedAt;
}

/** Whether a check that began then was sent during an outage, which later checks have found ended. It would count as a second episode. */
function endsOutage(results: readonly RecentResult[], startedAt: number): boolean {
  const lastFailed = results.findLastIndex(({ outcome }) => outcome !== 'passed');
  const firstPassed = results[lastFailed + 1];
  return results[lastFailed]?.outcome === 'failed' && firstPassed !== undefined && firstPassed.at > startedAt;
}

export function outcomeOf(
  data: DataOf<'validation.recorded'>,
  isLate: boolean,
  usualUs: number | null,
): Pick<RecentResult, 'outcome' | 'harm'> {
  if (!data.ok || isLate) return { outcome: data.ok ? 'late' : 'failed', harm: 100 };
  const harm = harmOfTime(data.totalUs, usualUs);
  return { outcome: harm > 0 ? 'slow' : 'passed', harm };
}

/** Call it when checks have changed the status of a server. */
export function noteRemoval(state: MutableState, server: Server): void {
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health?.status !== 'unhealthy' || health.lastOkAt === null || isReplacedServer(state, server)) return;
  if (isWithoutRoute(health.last.error)) return;
  if (!isMeasured(state, server) || isKept(state, server.service, server.address) || isBlind(state, server)) return;
  const before = recordOf(state, server) ?? emptyRecord(server);
  storeRecord(state, { ...before, removals: [...recentRemovals(before, state.at), state.at].slice(-removalsMax) });
}

/** Whether neither the server nor any sibling has replied to its last check. */
function isBlind({ health }: State, { service, address }: Server): boolean {
  let siblings = 0;
  for (const { last } of health.get(service)?.values() ?? []) {
    if (hasReply(last)) return false;
    if (last.address !== address && ++siblings === siblingsMax) break;
  }
  return siblings > 0;
}

/** Without `outlier_detection`, no timer ends a record, so a record can stay long after its removals have stopped counting. */
export function withoutExpiredRecords({ serverRecords, configuration, at }: State): State['serverRecords'] {
  const counts = (record: ServerRecord) => record.results.length > 0 || recentRemovals(record, at).length > 0;
  return new Map(
    [...serverRecords].filter(([service, records]) => detectsOutliers(configuration, service) || [...records.values()].some(counts)),
  );
}

export function emptyRecord({ service, address, port }: ServerKey): ServerRecord {
  return { service, address, port, results: [], failedRun: 0, noticedAt: 0, usualUs: null, removals: [] };
}

export function storeRecord({ serverRecords }: Pick<MutableState, 'serverRecords'>, record: ServerRecord): void {
  serverRecords
    .getOrInsertComputed(record.service, () => new Map<string, ServerRecord>())
    .set(endpointText(record.address, record.port), record);
}

export function forgetRecord({ serverRecords }: Pick<MutableState, 'serverRecords'>, { service, address, port }: ServerKey): void {
  deleteNested(serverRecords, service, endpointText(address, port));
}
