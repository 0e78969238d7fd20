/**
 * Writes a backup of a data directory, whose node may be running. It needs access to the files: no API returns private keys.
 *
 * A key is on disk before the event that refers to it, and is deleted after the event that retires it. So secrets that are the same before
 * and after the log was copied belong to that copy.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Files } from '../../platform/host/files.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { unlessMissing } from '../../platform/unless-missing.ts';
import { verifiedLinks } from '../log/blocks/verified-links.ts';
import type { StoredRecord } from '../log/hash-chain.ts';
import type { EventLog, LogEnd, StoredLog } from '../log/log.ts';
import type { HostWithLogs } from '../log/log-storage.ts';
import { pack } from '../log/packed-records.ts';
import { writeAndRead } from '../log/read-back.ts';
import { BackupError, type BackupHeader, backupFormat, type Entry, headerName, packEntries } from './backup-file.ts';
import { endOf } from './change-file-check.ts';
import { beginsBefore, changesFolder, parseChangesName } from './change-file-names.ts';
import { type BackupContents, readBackup } from './read-backup.ts';

export interface BackupOptions {
  /** The data directory. */
  readonly folder: string;
  /** The version of this program. */
  readonly version: string;
  readonly now: Date;
  readonly write: (bytes: Uint8Array) => Promise<unknown>;
  readonly onProgress: (share: number) => void;
}

const openHoursNames = ['uptime/v1/open', 'uptime/v1/others/open'];
const attemptsMax = 10;
/** Minimum size of an entry with events, except for the last one. */
const entryBytesMin = 1024 * 1024;

/** Returns the result of reading the written bytes. */
export async function writeBackup(host: HostWithLogs, { folder, version, now, write, onProgress }: BackupOptions): Promise<BackupContents> {
  // First, because they must be ahead of neither the log nor the summaries. The node replaces summaries that are ahead of them.
  const openHours = await Promise.all(openHoursNames.map((name) => unlessMissing(host.files.promises.readFile(join(folder, name)))));
  // Before the log too: the membership record must not be ahead of it.
  const credentials = await readCredentials(host.files, folder);
  const { log, secrets } = await openWithSecrets(host, folder);
  try {
    const stored = log.stored();
    const { node, start, end } = stored;
    if (end.position === 0) throw new BackupError(`the log in ${folder} has no events`, 'wait until the node has started');
    const header: BackupHeader = {
      backup: backupFormat,
      version,
      createdAt: now.getTime(),
      node,
      first: start.position,
      previousHash: Buffer.from(start.previousHash).toString('hex'),
      position: end.position,
      at: end.at,
      hash: Buffer.from(end.hash).toString('hex'),
    };
    async function* entries(): AsyncGenerator<Entry> {
      yield { name: headerName, bytes: Buffer.from(`${JSON.stringify(header, null, 2)}\n`) };
      yield* secrets;
      yield* credentials;
      yield* fileAt(host.files, folder, 'lease-notes.json');
      yield* fileAt(host.files, folder, 'lease-values.json');
      for (const [index, bytes] of openHours.entries()) if (bytes !== undefined) yield { name: openHoursNames[index]!, bytes };
      for await (const entry of filesBelow(host.files, folder, 'uptime')) if (!openHoursNames.includes(entry.name)) yield entry;
      yield* filesBelow(host.files, folder, 'traffic');
      yield* storedChanges(host.files, folder, stored);
      yield* eventEntries(stored);
      for await (const { name, bytes } of filesBelow(host.files, folder, 'security'))
        yield { name, bytes: linesUpTo(Buffer.from(bytes), end) };
    }
    return await writeAndRead(packEntries(host, entries(), now), write, (bytes) => readBackup(host, bytes, 'output', { onProgress }));
  } finally {
    await log.close();
  }
}

/**
 * Within the log, they end before the first file that is incomplete or later than the copy of the log, because the node records that time again.
 * The other files are needed there too: after an upgrade, the same events may give other changes.
 */
