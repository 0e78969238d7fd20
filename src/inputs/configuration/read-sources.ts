/**
 * Reads a main file and all files that it includes, directly or indirectly, as one tree. Patterns are relative to the
 * folder of the file that contains them. Files are in the order of the list, those of one pattern sorted, each file
 * once. A circular include is an error; two files may include the same third file.
 */
import { valueAt } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { configuration } from '../../events/settings/configuration.ts';
import { knownKeys } from '../../events/settings/known-keys.ts';
import { modeRemedy } from '../../platform/file-modes.ts';
import type { Host } from '../../platform/host/host.ts';
import { isPrivateUrl } from '../secrets/text-secrets.ts';
import type { Environment } from './environment.ts';
import { isPattern, matchFiles } from './glob.ts';
import { configurationLimits } from './limits.ts';
import { formatLocation, type Location, type Path, pathText, printable, quoted, type Report } from './problem.ts';
import { fileKeys, unknownKeyProblem } from './schema-problems.ts';
import { mustBePrivate, secretLocations, urlLocations } from './secrets.ts';
import { fileIdentity, folderOf, type ReportFile, readArgumentFile } from './source-file.ts';
import { isEmpty, keyLocationAt, type MapEntry, type MapTree, plainValue, type Tree, treeAt } from './tree.ts';
import { writtenPath } from './written-path.ts';
import { treeWithPlainLists } from './yaml/plain-lists.ts';
import type { YamlSource } from './yaml/yaml-source.ts';
import { jsonTree, yamlTree } from './yaml/yaml-tree.ts';

export interface Sources {
  /** Undefined if the main file could not be read; validation then stops. */
  readonly tree: MapTree | undefined;
  /** Whether every file could be read. */
  readonly isComplete: boolean;
  /** Every file that was read, the main one first. */
  readonly files: readonly string[];
  /** Names of the environment variables that the files refer to. */
  readonly variables: ReadonlySet<string>;
}

export interface SourcesOptions {
  readonly path: string;
  readonly environment: Environment;
  readonly report: Report;
  readonly warn: Report;
  /** Whether to record line and column. Default true. */
  readonly withLocations?: boolean;
}

export function readSources(host: Host, { path, environment, report, warn, withLocations = true }: SourcesOptions): Sources {
  const files: string[] = [];
  const variables = new Set<string>();
  const trees: MapTree[] = [];
  const seen = new Set<string>();
  let bytes = 0;
  let isComplete = true;

  /** `above`: the including files, outermost first. `from`: location of the include. */
  const load = (file: string, above: readonly string[], from: Origin): void => {
    const identity = fileIdentity(host.files, file);
    if (seen.has(identity) && !above.includes(identity)) return;
    const problem = includeProblem(identity, above, seen);
    if (problem !== undefined) {
      report({ ...from, message: `${printable(file)} ${problem[0]}`, remedy: problem[1] });
      return;
    }
    seen.add(identity);
    files.push(file);
    const tree = read(file);
    if (tree === undefined) {
      isComplete = false;
      return;
    }
    trees.push(withoutIncludes(tree));
    for (const { pattern, origin } of includesOf(tree, report)) {
      for (const inner of matches(pattern, folderOf(host.system, file), origin)) load(inner, [...above, identity], origin);
    }
  };

  const read = (file: string): MapTree | undefined => {
    const reportFile: ReportFile = (message, remedy, line = 1) => report({ file, line, column: 1, path: '', message, remedy });
    const source = readArgumentFile(host, file, reportFile);
    if (source === undefined) return undefined;
    bytes += source.bytes;
    if (bytes > configurationLimits.totalBytesMax) {
      reportFile(
        `exceeds the limit of ${configurationLimits.totalBytesMax / 1024 / 1024} MiB for all files together`,
        'include fewer files',
      );
      return undefined;
    }
    const tree = treeOf(host, { text: source.text, file, environment, variables, report, warn, withLocations });
    if (tree !== undefined && source.worldReadable) rejectReadableSecrets(tree, file, report);
    return tree;
  };

  const matches = (pattern: string, folder: string, from: Origin): readonly string[] => {
    const { path, error } = writtenPath(host, pattern, folder, environment);
    const { files: found, isTruncated: givenUp } = matchFiles(host.files, path, folder);
    const at = { ...from, value: quoted(pattern) };
    if (error !== undefined) report({ ...at, ...error });
    else if (givenUp) {
      const message = `this pattern searches more than ${configurationLimits.globEntriesMax} files`;
      report({ ...at, message, remedy: 'use a folder that contains only configuration files' });
    } else if (found.length === 0) {
      const note = isPattern(pattern) ? warn : report;
      note({ ...at, message: 'file not found', remedy: 'the path is relative to the folder of this file' });
    }
    return found;
  };

  load(path, [], { file: path, line: 1, column: 1, path: '' });
  const [main, ...included] = trees;
  const isMainRead = main !== undefined && main.location.file === path;
  return { tree: isMainRead ? mergeSources(main, included, report) : undefined, isComplete, files, variables };
}

