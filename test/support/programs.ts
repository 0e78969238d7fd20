/** Finds the programs that tests use as peers. A test without its program is skipped, which fails its gate. */
import { spawnSync } from 'node:child_process';

/** Debian puts servers where only root's path looks. */
export const pathWithServers = `${process.env.PATH}:/usr/sbin`;

/** For `skip`: false where the program is there. */
export function missing(program: string, debianPackage = program, path = pathWithServers): string | false {
  const isThere = spawnSync('sh', ['-c', `command -v ${program}`], { env: { PATH: path } }).status === 0;
  return isThere ? false : `${program} is not installed (Debian's package is ${debianPackage})`;
}
