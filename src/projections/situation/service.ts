/**
 * Judges what the visitors of a name get, from the addresses that they are served and the present evidence about those. Messages, `status`,
 * the dashboard, the public page and the history read this value, and judge nothing. The first row that applies decides:
 *
 *     the name                                                                effect    reason
 *     is served an address that fails, until the provider has a change        harmed    unwritten
 *     has no working server, and its fallback is answered                     harmed    fallback
 *     is served an address that fails                                         harmed    failed
 *     has no address for some visitors                                        harmed    no-address
 *     has a fault beyond its servers, such as a broken delegation             harmed    fault
 *     is served an address that fails in part, by its log or by its checks    harmed    errors
 *     has lost its last IPv4 address to a failure, and is served IPv6         harmed    no-ipv4
 *     has no working server, and keeps a record that a person has set         unknown   manual-record
 *     is served an address whose failed checks a freeze has announced         unknown   frozen
 *     is served an address whose access log has stopped                       unknown   stopped-log
 *     has no healthy server while one awaits its checks, or is not checked    unknown   unchecked
 *     is served an address that fails, but passes all such requests on        moved     passed
 *     has lost its last server in use, and is served a drained one            moved     drained
 *     has left a server that fails or is held                                 moved     left; held if none fails now
 *     fails only the checks of this overwatch                                 usual     reached
 *     otherwise                                                               usual     none
 *
 * What a person has asked for is usual, also a delayed failback, and so is a pool with spare servers. A failure does not count if peers
 * reach the server. In a freeze, that of a server in use harms only if an agent or a peer confirms it.
 */

import { type Family, familyOf } from '../answers/address-family.ts';
import { answerOf, hasHealthyServer, isFailing, type ServiceAnswer } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { activeFallbackOf, answerSetsOf, shownFamilies, unavailableRegionsOf } from '../answers/client-answers.ts';
import { isFailure } from '../decision/condition.ts';
import { isSelected } from '../explain/candidates.ts';
import type { KeptViews } from '../kept-views.ts';
import { isOnlyTemplate } from '../kubernetes/cluster-terms.ts';
import { losingServers, passesAllOn } from '../outliers/passed-requests.ts';
import { presentErrors } from '../outliers/real-errors.ts';
import { servedAnswersOf } from '../provider/observed-records.ts';
import { isUnread, type ServedZone, zoneOfName } from '../provider/served-zone.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { completeShiftOf, isTarget } from '../traffic-moves/traffic-moves.ts';
import { type Loss, type ServiceFailures, serviceFailuresOf } from './failed-servers.ts';
import type { Effect } from './kinds.ts';
import { harmAt, illnessEndsAt } from './server-harm.ts';

const effectOfReason = {
  unwritten: 'harmed',
  fallback: 'harmed',
  failed: 'harmed',
  'no-address': 'harmed',
  fault: 'harmed',
  errors: 'harmed',
  'no-ipv4': 'harmed',
  'manual-record': 'unknown',
  frozen: 'unknown',
  'stopped-log': 'unknown',
  unchecked: 'unknown',
  passed: 'moved',
  drained: 'moved',
  left: 'moved',
  held: 'moved',
  reached: 'usual',
  none: 'usual',
} as const satisfies Record<string, Effect>;
export type Reason = keyof typeof effectOfReason;

/** The worst first. */
export const reasons = Object.keys(effectOfReason) as readonly Reason[];

export interface Service {
  readonly name: string;
  readonly effect: Effect;
  readonly reason: Reason;
  /** Whether some visitors get no server that is known to work. That is an outage, and critical. */
  readonly isDown: boolean;
  /** False if a wrong check, a bad path or unknown records may look the same. */
  readonly isCertain: boolean;
  /** The addresses that visitors get, and those that the reason is about. */
  readonly served: readonly string[];
  readonly blamed: readonly string[];
  /** False if a failure has left the name without a standby. */
  readonly hasSpare: boolean;
}

