/**
 * The only writer of the comparisons. It compares the servers of a name with each other (`decision/outliers.ts`, `decision/verdicts.ts`)
 * for as long as one of them is under observation. A comparison reads all servers of the name, so results only set a deadline for it.
 *
 * A freeze keeps the holds and verdicts as they are. A person or a tool that overrides or drains a server ends its hold, and deletes its record.
 */

import { isSame } from '../../base/plain-data.ts';
import type { CommonCause, Comparison, Outlier, ServerRecord, ViewVerdicts } from '../../events/health/outliers.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { families, familyOf } from '../answers/address-family.ts';
import { candidatesWithin } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { addressFamiliesOf } from '../answers/family-groups.ts';
import { type ClientView, clientViewsOf, viewKey } from '../clients/client-views.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { earliest, setDeadline } from '../deadlines.ts';
import { deadAfterFailures, evidenceIn, lookMs, recentRemovals, relapseMs, removalsMs, resultsMs } from '../decision/evidence.ts';
import { asHeld, type Member, pooled } from '../decision/members.ts';
import { nextHolds, sparedOf } from '../decision/outliers.ts';
import { hasErrorPattern } from '../decision/request-errors.ts';
import { type Pool, verdictsOf } from '../decision/verdicts.ts';
import { healthOf } from '../health/health.ts';
import { readFlags } from '../servers/read-sources.ts';
import { serverOf, serversOf } from '../servers/registry.ts';
import type { MutableState, State } from '../state.ts';
import { seenFromOutside } from './lossy-uplink.ts';
import { forgottenAt, withMoves } from './moves.ts';
import { memberOf, poolSettingsOf } from './pools.ts';
import { currentErrors, errorsEndAt, recoveredIn, withRequests } from './real-errors.ts';
import { detectsOutliers, emptyRecord, forgetRecord, recordOf, storeRecord } from './server-records.ts';

/** The delay after a result. It grows by a millisecond for each record, so a large name is compared less often. */
const delayMs = 200;
/** A common cause is reported for this time after it was last seen, so that random failures do not end and begin it in turn. */
const commonMs = 60_000;
/** So many lost requests make a common cause severe. */
const severeFrom = 4;

type Result = Omit<Comparison, 'service' | 'dueAt'>;
const nothing: Result = { outliers: [], former: [], views: [], common: null, recoveringUntil: null };

/** Call it after a change of a record, or of the status of one server. */
export function requestComparison(state: MutableState, service: string): void {
  const known = state.comparisons.get(service);
  if (known === undefined && !(state.serverRecords.has(service) && detectsOutliers(state.configuration, service))) return;
  const dueAt = state.at + delayMs + (state.serverRecords.get(service)?.size ?? 0);
  if (dueAt < (known?.dueAt ?? Number.POSITIVE_INFINITY)) store(state, service, known ?? nothing, dueAt);
}

/** Call it after any other change that may affect the answer of the service. Returns whether the verdicts have changed. */
export function compareServers(state: MutableState, service: string): boolean {
  const known = state.comparisons.get(service);
  const errors = currentErrors(state, service);
  const before = known === undefined ? nothing : { ...known, errors };
  if (!detectsOutliers(state.configuration, service)) {
    if (state.serverRecords.has(service)) for (const record of recordsOf(state, service)) endObservation(state, record);
    return known !== undefined && store(state, service, { ...nothing, errors }, errorsEndAt(errors));
  }
  if (known === undefined && !state.serverRecords.has(service) && !hasAgentTrouble(state, service)) return false;
  const current = withoutManaged(state, service, before);
  if (state.frozenServices.has(service)) return store(state, service, { ...current, common: null }, errorsEndAt(errors));
  endObservations(state, service, current);
  const result = needsComparison(state, service, current) ? compare(state, service, current) : current;
  if (errors !== undefined) recordHeld(state, service, result);
  return store(state, service, result, nextDueAt(state, service, result));
}

