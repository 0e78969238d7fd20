/**
 * Keeps what a start has seen at the parent of a zone that its file withdraws, so that the next start goes on waiting for the caches of
 * resolvers. Without the file, only that start loses the wait, so its errors are logged and end nothing.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { errorCode } from '../../platform/error-code.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Logger } from '../../platform/logger.ts';
import { replaceInBackground } from '../../platform/synced-files.ts';

/** How long resolvers keep the records that a parent has shown, and the time since which it shows them no more. */
const seenRecord = z.object({ ttlMs: z.number(), goneAt: z.number().optional() });
type SeenRecord = Readonly<z.output<typeof seenRecord>>;

const fileSchema = z.object({ version: z.literal(1), records: z.array(z.tuple([z.string(), seenRecord])) });

export interface SeenRecordsFile {
  readonly records: ReadonlyMap<string, SeenRecord>;
  set(key: string, record: SeenRecord): void;
  /** Resolves when all changes are on disk, or have failed. */
  written(): Promise<unknown>;
}

export async function openSeenRecordsFile(files: Files, path: string, logger: Pick<Logger, 'warn'>): Promise<SeenRecordsFile> {
  const warn = (error: unknown): undefined => {
    if (errorCode(error) !== 'ENOENT') logger.warn({ err: error, path }, 'cannot keep the TTLs of withdrawn zones');
  };
  const read = async () => fileSchema.parse(JSON.parse(await files.promises.readFile(path, 'utf8'))).records;
  const records = new Map<string, SeenRecord>(await read().catch(warn));
  const write = () => replaceInBackground(files, path, Buffer.from(JSON.stringify({ version: 1, records: [...records] })));
  let written: Promise<unknown> = Promise.resolve();
  return {
    records,
    set(key, record) {
      if (isDeepStrictEqual(records.get(key), record)) return;
      records.set(key, record);
      written = written.then(write).catch(warn);
    },
    written: () => written,
  };
}
