/**
 * Decides which namespace has a name. Only namespaces that the most specific assignment lists take part; without one, all do.
 *
 *     the holder                                   owner
 *     still has an object with the name            the holder, so that an edit of an old object takes nothing
 *     is stored, and some kind is not listed yet   none: its object may be of that kind
 *     else                                         the namespace of the oldest object; one that is not accepted comes last, and holds nothing
 *
 * A canary Ingress wins nothing either: its main Ingress may be in another namespace. Holders of contested names are stored, for the next process.
 */
import { isCanary } from '../objects.ts';
import type { HostClaim } from './claims.ts';

export interface HolderStorage {
  /** Namespaces by name. */
  read(): Readonly<Record<string, string>>;
  write(holders: Readonly<Record<string, string>>): void;
}

/** Namespaces by name or wildcard. */
export type Assignments = ReadonlyMap<string, readonly string[]>;

export interface Ownership {
  /** `assigned`: the namespaces of the assignment that applies. */
  decide(
    name: string,
    claims: readonly HostClaim[],
    areAllKindsListed: boolean,
  ): { readonly owner: string | undefined; readonly assigned: readonly string[] | undefined };
  /** Forgets the holders that are not stored, because they were chosen without the objects of a kind. Returns the stored names. */
  reset(): readonly string[];
  /** Writes the holders if they changed. */
  save(): void;
}

/** A Secret has at most 1 MiB. */
const storedMax = 1_000;

export function oldestFirst({ object: one }: HostClaim, { object: other }: HostClaim): number {
  const [id, otherId] = [`${one.namespace} ${one.name} ${one.kind}`, `${other.namespace} ${other.name} ${other.kind}`];
  return one.createdAt - other.createdAt || Number(id > otherId) - Number(id < otherId);
}

function assignedNamespaces(assignments: Assignments, name: string): readonly string[] | undefined {
  let assigned = assignments.get(name);
  for (let dot = name.indexOf('.'); assigned === undefined && dot !== -1; dot = name.indexOf('.', dot + 1)) {
    assigned = assignments.get(`*${name.slice(dot)}`);
  }
  return assigned;
}

export function createOwnership(assignments: Assignments, storage: HolderStorage): Ownership {
  const stored = new Map(Object.entries(storage.read()));
  let holders = new Map(stored);
  /** Stored by an earlier process, and not yet seen with an object. */
  const unseen = new Set(stored.keys());
  let isSaved = true;

  function hold(name: string, holder: string | undefined, isContested: boolean): void {
    if (holder === undefined) holders.delete(name);
    else holders.set(name, holder);
    const kept = isContested && (stored.has(name) || stored.size < storedMax) ? holder : undefined;
    if (kept === stored.get(name)) return;
    if (kept === undefined) stored.delete(name);
    else stored.set(name, kept);
    isSaved = false;
  }

  return {
    decide(name, claims, areAllKindsListed) {
      const assigned = assignedNamespaces(assignments, name);
      const isAllowed = (namespace: string) => assigned?.includes(namespace) ?? true;
      const allowed = claims.filter(({ object }) => isAllowed(object.namespace)).sort(oldestFirst);
      const before = holders.get(name);
      const isPresent = allowed.some(({ object }) => object.namespace === before);
      const mayBeUnlisted = !areAllKindsListed && unseen.has(name) && before !== undefined && isAllowed(before);
      if (mayBeUnlisted && !isPresent) return { owner: undefined, assigned };
      const accepted = allowed.filter(({ isAccepted }) => isAccepted);
      const holder = isPresent ? before : accepted.find(({ object }) => !isCanary(object))?.object.namespace;
      const isContested = allowed.some(({ object }) => object.namespace !== holder);
      // Its rival may be of the kind that is not listed.
      if (!mayBeUnlisted || isContested) {
        unseen.delete(name);
        hold(name, holder, isContested);
      }
      return { owner: holder ?? (accepted[0] ?? allowed[0])?.object.namespace, assigned };
    },
    reset() {
      holders = new Map(stored);
      return [...stored.keys()];
    },
    save() {
      if (!isSaved) storage.write(Object.fromEntries(stored));
      isSaved = true;
    },
  };
}