/** A hold ends with the record of its server, and a server with real errors may have passed all its checks. */
function recordHeld(state: MutableState, service: string, { outliers }: Result): void {
  const held = new Set(outliers.map(({ address }) => address));
  for (const server of serversOf(state.registry, service))
    if (held.has(server.address) && recordOf(state, server) === undefined) storeRecord(state, emptyRecord(server));
}

function store(state: MutableState, service: string, result: Result, dueAt: number | null): boolean {
  const { outliers, former, views, common, recoveringUntil, uplink, errors, moves } = result;
  const optional = { ...(uplink && { uplink }), ...(errors && { errors }), ...(moves && { moves }) };
  const before = state.comparisons.get(service)?.views ?? [];
  if (dueAt === null && isEmpty(result)) state.comparisons.delete(service);
  else state.comparisons.set(service, { service, outliers, former, views, common, recoveringUntil, dueAt, ...optional });
  setDeadline(state.deadlines, 'comparison-due', service, dueAt);
  return before !== views && !isSame(before, views);
}

function isEmpty({ outliers, former, views, common, recoveringUntil, uplink, errors, moves }: Result): boolean {
  return (
    common === null &&
    (uplink ?? errors ?? moves) === undefined &&
    recoveringUntil === null &&
    outliers.length + former.length + views.length === 0
  );
}

const recordsOf = ({ serverRecords }: State, service: string): ServerRecord[] => [...(serverRecords.get(service)?.values() ?? [])];

function hasAgentTrouble(state: State, service: string): boolean {
  if (state.agentDrains.has(service)) return true;
  if (state.weightReductions.size === 0) return false;
  return [...serversOf(state.registry, service)].some(({ agent }) => agent !== undefined && state.weightReductions.has(agent));
}

/** Most records are those of one failure or of a dead server, and need no candidates. */
function needsComparison(state: State, service: string, result: Result): boolean {
  if (!isEmpty(result) || hasAgentTrouble(state, service)) return true;
  return recordsOf(state, service).some((record) => {
    const { isTroubled, pattern } = evidenceIn(record, state.at);
    return isTroubled || pattern !== undefined;
  });
}

/** Forgets the servers that were removed, and those that a person or a tool has taken care of. */
function withoutManaged(state: MutableState, service: string, result: Result): Result {
  const managed = new Set(result.errors?.managed.flatMap(({ address, at }) => (at === state.at ? address : [])));
  for (const record of recordsOf(state, service)) {
    const server = serverOf(state.registry, service, record.address, record.port);
    const administrative = server && readFlags(state, server).administrative;
    if (administrative === 'none' || administrative === 'self-drained') continue;
    managed.add(record.address);
    forgetRecord(state, record);
  }
  const recorded = new Set(recordsOf(state, service).map(({ address }) => address));
  const ended = new Set(result.outliers.map(({ address }) => address).filter((address) => managed.has(address) || !recorded.has(address)));
  if (managed.size + ended.size === 0) return result;
  const remains = (address: string): boolean => !managed.has(address) && !ended.has(address);
  return {
    ...result,
    outliers: result.outliers.filter(({ address }) => remains(address)),
    former: result.former.filter(({ address }) => remains(address)),
    views: result.views.map((view) => ({ ...view, ejected: view.ejected.filter(remains) })),
  };
}

function endObservations(state: MutableState, service: string, { outliers }: Result): void {
  const held = new Set(outliers.map(({ address }) => address));
  for (const record of recordsOf(state, service)) {
    const endsAt = held.has(record.address) ? null : endOf(record);
    if (endsAt !== null && endsAt <= state.at) endObservation(state, record, staysDead(state, record));
  }
}

/** The results of an outage also expire while the overwatch is off. Its later failures must not count as another outage. */
function staysDead(state: State, { service, address, port, failedRun }: ServerRecord): boolean {
  if (failedRun >= deadAfterFailures) return true;
  return failedRun > 0 && healthOf(state.health, service, address, port)?.status === 'unhealthy';
}

/** Returns when the results of the record expire, or else its removals. A record that only marks a dead server never expires. */
function endOf({ results, failedRun, noticedAt, removals }: ServerRecord): number | null {
  if (results.length > 0 || (failedRun > 0 && failedRun < deadAfterFailures)) return noticedAt + resultsMs;
  if (removals.length > 0) return (removals.at(-1) as number) + removalsMs;
  return failedRun === 0 ? noticedAt : null;
}

