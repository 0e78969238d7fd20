/**
 * Leases of a node that shares its work with no other. They are kept in memory; the clock makes tokens rise over restarts. The notes are in a
 * file, so that they survive a restart.
 */
import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { createFileWriter } from '../../platform/host/background-files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { readPrivateFile } from '../../platform/secrets-folder.ts';
import { keepDamaged, replaceSynced } from '../../platform/synced-files.ts';
import type { LeaseStore, Term } from './lease-store.ts';
import type { ValueStore } from './value-store.ts';

interface Lease {
  readonly term: Term;
  readonly expiresAt: number;
  readonly isFree: boolean;
}

const notesBytesMax = 256 * 1024 * 1024;

/**
 * `clock`: never goes back, also not behind the events of the log. `last`: the last terms before this start, which continue. `notesFile`: is
 * written in the background, from the first note on; without it, notes are lost with the process.
 */
export function createLocalLeases(
  host: Host,
  clock: Pick<Clock, 'now'>,
  last: readonly Term[] = [],
  notesFile?: string,
  logger?: Pick<Logger, 'warn'>,
): LeaseStore {
  const leases = new Map<string, Lease>(last.map((term) => [term.lease, { term, expiresAt: 0, isFree: false }]));
  const notes = notesFile === undefined ? new Map<string, string>() : storedNotes(host, notesFile);
  const warn = (reason: string) => logger?.warn({ reason }, 'notifications cannot be stored, some may be repeated');
  const writer = notesFile === undefined ? undefined : createFileWriter(host.files, notesFile, warn);
  return {
    async acquire({ lease, holder, ttlMs }) {
      // Each renewal repeats a write that has failed.
      void writer?.flush();
      const now = clock.now();
      const current = leases.get(lease);
      const isOwn = current !== undefined && !current.isFree && current.term.holder === holder;
      if (current !== undefined && !isOwn && !current.isFree && current.expiresAt > now)
        return { isHolder: false, term: current.term, remainingMs: current.expiresAt - now };
      const token = Math.max(now, (current?.term.token ?? 0) + 1);
      const term = isOwn ? current.term : { lease, holder, token, beganAt: now };
      leases.set(lease, { term, expiresAt: now + ttlMs, isFree: false });
      return { isHolder: true, term, remainingMs: ttlMs };
    },
    async release({ lease, token }) {
      const current = leases.get(lease);
      if (current?.term.token === token) leases.set(lease, { ...current, isFree: true });
    },
    list: async (prefix) =>
      [...leases.values()]
        .filter(({ term, expiresAt, isFree }) => term.lease.startsWith(prefix) && !isFree && expiresAt > clock.now())
        .map(({ term }) => term),
    readNote: async (lease) => notes.get(lease),
    async writeNote({ lease, token }, text) {
      const current = leases.get(lease);
      const isHeld = current?.term.token === token && !current.isFree && current.expiresAt > clock.now();
      if (!isHeld) return false;
      notes.set(lease, text);
      writer?.write(JSON.stringify(Object.fromEntries(notes)));
      return true;
    },
    close: async () => writer?.flush(),
  };
}

/** Empty if the file is missing or damaged. */
function storedNotes(host: Host, file: string): Map<string, string> {
  try {
    const stored = readPrivateFile(host, file, notesBytesMax);
    return new Map(stored && Object.entries(z.record(z.string(), z.string()).parse(JSON.parse(stored.toString()))));
  } catch {
    keepDamaged(host.files, file);
    return new Map();
  }
}

/** The values of a node that shares them with no other. `file` is created with the first one. */
export function openLocalValues(host: Host, file: string): ValueStore {
  let values = storedNotes(host, file);
  return {
    get: async (key) => values.get(key),
    list: async (prefix) =>
      new Map([...values].flatMap(([key, text]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), text]] : []))),
    async swap(key, before, after) {
      if (values.get(key) !== before) return false;
      const changed = new Map(values);
      if (after === undefined) changed.delete(key);
      else changed.set(key, after);
      replaceSynced(host.files, file, JSON.stringify(Object.fromEntries(changed)), 0o600);
      values = changed;
      return true;
    },
    close: async () => {},
  };
}