function treeOf(host: Host, source: YamlSource): MapTree | undefined {
  return source.withLocations ? yamlTree(host, source) : (jsonTree(source) ?? treeWithPlainLists(host, source));
}

/** Returns why a file cannot be included: a circular include, or a limit. */
function includeProblem(
  identity: string,
  above: readonly string[],
  seen: ReadonlySet<string>,
): readonly [message: string, remedy: string] | undefined {
  const { includeDepthMax, filesMax } = configurationLimits;
  if (above.includes(identity)) {
    const cycle = [...above.slice(above.indexOf(identity)), identity].map(printable).join(' > ');
    return [`includes itself: ${cycle}`, 'remove one of them; a pattern must not match the file that contains it'];
  }
  if (above.length > includeDepthMax) return [`is included more than ${includeDepthMax} levels deep`, 'include it from a file further up'];
  if (seen.size > filesMax) return [`exceeds the limit of ${filesMax} included files`, 'merge files'];
  return undefined;
}

function withoutIncludes(tree: MapTree): MapTree {
  return { ...tree, entries: new Map([...tree.entries].filter(([key]) => key !== 'includes')) };
}

/** Location of an entry of `includes`. */
type Origin = Location & { readonly path: string };

interface Include {
  readonly pattern: string;
  readonly origin: Origin;
}

function includesOf(tree: MapTree, report: Report): readonly Include[] {
  const entry = tree.entries.get('includes');
  if (entry === undefined || isEmpty(entry.value)) return [];
  if (entry.value.kind !== 'list') {
    const message = 'expected a list of file names or patterns';
    report({ ...entry.keyLocation, path: 'includes', message, remedy: 'write each after a dash' });
    return [];
  }
  return entry.value.items.flatMap((item, index) => includeOf(item, `includes[${index}]`, report));
}

function includeOf(item: Tree, path: string, report: Report): readonly Include[] {
  const origin = { ...item.location, path };
  if (item.kind === 'scalar' && typeof item.value === 'string' && item.value !== '') return [{ pattern: item.value, origin }];
  report({ ...origin, message: 'expected a file name or a pattern such as regions/*.yaml' });
  return [];
}

/** A world-readable file must not contain secrets; a variable may be used instead of restricting the file. */
function rejectReadableSecrets(tree: MapTree, file: string, report: Report): void {
  const plain = plainValue(tree);
  const urls = urlLocations(plain).filter((path) => isPrivateUrl(path, String(valueAt(plain, path))));
  for (const path of [...secretLocations(plain).filter(mustBePrivate), ...urls]) {
    const secret = treeAt(tree, path);
    // A plain tree has no information about secrets, so the paths are searched again.
    const location = secret?.location ?? tree.location;
    if (secret !== undefined && (secret.kind !== 'scalar' || !secret.literal)) continue;
    const message = 'is a secret in a world-readable file';
    report({
      ...location,
      path: pathText(path),
      message,
      remedy: modeRemedy(`${shellCommand`chmod o-r ${file}`}, or use a variable, as in \${NAME}`),
    });
  }
}

/*
 * Merging: included files may contain only lists and maps that grow with the number of services. Single settings belong
 * in the main file, so the order of files never matters for them.
 */

