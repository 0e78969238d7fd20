/**
 * The commands of Windows that install and remove the service of a node. It runs as the virtual account of the service, which has
 * no password and no privileges. Only the services, administrators and the system can read its folder, which contains keys and tokens.
 */
import { win32 } from 'node:path';
import { hostPath, sharedFolder } from '../../platform/host-path.ts';

export type ServiceMode = 'agent' | 'overwatch';

/** A program and its arguments. */
export type SystemCommand = readonly [string, ...string[]];

export interface Windows {
  /** Returns why the command failed, or undefined. */
  readonly run: (command: SystemCommand) => string | undefined;
}

const descriptions = {
  agent: 'Reports the health of local applications to all overwatches',
  overwatch: 'Answers DNS queries with healthy servers',
};

/** Names of these accounts differ by language; their identifiers do not. */
const [system, administrators] = ['*S-1-5-18', '*S-1-5-32-544'];

/** Time for the drain before a shutdown of the machine, as in the unit for systemd. */
const shutdownTimeoutMs = 300_000;

export const serviceName = (mode: ServiceMode): string => `opengslb-${mode}`;
const registryKey = (mode: ServiceMode) => `HKLM\\SYSTEM\\CurrentControlSet\\Services\\${serviceName(mode)}`;

export const isInstalled = ({ run }: Windows, mode: ServiceMode): boolean => run(['reg.exe', 'query', registryKey(mode)]) === undefined;

/** Folder of the configurations, the logs, and the data of the host's first node. */
export const serviceFolder = (env: NodeJS.ProcessEnv): string => hostPath(sharedFolder, env);

/** The owner of a folder can always change its permissions. */
export const ownCommand = (folder: string): SystemCommand => ['icacls.exe', folder, '/setowner', administrators];

/** Removes the inherited permissions. Those that were granted on the folder itself stay, such as that of another service. */
export function restrictCommand(folder: string, ...users: readonly string[]): SystemCommand {
  return ['icacls.exe', folder, '/inheritance:r', '/grant:r', ...[system, administrators, ...users].map((id) => `${id}:(OI)(CI)F`)];
}

export interface Installation {
  readonly mode: ServiceMode;
  /** Path of Node. */
  readonly node: string;
  /** Path of the script of the command line. */
  readonly script: string;
  readonly config: string;
  readonly folder: string;
  readonly dataDir: string;
}

/** The first one creates the service, and thereby the name of its account. The folders must exist. */
export function installCommands(installation: Installation): readonly [SystemCommand, ...SystemCommand[]] {
  const { mode, node, script, config, folder, dataDir } = installation;
  const name = serviceName(mode);
  const account = `NT SERVICE\\${name}`;
  const program = `"${node}" "${script}" service run ${mode} --config "${config}"`;
  return [
    ['sc.exe', 'create', name, 'binPath=', program, 'start=', 'auto', 'obj=', account, 'DisplayName=', name.replace('-', ' ')],
    ['sc.exe', 'description', name, descriptions[mode]],
    ['sc.exe', 'failure', name, 'reset=', '86400', 'actions=', 'restart/2000'],
    ['reg.exe', 'add', registryKey(mode), '/v', 'PreshutdownTimeout', '/t', 'REG_DWORD', '/d', String(shutdownTimeoutMs), '/f'],
    restrictCommand(folder),
    ...Array.from(new Set([folder, dataDir]), (path): SystemCommand => ['icacls.exe', path, '/grant:r', `${account}:(OI)(CI)M`]),
  ];
}

/** Keeps the folder. */
export const removeCommand = (mode: ServiceMode): SystemCommand => ['sc.exe', 'delete', serviceName(mode)];

export const logPath = (folder: string, mode: ServiceMode): string => win32.join(folder, `${mode}.log`);
