/**
 * The commands of Windows that install and remove the service of the agent. It runs as the virtual account of the service, which has
 * no password and no privileges. Only this account, administrators and the system can read its folder, which contains keys and tokens.
 */
import { win32 } from 'node:path';
import { hostPath } from '../../platform/host-path.ts';

export const serviceName = 'opengslb-agent';
const account = `NT SERVICE\\${serviceName}`;
/** Names of these accounts differ by language; their identifiers do not. */
const [system, administrators] = ['*S-1-5-18', '*S-1-5-32-544'];
const everything = '(OI)(CI)F';
const change = '(OI)(CI)M';

/** Time for the drain before a shutdown of the machine, as in the unit for systemd. */
const shutdownTimeoutMs = 300_000;

/** A program and its arguments. */
export type SystemCommand = readonly [string, ...string[]];

/** Folder of the configuration, the log and all data. */
export const serviceFolder = (): string => hostPath('/var/lib/opengslb', process.env);

export interface Installation {
  /** Path of Node. */
  readonly node: string;
  /** Path of the script of the command line. */
  readonly script: string;
  readonly config: string;
  readonly folder: string;
}

/** The first one creates the service. The folder must exist. */
export function installCommands({ node, script, config, folder }: Installation): readonly [SystemCommand, ...SystemCommand[]] {
  const program = `"${node}" "${script}" service run --config "${config}"`;
  const registryKey = `HKLM\\SYSTEM\\CurrentControlSet\\Services\\${serviceName}`;
  return [
    ['sc.exe', 'create', serviceName, 'binPath=', program, 'start=', 'auto', 'obj=', account, 'DisplayName=', 'opengslb agent'],
    ['sc.exe', 'description', serviceName, 'Reports the health of local applications to all overwatches'],
    ['sc.exe', 'failure', serviceName, 'reset=', '86400', 'actions=', 'restart/2000'],
    ['reg.exe', 'add', registryKey, '/v', 'PreshutdownTimeout', '/t', 'REG_DWORD', '/d', String(shutdownTimeoutMs), '/f'],
    [
      'icacls.exe',
      folder,
      '/inheritance:r',
      '/grant:r',
      ...[system, administrators].map((id) => `${id}:${everything}`),
      `${account}:${change}`,
    ],
  ];
}

/** Keeps the folder. */
export const removeCommands: readonly SystemCommand[] = [['sc.exe', 'delete', serviceName]];

export const logPath = (folder: string): string => win32.join(folder, 'agent.log');
