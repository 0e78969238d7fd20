/**
 * Translates changes of record sets to operations of one batch, which Cloudflare makes all or not at all. At its nameservers they appear
 * one by one in any order, so an address changes in place, by the id of its record:
 *
 *     address before   address after   operation
 *     yes              yes             the record is patched with the same content: the batch fails if it was deleted meanwhile
 *     yes              no              patched to a new address, if there is one; else deleted
 *     no               yes             created, if no record is left to be patched
 *
 * So a record set that keeps an address always has a record at every nameserver. Only the last deletion removes the ownership record.
 */
import { ownershipName, ownershipText } from '../records/ownership.ts';
import type { RecordChange, RecordSet } from '../records/record-target.ts';

/** The records of a set as they were read. */
export interface StoredSet {
  readonly records: readonly { readonly id: string; readonly content: string }[];
  /** Id of the ownership record. */
  readonly ownershipId: string | undefined;
}

interface RecordContent {
  readonly type: 'A' | 'AAAA' | 'TXT';
  readonly name: string;
  readonly content: string;
  /** 1: automatic. */
  readonly ttl: number;
  readonly proxied?: boolean;
  /** For people, in the dashboard. Only of new records: people may change it. */
  readonly comment?: string;
}

export interface Batch {
  readonly deletes: readonly { readonly id: string }[];
  readonly patches: readonly (RecordContent & { readonly id: string })[];
  readonly posts: readonly RecordContent[];
}

export interface BatchOptions {
  readonly zone: string;
  readonly owner: string;
  readonly proxied: boolean;
}

/** `stored`: the records of `change.before`. */
export function batchOf(change: RecordChange, stored: StoredSet | undefined, { zone, owner, proxied }: BatchOptions): Batch {
  const { records = [], ownershipId } = stored ?? {};
  const { after } = change;
  if (after === undefined) {
    const ids = records.map(({ id }) => id);
    return { deletes: [...ids, ...(ownershipId === undefined ? [] : [ownershipId])].map((id) => ({ id })), patches: [], posts: [] };
  }
  const comment = `managed by opengslb, owner ${owner}`;
  const contentOf = (content: string): RecordContent => ({
    type: after.type,
    name: after.name,
    content,
    proxied,
    ttl: proxied ? 1 : after.ttlSeconds,
  });
  const kept = records.filter(({ content }) => after.values.includes(content));
  const free = records.filter(({ content }) => !after.values.includes(content));
  const added = missingIn(kept, after);
  const ownership = { type: 'TXT' as const, name: ownershipName(after, zone), content: `"${ownershipText(owner)}"`, ttl: 1, comment };
  return {
    deletes: free.slice(added.length).map(({ id }) => ({ id })),
    patches: [
      ...kept.map(({ id, content }) => ({ id, ...contentOf(content) })),
      ...free.slice(0, added.length).map(({ id }, at) => ({ id, ...contentOf(added[at] as string) })),
    ],
    posts: [
      ...added.slice(free.length).map((content) => ({ ...contentOf(content), comment })),
      ...(ownershipId === undefined ? [ownership] : []),
    ],
  };
}

function missingIn(records: StoredSet['records'], { values }: RecordSet): readonly string[] {
  const present = new Set(records.map(({ content }) => content));
  return values.filter((value) => !present.has(value));
}

export function operationsIn({ deletes, patches, posts }: Batch): number {
  return deletes.length + patches.length + posts.length;
}

/** Joins batches of different record sets. */
export function joined(batches: readonly Batch[]): Batch {
  return {
    deletes: batches.flatMap(({ deletes }) => deletes),
    patches: batches.flatMap(({ patches }) => patches),
    posts: batches.flatMap(({ posts }) => posts),
  };
}
