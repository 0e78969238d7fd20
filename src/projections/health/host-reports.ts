/**
 * Decides which report a server has (`events/health/own-host.ts`). A peer *counts* if it has responded lately, any server of the address
 * family passes there, and this server has passed there at some time. An *alternative* is a healthy server of the family on another host.
 *
 *     report    begins when                                                      ends when
 *     outside   the server is on the own host and passes here, it fails for      it passes for a peer, or no peer has shown a
 *               all peers that count, and an alternative has passed here         failed check for two minutes
 *               since then, and has no trouble
 *     start     it fails for all peers that count, before its first check here   a check passes here, or the thresholds are reached
 *     cut-off   the own host is answered, and refuses connections or responds    one of these conditions ends
 *               with 5xx; another host is silent, and so is its overwatch
 *
 * The first two reports need an alternative for as long as they last, so two overwatches that reach only their own hosts answer those.
 * A report may be no more than the ban of one peer, so it must not drown a small standby: the stated `capacity` must allow it, and an
 * overload of the name ends it. Trouble that the own check sees too is left to outlier detection.
 */

import { isRefused } from '../../events/health/check-errors.ts';
import type { HostReportKind } from '../../events/health/own-host.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { type Family, familyOf } from '../answers/address-family.ts';
import { answerOf, candidatesWithin, isFailing } from '../answers/answers.ts';
import { type Candidate, isLeaving } from '../answers/candidate-tiers.ts';
import { isSafeToStop } from '../answers/fallback.ts';
import { type ActiveConfiguration, hasFallbackAddresses } from '../configuration/configuration.ts';
import { evidenceIn, lookMs } from '../decision/evidence.ts';
import { isSelected } from '../explain/candidates.ts';
import { isKept, outlierOf } from '../outliers/comparisons.ts';
import { memberOf, poolSettingsOf } from '../outliers/pools.ts';
import { recordOf, type ServerKey } from '../outliers/server-records.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { type CheckResult, resultKindOf } from './check-results.ts';
import { checkIntervalMsOf } from './check-settings.ts';
import { hasReply } from './family-failures.ts';
import { type BackendHealth, failsOutside, healthOf, hostReportOf } from './health.ts';

/** A report ends so long after the last failed check that a peer has shown, or after two check intervals if those are longer. */
const renewalMsMax = 120_000;
/** After a start, the first checks of all servers and the next check of a peer fit into this time. */
export const startMs = 10_000;

export interface HostReport {
  readonly kind: HostReportKind;
  readonly peers: readonly string[];
  /** Why the check of the first peer has failed. */
  readonly error?: string | undefined;
}

/** The result of a peer that counts, with the times of this overwatch. */
export interface PeerFinding extends Pick<CheckResult, 'result'> {
  readonly peer: string;
  readonly checkedAt: number;
  readonly passedAt: number;
  /** When the peer responded again after its last silence. Undefined: it has not been silent. */
  readonly returnedAt?: number | undefined;
  readonly error: string | null;
}

export interface Surroundings {
  readonly now: number;
  readonly startedAt: number;
  /** The addresses of the host of this overwatch. */
  readonly own: ReadonlySet<string>;
  findingsOf(server: ServerKey): readonly PeerFinding[];
  /** Whether the server has had the report `outside`, and has passed for no peer since. */
  readonly wasReported?: boolean;
}

/**
 * The first two rows. `renewedAt`: when the newest failed check began that peers have shown for the present report.
 * Undefined: the server has neither report.
 */
