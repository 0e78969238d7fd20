/**
 * Holds the sightings of all zones. A move lasts days, so a file keeps those of the zones that have, or had, other nameservers. Without the
 * file, waits begin again, so its errors are logged and end nothing.
 */
import { z } from 'zod';
import { errorCode } from '../../platform/error-code.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Logger } from '../../platform/logger.ts';
import { replaceInBackground } from '../../platform/synced-files.ts';
import { type Sightings, sightingsSchema } from './sightings.ts';

const fileSchema = z.object({ version: z.literal(1), zones: z.array(z.tuple([z.string(), sightingsSchema])) });

export interface SightingsFile {
  readonly zones: ReadonlyMap<string, Sightings>;
  set(zone: string, sightings: Sightings | undefined): void;
  /** Resolves when all changes are on disk, or have failed. */
  written(): Promise<unknown>;
}

const storedText = (sightings: Sightings | undefined): string => (sightings?.former.length ? JSON.stringify(sightings) : '');

export async function openSightingsFile(files: Files, path: string, logger: Pick<Logger, 'warn'>): Promise<SightingsFile> {
  const warn = (error: unknown): undefined => {
    if (errorCode(error) !== 'ENOENT') logger.warn({ err: error, path }, 'cannot keep the TTLs of moving zones');
  };
  const read = async (): Promise<z.output<typeof fileSchema>> => fileSchema.parse(JSON.parse(await files.promises.readFile(path, 'utf8')));
  const zones = new Map<string, Sightings>((await read().catch(warn))?.zones);
  let written: Promise<unknown> = Promise.resolve();
  let isQueued = false;
  function write(): Promise<void> {
    isQueued = false;
    const moving = [...zones].filter(([, { former }]) => former.length > 0);
    return replaceInBackground(files, path, Buffer.from(JSON.stringify({ version: 1, zones: moving })));
  }
  return {
    zones,
    set(zone, sightings) {
      const isChanged = storedText(zones.get(zone)) !== storedText(sightings);
      if (sightings === undefined) zones.delete(zone);
      else zones.set(zone, sightings);
      if (!isChanged || isQueued) return;
      isQueued = true;
      written = written.then(write).catch(warn);
    },
    written: () => written,
  };
}
