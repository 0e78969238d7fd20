/** The rates of the newest step of recorded traffic, and those of the steps before it. */
import { newestStepOf } from '../../history/traffic/region-load.ts';
import type { TrafficHistory, TrafficStep } from '../../history/traffic/shapes.ts';
import { unrecordedText } from '../../history/traffic/unrecorded-text.ts';
import type { LiveNode } from '../sources/history-source.ts';
import { useDashboard } from './dashboard-context.ts';
import { useLoaded } from './loaded.ts';
import { useTick } from './tick.ts';
import { shareText } from './time-text.ts';

const trendMs = 300_000;
const trafficMs = 5_000;

export interface RecentTraffic {
  readonly perSecond: number;
  readonly failedPerSecond: number;
  /** Of the queries for services. */
  readonly failedShare: number;
  /** Overwatches without a full record of the step. */
  readonly unrecorded: readonly string[];
  /** `share`: of the queries for services, failed ones included; undefined: there were none. `rates`: oldest first. */
  ofRegion(name: string): { readonly share: number | undefined; readonly rates: readonly number[] };
}

/** Undefined: the rates are unknown. */
export function recentTrafficOf({ steps }: Pick<TrafficHistory, 'steps'>): RecentTraffic | undefined {
  const isRecorded = (step: TrafficStep) => step.recorded_seconds > 0;
  const last = newestStepOf({ steps });
  if (last === undefined) return undefined;
  const ofServices = Object.values(last.regions).reduce((sum, count) => sum + count, last.failed);
  return {
    perSecond: (ofServices + last.other) / last.recorded_seconds,
    failedPerSecond: last.failed / last.recorded_seconds,
    failedShare: last.failed / (ofServices || 1),
    unrecorded: last.unrecorded,
    ofRegion: (name) => ({
      share: ofServices === 0 ? undefined : (last.regions[name] ?? 0) / ofServices,
      rates: steps.filter(isRecorded).map((step) => (step.regions[name] ?? 0) / step.recorded_seconds),
    }),
  };
}

/**
 * The definition of a region's load. Failed queries stay in the whole: otherwise the loads of all other regions would seem to rise when the
 * clients of one get no answer.
 */
export function loadNotes({ failedShare, unrecorded }: RecentTraffic): readonly string[] {
  return [
    'Load is what a region would carry at the busiest time with its current share of the queries.',
    ...(failedShare > 0 ? [`${shareText(failedShare)} of the queries fail and reach no region, which lowers the share of each.`] : []),
    ...(unrecorded.length > 0 ? [`The newest step has ${unrecordedText(unrecorded)}.`] : []),
  ];
}

function trafficUntil(node: LiveNode, to: number): Promise<TrafficHistory> {
  const query = { from: new Date(to - trendMs).toISOString(), to: new Date(to).toISOString(), steps: 30 };
  return node.call('GET /traffic/history', { query });
}

/** The minutes before the moment of the page. Undefined: not loaded, failed, or a recording. */
export function useTrafficHistory(): TrafficHistory | undefined {
  const { source, address } = useDashboard();
  const tick = useTick(trafficMs);
  const load = async () => source.live && trafficUntil(source.live, address.at ?? source.now());
  const { value, error } = useLoaded(load, String(address.at === undefined), [address.at ?? tick]);
  return error === undefined ? value : undefined;
}
