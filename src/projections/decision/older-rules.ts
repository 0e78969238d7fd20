/**
 * The rules of earlier releases. A replay must give the answers that clients received, so each part of a log is computed by the rules of
 * the release that wrote it. No other projection compares versions. The compatibility mode of 0.3.0 restores some rules for a running node.
 */

import { hasOldFailover, type OldRelease } from '../../base/compatibility/mode.ts';
import { isAtLeast, type Release } from '../../base/compatibility/versions.ts';
import { memoize } from '../../base/memoize.ts';

/** Each rule with the first release that no longer has it. */
const endedWith = {
  /** The fallback returns servers that were declared safe to stop. */
  returnsStopped: '0.3',
  /** A drain of the last working servers removes them from those that were healthy last. */
  forgetsLastDrained: '0.4',
  /** A replacement that has never passed a check ranks like the server that was healthy last. */
  trustsUntried: '0.4',
  /** Overflow ends while no server is healthy. */
  endsOverflowWhenBlind: '0.4',
  /** A check result that changes only the fallback is published with the next change. */
  publishesFallbackLate: '0.4',
  /** Every 404 passes the check of a cluster. */
  passesEveryNotFound: '0.4',
  /** A new name of a cluster is answered at once, instead of its wildcard. */
  answersNewNameAtOnce: '0.4',
  /** A standby takes over at once from a primary that its cluster has deleted. */
  replacesDeletedAtOnce: '0.4',
  /** Any server of the region succeeds the replaced load balancer of a cluster. */
  ignoresClusterOfSuccessor: '0.4',
  /** The order in which agents add servers selects the primary, and a standby that was just added takes over at once. */
  followsArrival: '0.4',
  /** While IPv4 is out or unchecked, the first healthy IPv6 address selects the region of the primary. */
  followsFirstIpv6: '0.4',
  /** A name waits for a new server that has failed all its checks so far. */
  awaitsFailingNewcomer: '0.4',
  /** A region below `min_healthy_share` loses the primary before all its servers are checked. */
  leavesUncheckedRegion: '0.4',
  /** A chosen primary that fails gets no takeover wait. */
  skipsWaitOfChoice: '0.4',
  /** An outage counts twice towards an outlier if the overwatch is off for two minutes of it. */
  splitsUnobservedOutage: '0.6',
  /** Before its first primary, a name waits for any unchecked IPv4 address, and answers its region with both families. */
  awaitsAnyIpv4: '0.6',
  /** The successor of a drained IPv6 primary waits for more agents, and is answered meanwhile. */
  delaysDrainOfIpv6: '0.6',
  /** A deleted primary is awaited although the other family works in its place. */
  awaitsDeletedFamily: '0.6',
  /** Slow servers that are the only choice of clients with `allowed_regions` count as an overload, and are spared for all clients. */
  sparesForAllViews: '0.6',
  /** An outlier that works stays out until checks have removed the last better server. */
  awaitsRemovalOfBetter: '0.6',
  /** A kept server counts as working since its failure, so its siblings are no longer among those that were healthy last. */
  datesKeptByFailure: '0.6',
  /** A standby that has failed too waits for a primary that passes only on its own host. */
  awaitsClosedHost: '0.7',
  /** A standby is answered in place of a primary that an agent adds, and that has passed only on peers. */
  skipsUnprovenPrimary: '0.7',
  /** Servers with real errors take turns beside one without a log. */
  takesTurns: '0.7',
  /** A server has recovered from real errors although three of its first forty requests fail. */
  recoversByChance: '0.7',
  /** Behind a lossy uplink, a dead server on the own host counts as one that only loses packets. */
  keepsDeadOwnHost: '0.7',
  /** Beside a healthy IPv6 server, a new IPv4 server is awaited although it has only failed, and answered although it is a standby. */
  trustsNewIpv4: '0.7',
  /** A new primary of weight 0 keeps the role until its first result, and is answered if that is a failure. */
  awaitsWeightless: '0.7',
} as const satisfies Record<string, Release>;

/** The rules of the compatibility mode of 0.3.0. No version selects those that the table above lacks. */
const restoredByMode = {
  replacesDeletedAtOnce: true,
  /** While a manual primary is not healthy, the ranks decide. So DNS returns a standby that has weight 0, is drained, or still waits. */
  answersStandbys: true,
  /** A cluster without a serving endpoint pauses a shift, instead of aborting it. */
  keepsShiftToUnready: true,
} as const;

/** Whether each older rule applies. */
export type OlderRules = Readonly<Record<keyof typeof endedWith, boolean> & Partial<Record<keyof typeof restoredByMode, boolean>>>;

function rulesWhere(applies: (endedWith: Release) => boolean): OlderRules {
  return Object.fromEntries(Object.entries(endedWith).map(([rule, release]) => [rule, applies(release)])) as OlderRules;
}

export const noOlderRules = rulesWhere(() => false);

const rulesOfLogsBy = (version: string): OlderRules => rulesWhere((release) => !isAtLeast(version, release));
const before03 = rulesWhere(() => true);
const of03 = rulesOfLogsBy('0.3.0');
const of04 = rulesOfLogsBy('0.4.0');
const of06 = rulesOfLogsBy('0.6.0');
const withMode = memoize((rules: OlderRules): OlderRules => ({ ...rules, ...restoredByMode }));

/** These parts of the state select the rules. */
interface RuleSelection {
  readonly version: string | undefined;
  readonly configuration: { readonly configuration: { readonly compatibility?: OldRelease | undefined } } | undefined;
}

/** The current rules also apply to a new state, which has no version until its node has started. */
export function olderRulesOf({ version, configuration: active }: RuleSelection): OlderRules {
  const isCurrent = version === undefined || isAtLeast(version, '0.7');
  if (!isCurrent && !isAtLeast(version, '0.4')) return isAtLeast(version, '0.3') ? of03 : before03;
  const ofEarlier = isAtLeast(version, '0.6') ? of06 : of04;
  const rules = isCurrent ? noOlderRules : ofEarlier;
  return hasOldFailover(active?.configuration.compatibility) ? withMode(rules) : rules;
}
