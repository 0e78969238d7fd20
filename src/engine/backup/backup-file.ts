/**
 * The format of a backup: a tar file, compressed with gzip, with these entries in this order.
 *
 *     backup.json                          the format, the node, and the beginning and end of its log
 *     secrets/..., lease-*.json            as in the data directory
 *     credentials/...                      as in the data directory; from format 2 on
 *     uptime/...                           as in the data directory; only monitor nodes have it
 *     traffic/...                          as in the data directory; only overwatches have it
 *     changes/...                          the stored changes, before the log and within it; from format 3 on
 *     events/0000000000000001.batches      the stored batches from this position on, as a packed record (`engine/log/packed-records.ts`)
 *     security/...                         as in the data directory
 *     SHA256SUMS                           of all entries before it, as `sha256sum` writes them; without it, the file is incomplete
 */
import { createHash } from 'node:crypto';
import { pipeline, Readable } from 'node:stream';
import { createTarDecoder, createTarPacker } from 'modern-tar';
import { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import { sha256, timestamp } from '../../base/values/scalars.ts';
import { gzipStream } from '../../platform/gzip-streams.ts';
import type { Host } from '../../platform/host/host.ts';
import { decompressed } from '../log/ndjson-source.ts';

/** The newest format. */
export const backupFormat = 3;
export const headerName = 'backup.json';
const checksumsName = 'SHA256SUMS';

/** Later versions may add fields. */
export const backupHeaderV1 = z.object({
  /** Version of the format. */
  backup: z.literal(1),
  /** Version of the program that wrote it, and when. */
  version: z.string(),
  createdAt: timestamp,
  node: z.string().min(1).max(253),
  /** Position of the first event, and the hash before its batch. */
  first: z.int().positive(),
  previousHash: sha256,
  /** Position and time of the last event, and the hash of its batch. */
  position: z.int().positive(),
  at: timestamp,
  hash: sha256,
});
/** Formats 2 and 3 differ in their entries only. */
export const backupHeader = backupHeaderV1.extend({ backup: z.literal([1, 2, backupFormat]) });
export type BackupHeader = z.output<typeof backupHeader>;

export class BackupError extends ProgramError {}

export function damagedBackup(file: string, problem: string): BackupError {
  return new BackupError(`${file} is not a complete backup: ${problem}`, 'use an unchanged file of "opengslb backup"');
}

export interface Entry {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** An entry is held in memory. The largest batch has 64 MiB. */
const entryBytesMax = 256 * 1024 * 1024;

const checksumLine = ({ name, bytes }: Entry): string => `${createHash('sha256').update(bytes).digest('hex')}  ${name}\n`;

/** The bytes of the file. Adds the checksums. */
export function packEntries(host: Host, entries: AsyncIterable<Entry>, mtime: Date): AsyncIterable<Uint8Array> {
  const { readable, controller } = createTarPacker();
  async function add({ name, bytes }: Entry): Promise<void> {
    const writer = controller.add({ name, size: bytes.length, mode: 0o600, mtime }).getWriter();
    await writer.write(bytes);
    await writer.close();
  }
  async function addAll(): Promise<void> {
    let checksums = '';
    for await (const entry of entries) {
      checksums += checksumLine(entry);
      await add(entry);
    }
    await add({ name: checksumsName, bytes: Buffer.from(checksums) });
    controller.finalize();
  }
  addAll().catch((error: unknown) => controller.error(error));
  // Most bytes are hashes, which no level compresses. Reading reports an error of either stream.
  return pipeline(Readable.from(readable, { objectMode: false }), gzipStream(host, { level: 1, chunkSize: 1 << 18 }), () => {});
}

/** The entries without the checksums, which are compared at the end. `file`: the name in errors. */
export async function* unpackEntries(host: Host, content: AsyncIterable<Uint8Array>, file: string): AsyncGenerator<Entry> {
  const decoder = createTarDecoder({ strict: true });
  // Reading the entries reports its errors.
  Readable.toWeb(Readable.from(decompressed(host, content, file), { highWaterMark: 1 }))
    .pipeTo(decoder.writable)
    .catch(() => {});
  let checksums = '';
  let isComplete = false;
  try {
    for await (const { header, body } of decoder.readable) {
      const { name, type, size } = header;
      if (type !== 'file' || size > entryBytesMax || isComplete) throw damagedBackup(file, `it has the unexpected entry ${name}`);
      const entry = { name, bytes: Buffer.from(await new Response(body).arrayBuffer()) };
      isComplete = name === checksumsName;
      if (isComplete && entry.bytes.toString() !== checksums) throw damagedBackup(file, `its entries differ from ${checksumsName}`);
      checksums += checksumLine(entry);
      if (!isComplete) yield entry;
    }
  } catch (error) {
    if (error instanceof ProgramError || 'syscall' in (error as Error)) throw error;
    throw damagedBackup(file, checksums === '' ? 'it is not a tar file' : 'it is cut or damaged');
  }
  if (!isComplete) throw damagedBackup(file, `it ends before ${checksumsName}`);
}
