/** Reads the entries of YAML maps: rejects duplicate keys and keys without a value, and applies `<<`. */
import { isScalar, type Pair, Scalar, type YAMLMap } from 'yaml';
import { type Location, type Path, pathText, printable } from '../problem.ts';
import { mayHoldSecret } from '../secrets.ts';
import { isEmpty, type MapEntry, type Tree } from '../tree.ts';
import type { NodeReporter, YamlSource } from './yaml-source.ts';

export interface MapReaderOptions extends Pick<YamlSource, 'report' | 'warn' | 'withLocations'>, Pick<NodeReporter, 'locate' | 'reject'> {
  /** Undefined: the node cannot be a key. */
  readonly nameOf: (key: unknown, path: Path) => string | undefined;
  /** Converts a value. */
  readonly build: (node: unknown, path: Path) => Tree;
}

/** Scripts append these sections to the file of `init`, so stored files may have them twice. */
const appendedSections: readonly string[] = ['metrics', 'log', 'guards'];

export function createMapReader(options: MapReaderOptions): (map: YAMLMap, path: Path) => ReadonlyMap<string, MapEntry> {
  const { report, warn, withLocations = true, locate, reject, nameOf, build } = options;
  /** Without locations, equal scalars share one entry. */
  const scalarEntries = new Map<Tree, MapEntry>();

  const entryFor = (keyLocation: Location, value: Tree): MapEntry => {
    if (withLocations || value.kind !== 'scalar') return { keyLocation, value };
    return scalarEntries.getOrInsertComputed(value, () => ({ keyLocation, value }));
  };

  function buildEntries(map: YAMLMap, path: Path): ReadonlyMap<string, MapEntry> {
    const entries = new Map<string, MapEntry>();
    const merged: Tree[] = [];
    let previous: string | undefined;
    for (const pair of map.items as Pair[]) {
      const { key, value } = pair;
      const name = nameOf(key, path);
      const first = name === undefined ? undefined : entries.get(name);
      if (name === undefined || name === '__proto__') reject(key, path, 'this cannot be a key', 'expected a word');
      else if (name === '<<' && isScalar(key) && key.type === Scalar.PLAIN) merged.push(build(value, [...path, name]));
      else if (value === null) rejectLoneKey(key, name, path, previous);
      else if (first !== undefined) entries.set(name, repeatedEntry(first, pair, name, path));
      else {
        const keyLocation = locate(key);
        entries.set(name, entryFor(keyLocation, build(value, [...path, name])));
        previous = name;
      }
    }
    for (const tree of merged) mergeInto(entries, tree, path);
    return entries;
  }

  function repeatedEntry(first: MapEntry, { key, value }: Pair, name: string, path: Path): MapEntry {
    const { line } = first.keyLocation;
    const later = path.length === 0 && appendedSections.includes(name) ? build(value, [name]) : undefined;
    if (first.value.kind !== 'map' || later?.kind !== 'map') {
      reject(key, [...path, name], 'is a duplicate key', `keep one; the other is on line ${line}`);
      return first;
    }
    const message = `repeats the section on line ${line}, and replaces settings that both have`;
    warn({ ...locate(key), path: name, message, remedy: 'join them' });
    return { keyLocation: locate(key), value: { ...later, entries: new Map([...first.value.entries, ...later.entries]) } };
  }

  /** Between `{ }`, `port:8081` is a key without a value, and so is the rest of a text after its comma, which may be a part of a secret. */
  function rejectLoneKey(key: unknown, name: string, path: Path, previous: string | undefined): void {
    const [, word, separator, rest] = /^([a-z_]+)( *= *|:| +)(\S.*)$/.exec(name) ?? [];
    const isSecret = word !== undefined && [word, previous ?? word].some((step) => mayHoldSecret([...path, step]));
    const comma = previous === undefined ? '' : `put ${printable(previous)} in quotes if the comma is a part of it`;
    if (word !== undefined && !isSecret) {
      const remedy = `write ${word}: ${printable(rest ?? '')}${comma && `, or ${comma}`}`;
      reject(key, [...path, word], separator === ':' ? 'has no space after its colon' : 'has no colon', remedy);
    } else {
      const remedy = `write key: value, with a space after the colon${comma && `; ${comma}; write numbers without commas`}`;
      reject(key, path, 'between { }, this is a key without a value', remedy);
    }
  }

  /** `<<: *defaults`: adds the keys of another map that this one does not define. */
  function mergeInto(entries: Map<string, MapEntry>, tree: Tree, path: Path): void {
    if (tree.kind === 'list') for (const item of tree.items) mergeInto(entries, item, path);
    else if (tree.kind === 'map') {
      for (const [name, entry] of tree.entries) if (!entries.has(name)) entries.set(name, entry);
    } else if (!isEmpty(tree)) {
      report({
        ...tree.location,
        path: pathText([...path, '<<']),
        message: 'expected a map, or a list of maps',
        remedy: 'write <<: *anchor',
      });
    }
  }

  return buildEntries;
}
