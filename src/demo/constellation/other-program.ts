/** Programs that are not part of opengslb, such as etcd: finds them on this machine, and starts them as children of the demo. */

import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { succeeds } from '../../base/try-or.ts';
import { type Child, siblingFile } from '../child.ts';
import type { ProcessGroup } from '../processes.ts';

export interface OtherProgram {
  readonly file: string;
  readonly args: readonly string[];
  /** The signal that stops it quickly. */
  readonly stopSignal: NodeJS.Signals;
}

/** Folders of daemons, which are not in the path of all users. */
const daemonFolders = ['/usr/sbin', '/usr/local/sbin'];

/** Its path; undefined: it is not installed. */
export function findProgram(name: string, folders: readonly string[] = []): string | undefined {
  const all = [...(process.env.PATH ?? '').split(delimiter).filter(Boolean), ...daemonFolders, ...folders];
  return all.map((folder) => join(folder, name)).find(isExecutable);
}

function isExecutable(path: string): boolean {
  return succeeds(() => accessSync(path, constants.X_OK));
}

export function startProgram(children: ProcessGroup, program: OtherProgram, within: readonly string[] = []): Child {
  return children.start([siblingFile('constellation/run-program'), JSON.stringify(program)], within);
}
