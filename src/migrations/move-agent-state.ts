/**
 * Moves the files of an agent from /var/lib/opengslb, which the units of 0.2.0 share, to the folder of its own unit. It runs as root before
 * each start, and acts only while that folder is empty. The folder is filled in one rename, so after a crash it is complete or empty.
 * systemd then gives it to the agent's user. The configuration needs no change: see `hostPath`.
 *
 *     what the configuration names      overwatch in the old folder   in the old folder afterwards
 *     certificate, key, state folder    any                           a link
 *     other files, such as secrets      no                            a link
 *     other files, such as secrets      yes                           unchanged: the overwatch may need them too
 */
import { execFileSync } from 'node:child_process';
import { dirname, join, relative, resolve } from 'node:path';
import { agentPaths } from '../cluster/identity/node-identity.ts';
import { identityFiles } from '../cluster/identity/own-certificate.ts';
import { machine } from '../platform/host/machine.ts';
import { agentFolder, sharedFolder } from '../platform/host-path.ts';
import { renameSynced } from '../platform/synced-files.ts';

/** The configuration of the agent, without validation. */
export interface AgentFile {
  /** The value at a path below `agent`. */
  setting(path: readonly string[]): unknown;
  /** All texts that may be paths. */
  readonly texts: readonly string[];
}

export interface MoveOptions {
  /** Undefined: there is no such file, as when a drop-in names another. */
  readonly readFile: () => AgentFile | undefined;
  /** Where the files of the host are visible. */
  readonly root: string;
}

/** Returns a sentence for each file or folder. */
export function moveAgentState({ readFile, root }: MoveOptions): readonly string[] {
  const [from, to] = [join(root, sharedFolder), linkTarget(root, agentFolder)];
  if (!machine.files.existsSync(from) || machine.files.readdirSync(to).length > 0) return [];
  const file = readFile();
  const own = presentIn(from, ownPaths(file, root));
  const paths = file?.texts.filter((text) => text.startsWith(`${sharedFolder}/`)) ?? [];
  const named = presentIn(
    from,
    paths.map((path) => join(root, path)),
  );
  const others = named.filter(
    (name) => !own.includes(name) && !machine.files.lstatSync(join(from, name)).isDirectory() && !isIdentity(file, name),
  );
  if (own.length + others.length === 0) return [];

  copyAll([...own, ...others], from, to);
  const hasOverwatch = ['log', 'credentials/admin.token'].some((name) => machine.files.existsSync(join(from, name)));
  const [moved, copied] = hasOverwatch ? [own, others] : [[...own, ...others], []];
  for (const name of moved.filter((each) => !moved.some((outer) => each.startsWith(`${outer}/`)))) {
    machine.files.rmSync(join(from, name), { recursive: true });
    machine.files.symlinkSync(join(agentFolder, name), join(from, name));
  }
  return [
    ...moved.map((name) => `moved ${join(sharedFolder, name)} to ${agentFolder}`),
    ...copied.map((name) => `copied ${join(sharedFolder, name)} to ${agentFolder}; the agent reads only the copy`),
  ];
}

/** The folder of a dynamic user is a link into /var/lib/private. */
function linkTarget(root: string, folder: string): string {
  const path = join(root, folder);
  return machine.files.lstatSync(path).isSymbolicLink() ? join(root, resolve(dirname(folder), machine.files.readlinkSync(path))) : path;
}

function settingsOf(file: AgentFile | undefined, root: string) {
  const setting = (name: string, ...path: readonly string[]): string => join(root, String(file?.setting(path) || join(sharedFolder, name)));
  const identity = { cert_path: setting('agent.crt', 'identity', 'cert_path'), key_path: setting('agent.key', 'identity', 'key_path') };
  return { identity, state_dir: setting('agent', 'state_dir') };
}

/** A certificate of the original OpenGSLB is not among them, and stays where it is. */
function ownPaths(file: AgentFile | undefined, root: string): readonly string[] {
  const settings = settingsOf(file, root);
  const { state_dir: folder } = settings;
  const isWhole = relative(join(root, sharedFolder), folder) === '';
  const files = () => machine.files.readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  return [...identityFiles(agentPaths(machine, settings)), ...(isWhole ? files().map(({ name }) => join(folder, name)) : [folder])];
}

function isIdentity(file: AgentFile | undefined, name: string): boolean {
  return Object.values(settingsOf(file, '/').identity).includes(join(sharedFolder, name));
}

/** Names within the folder. The links of an earlier move do not count. */
function presentIn(folder: string, paths: readonly string[]): readonly string[] {
  const names = [...new Set(paths.map((path) => relative(folder, path)))].filter((name) => name !== '' && !name.startsWith('..'));
  return names.filter((name) => {
    const status = machine.files.lstatSync(join(folder, name), { throwIfNoEntry: false });
    return status !== undefined && !(status.isSymbolicLink() && machine.files.readlinkSync(join(folder, name)).startsWith(agentFolder));
  });
}

function copyAll(names: readonly string[], from: string, to: string): void {
  const staging = `${to}.new`;
  machine.files.rmSync(staging, { recursive: true, force: true });
  machine.files.mkdirSync(staging, { mode: 0o700 });
  execFileSync('cp', ['--archive', '--parents', '--force', '--target-directory', staging, '--', ...names], { cwd: from });
  execFileSync('sync', ['--file-system', staging]);
  renameSynced(machine.files, staging, to);
}
