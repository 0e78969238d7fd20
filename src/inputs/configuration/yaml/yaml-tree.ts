/**
 * Converts YAML to a tree with locations. It rejects duplicate keys and keys without a colon, and limits nesting and aliases. Variables
 * are expanded here, one scalar at a time, so that a value can never become syntax. Keys that begin with `x-` at the top level only hold
 * anchors, as in Docker Compose, and are left out.
 */
import { isAlias, isMap, isScalar, isSeq, type Pair, Scalar, type YAMLMap } from 'yaml';
import { type Environment, type Expansion, expand } from '../environment.ts';
import { configurationLimits } from '../limits.ts';
import { continuedLineIn, invisibleCharacter, invisibleCharacterIn, typographicQuotesIn } from '../misreadings.ts';
import { type Explanation, type Location, type Path, pathText, printable, type Report } from '../problem.ts';
import { mayHoldSecret } from '../secrets.ts';
import { folderOf } from '../source-file.ts';
import { isEmpty, type MapEntry, type MapTree, type ScalarTree, type Tree } from '../tree.ts';
import { isEmptyDocument, tooDeep, yamlDocument } from './yaml-document.ts';

export interface YamlSource {
  readonly text: string;
  readonly file: string;
  /** Undefined: variables are not expanded. */
  readonly environment: Environment | undefined;
  /** The names of variables in the text are added to it. */
  readonly variables?: Set<string>;
  readonly report: Report;
  /** Reports what is valid, but probably not meant. */
  readonly warn: Report;
  /**
   * Whether to record line and column. Without them the first pass is four times as fast and needs a tenth of the
   * memory. Default true.
   */
  readonly withLocations?: boolean;
}

/** The tree of one file; undefined if its text is not YAML, not a map, or past a limit. Problems are reported. */
export function yamlTree(source: YamlSource): MapTree | undefined {
  const { text, file, report } = source;
  const parsed = yamlDocument(text, file, report);
  if (parsed === undefined) return undefined;
  const start: Location = { file, line: 1, column: 1 };
  if (isEmptyDocument(parsed.document)) return { kind: 'map', location: start, entries: new Map() };
  const tree = treeBuilder(source, source.withLocations === false ? () => start : parsed.locationOf)(parsed.document.contents);
  if (tree === undefined) return undefined;
  if (tree.kind === 'map') return withoutExtensions(tree);
  report({ ...tree.location, path: '', message: 'expected a map of keys', remedy: 'begin with a key such as domains:' });
  return undefined;
}

function withoutExtensions(tree: MapTree): MapTree {
  return { ...tree, entries: new Map([...tree.entries].filter(([key]) => !key.startsWith('x-'))) };
}