export function failureReportFor(state: State, server: Server, renewedAt: number, around: Surroundings): HostReport | undefined {
  const { now, startedAt, own } = around;
  const findings = around.findingsOf(server);
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health === undefined || findings.some(({ result }) => result === 'passing')) return undefined;
  const report = failsOutside(health) ? hostReportOf(health) : undefined;
  const isRecent = (at: number): boolean => now - at < Math.max(renewalMsMax, 2 * checkIntervalMsOf(state, server));
  const failsForAll = findings.length > 0 && findings.every(({ result, checkedAt }) => result === 'failing' && isRecent(checkedAt));
  const lasts = report !== undefined && isRecent(renewedAt);
  const mayBegin = failsForAll && health.status === 'healthy' && !state.frozenServices.has(server.service);
  const alternatives = lasts || mayBegin ? alternativesTo(state, server, own) : [];
  if (alternatives.length === 0 || isOverloaded(state, server.service)) return undefined;
  const source = { peers: lasts ? report.fails : findings.map(({ peer }) => peer), error: findings[0]?.error ?? undefined };
  if (own.has(server.address)) {
    if (lasts && report.kind === 'outside') return { kind: 'outside', ...source };
    // A short failure of the only alternative interrupts a report, and must not keep clients at the closed host afterwards.
    if (mayBegin && (around.wasReported || failsOnlyOutside(state, server, health, findings, alternatives, around)))
      return { kind: 'outside', ...source };
  }
  // The report about the own host must not lapse before the checks of the alternatives can confirm it.
  const awaitsCheck = (health.lastOkAt ?? 0) < startedAt || (lasts && own.has(server.address) && now < startedAt + startMs);
  // The end of a report sets `since`, so a start has at most one report for each server.
  const isStarting = lasts || (now < startedAt + startMs && health.since < startedAt && !isKept(state, server.service, server.address));
  if (!awaitsCheck || !isStarting || health.status !== 'healthy') return undefined;
  const hasPassed = ({ servers: [{ server: other }] }: Candidate): boolean =>
    (healthOf(state.health, other.service, other.address, other.port)?.lastOkAt ?? 0) >= startedAt;
  return lasts || alternatives.some(hasPassed) || failsInOtherFamily(state, server, around) ? { kind: 'start', ...source } : undefined;
}

/** Whether all servers that the name uses are slow, or were so in the last minutes. */
export function isOverloaded({ comparisons, at }: State, service: string): boolean {
  return (comparisons.get(service)?.recoveringUntil ?? 0) > at;
}

/** A peer that has lost one address family still passes the check of its own host, and only the first checks here show that. */
function failsInOtherFamily({ registry }: State, { service, address, region }: Server, { findingsOf }: Surroundings): boolean {
  const others = [...serversOf(registry, service)].filter((each) => each.region === region && familyOf(each.address) !== familyOf(address));
  return others.length === 0 || others.some((other) => findingsOf(other).some(({ result }) => result === 'failing'));
}

function alternativesTo(state: State, { service, address }: Server, own: ReadonlySet<string>): readonly Candidate[] {
  const ofFamily = candidatesWithin(state, service, undefined).filter(({ family }) => family === familyOf(address));
  const members = ofFamily.flatMap((candidate) => memberOf(state, candidate, 0) ?? []);
  const active = state.configuration as ActiveConfiguration;
  const { hasCapacityWithout } = poolSettingsOf(active, active.domains.get(service) as Domain, members);
  const leaving = members.filter((member) => member.address === address);
  if (leaving.length > 0 && !hasCapacityWithout(leaving)) return [];
  const isElsewhere = (other: string): boolean => other !== address && !(own.has(address) && own.has(other));
  return ofFamily.filter((each) => each.tier === 'healthy' && isElsewhere(each.address) && !isFailing(each) && !isLeaving(each));
}

