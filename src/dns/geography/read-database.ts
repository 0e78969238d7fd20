/** Reads one database, and stores a copy of a valid one. */
import { dirname } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { makeSyncedFolder, replaceSynced } from '../../platform/synced-files.ts';
import type { DatabaseSetting } from '../../projections/clients/geo-mappings.ts';
import {
  type CountryDatabase,
  CountryDatabaseError,
  type CountryDatabaseErrorCode,
  readCountryDatabase,
  readDatabaseBytes,
} from './country-database.ts';

export interface DatabaseRequest {
  readonly path: string;
  readonly setting: DatabaseSetting;
  /** Where a copy of the file is stored if it is valid. */
  readonly copyTo?: string;
}

export interface LoadedDatabase {
  readonly database: CountryDatabase;
  /** Why there is no copy. */
  readonly copyError?: string;
}

export type DatabaseMessage = LoadedDatabase | { readonly code: CountryDatabaseErrorCode; readonly error: string };

export function readDatabase(host: Host, { path, setting, copyTo }: DatabaseRequest): DatabaseMessage {
  try {
    // The copy is made of these bytes: the file may be overwritten meanwhile.
    const bytes = readDatabaseBytes(host.files, path);
    const database = readCountryDatabase(host, path, setting, bytes);
    const copyError = copyTo === undefined ? undefined : store(host.files, copyTo, bytes);
    return { database, ...(copyError !== undefined && { copyError }) };
  } catch (error) {
    if (error instanceof CountryDatabaseError) return { code: error.code, error: error.message };
    throw error;
  }
}

/** Returns why it failed. */
function store(files: Files, path: string, bytes: Buffer): string | undefined {
  try {
    if (files.existsSync(path) && files.readFileSync(path).equals(bytes)) return undefined;
    makeSyncedFolder(files, dirname(path));
    replaceSynced(files, path, bytes, 0o600);
    return undefined;
  } catch (error) {
    // The log needs the space more.
    if (files.existsSync(`${path}.new`)) files.rmSync(`${path}.new`);
    return (error as Error).message;
  }
}
