/**
 * Derives the one status that users see from what was requested and what was observed. The status mixes the two, so decisions read the
 * condition instead (`condition.ts`). Clients load this file.
 */
import type { healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import type { Vote } from '../../events/event.ts';
import type { Administrative } from '../decision/condition.ts';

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

/** The status by each kind of source alone, with the highest precedence first. */
export interface Sources {
  /** An override, a drain or a cordon. */
  readonly requested: EffectiveStatus | undefined;
  /** Whether a gradual drain moves clients out of its region. */
  readonly isLeaving: boolean;
  readonly unready: EffectiveStatus | undefined;
  readonly hold: Pick<EffectiveStatus, 'status' | 'decidedBy' | 'since' | 'causes'> | undefined;
  readonly observed: EffectiveStatus;
}

export function statusOf({ requested, isLeaving, unready, hold, observed }: Sources): EffectiveStatus {
  const imposed = requested ?? unready;
  const status = imposed === undefined ? withHold(observed, hold) : withFailure(imposed, observed);
  return isLeaving ? { leaving: true, ...status } : status;
}

/** Neither a drain nor an `up` override may hide a failure. */
function withFailure(imposed: EffectiveStatus, { status, decidedBy, reason }: EffectiveStatus): EffectiveStatus {
  if (status !== 'unhealthy') return imposed;
  if (imposed.status === 'draining') return { ...imposed, failure: reason };
  if (imposed.status !== 'healthy' || decidedBy !== 'validation') return imposed;
  return { ...imposed, reason: `${imposed.reason}, but its health checks fail: ${reason}`, failing: true };
}

function withHold(observed: EffectiveStatus, hold: Sources['hold']): EffectiveStatus {
  if (hold === undefined) return observed;
  const { status, decidedBy, since, causes } = hold;
  if (status === observed.status) return { ...observed, decidedBy, since, held: true };
  const reason = `held by a freeze, otherwise ${observed.status}: ${observed.reason}`;
  return {
    status,
    decidedBy,
    since,
    reason,
    causes,
    held: true,
    heldBack: observed.status,
    ...(status === 'healthy' && { failing: true }),
  };
}

/** A status, also from the response of another release. */
interface AnyStatus {
  readonly status: string;
  readonly decidedBy: string;
  readonly unready?: boolean;
}

export function isOverride(status: Pick<AnyStatus, 'decidedBy'> | undefined): boolean {
  return status?.decidedBy === 'human-override' || status?.decidedBy === 'tool-override';
}

/** The request behind a status. */
export function administrativeOf(own: AnyStatus): Administrative {
  if (own.status === 'draining' && !own.unready) return own.decidedBy === 'agent-drain' ? 'self-drained' : 'drained';
  if (!isOverride(own)) return 'none';
  return own.status === 'healthy' ? 'up' : 'down';
}

/** Whether the server stays out of the answers until a request ends. */
export function isDrainedOrDown(status: AnyStatus): boolean {
  const administrative = administrativeOf(status);
  return administrative !== 'none' && administrative !== 'up';
}

/** Whether a person, a tool or an agent decides the status, instead of an observation. */
export function isManual(status: AnyStatus): boolean {
  return administrativeOf(status) !== 'none';
}
