/** Reads and verifies a backup: its checksums, the hash chain of its log, and that this version can decode every event. */

import { createPrivateKey } from 'node:crypto';
import { succeeds } from '../../base/try-or.ts';
import type { Event } from '../../events/event.ts';
import type { Host } from '../../platform/host/host.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { codec } from '../log/batch-codec.ts';
import { verifiedLinks } from '../log/blocks/verified-links.ts';
import type { ChainStart, StoredRecord } from '../log/hash-chain.ts';
import { createCheckpointJoiner } from '../log/joined-checkpoints.ts';
import { type LogEnd, LogError } from '../log/log.ts';
import { unpack } from '../log/packed-records.ts';
import {
  BackupError,
  type BackupHeader,
  backupFormat,
  backupHeader,
  damagedBackup,
  type Entry,
  headerName,
  unpackEntries,
} from './backup-file.ts';
import { checkChanges } from './change-file-check.ts';

export interface BackupContents extends BackupHeader {
  readonly events: number;
  readonly isOfMonitorNode: boolean;
  /** Paths in the data directory, without the log. */
  readonly files: readonly string[];
  /** Paths of DNSSEC keys that the log refers to, and that are missing or damaged. A node does not start without them. */
  readonly missingKeys: readonly string[];
  /** Paths of stored changes that are missing, cut or damaged. Only questions about their time need them. */
  readonly missingChanges: readonly string[];
}

/** Receives the parts of a backup. They are valid only if `readBackup` resolves. */
export interface BackupReceiver {
  readonly onHeader?: (header: BackupHeader) => Promise<void>;
  readonly onFile?: (entry: Entry) => void;
  readonly onBatch?: (record: StoredRecord, end: LogEnd) => Promise<void>;
  /** The share of the events that were read, from 0 to 1. */
  readonly onProgress?: (share: number) => void;
}

export function startOf({ first, previousHash }: BackupHeader): ChainStart {
  return { position: first, previousHash: Buffer.from(previousHash, 'hex') };
}

/** `file`: the name in errors. */
export async function readBackup(
  host: Host,
  content: AsyncIterable<Uint8Array>,
  file: string,
  receiver: BackupReceiver,
): Promise<BackupContents> {
  const entries = unpackEntries(host, content, file);
  const files: string[] = [];
  const changes = checkChanges();
  const [usedKeys, validKeys] = [new Set<string>(), new Set<string>()];

  /** Ends after the last entry, or earlier without closing `entries`. */
  async function* batches(): AsyncGenerator<readonly StoredRecord[]> {
    for (let next = await entries.next(); !next.done; next = await entries.next()) {
      const { name, bytes } = next.value;
      const [, first] = /^events\/(\d{16})\.batches$/.exec(name) ?? [];
      if (first !== undefined) yield [...unpack({ first: Number(first), bytes })];
      else if (!isDataFile(name)) throw damagedBackup(file, `it has the unexpected entry ${name}`);
      else {
        files.push(name);
        changes.add(next.value);
        if (name.startsWith(keyFolder) && succeeds(() => createPrivateKey(Buffer.from(bytes)))) validKeys.add(name);
        receiver.onFile?.(next.value);
      }
    }
  }

  try {
    const header = headerOf((await entries.next()).value, file);
    await receiver.onHeader?.(header);
    const { first, position, node } = header;
    const events = position - first + 1;
    let mode: string | undefined;
    const joiner = createCheckpointJoiner({ isBeginning: true });
    for await (const links of verifiedLinks(batches(), first, { position, hash: Buffer.from(header.hash, 'hex') }, startOf(header))) {
      for (const link of links) {
        const { at, events: decoded } = codec.decodeBatch(link.bytes, link.first, node, link.hash);
        for (const event of joiner.add(decoded)) {
          noteKeys(usedKeys, event);
          mode = modeIn(event) ?? mode;
        }
        if (receiver.onBatch !== undefined) await receiver.onBatch(link, { position: link.last, at, hash: link.hash });
      }
      receiver.onProgress?.(((links.at(-1)?.last ?? first) - first) / events);
    }
    for await (const _ of batches()) throw damagedBackup(file, `it has events after position ${position}`);
    const missingKeys = [...usedKeys].filter((path) => !validKeys.has(path));
    return { ...header, events, isOfMonitorNode: mode === 'monitor', files, missingKeys, missingChanges: changes.lacking(first) };
  } catch (error) {
    throw error instanceof LogError && error.code === 'log-broken' ? damagedBackup(file, error.message) : error;
  } finally {
    await entries.return(undefined);
  }
}

export const keyFolder = 'secrets/dnssec/';

function noteKeys(used: Set<string>, { type, data }: Event): void {
  const pathOf = ({ zone, keyTag }: { readonly zone: string; readonly keyTag: number }) => `${keyFolder}${zone}+${keyTag}`;
  if (type === 'key.generated' || type === 'key.imported') used.add(pathOf(data));
  else if (type === 'key.removed') used.delete(pathOf(data));
  else if (type === 'log.checkpoint') for (const key of data.keys ?? []) used.add(pathOf(key));
}

function modeIn({ type, data }: Event): string | undefined {
  if (type === 'configuration.applied') return data.configuration.mode;
  return type === 'log.checkpoint' ? data.configuration?.configuration.mode : undefined;
}

function headerOf(entry: Entry | undefined, file: string): BackupHeader {
  if (entry?.name !== headerName) throw damagedBackup(file, `it does not begin with ${headerName}`);
  const found = parseJson(Buffer.from(entry.bytes).toString());
  const { backup: format } = (found ?? {}) as { readonly backup?: unknown };
  if (typeof format === 'number' && format > backupFormat)
    throw new BackupError(
      `${file} has format ${format}, which this version does not support`,
      'use the version that wrote it, or a newer one',
    );
  const header = backupHeader.safeParse(found);
  if (!header.success) throw damagedBackup(file, `${headerName} is not valid`);
  return header.data;
}

/** No entry may name a place outside these. */
function isDataFile(name: string): boolean {
  return (
    /^lease-(?:notes|values)\.json$/.test(name) ||
    /^(?:secrets|credentials|security|uptime|traffic|changes)(?:\/(?!\.\.?(?:\/|$))[^/\\\0]+)+$/.test(name)
  );
}
