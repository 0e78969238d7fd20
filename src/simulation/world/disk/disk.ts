/**
 * The disk of a simulated machine, in memory. It knows what has been synced, and the seed decides what a power loss leaves of the rest.
 * It ends no process: the machine does that when it cuts the power.
 */
import type { Files } from '../../../platform/host/files.ts';
import type { Lifetime } from '../lifetime.ts';
import type { Scheduler } from '../scheduler.ts';
import { seededRandom } from '../seeded-random.ts';
import { diskFiles } from './files.ts';
import type { Call } from './paths.ts';
import { createSession } from './session.ts';
import { type BlockingCall, createStalls, failingWhenBlocked, type Stalls } from './stalls.ts';
import { copyVolume, newInode, type Volume, volumeAfterPowerLoss, volumeOf } from './volume.ts';

/** Can be restored any number of times, on any disk. */
export interface DiskImage {
  readonly volume: Volume;
}

export interface SimulatedDisk extends Pick<Stalls, 'isHung' | 'serve'> {
  /** Direct access for set-up and tests: each change is synced at once, always finds space, and takes no time. */
  readonly files: Files;
  /** While `mustNotBlock` holds and the disk hangs, a synchronous call throws `ETIMEDOUT`. Otherwise it takes no time. */
  filesFor(lifetime: Lifetime, mustNotBlock?: () => boolean): Files;
  /** Until the returned function is called, calls in the background wait, and so does the start of a node. It outlasts a power cut. */
  hang(): () => void;
  /** Until the returned function is called, each call in the background takes this much longer. */
  slow(delayMs: number): () => void;
  /** The synchronous calls that nodes have made while the disk hung. */
  readonly blockingCalls: readonly BlockingCall[];
  /** Until the returned function is called, no process can extend a file or create a folder. Periods may overlap. */
  fill(): () => void;
  cutPower(): void;
  /** Leaves a new disk. */
  wipe(): void;
  /** Everything that programs see now, synced or not. */
  copy(): DiskImage;
  restore(image: DiskImage): void;
  /** Calls the listener before each system call of a process that changes or syncs something. Returns a function that removes it. */
  onOperation(listener: (operation: Call) => void): () => void;
}

interface DiskOptions {
  readonly scheduler: Scheduler;
  readonly seed: number;
  readonly name: string;
}

const lastingFolders = { '/dev': 0o755, '/etc': 0o755, '/root': 0o700, '/var': 0o755, '/var/lib': 0o755 };
const foldersInMemory = { '/dev/shm': 0o1777, '/run': 0o755, '/tmp': 0o1777 };
const pathWithoutDisk = /^\/(dev|proc|run|sys)\//;

export function createDisk({ scheduler, seed, name }: DiskOptions): SimulatedDisk {
  const random = seededRandom(seed, `disk ${name}`);
  const listeners = new Set<(operation: Call) => void>();
  const fullPeriods = new Set<object>();
  const stalls = createStalls();
  const blockingCalls: BlockingCall[] = [];
  const blank = (): Volume => volumeOf(newInode('folder', 1, 0o755, scheduler.now()), 1);
  let volume = blank();
  const common = { volume: () => volume, now: scheduler.now };
  const files = diskFiles(
    createSession({ ...common, isEnded: () => false, isFull: () => false, syncsAtOnce: true, announce() {}, later: queueMicrotask }),
  );
  makeEmpty(files, { ...lastingFolders, ...foldersInMemory });

  function announce(operation: Call): void {
    for (const listener of listeners) listener(operation);
  }

  return {
    files,
    filesFor(lifetime, mustNotBlock) {
      const { isEnded } = lifetime;
      const later = (callback: () => void, file?: unknown): void =>
        typeof file === 'string' && pathWithoutDisk.test(file) ? void lifetime.after(1, callback) : stalls.serve(lifetime, callback);
      const session = createSession({ ...common, isEnded, isFull: () => fullPeriods.size > 0, syncsAtOnce: false, announce, later });
      return failingWhenBlocked(diskFiles(session), (operation, file) => {
        if (!stalls.isHung() || isEnded() || !mustNotBlock?.()) return false;
        const path = session.descriptors.get(file as number)?.path ?? String(file);
        if (pathWithoutDisk.test(path)) return false;
        blockingCalls.push({ operation, path });
        return true;
      });
    },
    hang: () => stalls.begin(Infinity),
    slow: stalls.begin,
    isHung: stalls.isHung,
    serve: stalls.serve,
    blockingCalls,
    fill() {
      const period = {};
      fullPeriods.add(period);
      return () => void fullPeriods.delete(period);
    },
    cutPower() {
      volume = volumeAfterPowerLoss(volume, random);
      makeEmpty(files, foldersInMemory);
    },
    wipe() {
      volume = blank();
      makeEmpty(files, { ...lastingFolders, ...foldersInMemory });
    },
    copy: () => ({ volume: copyVolume(volume) }),
    restore(image) {
      volume = copyVolume(image.volume);
    },
    onOperation(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

function makeEmpty(files: Files, modes: Readonly<Record<string, number>>): void {
  for (const [path, mode] of Object.entries(modes)) {
    files.rmSync(path, { recursive: true, force: true });
    files.mkdirSync(path, { recursive: true });
    files.chmodSync(path, mode);
  }
}
