/**
 * Edits of a YAML document that keep the comments of the user. A rule sees the plain values and returns edits; each edit says what
 * happens to the setting and why.
 */

import { type Document, isCollection, isMap, isScalar, isSeq, type Node, type Pair } from 'yaml';
import { valueAt } from '../../../base/plain-data.ts';
import type { Path } from '../problem.ts';

export interface Edit {
  readonly path: Path;
  /**
   * `set`: it gets `value`. `removed`: it had no effect. `lost`: it had an effect that is not available here; it gets `value`, or is
   * removed. `check`: it stays, but the user must look at it.
   */
  readonly action: 'set' | 'removed' | 'lost' | 'check';
  readonly value?: unknown;
  /** The value may be a secret under an unknown name. */
  readonly hidesValue?: true;
  readonly reason: string;
}

/** A map as written. */
export type Settings = Readonly<Record<string, unknown>>;
export type MigrationRule = (settings: Settings) => Iterable<Edit>;

/** Empty: there is no map. */
export function mapAt(outer: unknown, ...path: Path): Settings {
  const found = valueAt(outer, path);
  return typeof found === 'object' && found !== null && !Array.isArray(found) ? (found as Settings) : {};
}

/** The maps in a list. */
export function mapsIn(list: unknown): readonly Settings[] {
  return Array.isArray(list) ? list.map((item) => mapAt(item)) : [];
}

/** Applies the edits of one rule. Removals are last and from the end, so that the indexes of the others stay valid. */
export function applyEdits(document: Document, edits: readonly Edit[]): void {
  const isRemoval = ({ action, value }: Edit) => action !== 'check' && value === undefined;
  for (const { path, value } of edits.filter(({ value }) => value !== undefined)) {
    // A scalar replaces the text only, so that its comment stays.
    document.setIn(path, typeof value === 'object' ? document.createNode(value) : value);
  }
  for (const { path } of edits.filter(isRemoval).toReversed()) remove(document, path);
}

/** A comment above a removed setting often describes more than that, so it moves to the next one. */
function remove(document: Document, path: Path): void {
  const parent = document.getIn(path.slice(0, -1), true);
  const last = path.at(-1);
  if (isMap(parent)) {
    const index = parent.items.findIndex(({ key }) => (isScalar(key) ? key.value : key) === last);
    moveComment(commented(parent.items[index]), commented(parent.items[index + 1]), parent);
  } else if (isSeq(parent)) moveComment(commented(parent.items[Number(last)]), commented(parent.items[Number(last) + 1]), parent);
  document.deleteIn(path);
}

/** The node that has the comment above an entry. */
function commented(entry: unknown): Node | undefined {
  const node = (entry as Pair | undefined)?.key ?? entry;
  return isScalar(node) || isCollection(node) ? node : undefined;
}

function moveComment(from: Node | undefined, to: Node | undefined, parent: Node): void {
  const comment = from?.commentBefore;
  if (comment === undefined || comment === null) return;
  const join = (other: string | null | undefined) => [comment, other].filter((text) => text !== undefined && text !== null).join('\n');
  if (to === undefined) parent.comment = join(parent.comment);
  else to.commentBefore = join(to.commentBefore);
}
