/** Opens the log of a stopped node, or an exported file, for reading. */

import { join } from 'node:path';
import { ProgramError } from '../../base/program-error.ts';
import type { Files } from '../../platform/host/files.ts';
import type { BadLines, BundleLines } from './event-lines.ts';
import type { EventLog, EventSource } from './log.ts';
import { isLogFile, syncedPositionFileName } from './log-file-names.ts';
import type { HostWithLogs } from './log-storage.ts';
import { fileChunks, type HostWithInput, kindOfInput, type LogEnd, lastEventIn, ndjsonSource, rejectUrl } from './ndjson-source.ts';

/** `path` is the data folder of a node, or the log directory in it. */
export async function withStoppedLog<T>(host: HostWithLogs, path: string, work: (log: EventLog) => Promise<T>): Promise<T> {
  const log = await host.logs.openStopped(await logDirectory(host.files, path));
  try {
    return await work(log);
  } finally {
    await log.close();
  }
}

/** The node that a log directory belongs to; undefined: there is no log. */
export async function nodeOfLog(host: HostWithLogs, directory: string): Promise<string | undefined> {
  if (!(await isLogDirectory(host.files, directory))) return undefined;
  return withStoppedLog(host, directory, async ({ node }) => node);
}

export interface ReplaySource {
  /** Its name in the output. */
  readonly name: string;
  readonly source: EventSource;
  /** The same as `source`, if it is the log of a stopped node. */
  readonly log?: EventLog;
  /** Bytes read, and total bytes; undefined if unknown. */
  progress(): { readonly read: number; readonly all: number } | undefined;
  bad(): Readonly<BadLines>;
  /** Zeros: there are no events. */
  end(): Promise<LogEnd>;
  /** The first and last line of a bundle, once they are read; undefined: the source is no bundle. */
  bundle?(): BundleLines | undefined;
  /** The file, or the copy of a pipe; undefined: the source is a log or a database. */
  readonly file?: string;
  /** Whether the source was read to its end, and does not state where it ends. */
  mayBeCut?(): boolean;
  close(): Promise<void>;
}

const sourceRemedy = 'pass an NDJSON file, or the data_dir of a stopped node';

function openFile(
  host: HostWithInput,
  file: string,
  name: string,
  { skipBad }: { readonly skipBad: boolean },
  close: () => Promise<void>,
): ReplaySource {
  const { size } = host.files.statSync(file);
  let read = 0;
  const onBytes = (bytes: number) => {
    read = bytes;
  };
  const source = ndjsonSource(host, file, { skipBad, name, onBytes });
  return {
    name,
    source,
    file,
    progress: () => ({ read, all: size }),
    bad: () => source.bad,
    end: () => lastEventIn(host, file, name),
    bundle: () => source.bundle,
    mayBeCut: () => source.mayBeCut,
    close,
  };
}

/** Opens the input of `opengslb replay`: an NDJSON file, a pipe, the data folder of a stopped node, or the log directory in it. */
export async function openReplaySource(host: HostWithInput, path: string, options: { readonly skipBad: boolean }): Promise<ReplaySource> {
  rejectUrl(path);
  const kind = await kindOfInput(host.files, path);
  if (kind === 'file') return openFile(host, path, path, options, async () => {});
  if (kind === 'pipe') {
    // An input is read more than once.
    const folder = host.files.mkdtempSync(join(host.temporaryFolder(), 'opengslb-input-'));
    const remove = host.removeAtExit(folder);
    const file = join(folder, 'input');
    host.files.writeFileSync(file, '');
    for await (const chunk of fileChunks(host, path)) await host.files.promises.appendFile(file, chunk);
    return openFile(host, file, path, options, remove);
  }
  if (!host.files.existsSync(path)) throw new ProgramError(`${path} does not exist`, sourceRemedy);
  const log = await host.logs.openStopped(await logDirectory(host.files, path));
  const end = async () => log.synced;
  return { name: path, source: log, log, progress: () => undefined, bad: () => ({ count: 0, first: [] }), end, close: log.close };
}

/** `path` is a data folder, or the log directory in it. The log may be damaged. */
export async function logDirectory(files: Files, path: string): Promise<string> {
  rejectUrl(path);
  for (const directory of [path, join(path, 'log')]) if (await isLogDirectory(files, directory)) return directory;
  throw new ProgramError(`${path} contains no log`, sourceRemedy);
}

async function isLogDirectory(files: Files, path: string): Promise<boolean> {
  return (await files.promises.readdir(path).catch(() => [])).some((name) => isLogFile(name) && name !== syncedPositionFileName);
}
