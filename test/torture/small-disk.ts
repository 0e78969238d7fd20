/** A disk that can be full and read-only: a small tmpfs. Mounting requires root; otherwise tests are skipped. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../support/until.ts';

const run = (...words: readonly [string, ...string[]]) => spawnSync(words[0], words.slice(1));

function mount(...words: readonly string[]): void {
  const { status, stderr } = run('mount', ...words);
  assert.equal(status, 0, `mount ${words.join(' ')}: ${stderr}`);
}

let allowed: boolean | undefined;

/** Tested once, because root in a container may not be allowed to mount. */
export function canMount(): boolean {
  if (allowed !== undefined) return allowed;
  const place = mkdtempSync(join(tmpdir(), 'opengslb-mount-'));
  allowed = run('mount', '-t', 'tmpfs', 'tmpfs', place).status === 0;
  if (allowed) run('umount', place);
  rmSync(place, { recursive: true, force: true });
  return allowed;
}

export interface SmallDisk {
  /** Uses all free space. */
  fill(): Promise<void>;
  /** Frees the space. */
  empty(): Promise<void>;
  /** Waits until no process has a file open for writing on it. */
  makeReadOnly(): Promise<void>;
  makeWritable(): void;
  close(): void;
}

/** Mounts it at `place`, which is created. */
export function smallDisk(place: string, megabytes: number): SmallDisk {
  mkdirSync(place, { recursive: true });
  mount('-t', 'tmpfs', '-o', `size=${megabytes}m`, 'tmpfs', place);
  const filler = join(place, 'filler');
  return {
    async fill() {
      const file = await open(filler, 'a');
      try {
        // One page at a time at the end: a tmpfs writes the part of a larger piece that fits, and LevelDB would use the rest.
        for (const bytes of [1024 * 1024, 4096]) await writeUntilFull(file, Buffer.alloc(bytes, 1));
      } finally {
        await file.close();
      }
    },
    empty: () => rm(filler, { force: true }),
    async makeReadOnly() {
      await until('no process writes on the disk', () => run('mount', '-o', 'remount,ro', place).status === 0, { withinMs: 60_000 });
    },
    makeWritable: () => mount('-o', 'remount,rw', place),
    close() {
      run('umount', '-l', place);
    },
  };
}

async function writeUntilFull(file: Awaited<ReturnType<typeof open>>, piece: Buffer): Promise<void> {
  try {
    for (;;) await file.writeFile(piece);
  } catch (error) {
    assert.equal((error as { readonly code?: string }).code, 'ENOSPC');
  }
}