async function* storedChanges(files: Files, folder: string, { start, end }: StoredLog): AsyncGenerator<Entry> {
  for (const name of ((await unlessMissing(files.promises.readdir(join(folder, changesFolder)))) ?? []).sort()) {
    const begins = parseChangesName(name);
    if (begins === undefined) continue;
    for await (const entry of fileAt(files, folder, `${changesFolder}/${name}`)) {
      if (!beginsBefore(begins, start) && (endOf(entry.bytes)?.position ?? Infinity) > end.position) return;
      yield entry;
    }
  }
}

async function openWithSecrets(
  host: HostWithLogs,
  folder: string,
): Promise<{ readonly log: EventLog; readonly secrets: readonly Entry[] }> {
  async function readSecrets(): Promise<readonly Entry[]> {
    const secrets: Entry[] = [];
    for await (const entry of filesBelow(host.files, folder, 'secrets')) secrets.push(entry);
    return secrets;
  }
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const secrets = await readSecrets();
    if (secrets.length === 0 || (await unlessMissing(host.files.promises.readdir(join(folder, 'log')))) === undefined)
      throw new BackupError(
        `${folder} is not the data directory of an overwatch or a monitor node: it lacks log/ or secrets/`,
        'pass the data_dir of the node with --data-dir, or its configuration with --config',
      );
    const log = await host.logs.openLive(join(folder, 'log'));
    if (isDeepStrictEqual(secrets, await readSecrets())) return { log, secrets };
    await log.close();
  }
  throw new BackupError(`the keys in ${folder} changed during each of ${attemptsMax} attempts`, 'repeat the command');
}

/** Follows links, with which configuration management may provide them. */
async function readCredentials(files: Files, folder: string): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  for (const name of ((await unlessMissing(files.promises.readdir(join(folder, 'credentials')))) ?? []).sort()) {
    const isFile = (await unlessMissing(files.promises.stat(join(folder, 'credentials', name))))?.isFile() === true;
    if (isFile && !name.endsWith('.new')) for await (const entry of fileAt(files, folder, `credentials/${name}`)) entries.push(entry);
  }
  return entries;
}

async function* filesBelow(files: Files, folder: string, path: string): AsyncGenerator<Entry> {
  const found = (await unlessMissing(files.promises.readdir(join(folder, path), { withFileTypes: true }))) ?? [];
  for (const child of found.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const name = `${path}/${child.name}`;
    if (child.isDirectory()) yield* filesBelow(files, folder, name);
    else if (!child.isFile()) throw new BackupError(`${join(folder, name)} is not a regular file`, 'replace it by one, or move it away');
    // These are being written.
    else if (!name.endsWith('.new')) yield* fileAt(files, folder, name);
  }
}

/** Nothing, if the file does not exist. */
async function* fileAt(files: Files, folder: string, name: string): AsyncGenerator<Entry> {
  const bytes = await unlessMissing(files.promises.readFile(join(folder, name)));
  if (bytes !== undefined) yield { name, bytes };
}

async function* eventEntries({ read, start, end }: StoredLog): AsyncGenerator<Entry> {
  let waiting: StoredRecord[] = [];
  let size = 0;
  for await (const links of verifiedLinks(read(start.position), start.position, end, start)) {
    for (const link of links) {
      waiting.push(link);
      size += link.bytes.length;
      if (size < entryBytesMin && link.last < end.position) continue;
      const { first, bytes } = pack(waiting);
      yield { name: `events/${String(first).padStart(16, '0')}.batches`, bytes };
      [waiting, size] = [[], 0];
    }
  }
}

/** Without the security events that the node has appended since the end of the copied log, and without an incomplete line. */
function linesUpTo(lines: Buffer, end: LogEnd): Buffer {
  let length = lines.lastIndexOf('\n') + 1;
  while (length > 1) {
    const start = lines.lastIndexOf('\n', length - 2) + 1;
    const { position = 0, at = 0 } = (parseJson(lines.toString('utf8', start, length)) ?? {}) as Partial<LogEnd>;
    // Events of an earlier log can have higher positions.
    if (position <= end.position || at < end.at) break;
    length = start;
  }
  return lines.subarray(0, length);
}