function failsOnlyOutside(
  state: State,
  server: Server,
  health: BackendHealth,
  findings: readonly PeerFinding[],
  alternatives: readonly Candidate[],
  { now, startedAt }: Surroundings,
): boolean {
  // Peers notice the end of an ordinary outage some seconds later than this overwatch may.
  const passesSince = Math.max(health.since, health.lastFailedAt ?? 0);
  if (!health.last.ok || health.lastAt < startedAt || findings.some(({ checkedAt }) => checkedAt <= passesSince)) return false;
  // A peer that was off the network returns with failed checks of all other hosts.
  if (findings.some(({ checkedAt, returnedAt = 0 }) => checkedAt < returnedAt)) return false;
  if (isTroubled(state, server) || isKept(state, server.service, server.address)) return false;
  const failsSince = Math.max(...findings.map(({ passedAt }) => passedAt)) + checkIntervalMsOf(state, server);
  // A bad path between the two hosts fails the checks in both directions, and proves nothing about either host.
  const isWell = ({ server: other }: Candidate['servers'][number]): boolean => {
    const { lastOkAt = null, lastFailedAt = null } = healthOf(state.health, other.service, other.address, other.port) ?? {};
    const isHeld = outlierOf(state, other.service, other.address) !== undefined;
    return (lastOkAt ?? 0) > failsSince && (lastFailedAt ?? 0) < now - lookMs && !isHeld && !isTroubled(state, other);
  };
  return alternatives.some(({ servers }) => servers.every(isWell));
}

function isTroubled(state: State, server: ServerKey): boolean {
  const record = recordOf(state, server);
  return record !== undefined && evidenceIn(record, state.at).isTroubled;
}

/** Whether the application has certainly failed. A 404 or a bad certificate may only be a wrong check. */
export function isBroken(health: BackendHealth | undefined): boolean {
  if (health === undefined || resultKindOf(health) !== 'failing') return false;
  const { status, error } = health.last;
  return status === null ? isRefused(error) : status >= 500 && status <= 599;
}

/**
 * The last row: the servers of a name that are answered together, each with its report. `silent`: the peers that neither respond nor
 * refuse connections, by the addresses of their hosts.
 */
export function cutOffReportsOf(
  state: State,
  service: string,
  silent: ReadonlyMap<string, string>,
  own: ReadonlySet<string>,
): readonly (readonly [Server, HostReport])[] {
  const [domain, answer] = [state.configuration?.domains.get(service), answerOf(state, service)];
  if (answer === undefined || !hasFallbackAddresses((state.configuration as ActiveConfiguration).configuration, domain as Domain))
    return [];
  const healthOfServer = ({ address, port }: Server) => healthOf(state.health, service, address, port);
  const hasReport = ({ servers }: Candidate): boolean => servers.some(({ condition }) => condition.reports.isCutOff);
  const stopped = new Set(state.failoverStates.get(service)?.stopped?.map(({ address }) => address));
  // Only a name with the fallback `last_healthy` has that list.
  const mayBeStopped = ({ address, servers }: Candidate): boolean =>
    stopped.has(address) || servers.some(({ server, condition }) => isSafeToStop(state, server, condition));
  const usable = answer.candidates.filter(
    (each) => each.fullWeight && !mayBeStopped(each) && (hasReport(each) || !state.frozenServices.has(service)),
  );
  const isSilent = (candidate: Candidate): boolean => {
    const health = healthOfServer(candidate.servers[0].server);
    if (!silent.has(candidate.address) || health?.status !== 'unhealthy' || health.lastOkAt === null) return false;
    // The first success after the partition must not leave clients with only the broken host.
    return !hasReply(health.last) || (health.last.ok && hasReport(candidate));
  };
  const inFamily = (family: Family): readonly (readonly [Server, HostReport])[] => {
    const ofFamily = usable.filter((each) => each.family === family);
    const broken = ofFamily.filter((each) => own.has(each.address) && isBroken(healthOfServer(each.servers[0].server)));
    const answered = broken.filter((each) => isSelected(each, answer));
    const others = ofFamily.filter(isSilent);
    if (answered.length === 0 || others.length === 0) return [];
    const report: HostReport = { kind: 'cut-off', peers: [...new Set(others.flatMap(({ address }) => silent.get(address) ?? []))] };
    return [...answered, ...others].flatMap(({ servers }) => servers.map(({ server }) => [server, report] as const));
  };
  return [...inFamily('A'), ...inFamily('AAAA')];
}
