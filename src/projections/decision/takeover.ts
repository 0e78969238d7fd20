/**
 * Decides whether a standby replaces a primary that is not healthy at once, or after a wait. If this overwatch reaches neither, the
 * order in which their checks pass again is chance, and must not select the primary. So a standby takes over at once in these cases only:
 *
 *     the primary                                       the standby
 *     is out for a certain cause, such as a drain       any
 *     is unready                                        is healthy
 *     fails its checks                                  has passed a check since, and failed none since the primary last worked
 *     fails here, and passes on its own host            was healthy before the newest failed check began
 *     has just become stale                             sent a heartbeat after the primary had missed one
 *
 * A standby that has registered itself since the primary last worked may have been removed for failing too, so its checks prove nothing.
 */

/** Why a server is not usable. Without any field, nothing is known. */
export interface Failure {
  /** Set if the network of this overwatch cannot be the cause. */
  readonly isCertain?: boolean;
  readonly isUnready?: boolean;
  /** Set if peers must confirm the failure, and have not. The wait then lasts until they do. */
  readonly awaitsVotes?: boolean;
  /** The position of the first failed check, and the time of the last success or else of the registration. */
  readonly checks?: { readonly position: number; readonly workedAt: number } | undefined;
  /** When the newest failed check began, if the server passes on its own host. It runs, so a wait for its recovery would be in vain. */
  readonly closedAt?: number | undefined;
  /** When the first missing heartbeat was overdue. */
  readonly missedAt?: number | undefined;
}

/** The evidence that all ports of a standby have kept working. An infinite value stands for "never" or "not needed". */
export interface Proof {
  readonly isHealthy: boolean;
  /** The position of the newest check, if that has passed. */
  readonly passedPosition: number;
  readonly failedAt: number;
  /** Since when its checks have found it healthy. */
  readonly healthySince: number;
  readonly selfRegisteredAt: number;
  readonly heardAt: number;
}

/** Implements the table above. */
export function takesOverAtOnce(standby: Proof, failure: Failure): boolean {
  const { isCertain, isUnready, checks, closedAt, missedAt } = failure;
  if (isCertain || (isUnready && standby.isHealthy)) return true;
  if (checks !== undefined && hasKeptWorking(standby, checks)) return true;
  if (closedAt !== undefined && standby.healthySince < closedAt) return true;
  return missedAt !== undefined && standby.heardAt > missedAt;
}

function hasKeptWorking(standby: Proof, { position, workedAt }: NonNullable<Failure['checks']>): boolean {
  return standby.passedPosition > position && standby.failedAt < workedAt && standby.selfRegisteredAt <= workedAt;
}
