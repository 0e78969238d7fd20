/** For each kind of deadline, where the state has its times, and what it does to the state when it fires. */

import { nestedValues } from '../base/maps.ts';
import { expireAgent, stepAgentWeight } from './agents/evolve-agents.ts';
import { type Deadline, type DeadlineKind, deadlineKinds, forgetDeadlines, setDeadline } from './deadlines.ts';
import { endFreeze } from './freezes/freezes.ts';
import { keyDueAt } from './keys/key-rotation.ts';
import { compareServers } from './outliers/compare-servers.ts';
import { expireOverride, overrideKey } from './overrides/overrides.ts';
import type { MutableState, State } from './state.ts';
import { addressDrainName, allAddressDrains, endAddressDrain } from './traffic-moves/address-drains.ts';
import { allDrains, drainDueAt, drainName, shiftDueAt, stepDrain, stepShift } from './traffic-moves/traffic-moves.ts';

interface Timer {
  pending(state: State): Iterable<readonly [key: string, at: number | null]>;
  /** Returns the services whose answers may have changed. */
  fire(state: MutableState, key: string): readonly string[];
}

const timers: Readonly<Record<DeadlineKind, Timer>> = {
  'override-expires': {
    pending: ({ overrides }) => nestedValues(overrides).map((each) => [`${each.service} ${overrideKey(each)}`, each.until]),
    fire: ({ overrides }, key) => [expireOverride(overrides, key)],
  },
  'idempotency-key-expires': {
    pending: ({ executedCommands }) => timesIn(executedCommands, 'until'),
    fire({ executedCommands }, key) {
      executedCommands.delete(key);
      return [];
    },
  },
  'answer-due': { pending: ({ failoverStates }) => timesIn(failoverStates, 'dueAt'), fire: (_state, service) => [service] },
  'agent-stale': { pending: ({ liveness }) => timesIn(liveness, 'until'), fire: expireAgent },
  'weight-step': { pending: ({ weightReductions }) => timesIn(weightReductions, 'nextAt'), fire: stepAgentWeight },
  // The key manager receives this deadline; its action is recorded as a separate event.
  'key-due': { pending: (state) => Array.from(state.keys.keys(), (zone) => [zone, keyDueAt(state, zone)]), fire: () => [] },
  'drain-step': { pending: (state) => allDrains(state).map((drain) => [drainName(drain), drainDueAt(drain, state.at)]), fire: stepDrain },
  'shift-step': {
    pending: ({ shifts, at }) => Array.from(shifts, ([service, shift]) => [service, shiftDueAt(shift, at)]),
    fire: stepShift,
  },
  'freeze-expires': { pending: ({ freezes }) => timesIn(freezes, 'until'), fire: endFreeze },
  'address-drain-expires': {
    pending: (state) => allAddressDrains(state).map((drain) => [addressDrainName(drain), drain.until]),
    fire: endAddressDrain,
  },
  'comparison-due': {
    pending: ({ comparisons }) => timesIn(comparisons, 'dueAt'),
    fire: (state, service) => (compareServers(state, service) ? [service] : []),
  },
};

function* timesIn<Field extends string>(entries: ReadonlyMap<string, Readonly<Record<Field, number | null>>>, field: Field) {
  for (const [key, entry] of entries) yield [key, entry[field]] as const;
}

export const fireDeadline = (state: MutableState, { kind, key }: Deadline): readonly string[] => timers[kind].fire(state, key);

/** Replaces all deadlines with those of the projections, for a state that was restored from a snapshot or a checkpoint. */
export function setPendingDeadlines(state: MutableState): void {
  forgetDeadlines(state.deadlines);
  for (const kind of deadlineKinds) for (const [key, at] of timers[kind].pending(state)) setDeadline(state.deadlines, kind, key, at);
}
