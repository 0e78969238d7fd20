/**
 * Keeps the databases current: loads them at the start, and again when a file or its path changes. Each change is recorded in the log,
 * because it changes answers.
 *
 *     the file    loaded before   copy in the data folder   in use
 *     is valid    any             any                       the file, which is copied there
 *     is not      yes             any                       the previous one
 *     is not      no              is valid                  the copy
 *     is not      no              is not                    none: see `isUndetermined`
 */

import { join } from 'node:path';
import type { Engine } from '../../engine/engine.ts';
import { type Clock, every, settlesWithin } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { clientRegionsOf, type DatabaseSetting, databaseSettings } from '../../projections/clients/geo-mappings.ts';
import { isUndetermined } from './client-map.ts';
import { type CountryDatabase, CountryDatabaseError } from './country-database.ts';
import { type Databases, identityOfAll, missingFamilies, unservedSettings } from './databases.ts';
import type { Geography } from './geography.ts';
import { databaseFile, loadDatabase } from './load-database.ts';

export interface CountryDatabaseWatcher {
  /** Loads the database before DNS opens, which waits for it a few seconds only. Never rejects. */
  prepare(): Promise<void>;
  /** Loads the database if its file or the configuration changed. Never rejects. */
  update(): Promise<void>;
  stop(): Promise<void>;
}

export interface CountryDatabaseOptions {
  readonly engine: Engine;
  readonly geography: Geography;
  /** The data folder. */
  readonly folder: string;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Called after another database was loaded or removed. */
  readonly onChange: () => void;
}

const checkEveryMs = 60_000;
/** A whole country database takes a second. */
export const startDelayMaxMs = 3_000;
/** Providers publish monthly or more often. */
const outdatedMs = 90 * 86_400_000;
const outdatedRemedy =
  'download a current file from its provider and set overwatch.geolocation.database_path to it; see "Countries" in docs/routing-by-location.md';

const copyNames: Readonly<Record<DatabaseSetting, string>> = {
  database_path: 'places.mmdb',
  ipv6_database_path: 'places-ipv6.mmdb',
  asn_database_path: 'asns.mmdb',
};

export function watchCountryDatabase(
  host: Host,
  { engine, geography, folder, clock, logger, onChange }: CountryDatabaseOptions,
): CountryDatabaseWatcher {
  /** Identifies the file that was last tried, and says why it is not in use. */
  const tried = new Map<DatabaseSetting, { readonly file: string; readonly failure?: string }>();
  let working = Promise.resolve();
  const stopping = new AbortController();
  let databases: Databases = {};
  geography.databases = databases;

  async function loadFile(setting: DatabaseSetting, path: string, copyTo: string): Promise<CountryDatabase> {
    const { database, copyError } = await loadDatabase(host, { path, setting, copyTo }, stopping.signal);
    const { type, builtAt, areas } = database;
    const built = new Date(builtAt).toISOString().slice(0, 10);
    const countries = new Set(areas.flatMap(({ country }) => country ?? [])).size;
    logger.info({ path, type, built, countries }, 'country database loaded');
    if (clock.systemNow() - builtAt > outdatedMs) logger.warn({ path, built, remedy: outdatedRemedy }, 'country database outdated');
    if (copyError !== undefined) logger.warn({ path: copyTo, reason: copyError }, 'cannot copy the country database');
    return database;
  }

  /** Implements the truth table above. */
  async function current(setting: DatabaseSetting): Promise<CountryDatabase | undefined> {
    const configured = engine.state.configuration?.configuration.overwatch.geolocation[setting];
    if (configured === undefined) return void tried.delete(setting);
    const [before, copy] = [tried.get(setting), join(folder, 'geolocation', copyNames[setting])];
    let file = '';
    try {
      const path = databaseFile(host.system, configured);
      // The time of the last change includes that of permissions.
      const { ino, size, ctimeMs } = await host.files.promises.stat(path);
      file = `${path} ${ino} ${size} ${ctimeMs}`;
      if (file === before?.file) return databases[setting];
      const database = await loadFile(setting, path, copy);
      tried.set(setting, { file });
      return database;
    } catch (error) {
      const { message: failure } = error as Error;
      // A thread that took too long may only have waited for the disk, so the file gets a second attempt.
      const isFinal = error instanceof CountryDatabaseError || failure === before?.failure;
      tried.set(setting, { file: isFinal ? file : '', failure });
      if (failure === before?.failure || stopping.signal.aborted) return databases[setting];
      const kept =
        databases[setting] ?? (await loadDatabase(host, { path: copy, setting }, stopping.signal).catch(() => undefined))?.database;
      logger.error({ reason: failure, inUse: kept === undefined ? 'none' : 'the previous one' }, 'cannot load the country database');
      return kept;
    }
  }

  let reported = new Set<string>();
  function report(): void {
    const configuration = engine.state.configuration?.configuration;
    if (configuration === undefined) return;
    const unserved = unservedSettings(configuration, databases);
    const all = [...unserved, ...missingFamilies(configuration, databases)];
    for (const { message, remedy } of all)
      if (!reported.has(message)) logger.warn({ reason: message, remedy }, 'country database incomplete');
    reported = new Set(all.map(({ message }) => message));
    const clientRegions = clientRegionsOf(engine.state);
    const isWithheld = isUndetermined(databases, clientRegions, 32) || isUndetermined(databases, clientRegions, 128);
    const withoutIt = isWithheld ? 'names with allowed_regions return SERVFAIL' : 'clients are assigned without it';
    const ofFiles = clientRegions.files.flatMap((setting) => {
      const what = `the ${setting === 'asn_database_path' ? 'ASN' : 'country'} database`;
      if (databases[setting] === undefined) return `${what} is not loaded, so ${withoutIt}`;
      return tried.get(setting)?.failure === undefined ? [] : `${what} cannot be read, so the previous one is in use`;
    });
    geography.problems = [...new Set(ofFiles), ...unserved.slice(0, 3).map(({ message }) => message)];
  }

  async function update(): Promise<void> {
    report();
    const all = await Promise.all(databaseSettings.map(async (setting) => [setting, await current(setting)] as const));
    const loaded: Databases = Object.fromEntries(all.filter(([, database]) => database !== undefined));
    if (stopping.signal.aborted) return;
    const isChanged = databaseSettings.some((setting) => loaded[setting] !== databases[setting]);
    if (isChanged) geography.databases = databases = loaded;
    report();
    if (!isChanged) return;
    onChange();
    const identity = identityOfAll(databases);
    if (identity === undefined) return;
    const command = { kind: 'recordGeoDatabase', ...identity } as const;
    // The database is in use also while the disk is full, and peers compare the recorded one.
    await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, command }, { mayBuffer: true });
  }
  const watcher: CountryDatabaseWatcher = {
    async prepare() {
      await settlesWithin(clock, startDelayMaxMs, watcher.update());
    },
    update() {
      working = working.then(update).catch((error: Error) => logger.error({ reason: error.message }, 'cannot load the country database'));
      return working;
    },
    async stop() {
      cancel();
      stopping.abort();
      await working;
    },
  };
  const cancel = every(clock, checkEveryMs, () => void watcher.update());
  return watcher;
}