/** A dead server keeps its record. Otherwise each of its failed checks would start a new observation. */
function endObservation(state: MutableState, record: ServerRecord, isDead = false): void {
  const removals = recentRemovals(record, state.at);
  if (removals.length === 0 && !isDead) forgetRecord(state, record);
  else storeRecord(state, { ...record, results: [], failedRun: isDead ? Math.max(record.failedRun, deadAfterFailures) : 0, removals });
}

function nextDueAt(state: State, service: string, result: Result): number | null {
  const { outliers, former, views, common, recoveringUntil, errors, moves = [] } = result;
  const held = new Set(outliers.map(({ address }) => address));
  const records = recordsOf(state, service);
  const isDecided = views.length > 0 || common !== null;
  const times = [
    ...outliers.map(({ until }) => until),
    ...former.flatMap(({ endedAt, sparedUntil }) => [endedAt + relapseMs, sparedUntil]),
    ...moves.flatMap((move) => [move.staysUntil, forgottenAt(move)]),
    ...records.map((record) => (held.has(record.address) ? null : endOf(record))),
    // With a long check interval, the last bad result may expire before the next result triggers a comparison.
    ...(isDecided ? records.map(({ results }) => (results.findLast(({ harm }) => harm > 0)?.at ?? 0) + lookMs) : []),
    common && common.seenAt + commonMs,
    recoveringUntil,
    errorsEndAt(errors),
  ];
  return earliest(times.filter((at) => at !== null && at > state.at));
}

function compare(state: State, service: string, before: Result): Result {
  const active = state.configuration as ActiveConfiguration;
  const domain = active.domains.get(service) as Domain;
  const firstAt = recordsOf(state, service).reduce((first, { results }) => Math.min(first, results[0]?.at ?? first), state.at);
  const { uplink, errors } = before;
  const moves = before.moves?.filter((move) => forgottenAt(move) > state.at) ?? [];
  const membersOf = (candidates: readonly Candidate[]) => {
    const checked = candidates.flatMap((each) => memberOf(state, each, state.at - firstAt) ?? []);
    return seenFromOutside(withMoves(withRequests(state, checked, errors), moves), uplink?.addresses);
  };
  const { members: all, excused } = membersOf(candidatesWithin(state, service, undefined));
  const recovered = recoveredIn(errors);
  const heldBefore = before.outliers.filter(({ address, requests }) => !excused.includes(address) && !(requests && recovered.has(address)));
  const isRecovering = (before.recoveringUntil ?? 0) > state.at;
  const earlier = isRecovering ? before.recoveringUntil : null;
  const hasStandbys = domain.routing_algorithm === 'failover';
  const holds = families.map((family) => {
    const own = <T extends { readonly address: string }>(list: readonly T[]) => list.filter(({ address }) => familyOf(address) === family);
    return nextHolds({ outliers: own(heldBefore), former: own(before.former) }, own(all), isRecovering, state.at, hasStandbys);
  });
  const withCause = (outlier: Outlier): Outlier =>
    uplink?.addresses.includes(outlier.address) && outlier.requests === undefined ? { ...outlier, uplink: true } : outlier;
  const [outliers, former] = [holds.flatMap((each) => each.outliers).map(withCause), holds.flatMap((each) => each.former)];
  const held = new Map(outliers.map((each) => [each.address, each]));
  const spared = new Set([...sparedOf({ outliers, former }, all, isRecovering, state.at), ...excused]);
  const restricted = clientViewsOf(active, domain).flatMap(({ allowed }) => (allowed === undefined ? [] : [allowed]));
  const decided = [undefined, ...restricted].map((allowed) => {
    const members = allowed === undefined ? all : membersOf(candidatesWithin(state, service, allowed)).members;
    const compared = members.map((member) => (held.has(member.address) ? asHeld(member, held.get(member.address)) : member));
    const wasEjected = new Set(before.views.find((view) => viewKey(view.allowed) === viewKey(allowed))?.ejected);
    return decideView(state, domain, allowed, compared, { held, spared, wasEjected });
  });
  const views = decided.map(({ view }) => view).filter(({ ejected, staying, kept }) => ejected.length + staying.length + kept.length > 0);
  const common = decided.flatMap((each) => each.common).find(isReported);
  // Clients with `allowed_regions` may have only slow servers, while all others have a healthy one to go to.
  const ofAll = decided[0]?.common.find((each) => isReported(each) && !isOnlyOfFamily(each, all));
  const isOverloaded = ofAll?.every(({ evidence }) => evidence.isSlow) === true;
  const recoveringUntil = isOverloaded ? state.at + resultsMs : earlier;
  const remembered = { uplink, errors, moves: moves.length > 0 ? moves : undefined };
  return { outliers, former, views, common: commonCauseOf(before.common, common, state.at), recoveringUntil, ...remembered };
}