/** What a finding about something else than its servers does to a name. */
export type Fault = 'down' | 'errors' | 'unchecked';

/** What a running node knows beside its state. */
export interface Sight {
  readonly views?: KeptViews | undefined;
  readonly served?: ServedZone | null | undefined;
  /** The failures of the names about which peers were asked. */
  readonly compared?: ReadonlyMap<string, ServiceFailures>;
  /** By name, the servers whose access log no longer shows the checks that they pass. */
  readonly stoppedLogs?: ReadonlyMap<string, readonly { readonly address: string }[]>;
  readonly faultOf?: (name: string) => Fault | undefined;
}

/** A name whose change is suspended has visitors, but no answer. */
const suspended = { effect: 'harmed', reason: 'fault', isDown: true, isCertain: true, served: [], blamed: [], hasSpare: false } as const;

/** Implements the table above. Undefined: there is no such name. */
export function serviceOf(state: State, name: string, sight: Sight = {}): Service | undefined {
  const { views, served: zone, compared, stoppedLogs, faultOf } = sight;
  const own = views ? views.of(addressesOf, name) : addressesOf(state, name);
  const failures = compared?.get(name) ?? (views ? views.of(serviceFailuresOf, name) : serviceFailuresOf(state, name));
  if (own === undefined || failures === undefined) return faultOf?.(name) === 'down' ? { ...suspended, name } : undefined;
  const failed = own.isUsed ? failures.failed : [];
  const lost = (...losses: readonly Loss[]) => failed.flatMap(({ server, loss }) => (losses.includes(loss) ? server.address : []));
  const records = zone?.names.get(name);
  const atProvider = records ? [records, ...records.lags].map(({ addresses }) => addresses) : servedAnswersOf(state, name);
  const served = new Set(atProvider?.flat() ?? own.answerSets.flat());
  const among = (addresses: readonly string[] = []) => [...new Set(addresses)].filter((address) => served.has(address));
  const serversAt = (some: readonly string[]) => [...serversOf(state.registry, name)].filter(({ address }) => some.includes(address));
  const isServed = (family: Family) => [...served].some((address) => familyOf(address) === family);
  const lostWith = (family: Family) =>
    failed.flatMap(({ server: { address }, isPlanned }) =>
      !isPlanned && familyOf(address) === family && !isServed(family) ? address : [],
    );
  // A host that has lost only IPv6 is still a standby for most visitors.
  const hasSpare = lost('all', 'standby', 'sibling').every((address) => familyOf(address) === 'AAAA' && isServed('A'));
  const ofName = zone && records && zoneOfName(zone, name);
  // A nameserver that cannot be asked may lack a failover, but does not end a harm.
  const hasUnasked = !records?.isProxied && ofName?.nameservers.some(({ doubt }) => doubt !== undefined && doubt !== 'private');
  function result(reason: Reason, blamed: readonly string[], { isDown = false, isCertain = true } = {}): Service {
    const effect = effectOfReason[reason];
    const isKnown = !isUnread(ofName) && !(effect === 'moved' && hasUnasked);
    return { name, effect, reason, isDown, isCertain: isCertain && isKnown, served: [...served], blamed: [...new Set(blamed)], hasSpare };
  }

  const worksForPeer = (address: string) => zone?.worksForPeer(name, address) === true;
  const isReached = failures.isReached || failures.isWellForPeers;
  const isLost = lost('all').length > 0 && !isReached && !records?.wanted.some(worksForPeer);
  const left = [...lost('all', 'primary', 'sibling'), ...lost('standby').filter((address) => own.pool.includes(address)), ...own.ejected];
  const held = failed.filter(({ isHeld }) => isHeld);
  const suspected = held.flatMap(({ server, evidence }) => (evidence === 'dead' ? [] : server.address));
  const faulty = among([...own.failing, ...held.map(({ server }) => server.address)]).filter((address) => !worksForPeer(address));
  const harms = (address: string) => !passesAllOn(state, name, address);
  const failing = faulty.filter(harms);
  const isDead = (address: string) => failing.includes(address) && !suspected.includes(address);
  const isDown = (atProvider ?? own.answerSets).some((addresses) => addresses.every(isDead));
  const replaced = failing.filter((address) => !isLost && !own.answerSets.some((addresses) => addresses.includes(address)));
  if (replaced.length > 0) return result('unwritten', replaced, { isDown });
  if (own.hasFallback && !own.isAwaited) return result('fallback', left, { isDown: true, isCertain: false });
  if (failing.length > 0 && !isReached) {
    const isCertain = serversAt(failing.filter(isDead)).some((server) => harmAt(state, server) === 'certain');
    // Which of its failed servers a name keeps is no hint at the one to repair.
    return result('failed', [...failing, ...(isLost ? left : [])], { isDown: (isDown || isLost) && !own.isAwaited, isCertain });
  }
  if (own.lacksAddress && !own.isAwaited && !isReached && !records) return result('no-address', left, { isDown: true });
  const fault = faultOf?.(name);
  if (fault === 'down' || fault === 'errors') return result('fault', [], { isDown: fault === 'down' });

  const { errors, outliers = [], common, uplink } = state.comparisons.get(name) ?? {};
  const isStillIll = (address: string) => serversAt([address]).some((server) => illnessEndsAt(state, server) > state.at);
  const ofLogs = errors ? presentErrors(errors, state.at).filter(({ finding }) => finding !== 'crawler') : [];
  const ofChecks = outliers.filter(
    ({ address, requests }) => !isReached && !requests && (uplink?.addresses.includes(address) || isStillIll(address)),
  );
  const ill = among([...ofLogs, ...losingServers(state, name), ...ofChecks].map(({ address }) => address));
  if (ill.some(harms)) return result('errors', ill.filter(harms));
  // A busy overwatch measures its own delays too, so mere slowness proves little.
  if (common && !isReached && (common.results.shedding > 0 || [...served].some(isStillIll)))
    return result('errors', [...served], { isCertain: common.results.failed + common.results.shedding > 0 });

  if (isServed('AAAA') && lostWith('A').length > 0) return result('no-ipv4', lostWith('A'));
  if (isLost && atProvider?.flat().some((address) => serversAt([address]).length === 0))
    return result('manual-record', left, { isDown: true });
  if (among(own.announced).length > 0 && !isReached) return result('frozen', among(own.announced));
  const unlogged = among(stoppedLogs?.get(name)?.map(({ address }) => address));
  if (unlogged.length > 0) return result('stopped-log', unlogged);
  if (own.isAwaited || fault === 'unchecked') return result('unchecked', []);
  if (records && served.size === 0 && (isLost || own.lacksAddress)) return result('no-address', left, { isDown: true });
  // The writer at a provider may keep an earlier server than this overwatch answers, and then the later ones have lost no visitors.
  const hasOtherWriter = !own.answerSets.flat().some((address) => served.has(address));
  const servedAt = hasOtherWriter ? own.order.findIndex((address) => served.has(address)) : -1;
  const standbys = servedAt < 0 ? [] : own.order.slice(servedAt + 1);
  const gone = left.filter((address) => !served.has(address) && !standbys.includes(address));
  if (failures.isReached) return result('reached', []);
  const passing = [...faulty, ...ill].filter((address) => !harms(address));
  if (passing.length > 0) return result('passed', passing);
  if (gone.length === 0) return result('none', lostWith('AAAA'));
  if (isLost && own.isDrained) return result('drained', gone);
  return result(
    gone.some((address) => own.failing.includes(address) || failed.some(({ server }) => server.address === address)) ? 'left' : 'held',
    gone,
  );
}

