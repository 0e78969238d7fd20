/**
 * Derives the one status that users see from the condition of a server. The status mixes what was requested with what was observed, so no
 * rule reads it. `effective-status.ts` adds the reason. Clients load this file.
 */

import type { healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import type { Vote } from '../../events/event.ts';
import { type Flags, hidesFailure, isMaskedByFreeze, type Summary, summaryOf } from '../decision/condition.ts';
import { decidingOf, flagsOf, type Sources } from './sources.ts';

export interface EffectiveStatus {
  readonly status: (typeof healthStatuses)[number];
  readonly decidedBy: (typeof statusSources)[number];
  readonly since: number;
  /** A readable explanation: the status and its source. */
  readonly reason: string;
  /** Positions of the events that caused the status. */
  readonly causes: readonly number[];
  /** Votes of the vantage points, while health checks of this overwatch fail and decide the status. */
  readonly votes?: readonly Vote[];
  /** On an overwatch with peers: who made the change that decides, and where. */
  readonly origin?: string;
  /** Set if health checks find the server unhealthy, and only an `up` override or a freeze keeps it healthy. */
  readonly failing?: true;
  /** Set if the server is draining, and unhealthy as well: why. */
  readonly failure?: string;
  /** Set while a freeze holds the status. */
  readonly held?: true;
  /** The status without that freeze, if it is another one. */
  readonly heldBack?: (typeof healthStatuses)[number];
  /** Set while a gradual drain moves clients out of its region. */
  readonly leaving?: true;
  /** Set if only the readiness of its cluster drains the server. That is a failure, although the status is `draining`. */
  readonly unready?: true;
}

/** The part of a status that needs no text. */
export type BareStatus = Omit<EffectiveStatus, 'reason' | 'origin' | 'failure'>;

export const statusOfSummary: Readonly<Record<Summary, EffectiveStatus['status']>> = {
  working: 'healthy',
  failing: 'unhealthy',
  'self-failed': 'unhealthy',
  conflicting: 'unhealthy',
  down: 'unhealthy',
  drained: 'draining',
  unready: 'draining',
  stale: 'stale',
  unchecked: 'unknown',
};

export function statusOf(flags: Flags): EffectiveStatus['status'] {
  return statusOfSummary[summaryOf(flags)];
}

export function bareStatusOf(sources: Sources): BareStatus {
  const { requested, unready, frozen, observed } = sources;
  const [flags, deciding] = [flagsOf(sources), decidingOf(sources)];
  const isMasked = isMaskedByFreeze(flags);
  // While a freeze agrees with the present observation, the newer evidence explains the status.
  const showsObserved = requested === undefined && unready === undefined && !isMasked;
  return {
    status: statusOf(flags),
    decidedBy: deciding.source,
    since: deciding.since,
    causes: (showsObserved ? observed : deciding).causes,
    ...(showsObserved && observed.votes !== undefined && { votes: observed.votes }),
    ...(deciding === frozen && { held: true }),
    ...(isMasked && { heldBack: statusOfSummary[observed.operational] }),
    ...(hidesFailure(flags) && { failing: true }),
    ...(flags.isLeaving && { leaving: true }),
    ...(deciding === unready && { unready: true }),
  };
}

/** A status, also from the response of another release. */
interface AnyStatus {
  readonly status: string;
  readonly decidedBy: string;
  readonly unready?: boolean;
}

/** Whether a person, a tool or an agent decides the status, instead of an observation. */
export function isManual({ status, decidedBy, unready }: AnyStatus): boolean {
  return (status === 'draining' && !unready) || decidedBy === 'human-override' || decidedBy === 'tool-override';
}

/** Whether the server stays out of the answers until a request ends. */
export function isDrainedOrDown(status: AnyStatus): boolean {
  return isManual(status) && status.status !== 'healthy';
}
