/**
 * Sets the current context, and adds or updates one. Comments and formatting of the settings file are kept. The new
 * text is validated before it atomically replaces the old file.
 */

import { dirname, join } from 'node:path';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { withYamlValues } from '../../inputs/configuration/yaml/yaml-text.ts';
import { fillSynced, makeSyncedFolder, renameSynced } from '../../platform/synced-files.ts';
import { truncateText } from '../../platform/truncate-text.ts';
import type { Trust } from '../client/installation.ts';
import type { Io } from '../io.ts';
import { SettingsError } from './settings-error.ts';
import { parseSettings, readSettingsFile } from './settings-file.ts';

/** Throws a `SettingsError` if the context does not exist, or if the file cannot be changed by editing one line. */
export function useContext(io: Io, path: string, name: string, environment: Environment): void {
  const file = readSettingsFile(io, path, environment);
  if (!file.contexts.has(name)) {
    const known = file.contexts.size === 0 ? 'add contexts to this file' : `known contexts: ${[...file.contexts.keys()].join(', ')}`;
    throw new SettingsError(`unknown context ${JSON.stringify(truncateText(name, 64))} in ${path}`, known);
  }
  // Unquoted if YAML reads it as the same text, otherwise quoted: `true` and `1` are not strings in YAML.
  const texts = [name, JSON.stringify(name)].map((written) => withCurrent(file.text, file.currentLine, written));
  const text = texts.find((candidate) => selects(io, candidate, name, path, environment));
  if (text === undefined) {
    throw new SettingsError(`cannot set the default context in ${path}`, `add the line "context: ${name}" to the file`);
  }
  replaceFile(io, path, text);
}

/** Adds a context under a name that is still free. It becomes the default only if it is the first. */
export function addContext(
  io: Io,
  path: string,
  wanted: string,
  context: Readonly<Record<string, unknown>>,
  environment: Environment,
): { readonly name: string; readonly isDefault: boolean } {
  const { contexts } = readSettingsFile(io, path, environment);
  const base = wanted.replace(/[^\w.-]/g, '-').slice(0, 60);
  let name = base;
  for (let number = 2; contexts.has(name); number += 1) name = `${base}-${number}`;
  return { name, isDefault: setContext(io, path, name, context, environment) };
}

/** Writes a context that follows its peers, with its token and certificates beside the file. Returns whether it is the default. */
export function setFollowingContext(io: Io, path: string, name: string, trust: Trust, token: string, environment: Environment): boolean {
  const known = readSettingsFile(io, path, environment).contexts.get(name);
  if (known !== undefined && !known.followsPeers) throw new SettingsError(`${path} already has a context ${name}`, 'select another name');
  const files = { token_file: `contexts/${name}.token`, ca_file: caFileOf(name) };
  replaceFile(io, join(dirname(path), files.token_file), `${token}\n`);
  replaceFile(io, join(dirname(path), files.ca_file), trust.ca);
  const timeout = known?.timeout && { timeout: known.timeout };
  return setContext(io, path, name, { endpoints: trust.endpoints, ...files, follow_peers: true, ...timeout }, environment);
}

/** Never into another `ca_file`, which may be the certificate of a node. */
export function storeTrust(io: Io, path: string, name: string, { endpoints, ca }: Trust, environment: Environment): void {
  const { text } = readSettingsFile(io, path, environment);
  const values = Object.entries({ endpoints, ca_file: caFileOf(name) }).map(([key, value]) => [['contexts', name, key], value] as const);
  replaceFile(io, join(dirname(path), caFileOf(name)), ca);
  replaceFile(io, path, withYamlValues(text, values));
}

const caFileOf = (name: string): string => `contexts/${name}.crt`;

/** Returns whether it is the default. */
function setContext(io: Io, path: string, name: string, context: Readonly<Record<string, unknown>>, environment: Environment): boolean {
  const { text: before, contexts, current } = readSettingsFile(io, path, environment);
  // The only context is the default without being named, and has to remain so.
  const [first = name] = contexts.keys();
  const selection = current === undefined && contexts.size <= 1 ? [[['context'], first] as const] : [];
  const text = withYamlValues(before, [...selection, [['contexts', name], context]]);
  parseSettings(io, { path, source: { text, bytes: Buffer.byteLength(text), worldReadable: false }, environment });
  replaceFile(io, path, text);
  return name === (current ?? (selection.length > 0 ? first : undefined));
}

function withCurrent(text: string, line: number | undefined, name: string): string {
  const lines = text.split(/\r\n?|\n/);
  const [lineEnd = '\n'] = /\r\n?|\n/.exec(text) ?? [];
  const written = `context: ${name}`;
  // A new key must be inside the document, which may begin with ---.
  const first = lines.findIndex((each) => /^[\w"']/.test(each));
  if (line === undefined) return lines.toSpliced(/^---/m.test(text) ? Math.max(first, 0) : 0, 0, written).join(lineEnd);
  const comment = /\s+#.*$/.exec(lines[line - 1] ?? '')?.[0] ?? '';
  return lines.with(line - 1, `${written}${comment}`).join(lineEnd);
}

function selects(io: Io, text: string, name: string, path: string, environment: Environment): boolean {
  try {
    const source = { text, bytes: Buffer.byteLength(text), worldReadable: false };
    return parseSettings(io, { path, source, environment }).current === name;
  } catch {
    return false;
  }
}

/** Concurrent readers get either the old or the new file, and so does one after a power loss. A symbolic link is kept. */
function replaceFile(io: Io, path: string, text: string): void {
  const exists = io.files.existsSync(path);
  const target = exists ? io.files.realpathSync(path) : path;
  ignoreUnsupportedSync(() => makeSyncedFolder(io.files, dirname(target)));
  const temporary = `${target}.${io.randomness.uuid()}`;
  try {
    io.files.writeFileSync(temporary, '', { mode: 0o600, flag: 'wx' });
    fillSynced(io.files, temporary, text, exists ? io.files.statSync(target).mode & 0o777 : 0o600);
    ignoreUnsupportedSync(() => renameSynced(io.files, temporary, target));
  } catch (error) {
    io.files.rmSync(temporary, { force: true });
    throw error;
  }
}

/** Some file systems for home folders, such as the shared folders of virtual machines, cannot sync a folder. The change is made anyway. */
function ignoreUnsupportedSync(change: () => void): void {
  try {
    change();
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall !== 'fsync' || (code !== 'EINVAL' && code !== 'ENOTSUP')) throw error;
  }
}
