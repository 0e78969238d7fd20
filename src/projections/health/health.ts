/**
 * Derives the health status of a server from check results, with the thresholds of `hysteresis.ts`. The first failures leave a server
 * unknown, so the first result alone never removes the last possible answer.
 */

import { deleteNested } from '../../base/maps.ts';
import type { DataOf, EventOf, Vote } from '../../events/event.ts';
import type { HostReportKind } from '../../events/health/own-host.ts';
import type { Family } from '../answers/address-family.ts';
import { cachedEndpointText, endpointText } from '../servers/endpoint.ts';
import { applyThresholds, type SteadyStatus, type Thresholds } from './hysteresis.ts';
import { respondedAgoAfter } from './responses.ts';

export interface MutableBackendHealth extends SteadyStatus {
  /** The newest result. */
  last: DataOf<'validation.recorded'>;
  lastAt: number;
  lastPosition: number;
  /** When a check last succeeded; null: never. */
  lastOkAt: number | null;
  /** Position of that result; 0: none. */
  lastOkPosition: number;
  /** When a check last failed; null: never. */
  lastFailedAt: number | null;
  /** The error of the newest failure; null: no check has failed yet. */
  lastError: string | null;
  /** Whether the server itself has failed, not only its address family; see `family-failures.ts`. */
  confirmed: boolean;
  /** The number of other failures since a failed check last got a status below 500; see `responses.ts`. */
  respondedAgo?: number;
  /** Present while checks fail here and vantage points repeat them; see `votes.ts`. */
  repeated?: RepeatedChecks;
  /** The failed checks that the votes in `decidedBy` and `against` are about. Omitted: these contain no votes. */
  votedChecks?: readonly VotedCheck[];
  /** Present while a server of a cluster that passed with another status than 404 fails, or responds with 404; see `not-found.ts`. */
  notFound?: NotFoundWatch;
  /** Omitted: peers have never reported on its load balancer or its host; see `outside-checks.ts` and `own-host.ts`. */
  outside?: OutsideReport | undefined;
  /** Present while all successes of the server are those of the peer on its host; see `inside-reports.ts`. */
  inside?: InsideReport | undefined;
}

/** It has the peer for which the server passes, or else the reason why there is none. Replaced, never changed. */
export interface InsideReport {
  readonly peer?: string | undefined;
  readonly error?: string | undefined;
}

/** The last `balancer.reported` or `outside.reported`. Replaced, never changed. */
export interface OutsideReport {
  /** Omitted: the report is about a load balancer. */
  readonly kind?: HostReportKind | undefined;
  readonly error?: string | undefined;
  /** The names of the peers; empty: the failure has ended. */
  readonly fails: string[];
  readonly at: number;
  readonly position: number;
}

/** Replaced, never changed. */
export interface NotFoundWatch {
  /** The HTTP status with which the server passed before; for a new one, that of another address of its cluster. */
  readonly earlierStatus: number;
  /** When the responses with 404 began; null: a check has failed since, or none had that status. */
  readonly since: number | null;
}

export interface BackendHealth extends Readonly<Omit<MutableBackendHealth, 'against'>> {
  readonly against: readonly number[];
}

/** Positions of events. */
export interface VotedCheck {
  readonly vote: number;
  readonly check: number;
}

/** The result that failed checks count as. Replaced, never changed. */
export interface RepeatedChecks {
  /** The newest result that counted, and the number of equal ones in a row. */
  readonly ok: boolean;
  readonly run: number;
  /** Since when there has been no majority; null: there is one. */
  readonly undecidedSince: number | null;
  /** The newest votes; empty: none yet. */
  readonly votes: readonly Vote[];
}

/** Data to compare a failed server with, by family: see `family-failures.ts`. */
export type Reach = Readonly<Record<Family, FamilyReach>>;

interface FamilyReach {
  /** The number of services with servers of the family. */
  readonly services: number;
  /** Position of the newest check that got a reply, for any service and with any result; 0: none. */
  readonly lastSuccess: number;
}

export const unknownReach: Reach = { A: { services: 0, lastSuccess: 0 }, AAAA: { services: 0, lastSuccess: 0 } };

/** service -> endpoint -> health. A server that was never checked has no entry. */
export type Health = ReadonlyMap<string, ReadonlyMap<string, BackendHealth>>;
export type MutableHealth = Map<string, Map<string, MutableBackendHealth>>;

