/** What the rules read, and where they report. */
import type { History } from './history.ts';
import type { Findings } from './laws.ts';
import type { Ledger } from './ledger.ts';
import type { SeenName } from './names.ts';
import type { Ask } from './responses.ts';
import type { Rest } from './rest.ts';
import type { Truth } from './truth.ts';

export interface Sources {
  readonly truth: Truth;
  readonly ledger: Ledger;
  readonly history: History;
  /** For the rules that always hold. */
  readonly findings: Findings;
  /** For the rules that hold at rest. */
  readonly rest: Rest;
}

/** The overwatches at one moment. */
export interface Observation {
  /** Those that run. */
  readonly running: ReadonlyMap<string, Ask>;
  /** Those that have their data too, and their names. */
  readonly serving: ReadonlyMap<string, Ask>;
  readonly names: readonly SeenName[];
  /** The names of the others. */
  readonly recovering: readonly SeenName[];
}

/** The same name on the other overwatches. */
export const othersOf = ({ names }: Observation, own: SeenName): readonly SeenName[] =>
  names.filter((each) => each !== own && each.service === own.service);
