/**
 * Paths of files as users write them.
 *
 *     written                  folder of that very name   result
 *     unix:///a, file:///a     -                          /a
 *     ~, ~/a                   missing                    in the home folder
 *     ~user/a, $NAME/a         missing                    an error
 *     any of these two rows    exists                     as written, with a warning: a node may have its data there
 *     with a control character -                          an error: "C:\new" contains a line end
 */
import { join } from 'node:path';
import type { Host } from '../../platform/host/host.ts';
import { homeFolder } from '../../platform/host-path.ts';
import type { Environment } from './environment.ts';
import type { Explanation } from './problem.ts';

export interface WrittenPath {
  readonly path: string;
  readonly error?: Explanation;
  readonly warning?: Explanation;
}

/** `folder`: where a relative path begins. The result is still relative to it. */
export function writtenPath(host: Host, written: string, folder: string, environment: Environment): WrittenPath {
  const path = written.replace(/^(?:unix|file):\/\/(?=\/)/, '');
  if (/\p{Cc}/u.test(path))
    return { path, error: { message: 'contains a control character', remedy: 'put a path with backslashes in single quotes' } };
  const [special] = /^~[^/\\]*|^%\w+%[^/\\]*|^.*?\$[A-Za-z_(][^/\\]*/.exec(path) ?? [];
  if (special === undefined) return { path };
  if (host.files.existsSync(host.system.resolve(folder, special))) {
    const message = `is not expanded, because ${host.system.resolve(folder, special)} exists`;
    return { path, warning: { message, remedy: `move its content to the intended place and remove it; write variables as \${NAME}` } };
  }
  if (special === '~') return { path: join(homeFolder(host.system, environment), path.slice(1)) };
  return { path, error: { message: `${special} is not expanded`, remedy: `write \${NAME} with braces, ~/ or the whole path` } };
}
