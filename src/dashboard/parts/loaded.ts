/** Loads the values that a view shows, again and again while the node changes. */

import { useEffect, useRef, useState } from 'preact/hooks';
import type { RequestArgument } from '../../api/operations/operation.ts';
import { hourMs } from '../../base/values/duration.ts';
import type { PastTimeline } from '../../history/past-timeline.ts';
import type { HistorySource, RequestError } from '../sources/history-source.ts';
import type { RequestTo, ResponseTo, Route } from '../sources/routes.ts';
import { type Period, useDashboard } from './dashboard-context.ts';
import { joinTimelines } from './joined-timelines.ts';

export interface Loaded<T> {
  /** The newest value that was loaded for this subject; undefined: none yet. */
  readonly value: T | undefined;
  /** Why the last attempt failed. */
  readonly error: RequestError | undefined;
}

/**
 * Loads a value again when a dependency changes, one request at a time: of several changes during a request, only the last one counts.
 * `subject`: what the value is about; the value of another subject is not shown meanwhile.
 */
export function useLoaded<T>(load: (before: T | undefined) => Promise<T>, subject: string, dependencies: readonly unknown[]): Loaded<T> {
  const [state, setState] = useState<Loaded<T> & { readonly subject: string }>({ subject, value: undefined, error: undefined });
  const running = useRef({ load, subject, isLoading: false, isOutdated: false, isMounted: true, last: state }).current;
  Object.assign(running, { load, subject });

  async function loadUntilCurrent(): Promise<void> {
    running.isLoading = true;
    while (running.isOutdated && running.isMounted) {
      running.isOutdated = false;
      const about = running.subject;
      const before = running.last.subject === about ? running.last.value : undefined;
      const outcome = await running.load(before).then(
        (value) => ({ value, error: undefined }),
        (error: RequestError) => ({ value: before, error }),
      );
      if (!running.isMounted || about !== running.subject) continue;
      running.last = { ...outcome, subject: about };
      setState(running.last);
    }
    running.isLoading = false;
  }

  useEffect(() => {
    running.isOutdated = true;
    if (!running.isLoading) void loadUntilCurrent();
  }, [subject, ...dependencies]);
  useEffect(() => {
    running.isMounted = true;
    return () => {
      running.isMounted = false;
    };
  }, []);
  return state.subject === subject ? state : { value: undefined, error: undefined };
}

/** What a running node returns about now. Undefined: not loaded yet, an earlier moment, or a recording. A new `change` loads it again. */
export function useCurrent<R extends Route>(route: R, request: RequestTo<R>, change?: string): ResponseTo<R> | undefined {
  const { source, address, revision } = useDashboard();
  const live = address.at === undefined ? source.live : undefined;
  return useLoaded(
    async () => live?.call(route, ...([request] as RequestArgument<RequestTo<R>>)),
    JSON.stringify([live !== undefined, route, request]),
    [revision, change],
  ).value;
}

/** Lets the page request history once it shows the present, or has none to wait for. */
export function useHistoryAfter(isShown: boolean): void {
  const { live } = useDashboard().source;
  useEffect(() => (isShown ? live?.allowHistory() : undefined), [live, isShown]);
}

/** A node reads its log for each part of a timeline, so that this is not repeated with each change. */
const timelineMs = 1_500;
/** Of a period that grew, as a multiple of the length that the user chose. */
const lengthMax = 1.25;

/**
 * The newest part of the log, as long as the user wants it. It grows while the node runs, and is loaded again when it is too long.
 * It has no value until the source has returned the times of its log, and does not wait for the timeline, which takes longer.
 */
export function usePeriod(source: HistorySource, revision: number): Loaded<Period> {
  const [length, setLength] = useState(source.live === undefined ? Number.POSITIVE_INFINITY : hourMs);
  const [asked, setAsked] = useState(0);
  useEffect(() => {
    if (revision === asked) return;
    const timer = setTimeout(() => setAsked(revision), timelineMs);
    return () => clearTimeout(timer);
    // Later changes do not postpone the request. They lead to the next one.
  }, [revision === asked, asked]);
  const { value, error } = useLoaded<{ readonly from: number; readonly to: number; readonly timeline: PastTimeline }>(
    async (before) => {
      const recorded = await source.period();
      const from = Math.max(recorded.from, recorded.to - length);
      if (before === undefined || recorded.to - before.from > lengthMax * length)
        return { from, to: recorded.to, timeline: await source.timeline(from, undefined) };
      const timeline = joinTimelines(before.timeline, await source.timeline(Date.parse(before.timeline.to), undefined));
      return { from: before.from, to: recorded.to, timeline };
    },
    String(length),
    [asked],
  );
  const log = useLoaded(() => source.period(), '', [value === undefined && asked]);
  const known = value ?? (log.value && { from: Math.max(log.value.from, log.value.to - length), to: log.value.to, timeline: undefined });
  return { value: known && { ...known, error, length, setLength }, error: log.error };
}

/** Where the changes up to the moment of the page begin. A link may name a moment before the chosen period, which then ends with it. */
export function beginningUntil(at: number | undefined, { from, length }: Pick<Period, 'from' | 'length'>): number {
  return at === undefined || at >= from ? from : at - (Number.isFinite(length) ? length : hourMs);
}

/** The period with those changes. */
export function usePeriodUntilMoment(): Period {
  const { source, address, period } = useDashboard();
  const from = beginningUntil(address.at, period);
  const isEarlier = from < period.from;
  const { value, error } = useLoaded(
    async () => (isEarlier ? source.timeline(from, address.at) : undefined),
    String(isEarlier && from),
    [],
  );
  return isEarlier ? { ...period, from, timeline: value, error } : period;
}
