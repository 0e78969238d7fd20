/**
 * A second history, of the time in which other nodes held the lease. It folds the results that they exported, with the current settings
 * of this node. Each monitor continues behind its newest result, which is stored with the open hours, so nothing counts twice.
 *
 *     the other node                            its results are read
 *     holds the lease                           as far as it has exported its log
 *     was replaced                              up to the takeover
 *     was replaced, and exports more later      again, from the hour of the first late one
 */

import { dayMs, floorTo, hourMs } from '../../base/values/duration.ts';
import type { DataOf } from '../../events/event.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Warn } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { intervalMsOf } from '../../projections/monitors/schedule.ts';
import { hoursKeptMs, removeExpiredHours, storeHoursBefore, type UptimeHistory } from './history.ts';
import type { Holders, Tenure } from './holders.ts';
import { addCheck, defineAll, endResults, graceMs, type OpenHours } from './open-hours.ts';
import { openSummaryFiles } from './summary-files.ts';
import type { Period } from './timeline.ts';

export type ExportedResult = Omit<DataOf<'monitor.checked'>, 'response'>;

/** The results of all nodes of the datacenter. Periods refer to scheduled times. */
export interface ResultSource {
  /** Returns the function that tells up to which time a holder has exported its log; 0: not at all. */
  exported(): Promise<(holder: string) => number>;
  /** Oldest first. `from`: for each of the monitors. */
  read(ids: readonly string[], from: readonly number[], to: number, limit: number): Promise<readonly ExportedResult[]>;
  /** The first or the last result of each monitor. */
  outermost(ids: readonly string[], period: Period, end: 'first' | 'last'): Promise<readonly ExportedResult[]>;
  count(ids: readonly string[], period: Period, limit: number): Promise<number>;
}

export interface OthersHistory extends Pick<UptimeHistory, 'open' | 'files'> {
  /** Reads what is new. One call at a time; after a rejection, the next one continues. */
  catchUp(monitors: readonly MonitorSettings[], now: number): Promise<void>;
  /** After the last `catchUp`. */
  store(): Promise<void>;
}

export interface OthersOptions {
  /** The data directory. */
  readonly folder: string;
  readonly holders: Holders;
  readonly source: ResultSource;
  readonly isStopping: () => boolean;
  readonly warn: Warn;
}

const rowsMax = 20_000;
/** A new node begins so long ago. */
const pastMsMax = 366 * dayMs;

export function openOthersHistory(host: Host, { folder, holders, source, isStopping, warn }: OthersOptions): OthersHistory {
  const files = openSummaryFiles(host, folder, warn, 'others');
  const stored = files.readOpen();
  const open: OpenHours = stored?.open ?? { from: files.periods().reduce((end, [, to]) => Math.max(end, to), 0), tracks: new Map() };
  /** Results before this time were read. */
  let readUntil = stored?.progress.at ?? open.from;

  const store = async () => (readUntil === 0 ? undefined : await files.writeOpen(open, { position: 0, at: readUntil }));

  async function readAgainFrom(at: number, now: number): Promise<void> {
    if (at >= readUntil) return;
    // The summary of a day is made of all its hours.
    readUntil = open.from = Math.min(open.from, floorTo(at, at > now - hoursKeptMs + dayMs ? hourMs : dayMs));
    open.tracks.clear();
    await store();
  }

  /** A node that crashed, or could not reach the database, exports its last results when it returns. */
  async function noticeLateRows({ from, to, first }: Tenure, exportedAt: number, ids: readonly string[], now: number): Promise<void> {
    const { tail } = first;
    if (to === Infinity || tail === null || tail?.exportedAt === exportedAt) return;
    const tailOf = (at: number): Period => [Math.max(from, at - graceMs), to];
    const next = exportedAt >= to + graceMs ? null : { exportedAt, rows: await source.count(ids, tailOf(exportedAt), 2 ** 31) };
    if (tail !== undefined) {
      const period = tailOf(tail.exportedAt);
      const rows = await source.count(ids, period, tail.rows + 1);
      // If the rows were deleted, as by retention, reading again would replace the history by nothing.
      if (rows > 0 && rows !== tail.rows) await readAgainFrom(period[0], now);
    }
    first.tail = next;
    holders.store();
  }

  function* fold(results: readonly ExportedResult[]): Generator<undefined, void> {
    for (const result of results) {
      addCheck(open, result);
      yield;
    }
  }

  async function advance(to: number): Promise<void> {
    readUntil = Math.max(readUntil, to);
    const end = floorTo(readUntil - graceMs, hourMs);
    if (end <= open.from) return;
    await storeHoursBefore(host.time, open, files, end, isStopping);
    await store();
    await removeExpiredHours(open, files);
  }

  async function readTenure(from: number, end: number, monitors: readonly MonitorSettings[]): Promise<void> {
    const ids = monitors.map(({ id }) => id);
    const standing = open.tracks.size === 0 && from < open.from ? await source.outermost(ids, [from, open.from], 'last') : [];
    defineAll(open, monitors, readUntil);
    await runInSlices(host.time, fold(standing));
    if (readUntil <= from) endResults(open, from);
    await advance(from);
    // The index is by monitor, so the database sorts all rows of a batch.
    const batchMs = Math.min(dayMs, Math.ceil(rowsMax / monitors.reduce((sum, settings) => sum + 1 / intervalMsOf(settings), 0)));
    do {
      if (isStopping()) return;
      let until = Math.min(end, readUntil + batchMs);
      const next = ids.map((id) => Math.max(from, open.from - hourMs, open.tracks.get(id)!.newest + 1));
      const results = await source.read(ids, next, until, rowsMax);
      await runInSlices(host.time, fold(results));
      if (results.length === rowsMax) until = results.at(-1)!.scheduledAt;
      else if (results.length === 0 && until < end) {
        const ahead: Period = [until, Math.min(end, until + dayMs)];
        until = (await source.outermost(ids, ahead, 'first')).reduce((first, { scheduledAt }) => Math.min(first, scheduledAt), ahead[1]);
      }
      await advance(until);
    } while (readUntil < end);
  }

  return {
    open,
    files,
    store,
    async catchUp(monitors, now) {
      await readAgainFrom(Math.max(holders.takeChange(), now - pastMsMax), now);
      const tenures = holders.others().filter(({ to }) => to > now - pastMsMax);
      if (monitors.length === 0 || !tenures.some(({ to, first }) => to > readUntil || first.tail !== null)) return;
      const [exportedAt, ids] = [await source.exported(), monitors.map(({ id }) => id)];
      for (const tenure of tenures) if (!isStopping()) await noticeLateRows(tenure, exportedAt(tenure.holder), ids, now);
      if (readUntil === 0) readUntil = open.from = floorTo(Math.max(tenures[0]!.from, now - pastMsMax), hourMs);
      for (const tenure of tenures) {
        const end = tenure.to === Infinity ? Math.min(now, exportedAt(tenure.holder) + 1) : tenure.to;
        if (tenure.to > readUntil && !isStopping()) await readTenure(tenure.from, end, monitors);
      }
    },
  };
}
