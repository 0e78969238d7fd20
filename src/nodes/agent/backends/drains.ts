/**
 * Drains of an agent. Several sources can drain a backend, each with its own reason; it drains until all have ended.
 * With a single flag, an update script that removes its drain file would also end the drain of an operator.
 *
 *     source                drains                     until                           after a restart
 *     stop of the agent     every service              the agent has stopped           ended
 *     drain file            every service              the file is removed             continues while the file exists
 *     control socket        one service, or all        `drain off` of the same         continues
 */
import { constants, type FSWatcher } from 'node:fs';
import { basename, dirname } from 'node:path';
import { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { printable } from '../../../inputs/configuration/problem.ts';
import { type Clock, pause } from '../../../platform/clock.ts';
import type { Files } from '../../../platform/host/files.ts';
import type { Host } from '../../../platform/host/host.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import type { StateFolder } from '../state-folder.ts';

/** In the order of precedence of their reasons. */
export const drainSources = ['stop', 'file', 'socket'] as const;
export type DrainSource = (typeof drainSources)[number];

export interface Drain {
  readonly by: DrainSource;
  /** Null: every service of this agent. */
  readonly service: string | null;
  readonly reason: string;
}

export interface Drains {
  /** All active drains, in the order of `drainSources`. */
  list(): readonly Drain[];
  /** Reason why the backends of this service drain; null: not draining. */
  reasonOf(service: string): string | null;
  /** Starts a drain, or changes the reason of an active one. A drain by the socket is on stable storage when it returns. */
  begin(drain: Drain): void;
  /**
   * Ends drains of this source; returns whether there were any. For the control socket:
   *
   *     service         a drain of all services is active    result
   *     null            -                                    every drain by the socket ends
   *     one service     no                                   its drain ends
   *     one service     yes                                  its own drain ends, but it drains with all services
   */
  end(by: DrainSource, service?: string | null): boolean;
}

export interface DrainsOptions {
  readonly folder: StateFolder;
  /** Called after every change of the drains or their reasons. */
  readonly changed: () => void;
}

/** At most three bytes each in UTF-8, so they fit the 512 bytes that a message to an overwatch has for them. */
const reasonCharactersMax = 170;

/** Converts a reason to one short printable line; empty if nothing printable is left. */
export function reasonText(text: string): string {
  return truncateText(printable(text.trim()), reasonCharactersMax);
}

const drainsFile = 'drains.json';
export const drainsSchema = z.strictObject({
  drains: z.array(z.strictObject({ service: serviceName.nullable(), reason: z.string().min(1).max(reasonCharactersMax) })),
});

/** Throws `StateFolderError` if the stored drains cannot be read. */
export function openDrains({ folder, changed }: DrainsOptions): Drains {
  let drains: readonly Drain[] = (folder.read(drainsFile, drainsSchema)?.drains ?? []).map((drain) => ({ by: 'socket', ...drain }));

  const replace = (next: readonly Drain[]) => {
    const before = drains.filter(isStored);
    const after = next.filter(isStored);
    // The disk first: a confirmed drain must survive a restart.
    if (!isSame(before, after)) folder.write(drainsFile, { drains: after.map(({ service, reason }) => ({ service, reason })) });
    drains = [...next].sort((one, other) => drainSources.indexOf(one.by) - drainSources.indexOf(other.by));
    changed();
  };

  return {
    list: () => drains,
    reasonOf: (service) => drains.find((drain) => drain.service === null || drain.service === service)?.reason ?? null,
    begin(drain) {
      const others = drains.filter(({ by, service }) => by !== drain.by || service !== drain.service);
      const isActive = drains.some((known) => isSame([known], [drain]));
      if (!isActive) replace([...others, drain]);
    },
    end(by, service = null) {
      const left = drains.filter((drain) => drain.by !== by || (service !== null && drain.service !== service));
      if (left.length === drains.length) return false;
      replace(left);
      return true;
    },
  };
}

const isStored = ({ by }: Drain) => by === 'socket';

function isSame(some: readonly Drain[], others: readonly Drain[]): boolean {
  return JSON.stringify(some.map(fields)) === JSON.stringify(others.map(fields));
}

const fields = ({ by, service, reason }: Drain) => [by, service, reason];

const pollIntervalMs = 1_000;

export interface DrainFileOptions {
  readonly path: string;
  readonly clock: Clock;
  /** Called after each change, with the reason, or with null if the file does not exist. */
  readonly changed: (reason: string | null) => void;
}

export interface DrainFile {
  /** Resolves after the first check of the file. */
  readonly ready: Promise<void>;
  /** Resolves when the last check has ended; `changed` is not called any more. */
  close(): Promise<void>;
}

/**
 * Watches the file that drains the host while it exists; its first line is the reason. The file is also polled every second, because
 * its folder may be missing, replaced, or on a file system without change notifications.
 */
export function watchDrainFile(host: Host, { path, clock, changed }: DrainFileOptions): DrainFile {
  const file = host.system.resolve(path);
  let last: string | null = null;
  let isClosed = false;
  let watcher: FSWatcher | undefined;
  let cancel = () => {};
  /** Checks are sequential, so that an old result never replaces a newer one. */
  let checking = Promise.resolve();
  let isWaiting = false;

  const check = (): Promise<void> => {
    // A check that has not started yet sees the same file.
    if (isWaiting) return checking;
    isWaiting = true;
    checking = checking.then(async () => {
      isWaiting = false;
      const reason = await readReason(host.files, file);
      if (isClosed || reason === last) return;
      last = reason;
      changed(reason);
    });
    return checking;
  };

  const openWatcher = () => {
    try {
      watcher = host.files.watch(dirname(file), { persistent: false }, (_event, name) => {
        if (name === null || name === basename(file)) void check();
      });
      watcher.on('error', closeWatcher);
    } catch {
      // The folder is missing, or the kernel has no watches left: the next poll tries again.
    }
  };
  const closeWatcher = () => {
    watcher?.close();
    watcher = undefined;
  };

  const poll = async () => {
    cancel = clock.schedule(clock.now() + pollIntervalMs, () => void poll());
    if (isWaiting) return;
    // Opening a watcher blocks the event loop, so it follows a check, which has brought the path into the cache of the kernel.
    await check();
    if (isClosed) return;
    // A watcher stays with a folder that was moved or removed; a new one follows the path.
    closeWatcher();
    openWatcher();
  };

  openWatcher();
  cancel = clock.schedule(clock.now() + pollIntervalMs, () => void poll());
  return {
    ready: check(),
    close() {
      isClosed = true;
      cancel();
      closeWatcher();
      return checking;
    },
  };
}

/** Null: the file does not exist. An unreadable file drains as well, because it was created on purpose. */
async function readReason(files: Files, file: string): Promise<string | null> {
  const defaultReason = reasonText(`${file} exists`);
  try {
    // Non-blocking: the file may be a pipe without a writer.
    const handle = await files.promises.open(file, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0));
    try {
      const { bytesRead, buffer } = await handle.read(Buffer.alloc(4 * reasonCharactersMax), 0, 4 * reasonCharactersMax, 0);
      const [line = ''] = buffer.toString('utf8', 0, bytesRead).split('\n');
      return reasonText(line) || defaultReason;
    } finally {
      await handle.close();
    }
  } catch (error) {
    const found = await files.promises.lstat(file).catch(() => undefined);
    // A file that was created between the two calls is left to the next check, which reads its reason.
    const wasMissing = (error as NodeJS.ErrnoException).code === 'ENOENT' && !found?.isSymbolicLink();
    return found === undefined || wasMissing ? null : defaultReason;
  }
}