/** Converts the nodes of one document to trees, in document order: an alias refers to the last anchor before it. Stops at a limit. */
function treeBuilder(
  { text: fileText, file, environment, variables: allVariables, report, warn, withLocations = true }: YamlSource,
  locationOf: (offset: number) => Location,
): (root: unknown) => Tree | undefined {
  const anchors = new Map<string, unknown>();
  /** An alias inside an anchored value keeps its target when the anchor's name is used again. */
  const targets = new Map<unknown, unknown>();
  const folder = folderOf(file);
  let aliasDepth = 0;
  let aliasedValues = 0;
  let isPastLimit = false;
  /** Without locations, equal scalars share one object. */
  const scalars = new Map<ScalarTree['value'], ScalarTree>();
  const scalarEntries = new Map<Tree, MapEntry>();

  const literal = (location: Location, value: ScalarTree['value']): ScalarTree => {
    const known = withLocations ? undefined : scalars.get(value);
    const tree: ScalarTree = known ?? { kind: 'scalar', location, value, literal: true };
    if (!withLocations) scalars.set(value, tree);
    return tree;
  };
  const entryFor = (keyLocation: Location, value: Tree): MapEntry => {
    if (withLocations || value.kind !== 'scalar') return { keyLocation, value };
    const entry = scalarEntries.get(value) ?? { keyLocation, value };
    scalarEntries.set(value, entry);
    return entry;
  };
  const offsetOf = (node: unknown): number => (node as { range?: readonly number[] | null } | null)?.range?.[0] ?? 0;
  const nothing = (node: unknown): ScalarTree => ({ kind: 'scalar', location: locationOf(offsetOf(node)), value: null, literal: true });
  const reject = (node: unknown, path: Path, message: string, remedy: string): ScalarTree => {
    report({ ...locationOf(offsetOf(node)), path: pathText(path), message, remedy });
    return nothing(node);
  };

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
    const location = locationOf(offsetOf(node));
    if (isSeq(node)) return { kind: 'list', location, items: node.items.map((item, index) => build(item, [...path, index])) };
    if (isMap(node)) return { kind: 'map', location, entries: buildEntries(node, path) };
    return nothing(node);
  }

  function buildEntries(map: YAMLMap, path: Path): ReadonlyMap<string, MapEntry> {
    const entries = new Map<string, MapEntry>();
    const merged: Tree[] = [];
    let previous: string | undefined;
    for (const { key, value } of map.items as Pair[]) {
      const name = nameOf(key, path);
      const first = name === undefined ? undefined : entries.get(name);
      if (name === undefined || name === '__proto__') reject(key, path, 'this cannot be a key', 'expected a word');
      else if (name === '<<' && isScalar(key) && key.type === Scalar.PLAIN) merged.push(build(value, [...path, name]));
      else if (value === null) rejectLoneKey(key, name, path, previous);
      else if (first !== undefined) {
        reject(key, [...path, name], 'is a duplicate key', `keep one; the other is on line ${first.keyLocation.line}`);
      } else {
        const keyLocation = locationOf(offsetOf(key));
        entries.set(name, entryFor(keyLocation, build(value, [...path, name])));
        previous = name;
      }
    }
    for (const tree of merged) mergeInto(entries, tree, path);
    return entries;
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

  /** Variables in keys make names such as `*.${DOMAIN}` possible. Unlike other values of variables, problems show them. */
  function nameOf(key: unknown, path: Path): string | undefined {
    if (!isScalar(key) || key.value === null) return undefined;
    const written = typeof key.value === 'string' ? key.value : (key.source ?? '');
    checkCharacters(key, written, path, true);
    const expansion = expanded(key, written, path, () => false);
    return expansion === undefined || expansion.problems.length > 0 ? written : expansion.text;
  }

  /** Undefined: the text has no variable. */
  function expanded(node: Scalar, written: string, path: Path, isSecret: () => boolean): Expansion | undefined {
    if (environment === undefined || !written.includes('${')) return undefined;
    const expansion = expand(written, environment, folder, isSecret);
    for (const variable of expansion.variables) allVariables?.add(variable);
    for (const problem of expansion.problems) note(report, node, path, problem);
    return expansion;
  }

  function note(to: Report, node: Scalar, path: Path, explanation: Explanation | undefined): void {
    if (explanation !== undefined) to({ ...locationOf(offsetOf(node)), path: pathText(path), ...explanation });
  }

  /** An invisible character may be meant inside a value, beside other scripts, or as an escape sequence, which is not in the source. */
  function checkCharacters(node: Scalar, written: string, path: Path, isKey: boolean): void {
    if (!/[^!-~]/.test(written)) return;
    const source = fileText.slice(offsetOf(node), node.range?.[1]);
    const isPlain = node.type === Scalar.PLAIN;
    const isAtEdge = isPlain && /^[^ -~][ -~]*$|^[ -~]*[^ -~]$/.test(written);
    note(isKey || isAtEdge ? report : warn, node, path, invisibleCharacterIn(source));
    if (!isPlain) return;
    note(report, node, path, typographicQuotesIn(written));
    note(warn, node, path, continuedLineIn(source));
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

  function buildScalar(node: Scalar, path: Path): ScalarTree {
    const location = locationOf(offsetOf(node));
    const { value, source = '', type, anchor } = node;
    if (anchor !== undefined && (source === '' || /[^\w.-]/.test(anchor)))
      note(warn, node, path, { message: 'the text after & is read as the name of an anchor', remedy: 'quote a text that begins with &' });
    const tree = typeof value === 'string' ? buildText(node, value, path) : literal(location, value as ScalarTree['value']);
    const isUnusual = (typeof value === 'number' && source !== String(value)) || (value === null && source.length <= 1);
    const end = node.range?.[1] ?? 0;
    const isCut = type === Scalar.PLAIN && Boolean(node.comment) && /^ ?#[^\s#]/.test(fileText.slice(end, end + 3));
    return isUnusual || isCut ? { ...tree, ...(isUnusual && { source }), ...(isCut && { isCut }) } : tree;
  }

  function buildText(node: Scalar, value: string, path: Path): ScalarTree {
    const location = locationOf(offsetOf(node));
    // Block text (`|`, `>`) ends with a line end. Of a single line, it is meant only with `|+` or `>+`, or in the body of a request.
    const isClipped = path.at(-1) !== 'body' && /^[|>](?!\d?\+)/.test(fileText.slice(offsetOf(node), offsetOf(node) + 3));
    const written = isClipped ? value.replace(/^([^\n]*)\n$/, '$1') : value;
    checkCharacters(node, written, path, false);
    const expansion = expanded(node, written, path, () => mayHoldSecret(path));
    if (!expansion?.expanded) return literal(location, written);
    const { text, whole, fromEnvironment, problems } = expansion;
    // Without quotes, an empty variable counts as not written, like a key without a value.
    const isOmitted = whole && node.type === Scalar.PLAIN && text === '' && problems.length === 0;
    return { kind: 'scalar', location, value: isOmitted ? null : text, reference: written, literal: !fromEnvironment };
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
  const value = parsed(written);
  if (typeof value !== 'object' || value === null || !isShallow(value, 0)) return undefined;
  return withoutExtensions(mapTree(value, { file, line: 1, column: 1 }));
}

/** Undefined if the text is not in canonical form, because it may then contain duplicate keys. */
function parsed(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return JSON.stringify(value) === text ? value : undefined;
  } catch {
    return undefined;
  }
}

function isShallow(value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (depth >= configurationLimits.nestingMax) return false;
  for (const inner of Object.values(value)) if (!isShallow(inner, depth + 1)) return false;
  return true;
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
