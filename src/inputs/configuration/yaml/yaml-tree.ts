/**
 * Converts YAML to a tree with locations. It rejects duplicate keys and keys without a colon, and limits nesting and aliases. Variables
 * are expanded here, one scalar at a time, so that a value can never become syntax. Keys that begin with `x-` at the top level only hold
 * anchors, as in Docker Compose, and are left out.
 */

import { isAlias, isMap, isScalar, isSeq } from 'yaml';
import { isDeeperThan, isPlainObject } from '../../../base/plain-data.ts';
import type { Host } from '../../../platform/host/host.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { configurationLimits } from '../limits.ts';
import { invisibleCharacter } from '../misreadings.ts';
import { type Location, type Path, printable } from '../problem.ts';
import { mayHoldSecret } from '../secrets.ts';
import type { MapEntry, MapTree, Tree } from '../tree.ts';
import { isEmptyDocument, tooDeep, yamlDocument } from './yaml-document.ts';
import { createMapReader } from './yaml-maps.ts';
import { createScalarReader } from './yaml-scalars.ts';
import { createNodeReporter, type YamlSource } from './yaml-source.ts';

/** The tree of one file; undefined if its text is not YAML, not a map, or past a limit. Problems are reported. */
export function yamlTree(host: Host, source: YamlSource): MapTree | undefined {
  const { text, file, report } = source;
  const parsed = yamlDocument(text, file, report);
  if (parsed === undefined) return undefined;
  const start: Location = { file, line: 1, column: 1 };
  if (isEmptyDocument(parsed.document)) return { kind: 'map', location: start, entries: new Map() };
  const tree = treeBuilder(host, source, source.withLocations === false ? () => start : parsed.locationOf)(parsed.document.contents);
  if (tree === undefined) return undefined;
  if (tree.kind === 'map') return withoutExtensions(tree);
  report({ ...tree.location, path: '', message: 'expected a map of keys', remedy: 'begin with a key such as domains:' });
  return undefined;
}

function withoutExtensions(tree: MapTree): MapTree {
  return { ...tree, entries: new Map([...tree.entries].filter(([key]) => !key.startsWith('x-'))) };
}

/** Converts the nodes of one document to trees, in document order: an alias refers to the last anchor before it. Stops at a limit. */
function treeBuilder(host: Host, source: YamlSource, locationOf: (offset: number) => Location): (root: unknown) => Tree | undefined {
  const reporter = createNodeReporter(source.report, locationOf);
  const { locate, nothing, reject } = reporter;
  const { nameOf, buildScalar } = createScalarReader(host, source, reporter);
  const buildEntries = createMapReader({ ...source, locate, reject, nameOf, build });
  const anchors = new Map<string, unknown>();
  /** An alias inside an anchored value keeps its target when the anchor's name is used again. */
  const targets = new Map<unknown, unknown>();
  let aliasDepth = 0;
  let aliasedValues = 0;
  let isPastLimit = false;

  function build(node: unknown, path: Path): Tree {
    if (isPastLimit) return nothing(node);
    if (path.length > configurationLimits.nestingMax) {
      isPastLimit = true;
      return reject(node, path.slice(0, 4), tooDeep.message, tooDeep.remedy);
    }
    if (aliasDepth > 0) aliasedValues += 1;
    if (isAlias(node)) return buildAlias(node, node.source, path);
    const tree = buildNode(node, path);
    const anchor = (node as { anchor?: string } | null)?.anchor;
    if (anchor !== undefined && aliasDepth === 0) anchors.set(anchor, node);
    return tree;
  }

  function buildAlias(node: unknown, name: string, path: Path): Tree {
    if (aliasedValues > configurationLimits.aliasedValuesMax) {
      isPastLimit = true;
      const message = `the aliases of this file repeat more than ${configurationLimits.aliasedValuesMax} values`;
      return reject(node, path, message, 'write the values out, or split the file');
    }
    const target = aliasDepth === 0 ? anchors.get(name) : targets.get(node);
    if (target === undefined) {
      const alias = mayHoldSecret(path) ? 'the text after *' : `*${printable(name)}`;
      return reject(node, path, `${alias} refers to no previous anchor`, 'mark the value with &NAME, or quote a text that begins with *');
    }
    targets.set(node, target);
    aliasDepth += 1;
    const tree = build(target, path);
    aliasDepth -= 1;
    return tree;
  }

  function buildNode(node: unknown, path: Path): Tree {
    if (isScalar(node)) return buildScalar(node, path);
    const location = locate(node);
    if (isSeq(node)) return { kind: 'list', location, items: node.items.map((item, index) => build(item, [...path, index])) };
    if (isMap(node)) return { kind: 'map', location, entries: buildEntries(node, path) };
    return nothing(node);
  }

  return (root) => {
    const tree = build(root, []);
    return isPastLimit ? undefined : tree;
  };
}

/*
 * Fast path for configurations in the exact form of `JSON.stringify`, which is also valid YAML: a hundred times as fast as the YAML parser.
 * Anything that YAML might read differently (a variable, a duplicate key, a missing value) is left to the YAML parser.
 */

/** The tree without locations; undefined: use the YAML parser. */
export function jsonTree({ text, file }: Pick<YamlSource, 'text' | 'file'>): MapTree | undefined {
  const written = text.trim();
  if (!written.startsWith('{') || /\$\{|null|__proto__/.test(written) || invisibleCharacter.test(written)) return undefined;
  const value = parseJson(written);
  if (!isPlainObject(value) || isDeeperThan(value, configurationLimits.nestingMax)) return undefined;
  // A text in another form may contain duplicate keys.
  if (JSON.stringify(value) !== written) return undefined;
  return withoutExtensions(mapTree(value, { file, line: 1, column: 1 }));
}

/** Lists and maps stay trees, because those of several files are merged; objects inside a list are plain values. */
function mapTree(value: object, location: Location): MapTree {
  const entries = new Map<string, MapEntry>();
  for (const key of Object.keys(value)) entries.set(key, { keyLocation: location, value: treeOf(Reflect.get(value, key), location) });
  return { kind: 'map', location, entries };
}

/** One level of a plain value as a tree. */
export function treeOf(value: unknown, location: Location): Tree {
  if (Array.isArray(value)) return { kind: 'list', location, items: value.map((item) => itemOf(item, location)) };
  if (typeof value === 'object' && value !== null) return mapTree(value, location);
  return { kind: 'scalar', location, value: value as string | number | boolean, literal: true };
}

function itemOf(value: unknown, location: Location): Tree {
  return typeof value === 'object' && value !== null ? { kind: 'plain', location, value } : treeOf(value, location);
}
