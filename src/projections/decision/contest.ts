/** The values from which `primary.ts` decides, and its result. `answers/contest.ts` reads the values from the state. */
import { regionsWithIpv4 } from '../routing/available-regions.ts';
import type { Family, RoutingCandidate } from '../routing/routed-service.ts';
import { type Condition, isDrained, summaryOf } from './condition.ts';
import { ranks, type Tier } from './ranks.ts';
import type { Failure, Proof } from './takeover.ts';

export type ByFamily<T> = Readonly<Record<Family, T>>;

interface Port {
  readonly condition: Condition;
}

/** An address with its rank. */
export interface Ranked extends Pick<RoutingCandidate, 'address' | 'family' | 'regions' | 'tierRank' | 'answers' | 'since' | 'fullWeight'> {
  readonly tier: Tier | undefined;
  /** Set if clients leave its region because of `min_healthy_share`. */
  readonly leftAtShare?: number | undefined;
  /** The first is the worst. */
  readonly servers: readonly [Port, ...Port[]];
}

/** An address that competes for the role of the primary. */
export interface Contender extends Ranked {
  readonly registeredAt: number;
  /** Whether it has registered itself, so that overwatches learn of it at different times. */
  readonly isSelfRegistered: boolean;
  /** Whether it was checked, and has never passed. */
  readonly hasOnlyFailed: boolean;
  /** Whether a server before it in the order has no address yet. */
  readonly followsUnresolved: boolean;
  /** Whether its region is below `min_healthy_share`, and has unchecked servers that may lift it. */
  readonly mayReachShare: boolean;
  /** Whether it stands in the place of the deleted primary. */
  readonly replacesDeleted: boolean;
  /** The length of the takeover wait. */
  readonly waitMs: number;
  readonly failure: Failure;
  readonly proof: Proof;
}

/** What a name without a primary can take one from, by precedence. */
export interface Inheritance {
  /** The primaries of the clients without `allowed_regions`. */
  readonly ofOtherClients?: ByFamily<string | null> | undefined;
  /** The region that was chosen for its wildcard, after the last choice for the name. */
  readonly region?: string | undefined;
  readonly lastChosen?: ByFamily<string | null> | undefined;
}

/** The contest for the clients of one view, at the time `now`. */
export interface Contest {
  readonly now: number;
  /** The address families that have their primaries in one region. */
  readonly families: readonly Family[];
  /** In failover order, IPv4 first. */
  readonly contenders: readonly Contender[];
  /** In failover order. */
  readonly regions: readonly string[];
  /** `manual`, or the delay in milliseconds. */
  readonly failback: 'manual' | number;
  /** Whether a primary only stands for its region. */
  readonly isBetweenRegions: boolean;
  /** When a freeze began. */
  readonly frozenAt: number | undefined;
  /** The address of a deleted primary that may return. */
  readonly deleted: { readonly address: string; readonly family: Family } | undefined;
  readonly inheritance: Inheritance;
}

/** The stored form of the state of each family. */
export interface PrimaryMemory {
  /** The address that a failover service answers with first while it is healthy; null: none yet. */
  readonly primary: ByFamily<string | null>;
  /** Time since which a healthy server waits to take over from the primary; null: none does. */
  readonly takeoverSince: ByFamily<number | null>;
}

/** The state of one family. At `dueAt`, the state changes without an event. */
export type Primary =
  | { readonly kind: 'none'; readonly address: null; readonly dueAt: null }
  | { readonly kind: 'serving'; readonly address: string; readonly dueAt: number | null }
  | { readonly kind: 'waiting'; readonly address: string | null; readonly dueAt: number | null; readonly since: number }
  | { readonly kind: 'absent'; readonly address: string; readonly dueAt: null };

/** The state in which this address has the role, and no standby waits. */
export function primaryAt(address: string | null, { contenders }: Contest): Primary {
  if (address === null) return { kind: 'none', address, dueAt: null };
  return { kind: contenders.some((each) => each.address === address) ? 'serving' : 'absent', address, dueAt: null };
}

/** Whether the address can become the primary. */
export function isUsable({ tier, leftAtShare }: Ranked): boolean {
  return tier === 'healthy' && leftAtShare === undefined;
}

export function isUnchecked({ servers: [{ condition }] }: Ranked): boolean {
  return summaryOf(condition) === 'unchecked';
}

export function mayBeUsable(ranked: Ranked): boolean {
  return isUsable(ranked) || isUnchecked(ranked);
}

/** Whether operators keep the address out of the answers. What an agent reports is an observation of each node. */
export function isTakenOut({ servers }: Ranked): boolean {
  return servers.some(({ condition }) => {
    const { administrative, isDisabled } = condition;
    if (isDrained(administrative) || summaryOf(condition) === 'unready') return administrative === 'drained';
    return isDisabled || administrative === 'down';
  });
}

export function sharesRegion({ regions }: Ranked, other: Ranked | undefined): boolean {
  return regions.some((region) => other?.regions.includes(region));
}

export function ofFamily<R extends Ranked>(all: readonly R[], wanted: Family): R[] {
  return all.filter(({ family }) => family === wanted);
}

/** Returns the IPv4 addresses, and the IPv6 addresses of the regions without IPv4. */
export function leadersOfRegions(contenders: readonly Contender[]): readonly Contender[] {
  const withIpv4 = regionsWithIpv4(contenders);
  return contenders.filter((each) => each.family === 'A' || !each.regions.some((region) => withIpv4.has(region)));
}

export function inRegionOrder(contenders: readonly Contender[], order: readonly string[]): readonly Contender[] {
  const orderOf = ({ regions: [region = ''] }: Contender): number => order.indexOf(region);
  return contenders.toSorted((one, other) => orderOf(one) - orderOf(other));
}

/**
 * The contenders that may take over. With `manual`, only the primary is answered. So without a healthy server, one that the fallback
 * selects because it still responds may take over too. Otherwise clients would stay with a dead primary.
 */
export function eligibleIn({ contenders, failback }: Contest): readonly Contender[] {
  const usable = contenders.filter(isUsable);
  if (usable.length > 0 || failback !== 'manual') return usable;
  return contenders.filter(({ answers, tierRank }) => answers && (tierRank === ranks.unready || tierRank === ranks.empty));
}

/** Agents that start together reach the overwatches in different orders, but within this time. */
export const arrivalMs = 3_000;

/**
 * Whether the contender may still turn out to be the next primary, so that the name waits for its checks and answers it meanwhile. A server
 * that was added to a working name and has only failed since is probably a mistake, and must not get the clients of a removed primary.
 */
export function isAwaited(contender: Ranked & Pick<Contender, 'hasOnlyFailed' | 'registeredAt'>, others: readonly Ranked[]): boolean {
  if (!isUnchecked(contender)) return false;
  if (!contender.hasOnlyFailed) return true;
  return !others.some((other) => isUsable(other) && other.since + arrivalMs < contender.registeredAt);
}