/** Wait for an enrolled overwatch that has not reported the TTL of its answers. */
const unknownTtlWaitMs = 60_000;

export interface StopDrainSettings {
  /** `agent.drain_timeout`. */
  readonly drainTimeoutMs: number | undefined;
  /** The longest TTL that an overwatch reported; 0: none uses the reports of this agent; undefined: not reported yet. */
  readonly longestTtlSeconds: number | undefined;
}

/**
 *     drain_timeout    longest TTL    wait
 *     set              any            drain_timeout
 *     not set          0              none: no overwatch would notice the drain
 *     not set          known          twice the TTL: for the overwatch to change its answer, and for caches to expire
 *     not set          unknown        60 s
 */
export function stopDrainMs({ drainTimeoutMs, longestTtlSeconds }: StopDrainSettings): number {
  if (drainTimeoutMs !== undefined) return drainTimeoutMs;
  return longestTtlSeconds === undefined ? unknownTtlWaitMs : 2 * longestTtlSeconds * 1_000;
}

export interface StopDrainOptions {
  readonly clock: Clock;
  readonly drains: Drains;
  readonly waitMs: number;
  /** Ends the wait. */
  readonly signal: AbortSignal;
}

/** Drains all backends before an orderly stop, and waits until no resolver can have a cached answer with their addresses. */
export async function drainBeforeStop({ clock, drains, waitMs, signal }: StopDrainOptions): Promise<'waited' | 'cut-short'> {
  drains.begin({ by: 'stop', service: null, reason: 'the agent stops' });
  await pause(clock, waitMs, signal);
  return signal.aborted ? 'cut-short' : 'waited';
}
