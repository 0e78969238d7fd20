/**
 * The valid part of a configuration with schema errors, so that independent problems are reported in one round. Invalid
 * values are removed until the rest is valid: a setting falls back to its default; an element without a required value
 * is removed as a whole.
 */

import type { z } from 'zod';
import { valueAt } from '../../base/plain-data.ts';
import type { Path } from './problem.ts';
import { type Issue, issuesOf } from './schema-problems.ts';

export interface ValidPart<T> {
  readonly value: T;
  /** Converts a path in `value` to the path in the original, where elements before it may have been removed. */
  readonly originalPath: (path: Path) => Path;
}

/** Every round removes something, and few errors hide others. */
const roundsMax = 20;

/** Undefined if nothing usable remains. */
export function validPart<S extends z.ZodType>(schema: S, plain: object): ValidPart<z.output<S>> | undefined {
  const rest = structuredClone(plain);
  const indexes = new Map<object, number[]>();
  for (let round = 0; round < roundsMax; round += 1) {
    const parsed = schema.safeParse(rest);
    if (parsed.success) return { value: parsed.data, originalPath: (path) => originalPath(rest, path, indexes) };
    const issues = issuesOf(parsed.error);
    // From the last to the first, so that removing an element does not move the others.
    for (const path of issues.flatMap(pathsOf).reverse()) if (!remove(rest, path, indexes)) return undefined;
  }
  return undefined;
}

function pathsOf(issue: Issue): readonly Path[] {
  const path = issue.path as Path;
  return issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [...path, key]) : [path];
}

/** Removes the value at `path`, or the innermost existing value around it. False: that is the whole configuration. */
function remove(root: object, path: Path, indexes: Map<object, number[]>): boolean {
  for (let length = path.length; length > 0; length -= 1) {
    const owner = valueAt(root, path.slice(0, length - 1));
    const step = path[length - 1] as string | number;
    if (typeof owner !== 'object' || owner === null || !Object.hasOwn(owner, step)) continue;
    if (Array.isArray(owner)) {
      const original = indexes.get(owner) ?? owner.map((_, index) => index);
      indexes.set(owner, original);
      original.splice(Number(step), 1);
      owner.splice(Number(step), 1);
    } else Reflect.deleteProperty(owner, step);
    return true;
  }
  return false;
}

function originalPath(root: object, path: Path, indexes: ReadonlyMap<object, readonly number[]>): Path {
  return path.map((step, length) => indexes.get(valueAt(root, path.slice(0, length)) as object)?.[Number(step)] ?? step);
}
