/**
 * What the visitors of a name get. Causes and problems say why; `status`, the banner, the public page and messages read the effect.
 * The first row that applies decides:
 *
 *     the name                                                                effect    reason
 *     is served an address that fails, until the provider has a change        harmed    unwritten
 *     is served an address that fails                                         harmed    failed; suspected if that is not certain
 *     has no address for some visitors                                        harmed    no-address
 *     is served an address that fails in part, by its log or by its checks    harmed    errors
 *     has no working server, and keeps a record that a person has set         unknown   unchecked
 *     is served an address whose failed checks a freeze has announced         unknown   frozen
 *     is served an address whose access log has stopped                       unknown   stopped-log
 *     has left a server that fails or is held                                 moved     left; held if none fails now
 *     otherwise                                                               usual     none
 *
 * What a person has asked for is usual, also a delayed failback, and so is a pool with spare servers. A failure does not count if peers
 * reach the server. In a freeze, it harms only if an agent or a peer confirms it.
 */

import { answerOf, hasHealthyServer, isFailing } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { activeFallbackOf } from '../answers/client-answers.ts';
import { isFailure } from '../decision/condition.ts';
import { isSelected } from '../explain/candidates.ts';
import type { KeptViews } from '../kept-views.ts';
import { isOnlyTemplate } from '../kubernetes/cluster-terms.ts';
import { presentErrors } from '../outliers/real-errors.ts';
import { servedAnswersOf } from '../provider/observed-records.ts';
import type { ServedZone } from '../provider/served-zone.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { type Failures, serviceFailuresOf } from './failed-servers.ts';
import { impactOfIllness } from './illness-impact.ts';
import { harmAt, illnessEndsAt } from './server-harm.ts';

/** The mildest first. */
export const effects = ['usual', 'moved', 'unknown', 'harmed'] as const;
export type Effect = (typeof effects)[number];
type Harm = 'unwritten' | 'failed' | 'suspected' | 'no-address' | 'errors';
export type Reason = Harm | 'unchecked' | 'frozen' | 'stopped-log' | 'left' | 'held' | 'none';

export interface NameEffect {
  readonly name: string;
  readonly effect: Effect;
  readonly reason: Reason;
  /** The addresses that visitors get, and those that the reason is about. */
  readonly served: readonly string[];
  readonly blamed: readonly string[];
  /** Set if planned work may look the same, or a problem with a grace period reports it. It then begins no message. */
  readonly isQuiet: boolean;
}

/** What a running node knows beside its state. Its causes include the results of peers. */
export interface Sight {
  readonly views?: KeptViews | undefined;
  readonly served?: ServedZone | null | undefined;
  readonly causes?: Pick<Failures, 'reachedNames' | 'wellForPeers'> & { readonly keysOfNames: ReadonlyMap<string, ReadonlySet<string>> };
  /** By name, the servers whose access log no longer shows the checks that they pass. */
  readonly stoppedLogs?: ReadonlyMap<string, readonly { readonly address: string }[]>;
}

