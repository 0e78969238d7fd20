/** The callers of `checkNow` that wait for a result. Only a check that starts after a request answers it. */
import type { Backend, ServerCheckResult, SharedCheck } from './shared-checks.ts';

export interface CheckRequests {
  /** Resolves with the result of the next check; undefined: the backend was removed. */
  add(backend: Backend): Promise<ServerCheckResult | undefined>;
  /** Whether a request waits for the next run of the check. */
  readonly isRequested: (check: SharedCheck) => boolean;
  /** The run that starts now answers the requests so far. */
  started(check: SharedCheck): void;
  /** The running check has no result for the backend, so its requests wait for the next one. */
  postpone(backend: Backend): void;
  /** `validations`: in the order of the backends of the check. Callers continue in a later microtask. */
  answer(check: SharedCheck, validations: readonly ServerCheckResult[]): void;
  /** Resolves the waiting requests of a removed backend. */
  readonly cancel: (backend: Backend) => void;
}

/** By backend key. */
type Callers = Map<string, readonly ((validation: ServerCheckResult | undefined) => void)[]>;

export function createCheckRequests(): CheckRequests {
  const ofNext: Callers = new Map();
  const ofRunning: Callers = new Map();
  return {
    add: ({ key }) => new Promise((resolve) => ofNext.set(key, [...(ofNext.get(key) ?? []), resolve])),
    isRequested: ({ backends }) => ofNext.size > 0 && backends.some(({ key }) => ofNext.has(key)),
    started({ backends }) {
      if (ofNext.size > 0) for (const { key } of backends) moveCallers(key, ofNext, ofRunning);
    },
    postpone: ({ key }) => moveCallers(key, ofRunning, ofNext),
    answer({ backends }, validations) {
      if (ofRunning.size > 0) for (const [index, { key }] of backends.entries()) answerCallers(key, ofRunning, validations[index]);
    },
    cancel: ({ key }) => answerCallers(key, ofNext, undefined),
  };
}

function answerCallers(key: string, from: Callers, validation: ServerCheckResult | undefined): void {
  for (const answer of from.get(key) ?? []) answer(validation);
  from.delete(key);
}

function moveCallers(key: string, from: Callers, to: Callers): void {
  const moved = from.get(key);
  if (moved !== undefined) to.set(key, [...moved, ...(to.get(key) ?? [])]);
  from.delete(key);
}
