/**
 * The evidence that each kind of source has about a server. `read-sources.ts` takes it from the state. It contains no text: the condition
 * (`condition.ts`) is computed from it for the rules, and the status (`status.ts`) for people.
 */
import type { statusSources } from '../../base/values/vocabulary.ts';
import type { Vote } from '../../events/event.ts';
import type { Administrative, Flags, Operational } from '../decision/condition.ts';

export interface Statement {
  readonly source: (typeof statusSources)[number];
  readonly since: number;
  /** The positions of the events that have led to the statement. */
  readonly causes: readonly number[];
}

/** An override, a drain or a cordon. */
export interface Request extends Statement {
  readonly administrative: Exclude<Administrative, 'none'>;
}

export interface Observation extends Statement {
  readonly operational: Operational;
}

/** The row of the table in `read-sources.ts` that has decided an observation. */
export type Basis =
  | 'conflict'
  | 'command'
  | 'unlisted'
  | 'unconfirmed'
  | 'outside'
  | 'checks'
  | 'fails-alone'
  | 'passes-alone'
  | 'silence'
  | 'claim'
  | 'not-checked'
  | 'not-claimed'
  | 'registered';

export interface CurrentObservation extends Observation {
  readonly basis: Basis;
  /** The votes of vantage points, while the checks of this overwatch fail and decide the observation. */
  readonly votes?: readonly Vote[];
}

/** The sources are listed with the highest precedence first (I4). */
export interface Sources {
  readonly requested: Request | undefined;
  /** Whether a gradual drain moves clients out of the region of the server. */
  readonly isLeaving: boolean;
  /** Set if the server has no serving endpoint behind it. */
  readonly unready: Statement | undefined;
  /** The earlier observation that a freeze preserves. */
  readonly frozen: Observation | undefined;
  readonly observed: CurrentObservation;
}

/** Returns the statement with the highest precedence. */
export function decidingOf({ requested, unready, frozen, observed }: Sources): Statement {
  return requested ?? unready ?? frozen ?? observed;
}

export function flagsOf({ requested, isLeaving, unready, frozen, observed }: Sources): Flags {
  return {
    administrative: requested?.administrative ?? 'none',
    operational: observed.operational,
    frozen: frozen?.operational,
    isReady: unready === undefined,
    isLeaving,
  };
}

export function isOverride(statement: Statement | undefined): boolean {
  return statement?.source === 'human-override' || statement?.source === 'tool-override';
}
