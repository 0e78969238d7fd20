/** Counts requests by name. Only overwatches and the configuration supply names, so the Host of a client never takes memory. */
import { groupBy } from '../../base/maps.ts';
import type { RequestCounts } from '../../events/health/requests.ts';
import { hasErrors } from '../../projections/decision/request-errors.ts';
import { passesOn } from '../../projections/outliers/passed-requests.ts';
import { type LoggedRequest, type Outcome, outcomeOf } from './parse-line.ts';
import { createRequestWindow, type RequestWindow } from './request-window.ts';
import type { Visits } from './visits.ts';

/** Null stands for all lines without a host name, in logs for which no names are configured. */
type Name = string | null;

interface Log {
  readonly path: string;
  readonly names?: readonly string[] | undefined;
}

export interface NameCount {
  readonly name: Name;
  /** The paths of the logs that had its requests. */
  readonly paths: ReadonlySet<string>;
  readonly requestsTotal: number;
  readonly errorsTotal: number;
  readonly counts: RequestCounts;
  readonly visits: Visits;
  /** When it last served a request that another host had passed to it. */
  readonly receivedAt: number;
  /** Whether its last update has found trouble, which the overwatches should follow closely. */
  readonly isUrgent: boolean;
}

export interface NameCounts {
  /** Sets the names of the overwatches and of the configuration, and forgets all others. */
  setNames(served: readonly { readonly name: string; readonly hostNames: readonly string[] }[], configured: ReadonlySet<string>): void;
  /** Returns whether the request counts for a name. */
  add(log: Log, request: LoggedRequest, atMs: number): boolean;
  /** Notes one of our own checks. */
  addCheck(log: Log, request: LoggedRequest, atMs: number): void;
  /**
   * The names of the overwatches that no line has had, although the logs have shown checks with host names for some time. Apache's
   * `vhost_combined` writes the ServerName instead of an alias.
   */
  unlogged(): readonly string[];
  /** Forgets the names that had requests in this log. */
  discard(path: string): void;
  /** Brings the counts of names with errors up to date, or those of all names. */
  update(nowMs: number, which: 'failing' | 'all'): void;
  /** The names that have had a request. */
  list(): readonly NameCount[];
}

interface Tally {
  readonly name: Name;
  readonly paths: Set<string>;
  readonly window: RequestWindow;
  requestsTotal: number;
  errorsTotal: number;
  counts: RequestCounts;
  visits: Visits;
  receivedAt: number;
  countedAt: number;
  isUrgent: boolean;
  /** Whether it is urgent, or has had a bad request since. */
  isFailing: boolean;
}

/** One update counts so many names, the longest waiting first, so that it delays no heartbeat. */
const updatedNamesMax = 200;
const failingFirstMs = 60_000;
const unloggedAfterMs = 90_000;
const withoutName = [null] as const;

/** A log that is filtered to errors omits the success of a passed request too. */
const isSuccess = (outcome: Outcome, { status }: LoggedRequest): boolean => outcome === 'success' || (outcome === 'passed' && status < 400);

/** `onSuccess` is called for each success of a name, also for that of a check. */
export function createNameCounts(onSuccess: (name: Name) => void): NameCounts {
  const tallies = new Map<Name, Tally>();
  let byHostName: ReadonlyMap<string, readonly string[]> = new Map();
  /** The names without a check in the logs, each with the time of the first check of another name. */
  let unchecked = new Map<string, number | undefined>();
  let known: ReadonlySet<Name> = new Set();
  let lastCheckAt = Number.NEGATIVE_INFINITY;

  /** The closest wildcard applies only to a host name that no name has itself. */
  function namesOf(host: string): readonly string[] {
    let names = byHostName.get(host);
    for (let dot = host.indexOf('.'); names === undefined && dot > 0 && host.length <= 253; dot = host.indexOf('.', dot + 1))
      names = byHostName.get(`*${host.slice(dot)}`);
    return names ?? [];
  }

  const namesIn = (log: Log, { host }: LoggedRequest): readonly Name[] => (host === undefined ? (log.names ?? withoutName) : namesOf(host));

  function tallyOf(name: Name, atMs: number): Tally {
    const window = createRequestWindow();
    const counts = window.counts(atMs);
    return {
      name,
      paths: new Set(),
      window,
      requestsTotal: 0,
      errorsTotal: 0,
      counts,
      visits: window.visits(atMs, counts),
      receivedAt: Number.NEGATIVE_INFINITY,
      countedAt: 0,
      isUrgent: false,
      isFailing: false,
    };
  }

  return {
    setNames(served, configured) {
      const groups = groupBy(served, ({ hostNames }) => hostNames.map((host) => host.toLowerCase()));
      byHostName = new Map(Array.from(groups, ([host, entries]) => [host, [...new Set(entries.map(({ name }) => name))]]));
      const awaited = served.filter(({ name }) => unchecked.has(name) || !known.has(name));
      unchecked = new Map(awaited.map(({ name }) => [name, unchecked.get(name)]));
      known = new Set<Name>([null, ...configured, ...served.map(({ name }) => name)]);
      for (const name of tallies.keys()) if (!known.has(name)) tallies.delete(name);
    },
    add(log, request, atMs) {
      const names = namesIn(log, request);
      const outcome = outcomeOf(request);
      for (const name of names) {
        const tally = tallies.getOrInsertComputed(name, () => tallyOf(name, atMs));
        tally.paths.add(log.path);
        tally.window.add(atMs, request.network, outcome);
        if (isSuccess(outcome, request)) onSuccess(name);
        if (outcome === 'success' && request.mark === 'received') tally.receivedAt = atMs;
        tally.requestsTotal += 1;
        tally.errorsTotal += Number(outcome === 'error');
        tally.isFailing ||= outcome !== 'success' && outcome !== 'other';
      }
      return names.length > 0;
    },
    addCheck(log, request, atMs) {
      const { host } = request;
      // A check without a host of its own has the address in its Host header, so it stands for all names.
      const names = namesIn(log, request);
      if (isSuccess(outcomeOf(request), request)) for (const name of names.length > 0 ? names : withoutName) onSuccess(name);
      if (host === undefined) return;
      for (const name of namesOf(host)) unchecked.delete(name);
      // A host may have a thousand names, so they are not visited for each check.
      if (atMs < lastCheckAt + unloggedAfterMs / 10) return;
      lastCheckAt = atMs;
      for (const [name, since] of unchecked) unchecked.set(name, since ?? atMs);
    },
    unlogged: () =>
      [...unchecked].flatMap(([name, since = lastCheckAt]) => (lastCheckAt - since >= unloggedAfterMs && !tallies.has(name) ? name : [])),
    discard(path) {
      for (const { name, paths } of tallies.values()) if (paths.has(path)) tallies.delete(name);
    },
    update(nowMs, which) {
      const turnOf = ({ countedAt, isFailing }: Tally) => countedAt - (isFailing ? failingFirstMs : 0);
      const due = [...tallies.values()].filter(({ isFailing }) => isFailing || which === 'all');
      for (const tally of due.sort((one, other) => turnOf(one) - turnOf(other)).slice(0, updatedNamesMax)) {
        tally.counts = tally.window.counts(nowMs);
        tally.countedAt = nowMs;
        tally.visits = tally.window.visits(nowMs, tally.counts);
        tally.isUrgent =
          hasErrors(tally.counts) || tally.visits.finding !== undefined || passesOn(tally.visits) || tally.window.isStrained(nowMs);
        tally.isFailing = tally.isUrgent;
      }
    },
    list: () => [...tallies.values()],
  };
}