/** The part that needs the answer of the name. A node keeps it, so it has nothing that the mere passing of time changes. */
function addressesOf(state: State, name: string) {
  const answer = answerOf(state, name);
  if (answer === undefined) return undefined;
  // A name that yields to a wildcard has no visitors of its own.
  const isUsed = answer.fromWildcard === undefined && !isOnlyTemplate(state, name);
  const candidates = isUsed ? answer.candidates : [];
  const where = (test: (candidate: Candidate) => boolean) => candidates.filter(test).map(({ address }) => address);
  // The tier `unknown` means that perhaps only this node cannot reach the address family.
  const fails = ({ tier, servers }: Candidate) =>
    tier !== 'unknown' &&
    servers.some(({ condition }) => isFailure(condition.operational) || !condition.isReady || condition.administrative === 'down');
  const isAnnounced = (each: Candidate) => state.frozenServices.has(name) && isFailing(each);
  const isUnchecked = ({ servers }: Candidate) =>
    servers.some(({ condition }) => condition.operational === 'unchecked' && ['none', 'up'].includes(condition.administrative));

  const selected = candidates.filter((each) => isSelected(each, answer));
  const hasFallback = isUsed && activeFallbackOf(answer) !== undefined;
  // With `failover_between: regions`, no server of a region that has the visitors is a standby.
  const isPooled = state.configuration?.domains.get(name)?.failover_between === 'regions';
  const used = new Set(isPooled ? selected.flatMap(({ regions }) => regions) : []);
  const pool = where(({ regions }) => regions.some((region) => used.has(region)));
  const held = state.comparisons.get(name)?.outliers.map(({ address }) => address) ?? [];
  return {
    isUsed,
    answerSets: isUsed ? receivedAddresses(answer) : [],
    failing: where((each) => fails(each) && !isAnnounced(each)),
    announced: where((each) => fails(each) && isAnnounced(each)),
    pool,
    order: answer.algorithm === 'failover' && !isPooled ? where(({ family }) => family === candidates[0]?.family) : [],
    ejected: where((each) => held.includes(each.address) && (pool.includes(each.address) || hasLostVisitors(state, answer, each))),
    hasFallback,
    lacksAddress: isUsed && !hasFallback && (selected.length === 0 || unavailableRegionsOf(answer).length > 0 || lacksDefault(answer)),
    isAwaited: !hasHealthyServer(answer) && candidates.some(isUnchecked),
    isDrained: selected.some(({ tier }) => tier === 'draining'),
  };
}

