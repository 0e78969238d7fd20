/** Recreates the deadlines from the projections, for a state that was restored from a snapshot or a checkpoint. */

import { type DeadlineKind, deadlineKinds, forgetDeadlines, setDeadline } from './deadlines.ts';
import { keyDueAt } from './keys/key-rotation.ts';
import type { MutableState, State } from './state.ts';
import { addressDrainName, allAddressDrains } from './traffic-moves/address-drains.ts';
import { allDrains, drainDueAt, drainName, shiftDueAt } from './traffic-moves/traffic-moves.ts';

/** Cancels all earlier deadlines. */
export function setPendingDeadlines(state: MutableState): void {
  forgetDeadlines(state.deadlines);
  for (const kind of deadlineKinds) {
    for (const [key, at] of pending[kind](state)) setDeadline(state.deadlines, kind, key, at);
  }
}

/** The source of the deadlines of each kind. */
const pending: Readonly<Record<DeadlineKind, (state: State) => Iterable<readonly [key: string, at: number | null]>>> = {
  *'override-expires'({ overrides }) {
    for (const [service, ofService] of overrides) {
      for (const [key, { until }] of ofService) yield [`${service} ${key}`, until];
    }
  },
  *'idempotency-key-expires'({ executedCommands: requests }) {
    for (const [key, { until }] of requests) yield [key, until];
  },
  *'answer-due'({ failoverStates }) {
    for (const [service, { dueAt }] of failoverStates) yield [service, dueAt];
  },
  *'agent-stale'({ liveness }) {
    for (const [agent, { until }] of liveness) yield [agent, until];
  },
  *'weight-step'({ weightReductions }) {
    for (const [agent, { nextAt }] of weightReductions) yield [agent, nextAt];
  },
  *'key-due'(state) {
    for (const zone of state.keys.keys()) yield [zone, keyDueAt(state, zone)];
  },
  *'drain-step'(state) {
    for (const drain of allDrains(state)) yield [drainName(drain), drainDueAt(drain, state.at)];
  },
  *'shift-step'({ shifts, at }) {
    for (const [service, shift] of shifts) yield [service, shiftDueAt(shift, at)];
  },
  *'address-drain-expires'(state) {
    for (const drain of allAddressDrains(state)) yield [addressDrainName(drain), drain.until];
  },
  *'comparison-due'({ comparisons }) {
    for (const [service, { dueAt }] of comparisons) yield [service, dueAt];
  },
  *'freeze-expires'({ freezes }) {
    for (const [scope, { until }] of freezes) yield [scope, until];
  },
};
