/** Opens a bundle, or an NDJSON export, without a file system: the dashboard reads the file that a user selects, or that a page contains. */

import { type EventLines, eventLines } from '../engine/log/event-lines.ts';
import { DamagedFileError, gzipMark, isGzip } from '../engine/log/gzip-file.ts';
import type { LogStart } from '../engine/log/log.ts';
import type { BundleHeader } from '../events/bundle.ts';

export interface Bundle extends EventLines {
  /** Undefined: the file is an export. */
  readonly header: BundleHeader | undefined;
  /** The first moment whose state can be computed. */
  readonly oldest: LogStart;
}

/** The file is read from the beginning each time. Rejects if it contains no events; `name` is that of the file, for errors. */
export async function openBundle(file: Blob, name: string): Promise<Bundle> {
  const source = eventLines(() => bytesOf(file, name), { name, skipBad: false });
  for await (const events of source.readEvents()) {
    const [first] = events;
    if (first !== undefined)
      return Object.assign(source, { header: source.bundle?.header, oldest: { position: first.position, at: first.at } });
  }
  throw new Error(`${name} contains no events`);
}

async function* bytesOf(file: Blob, name: string): AsyncGenerator<Uint8Array> {
  const isCompressed = isGzip(new Uint8Array(await file.slice(0, gzipMark.length).arrayBuffer()));
  const content = isCompressed ? file.stream().pipeThrough(new DecompressionStream('gzip')) : file.stream();
  const reader = content.getReader();
  try {
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) yield chunk.value;
  } catch (error) {
    throw new DamagedFileError(name, error as Error);
  } finally {
    await reader.cancel().catch(() => undefined);
  }
}
