/**
 * A parsed configuration: plain values, each with its location. Files are merged as trees, so that a later error can
 * be traced to a file and a line. Independent of YAML and of the schema.
 */
import type { Location, Path } from './problem.ts';

export interface ScalarTree {
  readonly kind: 'scalar';
  readonly location: Location;
  readonly value: string | number | boolean | null;
  /**
   * The text before variables were expanded; omitted without variables. Values of variables are never shown. `value` is
   * then text, and the schema decides its type (`typed-values.ts`).
   */
  readonly reference?: string;
  /** A number or null as it was typed, if that is not its usual form: `010`, `1.10`, `~`, or nothing. */
  readonly source?: string;
  /** Whether a comment without a space after its `#` follows a text without quotes, as in `order #5`. */
  readonly isCut?: true;
  /** Whether any possible secret in it is written in the file itself, not in a variable. */
  readonly literal: boolean;
}

export interface ListTree {
  readonly kind: 'list';
  readonly location: Location;
  readonly items: readonly Tree[];
}

export interface MapEntry {
  readonly keyLocation: Location;
  readonly value: Tree;
}

export interface MapTree {
  readonly kind: 'map';
  readonly location: Location;
  readonly entries: ReadonlyMap<string, MapEntry>;
}

/** A value as parsed, without locations: for the first pass, which only checks whether there are any problems. */
export interface PlainTree {
  readonly kind: 'plain';
  readonly location: Location;
  readonly value: unknown;
}

export type Tree = ScalarTree | ListTree | MapTree | PlainTree;

/** The value alone. Keys without a value are omitted, so that all lines of a section can be commented out. */
export function plainValue(tree: Tree): unknown {
  if (tree.kind === 'scalar' || tree.kind === 'plain') return tree.value;
  if (tree.kind === 'list') return tree.items.map(plainValue);
  const written = [...tree.entries].filter(([, { value }]) => !isEmpty(value));
  return Object.fromEntries(written.map(([key, { value }]) => [key, plainValue(value)]));
}

export function isEmpty(tree: Tree): boolean {
  return tree.kind === 'scalar' && tree.value === null;
}

/** Returns the tree at a path, if it exists. */
export function treeAt(tree: Tree, path: Path): Tree | undefined {
  return path.reduce<Tree | undefined>((inner, step) => inner && child(inner, step), tree);
}

function child(tree: Tree, step: string | number): Tree | undefined {
  if (tree.kind === 'map') return tree.entries.get(String(step))?.value;
  if (tree.kind === 'list') return tree.items[Number(step)];
  return undefined;
}

/**
 * Returns the location for a problem at a path: that of a scalar, or of the key of a list or map. If the path does
 * not exist (a missing key, a default), the location of its innermost existing part.
 */
export function locationAt(tree: Tree, path: Path): Location {
  let location = tree.location;
  let current: Tree = tree;
  for (const step of path) {
    const next = child(current, step);
    if (next === undefined) break;
    const key = current.kind === 'map' ? current.entries.get(String(step))?.keyLocation : undefined;
    location = next.kind === 'scalar' && !isEmpty(next) ? next.location : (key ?? next.location);
    current = next;
  }
  return location;
}

/** Returns the location of the last key of a path. */
export function keyLocationAt(tree: Tree, path: Path): Location {
  const parent = treeAt(tree, path.slice(0, -1));
  const entry = parent?.kind === 'map' ? parent.entries.get(String(path.at(-1))) : undefined;
  return entry?.keyLocation ?? locationAt(tree, path);
}
