/**
 * The configuration of a monitor node that is started like UptimeOAgent: without a file, from `DB_CONN_STRING` and `DATACENTER_ID` alone.
 * All other settings have their defaults, except for the data folder.
 */
import { accessSync, constants } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { configurationProblems } from '../commands/configuration/validate.ts';
import { ProgramError } from '../errors/program-error.ts';
import { type Configuration, configuration } from '../events/settings/configuration.ts';
import type { Environment } from './environment.ts';

/** Undefined: the variable for the database is not set. Throws an error with a remedy if a value is not valid. */
export function monitorConfiguration(environment: Environment): Configuration | undefined {
  const { DB_CONN_STRING: url, DATACENTER_ID: datacenter } = environment;
  if (url === undefined || url === '') return undefined;
  if (datacenter === undefined || datacenter === '') {
    throw new ProgramError('DATACENTER_ID is not set', 'set it to the id of a row of the table datacenters');
  }
  if (!/^\d{1,9}$/.test(datacenter)) {
    throw new ProgramError('DATACENTER_ID is not a number', 'set it to the id of a row of the table datacenters');
  }
  const parsed = configuration.safeParse({
    mode: 'monitor',
    monitor: { datacenter, from_database: true, data_dir: join(dataFolder(environment), `monitor-${datacenter}`) },
    postgres: { url },
  });
  if (parsed.data === undefined) throw new ProgramError('DB_CONN_STRING is not valid', 'write postgres://user:password@host:5432/database');
  const problem = configurationProblems(parsed.data).find(({ severity }) => severity === 'error');
  if (problem !== undefined) throw new ProgramError(problem.message, problem.remedy ?? '');
  return parsed.data;
}

const systemFolder = '/var/lib/opengslb';

/**
 *     STATE_DIRECTORY (systemd)   user   /var/lib/opengslb   data folder
 *     set                         any    any                 its first one
 *     not set                     root   any                 /var/lib/opengslb
 *     not set                     other  writable            /var/lib/opengslb: the volume of a container
 *     not set                     other  not writable        that of the user
 */
export function dataFolder(
  { STATE_DIRECTORY: ofService = '', XDG_STATE_HOME: ofUser }: Environment,
  ofSystem = systemFolder,
  isRoot = process.getuid?.() === 0,
): string {
  const [first = ''] = ofService.split(':');
  if (first !== '') return first;
  return isRoot || isWritable(ofSystem) ? ofSystem : join(ofUser || join(homedir(), '.local/state'), 'opengslb');
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
