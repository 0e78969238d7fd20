/**
 * How long clients took to leave drained servers, from the last few measured drains of each service. Each figure is the longest of those
 * drains, because it is used to plan for a failover.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';

export const drainsKeptMax = 5;

export type MeasuredDrain = DataOf<'drain.measured'> & { readonly at: number };

/** service -> its last drains, oldest first. */
export type MeasuredDrains = ReadonlyMap<string, readonly MeasuredDrain[]>;

export interface Decay {
  readonly drains: number;
  /** Seconds until this share of the clients had left; null: never reached, or too few connections to tell. */
  readonly p50Seconds: number | null;
  readonly p95Seconds: number | null;
  readonly p99Seconds: number | null;
  /** Set if a figure is null because it was never reached: for how long that drain was measured. */
  readonly notReachedInSeconds: number | null;
  readonly lastAt: number;
}

export function evolveMeasuredDrains(drains: Mutable<MeasuredDrains>, { data, at }: EventOf<'drain.measured'>): void {
  drains.set(data.service, [...(drains.get(data.service) ?? []), { ...data, at }].slice(-drainsKeptMax));
}

export function removeDrainsOfRemoved(drains: Mutable<MeasuredDrains>, configuration: ActiveConfiguration): void {
  for (const service of drains.keys()) if (!configuration.domains.has(service)) drains.delete(service);
}

/** Undefined: no drain of the service was measured. */
export function decayOf({ measuredDrains }: { readonly measuredDrains: MeasuredDrains }, service: string): Decay | undefined {
  const drains = measuredDrains.get(service);
  if (drains === undefined) return undefined;
  let longestMs = 0;
  let notReachedInSeconds: number | null = null;
  // A later figure is never below an earlier one, also if it comes from other drains.
  const [p50Seconds = null, p95Seconds = null, p99Seconds = null] = (['p50Ms', 'p95Ms', 'p99Ms'] as const).map((figure) => {
    const lasting = drains.find((drain) => !drain.ceased && drain[figure] === null);
    if (lasting !== undefined) notReachedInSeconds = Math.round(lasting.observedMs / 1_000);
    const known = drains.flatMap((drain) => drain[figure] ?? []);
    longestMs = Math.max(longestMs, ...known);
    return lasting !== undefined || known.length === 0 ? null : Math.ceil(longestMs / 1_000);
  });
  const lastAt = Math.max(...drains.map(({ at }) => at));
  return { drains: drains.length, p50Seconds, p95Seconds, p99Seconds, notReachedInSeconds, lastAt };
}
