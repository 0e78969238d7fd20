/**
 * All that a decision reads of one server. The values are independent of each other, as the health flags of Envoy are: a drained server
 * can fail, and a failed one can be set up. `servers/condition.ts` derives them from their sources.
 */

/** What a person or a tool asked for. `self-drained`: the agent drains the server, which each overwatch learns by itself. */
export const administrativeStates = ['none', 'up', 'down', 'drained', 'self-drained'] as const;
export type Administrative = (typeof administrativeStates)[number];

/**
 * What was observed.
 *
 *     working       checks pass; without checks, nothing reports a failure
 *     failing       checks fail, which may be a fault of this overwatch
 *     self-failed   the server's own agent decides that it fails
 *     conflicting   another application has the same name
 *     stale         the source of its status has fallen silent
 *     unchecked     nothing is known yet
 */
export const operationalStates = ['working', 'failing', 'self-failed', 'conflicting', 'stale', 'unchecked'] as const;
export type Operational = (typeof operationalStates)[number];

export interface FailureReport {
  /** The agent or the peers that reported the failure, such as `agent web1` or `peers ns2, ns3`. */
  readonly source: string;
  /** The position of the event with the report. */
  readonly position: number;
}

/** Further evidence about a server that is not known to work. */
export interface Reports {
  /** How a failed server still responds: only to this overwatch, or perhaps without the application. */
  readonly responds: 'inside' | 'empty' | undefined;
  /** For an empty response: whether a peer reaches another address of the name. */
  readonly isOtherReached: boolean;
  readonly failure: FailureReport | undefined;
  /** Whether the server has never worked, so that its address may be a typo. */
  readonly isUntried: boolean;
  /** Whether a failure is certainly that of the server, and not that of its address family. */
  readonly isFailureConfirmed: boolean;
  /** Set for a broken server on the own host, and for one on a silent host that clients may still reach. */
  readonly isCutOff?: true;
  /** Set for a new server that has failed its trial, until its checks decide. */
  readonly hasFailedTrial?: true;
  /** Set while only retries have failed the server, and the written interval and threshold would not have yet. */
  readonly isBrief?: true;
  /** Set if the server has passed before, and now fails its checks with a status below 500. */
  readonly rejectsChecks?: true;
}

/** What the comparison with its siblings has found: `verdicts.ts`. */
export type Verdict = 'ejected' | 'kept';

/** The part of a condition that follows from the sources of the server alone. */
export interface Flags {
  readonly administrative: Administrative;
  readonly operational: Operational;
  /** What a freeze preserves in place of `operational`. */
  readonly frozen: Operational | undefined;
  /** False: the server is a load balancer without a serving endpoint. That is a failure, although its status is `draining`. */
  readonly isReady: boolean;
  /** Whether a gradual drain moves clients out of its region. */
  readonly isLeaving: boolean;
}

export interface Condition extends Flags {
  /** `unproven`: an agent added the server, and no check has passed. `unconfirmed`: another application may have the address by now. */
  readonly identity: 'proven' | 'unproven' | 'unconfirmed';
  readonly reports: Reports;
  /** Whether its agent fails or drains the server only because a check has timed out. */
  readonly isLateForAgent: boolean;
  readonly verdict: Verdict | undefined;
  /** Set if only the plain request passes here, while the check by name passes on a sibling: `health/name-checks.ts`. */
  readonly isBehindByName?: true;
  /** The weight after all limits and reductions. */
  readonly weight: number;
  /** Whether its own weight is 0, before any reduction. */
  readonly isDisabled: boolean;
}

export function isDrained(administrative: Administrative): boolean {
  return administrative === 'drained' || administrative === 'self-drained';
}

export function isFailure(value: Summary): boolean {
  return value === 'failing' || value === 'self-failed' || value === 'conflicting';
}

export function isFailedOrDown(value: Summary): boolean {
  return value === 'down' || isFailure(value);
}

/** The value with the highest precedence (I4). */
export type Summary = Operational | 'down' | 'drained' | 'unready';

export function summaryOf({ administrative, isReady, frozen, operational }: Flags): Summary {
  if (administrative === 'up') return 'working';
  if (administrative === 'down') return 'down';
  if (isDrained(administrative)) return 'drained';
  return isReady ? (frozen ?? operational) : 'unready';
}

/** Whether a request keeps the server out of the answers until that request ends. */
export function isRequestedOut({ administrative }: Flags): boolean {
  return administrative !== 'none' && administrative !== 'up';
}

/** Whether the server counts as working only because an `up` override hides its failed checks, or a freeze hides any trouble. */
export function hidesFailure(flags: Flags): boolean {
  if (flags.administrative === 'up') return flags.operational === 'failing';
  return summaryOf(flags) === 'working' && flags.operational !== 'working';
}

/** Whether the server counts as working, and no failure is hidden. */
export function reallyWorks(flags: Flags): boolean {
  return summaryOf(flags) === 'working' && !hidesFailure(flags);
}

/** Whether a freeze decides, and the server would count differently without that freeze. The kinds of failure count as one. */
export function isMaskedByFreeze({ administrative, isReady, frozen, operational }: Flags): boolean {
  if (administrative !== 'none' || !isReady || frozen === undefined) return false;
  return frozen !== operational && !(isFailure(frozen) && isFailure(operational));
}

/** Whether all that speaks against the server may be overload. A request, an explicit failure and a missing application always stand. */
export function mayBeKept(condition: Condition): boolean {
  const { administrative, isLateForAgent, isReady, identity, reports, frozen, operational } = condition;
  if (administrative === 'up') return true;
  if (administrative !== 'none' && !(administrative === 'self-drained' && isLateForAgent)) return false;
  if (!isReady || identity !== 'proven' || reports.responds !== undefined) return false;
  const observed = frozen ?? operational;
  return observed === 'working' || observed === 'failing' || observed === 'stale' || (observed === 'self-failed' && isLateForAgent);
}

/** The summary, or for an unready server what its checks find. */
export function evidenceOf(condition: Flags): Summary {
  const summary = summaryOf(condition);
  return summary === 'unready' ? condition.operational : summary;
}
