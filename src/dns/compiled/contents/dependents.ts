/**
 * Which names have to be compiled again when another one changes. A name depends on one aspect of another, so that a change compiles few:
 *
 * | aspect    | changes with                                                        | is read by                                  |
 * |-----------|---------------------------------------------------------------------|---------------------------------------------|
 * | route     | the existence of the name, its CNAME, NS, service or zone           | a CNAME or NS whose target is at or below it |
 * | records   | any of its static records                                           | a response with them, or with their denial  |
 * | proof     | its NSEC record                                                     | a denial, or an answer from a wildcard      |
 * | signature | the renewal of one of its signatures                                | a response with it                          |
 * | answer    | the answer of its service                                           | the name above a load-balanced wildcard     |
 */

import type { Name } from '../../protocol/names.ts';

export type Aspect = 'route' | 'records' | 'proof' | 'signature' | 'answer';
export type Dependency = `${Aspect} ${string}`;

export const dependencyOn = (aspect: Aspect, name: Name): Dependency => `${aspect} ${name}`;

export interface Dependents {
  of(dependency: Dependency): Iterable<Name>;
  /** Replaces the dependencies of the name. */
  set(name: Name, dependencies: Iterable<Dependency>): void;
  copy(): Dependents;
}

export function createDependents(
  byName = new Map<Name, readonly Dependency[]>(),
  byDependency = new Map<Dependency, Set<Name>>(),
): Dependents {
  return {
    of: (dependency) => byDependency.get(dependency) ?? [],
    set(name, dependencies) {
      for (const dependency of byName.get(name) ?? []) {
        const names = byDependency.get(dependency);
        if (names?.delete(name) && names.size === 0) byDependency.delete(dependency);
      }
      const all = [...dependencies];
      for (const dependency of all) byDependency.getOrInsertComputed(dependency, () => new Set()).add(name);
      if (all.length === 0) byName.delete(name);
      else byName.set(name, all);
    },
    copy: () => createDependents(new Map(byName), new Map(Array.from(byDependency, ([key, names]) => [key, new Set(names)]))),
  };
}