/** Implements the table above. Undefined: there is no such name. */
export function effectOf(state: State, name: string, { views, served: zone, causes, stoppedLogs }: Sight = {}): NameEffect | undefined {
  const own = views ? views.of(addressesOf, name) : addressesOf(state, name);
  if (own === undefined) return undefined;
  const records = zone?.names.get(name);
  const atProvider = records ? [records, ...records.lags].map(({ addresses }) => addresses) : servedAnswersOf(state, name);
  const served = new Set(atProvider?.flat() ?? own.selected);
  const among = (addresses: readonly string[] = []) => [...new Set(addresses)].filter((address) => served.has(address));
  const serversAt = (some: readonly string[]) => [...serversOf(state.registry, name)].filter(({ address }) => some.includes(address));
  function result(effect: Effect, reason: Reason, blamed: readonly string[], isQuiet = false): NameEffect {
    return { name, effect, reason, served: [...served], blamed, isQuiet };
  }

  const isReached = causes?.reachedNames.has(name) === true || causes?.wellForPeers.has(name) === true;
  const confirmed = own.announced.filter((address) => causes?.keysOfNames.get(name)?.has(`held:${address}`));
  const failing = among([...own.failing, ...confirmed]).filter((address) => !zone?.worksForPeer(name, address));
  const replaced = failing.filter((address) => !own.selected.includes(address) && !own.isLost);
  if (replaced.length > 0) return result('harmed', 'unwritten', replaced);
  if (failing.length > 0 && !isReached) {
    const isCertain = serversAt(failing).some((server) => harmAt(state, server) === 'certain');
    // Which of its failed servers a name keeps is no hint at the one to repair.
    return result('harmed', isCertain ? 'failed' : 'suspected', [...new Set([...failing, ...(own.isLost ? own.left : [])])], own.isKeptUp);
  }
  if (own.isStranded && !isReached && !records) return result('harmed', 'no-address', own.left, own.left.length === 0);

  const { errors, outliers = [], common } = state.comparisons.get(name) ?? {};
  const isStillIll = (address: string) => serversAt([address]).some((server) => illnessEndsAt(state, server) > state.at);
  const ofLogs = errors ? presentErrors(errors, state.at).filter(({ finding }) => finding !== 'crawler') : [];
  const ofChecks = isReached
    ? []
    : outliers.filter(({ address, requests, peer, uplink }) => !requests && (peer || uplink || isStillIll(address)));
  const ill = among([...ofLogs, ...ofChecks].map(({ address }) => address));
  if (ill.length > 0) return result('harmed', 'errors', ill);
  // A busy overwatch measures its own delays too, so mere slowness proves little.
  if (common && !isReached && (common.results.shedding > 0 || [...served].some(isStillIll)))
    return result('harmed', 'errors', [...served], common.results.failed + common.results.shedding === 0);

  if (own.isLost && !isReached && records?.unchecked.length) return result('unknown', 'unchecked', own.left);
  if (among(own.announced).length > 0 && !isReached) return result('unknown', 'frozen', among(own.announced), true);
  const unlogged = among(stoppedLogs?.get(name)?.map(({ address }) => address));
  if (unlogged.length > 0) return result('unknown', 'stopped-log', unlogged);
  const left = own.left.filter((address) => !served.has(address));
  const isFailed = left.some((address) => own.failing.includes(address));
  return left.length > 0 ? result('moved', isFailed ? 'left' : 'held', left) : result('usual', 'none', []);
}

/** The part that needs the answer of the name. A node keeps it, so it has nothing that the mere passing of time changes. */
function addressesOf(state: State, name: string) {
  const answer = answerOf(state, name);
  if (answer === undefined) return undefined;
  // A name that yields to a wildcard has no visitors of its own.
  const isUsed = answer.fromWildcard === undefined && !isOnlyTemplate(state, name);
  const { candidates } = answer;
  const failed = isUsed ? (serviceFailuresOf(state, name)?.failed ?? []) : [];
  const where = (test: (candidate: Candidate) => boolean) => candidates.filter(test).map(({ address }) => address);
  const failedWith = (...wanted: readonly string[]) =>
    failed.flatMap(({ server, effect }) => (wanted.includes(effect) ? server.address : []));
  // The tier `unknown` means that perhaps only this node cannot reach the address family.
  const fails = ({ tier, servers }: Candidate) =>
    tier !== 'unknown' && servers.some(({ condition }) => isFailure(condition.operational) || !condition.isReady);

  const [isFrozen, reportedDead] = [state.frozenServices.has(name), failedWith('held_dead')];
  const isAnnounced = (each: Candidate) => isFrozen && isFailing(each) && !reportedDead.includes(each.address);
  const selected = where((each) => isSelected(each, answer));
  const isLost = failedWith('no_healthy_server').length > 0;
  const isAwaited = candidates.some(({ servers }) => servers.some(({ condition }) => condition.operational === 'unchecked'));
  const hasNone = isUsed && selected.length === 0 && activeFallbackOf(answer) === undefined && !isAwaited;
  const held = state.comparisons.get(name)?.outliers.map(({ address }) => address) ?? [];
  // With `failover_between: regions`, no server of a region that has the visitors is a standby.
  const isPooled = state.configuration?.domains.get(name)?.failover_between === 'regions';
  const used = new Set(candidates.flatMap((each) => (isPooled && isSelected(each, answer) ? each.regions : [])));
  const pool = new Set(where(({ regions }) => regions.some((region) => used.has(region))));
  const ejected = held.filter((address) => pool.has(address) || impactOfIllness(state, name, address) === 'moved');
  const ofPool = failedWith('no_standby').filter((address) => pool.has(address));
  return {
    selected,
    failing: where((each) => fails(each) && !isAnnounced(each)),
    announced: where((each) => fails(each) && isAnnounced(each)),
    left: [...new Set([...failedWith('failover', 'last_server', 'no_healthy_server'), ...ofPool, ...ejected])],
    isLost,
    isStranded: hasHealthyServer(answer) ? isLost : hasNone,
    isKeptUp: !isFrozen && candidates.some(isFailing),
  };
}
