/** Worker thread that answers questions about the past. Started only by open-history.ts, which has the protocol. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import type { Databases } from '../dns/geography/databases.ts';
import { codec } from '../engine/log/batch-codec.ts';
import { LogError, type StoredLog } from '../engine/log/log.ts';
import { unpack } from '../engine/log/packed-records.ts';
import { openStoredLog } from '../engine/log/stored-log.ts';
import { openSnapshotFolder } from '../engine/snapshots.ts';
import { version } from '../platform/version.ts';
import { createHistoryQueries, type HistoryQueries } from './history-queries.ts';
import { nearestSnapshot } from './nearest-snapshot.ts';
import type { HistoryRequest, SnapshotPlace, ThreadMessage, ThreadReply } from './open-history.ts';
import { SettingError } from './what-if/policy-settings.ts';

assert(parentPort !== null, 'runs only as a worker thread');
const port = parentPort;

const place = workerData as SnapshotPlace | undefined;
const snapshots = place && openSnapshotFolder(place.folder, place.key, () => {});

const receive = async <T>(): Promise<T> => ((await once(port, 'message')) as [T])[0];
const send = (message: ThreadMessage): void => port.postMessage(message);

async function* read(from: number): ReturnType<StoredLog['read']> {
  for (let message: ThreadMessage = { kind: 'read', from }; ; message = { kind: 'next' }) {
    send(message);
    const reply = await receive<ThreadReply>();
    if (reply === 'cancel') throw new Error('the question was cancelled');
    if (reply === 'end') return;
    yield [...unpack(reply)];
  }
}

let countryDatabase: Databases | undefined;

async function answer({ query, parameters, log: stored, countryDatabase: changed }: HistoryRequest): Promise<unknown> {
  if (changed !== undefined) countryDatabase = changed ?? undefined;
  const log = openStoredLog({ ...stored, read }, codec);
  const queries = createHistoryQueries(log, {
    ...(snapshots !== undefined && { restore: nearestSnapshot(snapshots, log) }),
    isRunning: true,
    version,
    countryDatabase: () => countryDatabase,
  });
  const ask = queries[query] as (...of: readonly unknown[]) => ReturnType<HistoryQueries[typeof query]>;
  return ask(...parameters);
}

for (;;) {
  const request = await receive<HistoryRequest>();
  try {
    send({ kind: 'result', result: await answer(request) });
  } catch (error) {
    const known = error instanceof SettingError ? { code: 'setting' as const, remedy: error.remedy } : {};
    const ofLog = error instanceof LogError ? { code: error.code, remedy: error.remedy } : known;
    send({ kind: 'error', error: error as Error, ...ofLog });
  }
}
