/**
 * Keeps what the access logs of the servers of a name show, from the first pattern of errors until some minutes after their end.
 * `decision/request-errors.ts` compares the servers by that evidence.
 *
 *     the pattern of a server                                 is reported   may begin a hold
 *     covers a failed check of the server                     no            no: the thresholds of the checks decide
 *     covers a drain                                          no            no
 *     covers an `up` override                                 yes           no
 *     has a doubt, such as a log of several names             yes           no
 *     is that of a crawler, a filtered log, or only 503       yes           no, and it is no evidence against the server either
 *     any other                                               yes           yes
 */

import { isSame } from '../../base/plain-data.ts';
import type { EventOf } from '../../events/event.ts';
import type { RealErrors } from '../../events/health/outliers.ts';
import type { RequestCounts, RequestFinding, ServerRequests } from '../../events/health/requests.ts';
import { familyOf } from '../answers/address-family.ts';
import type { Member } from '../decision/members.ts';
import { hasErrors, isFailing, shortestSpanMs } from '../decision/request-errors.ts';
import { healthOf } from '../health/health.ts';
import { readFlags } from '../servers/read-sources.ts';
import { serversOf } from '../servers/registry.ts';
import type { MutableState, State } from '../state.ts';
import { emptyComparison } from './comparisons.ts';
import { isInvolvedInPassing, reportMs } from './passed-requests.ts';

/** The errors of a name have ended if no server has had a pattern, a passed request or a hold for this time. */
const endedMs = 180_000;
/** Servers that fail together recover some seconds apart, so the first one is not better at once. */
const recoveryMs = 60_000;
/** So many requests without errors show that a server has recovered. */
const recoveredFrom = { networks: 5, requests: 40 } as const;
const fewErrors = { networks: 2, share: 0.03 } as const;

const byAddress = <T extends { readonly address: string }>(list: readonly T[]) => new Map(list.map((each) => [each.address, each]));

function isWell(counts: RequestCounts): boolean {
  const { networks, requests, errors, failingNetworks } = counts;
  if (hasErrors(counts) || networks < recoveredFrom.networks || requests < recoveredFrom.requests) return false;
  // The worst networks have no vote, so the few errors among the first visitors who return would look like none.
  return failingNetworks <= fewErrors.networks || errors <= fewErrors.share * requests;
}

function givesPages({ successes }: ServerRequests): boolean {
  return (successes?.shares.filter(([, percent]) => percent > 0).length ?? 0) >= recoveredFrom.networks;
}

export type ReportedFinding = Exclude<RequestFinding, 'hanging'>;

/** Whether a pattern with this finding says nothing about the choice of a server. Clients can provoke all of them. */
export function isOnlyReported(finding: RequestFinding | undefined): finding is ReportedFinding {
  return finding !== undefined && finding !== 'hanging';
}

/** An outlier may keep its clients, as beside the ceiling. If it serves them well, its hold must not move them later. */
export function recoveredIn(errors: RealErrors | undefined): ReadonlySet<string> {
  const failing = byAddress(errors?.failing ?? []);
  return new Set(errors?.servers.flatMap(({ address, counts }) => (isWell(counts) && !failing.has(address) ? address : [])));
}

/** Returns the servers whose pattern is not left to the checks, each with the counts of that pattern. */
export function failingAmong(state: State, service: string, servers: readonly ServerRequests[], now: number): readonly ServerRequests[] {
  const failing = servers
    .filter(isFailing)
    .map(({ unserved, successes: _unused, ...server }) => ({ ...server, counts: unserved ?? server.counts }));
  if (failing.length === 0) return failing;
  const failedAt = new Map<string, number>();
  for (const { address, port } of serversOf(state.registry, service))
    failedAt.set(address, Math.max(failedAt.get(address) ?? 0, healthOf(state.health, service, address, port)?.lastFailedAt ?? 0));
  return failing.filter(({ address, counts }) => (failedAt.get(address) ?? now) < now - counts.spanMs);
}

export function evolveRequests(state: MutableState, { data: { service, servers }, at, position }: EventOf<'requests.counted'>): void {
  const known = state.comparisons.get(service) ?? emptyComparison(service);
  const patterns = failingAmong(state, service, servers, at);
  const isActive = patterns.length > 0 || servers.some(isInvolvedInPassing);
  if (known.errors === undefined && !isActive) return;
  const [failing, managed] = [byAddress(known.errors?.failing ?? []), known.errors?.managed ?? []];
  for (const server of servers) {
    const { address, counts, unserved } = server;
    const earlier = failing.get(address);
    // Pages that hang or give 503 are no errors, so only successes show their end.
    if ((earlier?.finding === 'hanging' || earlier?.finding === 'unavailable') && !givesPages(server)) continue;
    if (earlier !== undefined && isWell(unserved ?? counts) && earlier.seenAt < at - recoveryMs - earlier.counts.spanMs)
      failing.delete(address);
  }
  const drained = byAddress(managed.filter(({ isUp }) => !isUp));
  for (const server of patterns) {
    if ((drained.get(server.address)?.at ?? 0) >= at - server.counts.spanMs) continue;
    const earlier = failing.get(server.address);
    const wasWorse = earlier?.finding === server.finding && (earlier?.counts.failedPercent ?? 0) > server.counts.failedPercent;
    const counts = earlier !== undefined && wasWorse ? earlier.counts : server.counts;
    failing.set(server.address, { ...server, counts, since: earlier?.since ?? at, seenAt: at, heldAt: earlier?.heldAt ?? 0 });
  }
  const activeAt = isActive ? at : (known.errors?.activeAt ?? at);
  state.comparisons.set(service, { ...known, errors: { at, position, servers, failing: [...failing.values()], managed, activeAt } });
}