/** The addresses of both families that each group of visitors may get. */
function receivedAddresses(answer: ServiceAnswer): readonly (readonly string[])[] {
  const sets = new Map<string, string[]>();
  for (const [, family] of shownFamilies(answer)) {
    for (const { view, region, answerSet } of answerSetsOf(family)) {
      const key = `${view?.clients[0]} ${region}`;
      sets.set(key, [...new Set([...(sets.get(key) ?? []), ...answerSet.variants.flatMap(({ addresses }) => addresses)])]);
    }
  }
  return [...sets.values()].filter((addresses) => addresses.length > 0);
}

/** The clients of no listed region can have `allowed_regions` too. */
const lacksDefault = (answer: ServiceAnswer): boolean => shownFamilies(answer).every(([, { tier }]) => tier === undefined);

/** A server that visitors do not get has lost them, unless it is a standby: behind the server that answers, or never promoted. */
function hasLostVisitors(state: State, answer: ServiceAnswer, own: Candidate): boolean {
  if (isSelected(own, answer)) return false;
  const shift = completeShiftOf(state, answer.service);
  if (shift !== undefined && shift.aborted === undefined && isTarget(shift.to, own.servers[0].server)) return true;
  const first = answer.candidates.find((each) => each === own || (each.family === own.family && isSelected(each, answer)));
  return answer.algorithm !== 'failover' || (first === own && !own.answers && !own.isDecidedByPrimary);
}

/** Whether this overwatch selects the address for some visitors of the name. */
export function isReceived(state: State, name: string, address: string): boolean {
  const answer = answerOf(state, name);
  const own = answer?.candidates.find((each) => each.address === address);
  return answer === undefined || own === undefined || isSelected(own, answer);
}
