/** Commands about the past ask a running node, or read a recorded log with `--log`. */

import { dirname, join } from 'node:path';
import type { Command } from 'commander';
import { formatTime } from '../../base/format-time.ts';
import type { EventLog, EventSource } from '../../engine/log/log.ts';
import { openReplaySource, type ReplaySource } from '../../engine/log/offline-log.ts';
import { openSnapshotFolder } from '../../engine/snapshots.ts';
import { createHistoryQueries, type HistoryQueries } from '../../history/history-queries.ts';
import { isReversed, type Moment, newestMoment, reversedPeriod } from '../../history/moments/moment.ts';
import { type Edge, fixedMoment, parseMoment } from '../../history/moments/parse-moment.ts';
import { nearestSnapshot } from '../../history/nearest-snapshot.ts';
import { readPrivateFile } from '../../platform/secrets-folder.ts';
import { version } from '../../platform/version.ts';
import type { NodeClient } from '../client/client.ts';
import type { ShownEvent } from '../client/node-api.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from './failure.ts';
import { acceptedMoment, withCanonicalTimes } from './moment-flag.ts';
import { type NodeFlags, warn, withNodeFlags } from './node-flags.ts';
import { requestOne } from './node-selection.ts';
import { progress } from './progress.ts';
import { momentOf, plain } from './table.ts';

export interface PastFlags extends NodeFlags {
  readonly log?: string;
}

export function withPastFlags(command: Command): Command {
  return withNodeFlags(command).option(
    '--log <source>',
    'data directory of a stopped node, NDJSON file or postgres:// URL, instead of a node',
  );
}

/** "Now" is the end of the recording, which is read only if it is needed. Undefined: that end. */
export async function recordedMoment(text: string | undefined, { end }: Pick<ReplaySource, 'end'>, edge?: Edge): Promise<Moment> {
  if (text === undefined) return newestMoment;
  return acceptedMoment<Moment>(text, fixedMoment(text) ?? parseMoment(text, await end(), edge));
}

/** Rejects a moment after the end, as a node rejects one in the future: nothing is known about it. */
async function knownMoment(text: string | undefined, opened: ReplaySource, edge?: Edge): Promise<Moment> {
  if (text === undefined) return newestMoment;
  const end = await opened.end();
  const moment = acceptedMoment<Moment>(text, parseMoment(text, end, edge));
  const isKnown = 'at' in moment ? moment.at <= end.at : moment.position <= end.position;
  // Reading a file without events reports why.
  if (!isKnown && end.position > 0)
    throw new CommandFailure(
      `${text} is after the end of ${opened.name}: its last event is #${end.position} of ${formatTime(end.at)}`,
      exitCodes.failed,
      'select an earlier moment, or omit it for the end',
    );
  return moment;
}

/** The part of a recording between two moments. Rejects a period that ends before it begins. */
export async function recordedPeriod(
  { from, to }: { readonly from?: string | undefined; readonly to?: string | undefined },
  opened: Pick<ReplaySource, 'end'>,
): Promise<{ readonly from: Moment | undefined; readonly to: Moment }> {
  const first = from === undefined ? undefined : await recordedMoment(from, opened);
  const last = await recordedMoment(to, opened, 'end');
  if (first !== undefined && isReversed(first, last))
    throw new CommandFailure(reversedPeriod.message(first, last), exitCodes.usage, reversedPeriod.remedy);
  return { from: first, to: last };
}

/** For a period without events: the time that the recording has. */
export async function emptyPeriodText({ name, source, end }: ReplaySource): Promise<string> {
  for await (const [first] of source.readEvents())
    if (first !== undefined)
      return `there are no events in this time; ${name} is from ${formatTime(first.at)} to ${formatTime((await end()).at)}`;
  return `${name} has no events`;
}

/** For moments without an answer of the node. */
export function notRunningText({ since, until }: { readonly since: string; readonly until: string }): string {
  return `the node was not running from ${momentOf(since)} (its last event) until ${momentOf(until)}`;
}

/** For a moment or a period whose answers differ from those that the node recorded. */
export function recomputedText(of: { readonly version: string | null; readonly since?: string; readonly until?: string }): string {
  const period = of.since === undefined || of.until === undefined ? '' : ` from ${momentOf(of.since)} until ${momentOf(of.until)}`;
  const release = of.version === null ? 'an earlier version' : `version ${plain(of.version)}`;
  return `recomputed${period}: ${release} recorded other answers, so clients may have received others than these`;
}

