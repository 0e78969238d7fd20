/** An ext4 file system on a loop device. While it is frozen, every write waits in the kernel, and no signal ends the wait. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { canMount } from '../torture/small-disk.ts';

/** For `skip`. */
export const cannotFreeze = !(canMount() && existsSync('/dev/loop-control')) && 'needs root and a loop device';

const create = `
  mkdir -p "$0"; truncate -s 1G "$0.img"; mkfs.ext4 -q "$0.img"; mount -o loop "$0.img" "$0"
  rm "$0.img"; rmdir "$0/lost+found"; chmod 700 "$0"`;

/** Mounts the file system at `place`, which is created. */
export function freezableDisk(place: string) {
  const run = (script: string) => void execFileSync('sh', ['-ec', script, place]);
  run(create);
  // The input of this process also ends if the test is killed, which would otherwise leave processes that nothing can end.
  const cleaner = spawn('sh', ['-c', 'read _; fsfreeze --unfreeze "$0"; umount --lazy "$0"', place], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  const closed = once(cleaner, 'close');
  return {
    freeze: () => run('mountpoint -q "$0"; fsfreeze --freeze "$0"'),
    thaw: () => run('fsfreeze --unfreeze "$0"'),
    async close(): Promise<void> {
      cleaner.stdin.end();
      await closed;
    },
  };
}