export const errorsEndAt = (errors: RealErrors | undefined): number | null => (errors === undefined ? null : errors.activeAt + endedMs);

/** Undefined: the name has no errors, or they have ended. A drain of one address also counts for the other address of its host. */
export function currentErrors(state: State, service: string): RealErrors | undefined {
  const { errors, outliers = [] } = state.comparisons.get(service) ?? {};
  if (errors === undefined || errors.activeAt + endedMs <= state.at) return undefined;
  const [managed, failing] = [byAddress(errors.managed), byAddress(errors.failing)];
  for (const server of serversOf(state.registry, service)) {
    const { administrative } = readFlags(state, server);
    if (administrative === 'none') continue;
    for (const address of [server.address, ...otherAddressOf(errors, server.address)]) {
      managed.set(address, { address, at: state.at, isUp: administrative === 'up' });
      if (administrative !== 'up') failing.delete(address);
    }
  }
  const held = outliers.flatMap(({ address, requests }) => (requests && failing.get(address)) ?? []);
  for (const each of held) failing.set(each.address, { ...each, heldAt: state.at });
  return {
    ...errors,
    failing: [...failing.values()],
    managed: [...managed.values()],
    activeAt: held.length > 0 ? state.at : errors.activeAt,
  };
}

/** The two addresses of a host have the counts of one log. */
function otherAddressOf({ failing }: RealErrors, address: string): readonly string[] {
  const own = failing.find((each) => each.address === address)?.counts;
  return failing.flatMap((other) => (familyOf(other.address) !== familyOf(address) && isSame(other.counts, own) ? other.address : []));
}

/** Counts cover the shortest span with a pattern, so errors have occurred at least until this time. */
const failedAtOf = ({ spanMs }: RequestCounts, reportedAt: number): number => reportedAt - Math.max(0, spanMs - shortestSpanMs);

/** Implements the last column of the table above. */
export function withRequests(state: State, members: readonly Member[], errors: RealErrors | undefined): readonly Member[] {
  if (errors === undefined) return members;
  const { at, position } = errors;
  const [servers, failing, managed] = [byAddress(errors.servers), byAddress(errors.failing), byAddress(errors.managed)];
  return members.map((member) => {
    const [newest, pattern] = [servers.get(member.address), failing.get(member.address)];
    const worst = isOnlyReported(pattern?.finding) ? undefined : pattern;
    const counts = newest?.unserved ?? (newest ?? worst)?.counts;
    if (counts === undefined || newest?.finding === 'crawler' || newest?.finding === 'filtered') return member;
    const isPresent = worst?.seenAt === at && at > state.at - reportMs && member.lastFailedAt < at - counts.spanMs;
    const mayMove = isPresent && worst.doubt === undefined && (managed.get(member.address)?.at ?? 0) < at - counts.spanMs;
    return { ...member, requests: { counts, position, failedAt: mayMove ? failedAtOf(counts, at) : undefined, worst: worst?.counts } };
  });
}

/**
 * The servers that still fail, with their newest pattern. The first report of a pattern is left to the comparison that follows it. A silent
 * agent is no recovery, but a pattern that has cost no request expires.
 */
export function presentErrors({ at, servers, failing }: RealErrors, now: number): RealErrors['failing'] {
  const newest = new Map(servers.map(({ address, counts, unserved }) => [address, unserved ?? counts]));
  const reports = byAddress(servers);
  function hasEnded({ address, seenAt, finding }: RealErrors['failing'][number]): boolean {
    const report = reports.get(address);
    if (report === undefined || seenAt === at || hasErrors(report.counts) || report.counts.networks < recoveredFrom.networks) return false;
    return (finding !== 'hanging' && finding !== 'unavailable') || givesPages(report);
  }
  const isSilent = (address: string): boolean => at <= now - reportMs || !newest.has(address);
  return failing
    .filter(({ since, seenAt }) => seenAt > since)
    .filter(({ address, seenAt, passed }) => seenAt > now - recoveryMs || (isSilent(address) && passed?.lost !== 0))
    .filter((each) => !hasEnded(each))
    .map((each) => ({ ...each, counts: (each.seenAt === at && newest.get(each.address)) || each.counts }));
}
