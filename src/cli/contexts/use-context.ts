/**
 * Sets the current context, and adds or updates one. Comments and formatting of the settings file are kept. The new
 * text is validated before it atomically replaces the old file.
 */

import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { withYamlValues } from '../../inputs/configuration/yaml/yaml-text.ts';
import { truncateText } from '../../platform/truncate-text.ts';
import type { Trust } from '../client/installation.ts';
import { SettingsError } from './settings-error.ts';
import { parseSettings, readSettingsFile } from './settings-file.ts';

/** Throws a `SettingsError` if the context does not exist, or if the file cannot be changed by editing one line. */
export function useContext(path: string, name: string, environment: Environment): void {
  const file = readSettingsFile(path, environment);
  if (!file.contexts.has(name)) {
    const known = file.contexts.size === 0 ? 'add contexts to this file' : `known contexts: ${[...file.contexts.keys()].join(', ')}`;
    throw new SettingsError(`unknown context ${JSON.stringify(truncateText(name, 64))} in ${path}`, known);
  }
  // Unquoted if YAML reads it as the same text, otherwise quoted: `true` and `1` are not strings in YAML.
  const texts = [name, JSON.stringify(name)].map((written) => withCurrent(file.text, file.currentLine, written));
  const text = texts.find((candidate) => selects(candidate, name, path, environment));
  if (text === undefined) {
    throw new SettingsError(`cannot set the default context in ${path}`, `add the line "context: ${name}" to the file`);
  }
  replaceFile(path, text);
}

/** Adds a context under a name that is still free. It becomes the default only if it is the first. */
export function addContext(
  path: string,
  wanted: string,
  context: Readonly<Record<string, unknown>>,
  environment: Environment,
): { readonly name: string; readonly isDefault: boolean } {
  const { contexts } = readSettingsFile(path, environment);
  const base = wanted.replace(/[^\w.-]/g, '-').slice(0, 60);
  let name = base;
  for (let number = 2; contexts.has(name); number += 1) name = `${base}-${number}`;
  return { name, isDefault: setContext(path, name, context, environment) };
}

/** Writes a context that follows its peers, with its token and certificates beside the file. Returns whether it is the default. */
export function setFollowingContext(path: string, name: string, trust: Trust, token: string, environment: Environment): boolean {
  const known = readSettingsFile(path, environment).contexts.get(name);
  if (known !== undefined && !known.followsPeers) throw new SettingsError(`${path} already has a context ${name}`, 'select another name');
  const files = { token_file: `contexts/${name}.token`, ca_file: caFileOf(name) };
  replaceFile(join(dirname(path), files.token_file), `${token}\n`);
  replaceFile(join(dirname(path), files.ca_file), trust.ca);
  const timeout = known?.timeout && { timeout: known.timeout };
  return setContext(path, name, { endpoints: trust.endpoints, ...files, follow_peers: true, ...timeout }, environment);
}

/** Never into another `ca_file`, which may be the certificate of a node. */
export function storeTrust(path: string, name: string, { endpoints, ca }: Trust, environment: Environment): void {
  const { text } = readSettingsFile(path, environment);
  const values = Object.entries({ endpoints, ca_file: caFileOf(name) }).map(([key, value]) => [['contexts', name, key], value] as const);
  replaceFile(join(dirname(path), caFileOf(name)), ca);
  replaceFile(path, withYamlValues(text, values));
}

const caFileOf = (name: string): string => `contexts/${name}.crt`;

/** Returns whether it is the default. */
function setContext(path: string, name: string, context: Readonly<Record<string, unknown>>, environment: Environment): boolean {
  const { text: before, contexts, current } = readSettingsFile(path, environment);
  // The only context is the default without being named, and has to remain so.
  const [first = name] = contexts.keys();
  const selection = current === undefined && contexts.size <= 1 ? [[['context'], first] as const] : [];
  const text = withYamlValues(before, [...selection, [['contexts', name], context]]);
  parseSettings({ path, source: { text, bytes: Buffer.byteLength(text), worldReadable: false }, environment });
  replaceFile(path, text);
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

function selects(text: string, name: string, path: string, environment: Environment): boolean {
  try {
    const source = { text, bytes: Buffer.byteLength(text), worldReadable: false };
    return parseSettings({ path, source, environment }).current === name;
  } catch {
    return false;
  }
}

/** Concurrent readers get either the old or the new file. A symbolic link is kept. */
function replaceFile(path: string, text: string): void {
  const exists = existsSync(path);
  const target = exists ? realpathSync(path) : path;
  mkdirSync(dirname(target), { recursive: true, mode: 0o700 });
  const temporary = `${target}.${randomUUID()}`;
  try {
    writeFileSync(temporary, text, { mode: 0o600, flag: 'wx' });
    if (exists) chmodSync(temporary, statSync(target).mode & 0o777);
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}
