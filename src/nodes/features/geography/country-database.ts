/**
 * Keeps the country database current: loads it at the start, and again when its file or its path changes. A file that cannot be
 * read leaves the previous database in use, or none: then clients are assigned by networks and the default region. Each change is recorded
 * in the log, because it changes answers.
 */
import { stat } from 'node:fs/promises';
import type { Engine } from '../../../engine/engine.ts';
import type { Geography } from '../../../geography/geography.ts';
import { databaseFile, loadDatabase } from '../../../geography/load-database.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';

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

export function watchCountryDatabase({ engine, geography, clock, logger, onChange }: CountryDatabaseOptions): CountryDatabaseWatcher {
  /** Identifies the file that was last tried. */
  let tried = '';
  let working = Promise.resolve();
  let cancel = () => {};
  const stopping = new AbortController();

  async function load(): Promise<void> {
    const setting = engine.state.configuration?.configuration.overwatch.geolocation.database_path;
    if (setting === undefined) {
      tried = '';
      if (geography.database === undefined) return;
      geography.replaceDatabase(undefined);
      onChange();
      return;
    }
    const path = databaseFile(setting);
    const { ino, size, mtimeMs } = await stat(path);
    const found = `${path} ${ino} ${size} ${mtimeMs}`;
    if (found === tried) return;
    tried = found;
    const database = await loadDatabase(path, stopping.signal);
    const { type, builtAt, digest, countries } = database;
    const built = new Date(builtAt).toISOString().slice(0, 10);
    geography.replaceDatabase(database);
    logger.info({ path, type, built, countries: countries.length }, 'country database loaded');
    if (clock.systemNow() - builtAt > outdatedMs) logger.warn({ path, built, remedy: outdatedRemedy }, 'country database outdated');
    await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, command: { kind: 'recordGeoDatabase', type, builtAt, digest } });
    onChange();
  }
  let failed = '';
  const update = async () => {
    try {
      await load();
      failed = '';
    } catch (error) {
      const { message } = error as Error;
      const inUse = geography.database === undefined ? 'none' : 'the previous one';
      if (message !== failed) logger.error({ reason: message, inUse }, 'cannot load the country database');
      failed = message;
    }
  };
  const watcher: CountryDatabaseWatcher = {
    prepare() {
      return new Promise((resolve) => {
        const stopWaiting = clock.schedule(clock.now() + startDelayMaxMs, resolve);
        void watcher.update().then(() => {
          stopWaiting();
          resolve();
        });
      });
    },
    update() {
      working = working.then(update);
      return working;
    },
    async stop() {
      cancel();
      stopping.abort();
      await working;
    },
  };
  const schedule = () => {
    cancel = clock.schedule(clock.now() + checkEveryMs, () => {
      void watcher.update();
      schedule();
    });
  };
  schedule();
  return watcher;
}