/**
 * Returns whether the status of the backend changed, or this is its first result. `isRepeated`: vantage points repeat a failed check, and
 * their votes decide what it counts as.
 */
export function evolveHealth(
  health: MutableHealth,
  event: EventOf<'validation.recorded'>,
  thresholds: Thresholds,
  isRepeated = false,
): boolean {
  const { data, at, position } = event;
  const key = cachedEndpointText(data.address, data.port);
  const backends = health.getOrInsertComputed(data.service, () => new Map<string, MutableBackendHealth>());
  const known = backends.get(key);
  const backend = known ?? uncheckedBackend(event);
  if (isRepeated && !data.ok) backend.repeated ??= { ok: known?.last.ok ?? false, run: known?.run ?? 0, undecidedSince: null, votes: [] };
  else if (backend.repeated !== undefined) delete backend.repeated;
  if (known === undefined) backends.set(key, backend);
  else backend.run = known.last.ok === data.ok ? known.run + 1 : 1;
  setLastResult(backend, event);
  const changed = backend.repeated === undefined && applyThresholds(backend, data.ok, at, position, thresholds);
  const respondedAgo = respondedAgoAfter(backend, data);
  if (respondedAgo !== undefined) backend.respondedAgo = respondedAgo;
  else if (backend.respondedAgo !== undefined) delete backend.respondedAgo;
  if (changed) backend.confirmed = false;
  return changed || known === undefined;
}

export function setLastResult(backend: MutableBackendHealth, { data, at, position }: EventOf<'validation.recorded'>): void {
  backend.last = data;
  backend.lastAt = at;
  backend.lastPosition = position;
  if (data.ok) {
    backend.lastOkAt = at;
    backend.lastOkPosition = position;
  } else {
    backend.lastFailedAt = at;
    backend.lastError = data.error;
  }
}

/**
 * The state before the first result is counted. A plain literal: objects that are made by spreading others do not share a hidden class,
 * which makes each later access several times slower.
 */
function uncheckedBackend({ data, at, position }: EventOf<'validation.recorded'>): MutableBackendHealth {
  return {
    status: 'unknown',
    since: at,
    decidedBy: [],
    against: [],
    run: 1,
    last: data,
    lastAt: at,
    lastPosition: position,
    lastOkAt: null,
    lastOkPosition: 0,
    lastFailedAt: null,
    lastError: null,
    confirmed: false,
  };
}

/** The result is mutable if `health` is. */
export function healthOf<B extends BackendHealth>(
  health: ReadonlyMap<string, ReadonlyMap<string, B>>,
  service: string,
  address: string,
  port: number,
): B | undefined {
  return health.get(service)?.get(endpointText(address, port));
}

/** Whether the server began with a failed trial, and no check has decided about it since. Otherwise nothing decides an unknown status. */
export function hasFailedTrial({ status, decidedBy }: BackendHealth): boolean {
  return status === 'unknown' && decidedBy.length > 0;
}

/** Whether a check of this overwatch has ever succeeded. */
export function hasPassedHere(health: BackendHealth | undefined): boolean {
  return health !== undefined && health.lastOkAt !== null && health.inside === undefined;
}

export function failsOutside({ outside }: BackendHealth): boolean {
  return outside !== undefined && outside.fails.length > 0 && outside.kind !== 'cut-off';
}

/** Undefined: the server has no report at present, or only one about a load balancer. */
export function hostReportOf(health: BackendHealth | undefined): OutsideReport | undefined {
  const outside = health?.outside;
  return outside?.kind !== undefined && outside.fails.length > 0 ? outside : undefined;
}

/** Removes the health of a server that was removed. */
export function forgetHealth(health: MutableHealth, service: string, address: string, port: number): void {
  deleteNested(health, service, endpointText(address, port));
}

/** Returns the failure that peers report for a server that passes the checks of this overwatch. */
export function outsideFailureOf(health: BackendHealth | undefined): OutsideReport | undefined {
  return health?.status === 'healthy' && failsOutside(health) ? health.outside : undefined;
}

/** Whether the result is that of a peer, and was not measured here. */
export function isBorrowed({ totalUs, status, connectUs }: DataOf<'validation.recorded'>): boolean {
  return totalUs === 0 && status === null && connectUs === null;
}