/** For a moment or a period that begins before the log. `recorded_at`: of a stored explanation. */
export function beyondLogText(of: { readonly log_begins: string; readonly recorded_at?: string }): string {
  const deleted = `check results, heartbeats and other events before ${momentOf(of.log_begins)} are deleted`;
  if (of.recorded_at === undefined) return `${deleted}; only the changes of that time are stored`;
  return `${deleted}; this explanation was stored at ${momentOf(of.recorded_at)}, and no status or answer changed after it`;
}

export interface RecordedLog extends HistoryQueries {
  readonly source: EventSource;
  readonly moment: (text: string | undefined, edge?: Edge) => Promise<Moment>;
}

/** `origin` is the URL of the node, or the path of the log. */
export async function askPast<T>(
  io: Io,
  flags: PastFlags,
  ofNode: (client: NodeClient) => Promise<T>,
  ofLog: (log: RecordedLog) => Promise<T>,
): Promise<{ readonly origin: string; readonly found: T }> {
  if (flags.log === undefined) return requestOne(io, flags, async (client) => ({ origin: client.endpoint, found: await ofNode(client) }));
  const opened = await openRecordedLog(io, flags.log, { skipBad: false });
  const line = progress(io);
  try {
    const { source, log } = opened;
    const pause = () => void line.show(() => `reading ${opened.name}${readShareText(opened.progress())}`);
    const restore = log && restoreIn(io, flags.log, log);
    const past = createHistoryQueries(source, { pause, version, ...(restore !== undefined && { restore }) });
    return { origin: opened.name, found: await ofLog({ ...past, source, moment: (text, edge) => knownMoment(text, opened, edge) }) };
  } finally {
    line.clear();
    await opened.close();
  }
}

/** Events by position. Those of a file are found by reading it. */
export async function recordedEvents(source: EventSource, positions: readonly number[]): Promise<ReadonlyMap<number, ShownEvent>> {
  const found = new Map<number, ShownEvent>();
  const wanted = new Set(positions);
  const isLog = 'oldest' in source;
  for (const position of [...wanted].sort((a, b) => a - b)) {
    if (found.has(position)) continue;
    for await (const events of source.readEvents(isLog ? { from: Math.max(position, (source as EventLog).oldest.position) } : {})) {
      for (const event of events) if (wanted.has(event.position)) found.set(event.position, event as ShownEvent);
      if (isLog ? found.has(position) : found.size === wanted.size) break;
    }
    if (!isLog) break;
  }
  return found;
}

export function warnOfUncheckedEnd(io: Io, name: string): void {
  warn(io, `the end of ${name} cannot be checked: only bundles, and complete exports since version 0.2, state their last position`);
}

/** The driver is loaded only for a database. */
export async function openRecordedLog(io: Io, path: string, options: { readonly skipBad: boolean }): Promise<ReplaySource> {
  if (!/^postgres(ql)?:\/\//.test(path)) {
    const opened = await openReplaySource(io, path, options);
    const close = () => {
      if (opened.mayBeCut?.()) warnOfUncheckedEnd(io, opened.name);
      return opened.close();
    };
    return { ...opened, close };
  }
  const { openPostgresSource } = await io.time.waitFor(import('../../outputs/exporters/postgres-source.ts'));
  return openPostgresSource(io.network, withCanonicalTimes(io.time, path), options);
}

export function readShareText(bytes: { readonly read: number; readonly all: number } | undefined): string {
  return bytes === undefined ? '' : ` (${Math.floor((100 * bytes.read) / Math.max(1, bytes.all))} %)`;
}

/** Snapshots of the node in `path`, its data directory or the log in it. Undefined: this user cannot read the key that authenticates them. */
export function restoreIn(io: Io, path: string, log: EventLog): ReturnType<typeof nearestSnapshot> | undefined {
  for (const folder of [path, dirname(path)]) {
    try {
      const key = readPrivateFile(io, join(folder, 'secrets', 'redaction.key'), 32);
      if (key instanceof Buffer)
        return nearestSnapshot(
          openSnapshotFolder(io.files, join(folder, 'snapshots'), key, () => {}),
          log,
        );
    } catch {
      // All events are applied instead, which takes longer.
    }
  }
  return undefined;
}
