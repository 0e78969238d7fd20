/**
 * Sets the current context, or adds one. Comments and formatting of the settings file are kept. The new
 * text is validated before it atomically replaces the old file.
 */
import { randomUUID } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Environment } from '../../inputs/configuration/environment.ts';
import { withYamlValues } from '../../inputs/configuration/yaml/yaml-text.ts';
import { truncateText } from '../../platform/truncate-text.ts';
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
  const { text: before, contexts, current } = readSettingsFile(path, environment);
  const base = wanted.replace(/[^\w.-]/g, '-').slice(0, 60);
  let name = base;
  for (let number = 2; contexts.has(name); number += 1) name = `${base}-${number}`;
  // The only context is the default without being named, and has to remain so.
  const [first = name] = contexts.keys();
  const selection = current === undefined && contexts.size <= 1 ? [[['context'], first] as const] : [];
  const text = withYamlValues(before, [...selection, [['contexts', name], context]]);
  parseSettings({ path, source: { text, bytes: Buffer.byteLength(text), worldReadable: false }, environment });
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  if (existsSync(path)) replaceFile(path, text);
  else writeFileSync(path, text, { mode: 0o600, flag: 'wx' });
  return { name, isDefault: contexts.size === 0 };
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
  const target = realpathSync(path);
  const temporary = `${target}.${randomUUID()}`;
  try {
    writeFileSync(temporary, text, { mode: 0o600, flag: 'wx' });
    chmodSync(temporary, statSync(target).mode & 0o777);
    renameSync(temporary, target);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}