/** `common`: for each address family. */
function decideView(
  state: State,
  domain: Domain,
  allowed: ClientView['allowed'],
  all: readonly Member[],
  past: Pick<Pool, 'held' | 'spared' | 'wasEjected'>,
): { readonly view: ViewVerdicts; readonly common: readonly (readonly Member[])[] } {
  const active = state.configuration as ActiveConfiguration;
  const [ipv4, ipv6] = families.map((family): Pool => {
    const members = all.filter(({ address }) => familyOf(address) === family);
    const settings = poolSettingsOf(active, domain, members);
    return { members, ...past, ...settings };
  }) as [Pool, Pool];
  const ofIpv4 = verdictsOf(ipv4);
  const used = ipv4.members.filter(({ address, isWorking }) => isWorking && !ofIpv4.ejected.includes(address));
  // IPv4 keeps the clients of both families in its region, so they would not reach a better IPv6 address elsewhere.
  const followsIpv4 = ipv6.isRegional && addressFamiliesOf(active.configuration, domain) !== 'independent';
  const failing = used.filter(({ requests }) => requests !== undefined && hasErrorPattern(requests.worst ?? requests.counts));
  const failingOverIpv4 = new Set(followsIpv4 ? failing.map(({ region }) => region) : []);
  const ofFamilies = [ofIpv4, verdictsOf({ ...ipv6, failingOverIpv4 })];
  const view = {
    ...(allowed !== undefined && { allowed: [...allowed] }),
    ejected: ofFamilies.flatMap(({ ejected }) => ejected).sort(),
    staying: ofFamilies.flatMap(({ staying }) => staying).sort((a, b) => (a.address < b.address ? -1 : 1)),
    kept: ofFamilies.flatMap(({ kept }) => kept),
  };
  return { view, common: ofFamilies.map(({ common }) => common) };
}

/** The only server of its family is always as slow as its pool, so the other family must show whether the whole name is overloaded. */
function isOnlyOfFamily([first]: readonly Member[], all: readonly Member[]): boolean {
  const isOfFamily = ({ address }: Member): boolean => first !== undefined && familyOf(address) === familyOf(first.address);
  return all.length > 2 && all.filter(isOfFamily).length === 1;
}

/** A few failed checks of each server may be noise, so a common cause is reported only with a pattern, a failed server or shed weight. */
function isReported(common: readonly Member[]): boolean {
  return common.some(({ evidence, isWorking, isShedding }) => evidence.pattern !== undefined || !isWorking || isShedding);
}

function commonCauseOf(before: CommonCause | null, members: readonly Member[] | undefined, now: number): CommonCause | null {
  const recent = before !== null && before.seenAt > now - commonMs ? before : null;
  if (members === undefined) return recent;
  const { checks, failed, slow, lost } = pooled(members);
  const isSevere = lost >= severeFrom || members.some(({ isWorking }) => !isWorking);
  const shedding = members.filter(({ isShedding, isLateForAgent }) => isShedding || isLateForAgent).length;
  return {
    since: recent?.since ?? now,
    seenAt: now,
    severeAt: isSevere ? now : (recent?.severeAt ?? null),
    results: { checks, failed, slow, servers: members.length, shedding },
  };
}
