/** Computes readiness in slices, for the route, the metrics and previews. They share the results of services that have not changed. */
import type { Steps } from '../base/steps.ts';
import type { NewEvent } from '../events/event.ts';
import type { Clock } from '../platform/clock.ts';
import { deadlineSignal } from '../platform/deadline-signal.ts';
import type { Time } from '../platform/host/time.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { createSequence } from '../platform/sequence.ts';
import { isDiskHung } from '../platform/synced-files.ts';
import { affectedServices } from '../projections/preview.ts';
import type { Demand } from '../projections/readiness/demand.ts';
import { type Readiness, type ReadinessOptions, readinessOf } from '../projections/readiness/readiness.ts';
import { cachedLosses } from '../projections/readiness/service-losses.ts';
import { worsening } from '../projections/readiness/worsening.ts';
import type { State } from '../projections/state.ts';

/** The busiest recorded period between two times, of all overwatches; undefined: there is none. */
export type BusiestDemand = (from: number, to: number) => Promise<Demand | undefined>;

export interface Assessor {
  readonly busiestDemand: BusiestDemand;
  /** Of the default period, and some minutes old at most. */
  recentDemand(): Promise<Demand | undefined>;
  /** One at a time, because each reads all services. Undefined: `signal` ended it. */
  assess(demand: Demand | undefined, options: ReadinessOptions, signal: AbortSignal): Promise<Readiness | undefined>;
  preview(events: readonly NewEvent[]): Promise<readonly string[]>;
}

export const defaultPeriodMs = 7 * 86_400_000;
const demandAgeMsMax = 300_000;
/** The command line previews a change before it sends it to several nodes, also in an emergency. */
const previewLimits = { servicesMax: 10_000, demandMsMax: 300, computeMsMax: 2_000 } as const;
const notCompared = 'Readiness was not compared, because this would take too long. Run "opengslb readiness" after the change.';

export function createAssessor(time: Time, state: State, clock: Clock, busiestDemand: BusiestDemand): Assessor {
  const lossesOf = cachedLosses(state);
  let known: Demand | undefined;
  let validUntil = 0;
  const inTurn = createSequence();
  let reading: Promise<Demand | undefined> | undefined;

  async function readDemand(): Promise<Demand | undefined> {
    const now = clock.now();
    known = await busiestDemand(now - defaultPeriodMs, now).catch((error) => (isDiskHung(error) ? known : Promise.reject(error)));
    validUntil = known?.overwatches.missing.length === 0 ? now + demandAgeMsMax : 0;
    return known;
  }
  const recentDemand = async () => (clock.now() < validUntil ? known : (reading ??= readDemand().finally(() => (reading = undefined))));

  return {
    busiestDemand,
    recentDemand,
    assess(demand, options, signal) {
      return inTurn(() => runInSlices(time, until(signal, readinessOf(state, lossesOf, demand, options)), 1));
    },
    async preview(events) {
      const { length } = affectedServices(state, events);
      if (length === 0) return [];
      if (length > previewLimits.servicesMax) return [notCompared];
      // Without a response of the peers in time, the previous demand is used.
      await Promise.race([recentDemand().catch(() => {}), time.sleep(previewLimits.demandMsMax, { ref: false })]);
      const steps = until(deadlineSignal(time, previewLimits.computeMsMax), worsening(state, lossesOf, known, events));
      return (await runInSlices(time, steps, 1)) ?? [notCompared];
    },
  };
}

function* until<T>(signal: AbortSignal, steps: Steps<T>): Steps<T | undefined> {
  while (!signal.aborted) {
    const step = steps.next();
    if (step.done) return step.value;
    yield;
  }
  return undefined;
}
