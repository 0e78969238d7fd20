/**
 * Holds the sightings of all zones. A move lasts days, so a file keeps those of the zones that have, or had, other nameservers. Without the
 * file, waits begin again, so its errors are logged and end nothing. A file that lacks a change would end a wait early after a restart. So a
 * file that cannot be replaced is renamed, which a full disk allows, and its waits begin again too.
 */
import { dirname } from 'node:path';
import { z } from 'zod';
import { errorCode } from '../../platform/error-code.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Logger } from '../../platform/logger.ts';
import { replaceInBackground, syncFolderInBackground } from '../../platform/synced-files.ts';
import { type Sightings, sightingsSchema, withRestartedWaits } from './sightings.ts';

const fileSchema = z.object({ version: z.literal(1), zones: z.array(z.tuple([z.string(), sightingsSchema])) });

export interface SightingsFile {
  readonly zones: ReadonlyMap<string, Sightings>;
  set(zone: string, sightings: Sightings | undefined): void;
  /** Resolves when all changes are on disk, or have failed. */
  written(): Promise<unknown>;
}

/** `formerAskedUntil` grows with each check, and an earlier value shortens no wait, so it is only written with other changes. */
const storedText = (sightings: Sightings | undefined): string =>
  sightings?.former.length ? JSON.stringify({ ...sightings, formerAskedUntil: 0 }) : '';

export async function openSightingsFile(files: Files, path: string, now: number, logger: Pick<Logger, 'warn'>): Promise<SightingsFile> {
  const warn = (error: unknown): undefined => {
    if (errorCode(error) !== 'ENOENT') logger.warn({ err: error, path }, 'cannot keep the TTLs of moving zones');
  };
  const outdatedPath = `${path}.outdated`;
  async function read(from: string): Promise<readonly (readonly [string, Sightings])[]> {
    return fileSchema.parse(JSON.parse(await files.promises.readFile(from, 'utf8'))).zones;
  }
  const current = await read(path).catch(warn);
  const outdated = current === undefined ? await read(outdatedPath).catch(warn) : undefined;
  const zones = new Map(current ?? outdated?.map(([zone, sightings]) => [zone, withRestartedWaits(sightings, now)]));
  let written: Promise<unknown> = Promise.resolve();
  let isQueued = false;
  let isOutdated = outdated !== undefined;
  async function write(): Promise<void> {
    isQueued = false;
    const moving = [...zones].filter(([, { former }]) => former.length > 0);
    try {
      await replaceInBackground(files, path, Buffer.from(JSON.stringify({ version: 1, zones: moving })));
    } catch (error) {
      if (!isOutdated) warn(error);
      isOutdated = true;
      await files.promises.rename(path, outdatedPath);
      return syncFolderInBackground(files, dirname(path));
    }
    if (isOutdated) await files.promises.rm(outdatedPath, { force: true });
    isOutdated = false;
  }
  return {
    zones,
    set(zone, sightings) {
      const isChanged = isOutdated || storedText(zones.get(zone)) !== storedText(sightings);
      if (sightings === undefined) zones.delete(zone);
      else zones.set(zone, sightings);
      if (!isChanged || isQueued) return;
      isQueued = true;
      written = written.then(write).catch(warn);
    },
    written: () => written,
  };
}
