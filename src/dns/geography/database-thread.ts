/** Worker thread that reads one database and ends. Started only by load-database.ts. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { makeSyncedFolder, replaceSynced } from '../../platform/synced-files.ts';
import { CountryDatabaseError, readCountryDatabase, readDatabaseBytes } from './country-database.ts';
import type { DatabaseMessage, DatabaseRequest } from './load-database.ts';

assert(parentPort !== null, 'runs only as a worker thread');
parentPort.postMessage(read(workerData as DatabaseRequest));

function read({ path, setting, copyTo }: DatabaseRequest): DatabaseMessage {
  try {
    // The copy is made of these bytes: the file may be overwritten meanwhile.
    const bytes = readDatabaseBytes(path);
    const database = readCountryDatabase(path, setting, bytes);
    const copyError = copyTo === undefined ? undefined : store(copyTo, bytes);
    return { database, ...(copyError !== undefined && { copyError }) };
  } catch (error) {
    if (error instanceof CountryDatabaseError) return { code: error.code, error: error.message };
    throw error;
  }
}

/** Returns why it failed. */
function store(path: string, bytes: Buffer): string | undefined {
  try {
    if (existsSync(path) && readFileSync(path).equals(bytes)) return undefined;
    makeSyncedFolder(dirname(path));
    replaceSynced(path, bytes, 0o600);
    return undefined;
  } catch (error) {
    // The log needs the space more.
    if (existsSync(`${path}.new`)) rmSync(`${path}.new`);
    return (error as Error).message;
  }
}