/** Keys that an included file may contain: lists are joined, maps are merged. */
const mergeable: readonly { readonly path: readonly string[]; readonly kind: 'list' | 'map' }[] = [
  { path: ['regions'], kind: 'list' },
  { path: ['domains'], kind: 'list' },
  { path: ['overwatch', 'agent_tokens'], kind: 'map' },
  { path: ['overwatch', 'geolocation', 'custom_mappings'], kind: 'list' },
  { path: ['agent', 'backends'], kind: 'list' },
  { path: ['monitor', 'monitors'], kind: 'list' },
];

/** The main tree, followed by the included ones in the order of inclusion. */
function mergeSources(main: MapTree, included: readonly MapTree[], report: Report): MapTree {
  let merged = main;
  for (const tree of included) {
    rejectOtherKeys(tree, [], tree, report);
    for (const { path, kind } of mergeable) {
      const more = treeAt(tree, path);
      if (more === undefined || isEmpty(more)) continue;
      const before = treeAt(merged, path);
      if (more.kind !== kind) {
        const expected = kind === 'list' ? 'expected a list' : 'expected a map of keys';
        report({ ...keyLocationAt(tree, path), path: pathText(path), message: expected });
      } else if (before === undefined || isEmpty(before))
        merged = withTree(merged, path, { keyLocation: keyLocationAt(tree, path), value: more });
      else merged = withTree(merged, path, { keyLocation: keyLocationAt(merged, path), value: join(before, more, path, report) });
    }
  }
  return merged;
}

function rejectOtherKeys(tree: MapTree, path: readonly string[], root: MapTree, report: Report): void {
  for (const [key, { keyLocation, value }] of tree.entries) {
    const here = [...path, key];
    if (mergeable.some((entry) => startsWith(entry.path, here) && entry.path.length === here.length)) continue;
    if (isEmpty(value)) continue;
    if (mergeable.some((entry) => startsWith(entry.path, here))) {
      if (value.kind === 'map') rejectOtherKeys(value, here, root, report);
      else report({ ...keyLocation, path: pathText(here), message: 'expected a map of keys' });
      continue;
    }
    const known = [...knownKeys(configuration, path, plainValue(root)), ...(path.length === 0 ? fileKeys : [])];
    const problem = known.includes(key) ? belongsInMain : unknownKeyProblem(key, known);
    report({ ...keyLocation, path: pathText(here), ...problem });
  }
}

const belongsInMain = {
  message: 'is not allowed in an included file',
  remedy: `move it to the main file; an included file may contain ${mergeable.map(({ path }) => pathText(path)).join(', ')}`,
};

function startsWith(path: Path, beginning: Path): boolean {
  return beginning.every((step, index) => path[index] === step);
}

/** If the types differ, the first value is kept and the schema reports the error. */
function join(before: Tree, more: Tree, path: Path, report: Report): Tree {
  if (before.kind === 'list' && more.kind === 'list') return { ...before, items: [...before.items, ...more.items] };
  if (before.kind !== 'map' || more.kind !== 'map') return before;
  const entries = new Map(before.entries);
  for (const [key, entry] of more.entries) {
    const first = entries.get(key);
    if (first === undefined) entries.set(key, entry);
    else {
      const message = `is defined twice; the other is at ${formatLocation(first.keyLocation)}`;
      report({ ...entry.keyLocation, path: pathText([...path, key]), message, remedy: 'keep one' });
    }
  }
  return { ...before, entries };
}

/** Returns the tree with another entry at `path`; missing maps on the way are created. */
function withTree(tree: MapTree, path: readonly string[], entry: MapEntry): MapTree {
  const [step, ...rest] = path;
  if (step === undefined) return tree;
  const existing = tree.entries.get(step);
  if (rest.length === 0) return { ...tree, entries: new Map(tree.entries).set(step, entry) };
  // If a value on the way is not a map, the schema reports it.
  if (existing !== undefined && existing.value.kind !== 'map' && !isEmpty(existing.value)) return tree;
  const inner: MapTree = existing?.value.kind === 'map' ? existing.value : { kind: 'map', location: entry.keyLocation, entries: new Map() };
  const keyLocation = existing?.keyLocation ?? entry.keyLocation;
  return { ...tree, entries: new Map(tree.entries).set(step, { keyLocation, value: withTree(inner, rest, entry) }) };
}
