/**
 * Reduces the weight of an agent's servers when its predictive signals (CPU, memory, error rate) are bad. Signals never change a
 * health status. The weight falls in steps of a tenth over `bleed_duration` while any signal is bad, and rises again over the same
 * time when none is.
 *
 *     signal was   value now                              is
 *     good         below `threshold`, or not measured     good
 *     good         at `threshold` or above                bad
 *     bad          above `leave`                          bad
 *     bad          at `leave` or below, or not measured   good
 *
 *     any signal bad  agent stale  the weight
 *     yes             no           falls, by the fastest of the bad signals; at 0 it counts as draining
 *     yes             yes          rises: signals of a stale agent are void, and staleness is never a drain
 *     no              any          rises, as fast as it fell
 *
 * The first step follows one interval after the change, so a single bad measurement has no effect.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { PredictivePolicy, Signals } from '../../events/agents/heartbeats.ts';
import { type MutableDeadlines, setDeadline } from '../deadlines.ts';

const tenthsInAll = 10;
const signalNames = ['cpu', 'memory', 'errorRate'] as const;
export type SignalName = (typeof signalNames)[number];

export interface WeightReduction {
  /** The remaining tenths of the weight. */
  readonly tenths: number;
  /** The signals that are bad. */
  readonly bad: readonly SignalName[];
  readonly sinks: boolean;
  /** The time between two steps; 0: all steps at once. */
  readonly stepMs: number;
  /** null: no further step. */
  readonly nextAt: number | null;
  /** Since when the weight falls or rises, and the event that caused it. */
  readonly since: number;
  readonly position: number;
}

/** agent -> weight reduction. An agent with full weight and good signals has no entry. */
export type WeightReductions = ReadonlyMap<string, WeightReduction>;

export interface Measurement {
  readonly signals: Signals | undefined;
  readonly policy: PredictivePolicy | undefined;
  readonly stale: boolean;
  readonly at: number;
  /** null: no event, only time or a start of the node. */
  readonly position: number | null;
}

/** Returns whether the weight changed immediately. */
export function evolveWeightReduction(
  weightReductions: Mutable<WeightReductions>,
  deadlines: MutableDeadlines,
  agent: string,
  measurement: Measurement,
): boolean {
  const { signals, policy, stale, at } = measurement;
  const known = weightReductions.get(agent);
  const bad = badSignals(known?.bad ?? [], signals, policy);
  if (known === undefined && bad.length === 0) return false;
  const sinks = bad.length > 0 && !stale;
  const stepMs = bad.length > 0 && policy !== undefined ? stepMsOf(bad, policy) : (known?.stepMs ?? 0);
  const changesDirection = known === undefined || known.sinks !== sinks;
  const before = known?.tenths ?? tenthsInAll;
  const end = sinks ? 0 : tenthsInAll;
  const tenths = stepMs === 0 ? end : before;
  const nextAt = changesDirection ? at + stepMs : (known.nextAt ?? at + stepMs);
  store(weightReductions, deadlines, agent, {
    tenths,
    bad,
    sinks,
    stepMs,
    nextAt: tenths === end ? null : nextAt,
    since: changesDirection ? at : known.since,
    position: changesDirection ? (measurement.position ?? known?.position ?? 0) : known.position,
  });
  return tenths !== before;
}

/** The deadline `weight-step` fired. */
export function stepWeightReduction(
  weightReductions: Mutable<WeightReductions>,
  deadlines: MutableDeadlines,
  agent: string,
  at: number,
): void {
  const reduction = weightReductions.get(agent);
  if (reduction === undefined) return;
  const tenths = Math.min(tenthsInAll, Math.max(0, reduction.tenths + (reduction.sinks ? -1 : 1)));
  const isAtEnd = tenths === (reduction.sinks ? 0 : tenthsInAll);
  store(weightReductions, deadlines, agent, { ...reduction, tenths, nextAt: isAtEnd ? null : at + Math.max(1, reduction.stepMs) });
}

export function removeWeightReduction(weightReductions: Mutable<WeightReductions>, deadlines: MutableDeadlines, agent: string): void {
  weightReductions.delete(agent);
  setDeadline(deadlines, 'weight-step', agent, null);
}

function store(weightReductions: Mutable<WeightReductions>, deadlines: MutableDeadlines, agent: string, reduction: WeightReduction): void {
  if (reduction.tenths === tenthsInAll && reduction.bad.length === 0) weightReductions.delete(agent);
  else weightReductions.set(agent, reduction);
  setDeadline(deadlines, 'weight-step', agent, reduction.nextAt);
}

/** Implements the first truth table above. Without new signals nothing changes; without a policy no signal is bad. */
function badSignals(
  before: readonly SignalName[],
  signals: Signals | undefined,
  policy: PredictivePolicy | undefined,
): readonly SignalName[] {
  if (policy === undefined) return [];
  if (signals === undefined) return before;
  return signalNames.filter((name) => {
    const value = signals[name];
    if (value === null) return false;
    return before.includes(name) ? value > policy[name].leave : value >= policy[name].threshold;
  });
}

function stepMsOf(bad: readonly SignalName[], policy: PredictivePolicy): number {
  return Math.ceil(Math.min(...bad.map((name) => policy[name].bleedMs)) / tenthsInAll);
}

/** The reduced weight; at least 1 while any tenth remains. */
export function reducedWeight(weight: number, tenths: number): number {
  return tenths === 0 || weight === 0 ? 0 : Math.max(1, Math.floor((weight * tenths) / tenthsInAll));
}

export function remainingTenths(weightReductions: WeightReductions, agent: string | undefined): number {
  return (agent === undefined ? undefined : weightReductions.get(agent)?.tenths) ?? tenthsInAll;
}

const signalNamesForDisplay: Readonly<Record<SignalName, string>> = { cpu: 'cpu', memory: 'memory', errorRate: 'error rate' };

/** Describes the cause of the weight reduction. */
export function describeWeightReduction({ tenths, bad, sinks }: WeightReduction): string {
  const cause = bad.length === 0 ? 'all signals are good' : `${bad.map((name) => signalNamesForDisplay[name]).join(' and ')} too high`;
  return `${tenths} tenths of its weight, ${sinks ? 'decreasing' : 'increasing'}: ${cause}`;
}
