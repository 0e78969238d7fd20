/**
 * Limits the records that CNAMEs repeat. The compiled answers of a CNAME contain all records of its target, once more for the names below a
 * wildcard, and all that again with signatures. So a small change at run time could need more memory than the answer table can have.
 */

import type { Zone } from '../../events/settings/zones.ts';
import { closestZoneName, ownerName, ownerOfSet, recordSetsIn } from '../../projections/configuration/record-sets.ts';
import { recordBytes } from './changed-records.ts';

/** The answer table is one buffer of at most 4 GiB, which grows by half when it is full. */
const repeatedBytesMax = 2 * 1024 ** 3;
/** Smaller targets are no cause: there are not enough CNAMEs. */
const largeBytesMin = 1024;
/** As in `dns/protocol/limits.ts`. */
const aliasesMax = 8;

/** The record sets of one name. */
interface Target {
  readonly sets: string[];
  bytes: number;
  /** The target of its CNAME. */
  next?: string;
}

/** Names the CNAMEs to large targets, and the records of these, so that only they are suspended. */
export function* repeatedRecordProblems(
  zones: readonly Zone[],
  isSigned: boolean,
): Iterable<{ readonly error: string; readonly remedy: string }> {
  if (repeatedBytesAtMost(zones) <= repeatedBytesMax) return;
  const names = targetsIn(zones);
  const causes = new Set<Target>();
  let total = 0;
  for (const [owner, cname] of names) {
    const target = cname.next === undefined ? undefined : finalTarget(names, cname.next, aliasesMax);
    if (target === undefined) continue;
    total += target.bytes * (owner.startsWith('*.') ? 2 : 1) * (isSigned ? 2 : 1);
    if (target.bytes >= largeBytesMin) causes.add(cname).add(target);
  }
  if (total <= repeatedBytesMax) return;
  const message = `the answers of all CNAMEs would repeat ${total} bytes of their targets, the maximum is ${repeatedBytesMax}`;
  const remedy = 'use fewer CNAMEs, or fewer records at their targets';
  for (const { sets } of causes) for (const set of sets) yield { error: `record ${set}: ${message}`, remedy };
}

/** Of a CNAME with the longest target. */
const cnameBytesMax = 300;

/** As if each CNAME were a signed wildcard with the largest target. It follows no chain. */
function repeatedBytesAtMost(zones: readonly Zone[]): number {
  const bytesAt = new Map<string, number>();
  let [cnames, largest] = [0, 0];
  for (const zone of zones) {
    for (const record of zone.records) {
      if (record.type === 'CNAME') cnames += 1;
      else {
        const owner = ownerName(record.name, zone.name);
        const bytes = (bytesAt.get(owner) ?? 0) + recordBytes([record], zone.name);
        bytesAt.set(owner, bytes);
        largest = Math.max(largest, bytes);
      }
    }
  }
  return 4 * cnames * (largest + cnameBytesMax);
}

/** By owner. */
function targetsIn(zones: readonly Zone[]): ReadonlyMap<string, Target> {
  const apexes = new Set(zones.map(({ name }) => name));
  const names = new Map<string, Target>();
  for (const [set, { records }] of recordSetsIn(zones)) {
    const owner = ownerOfSet(set);
    const zone = closestZoneName(apexes, owner) ?? owner;
    const target = names.getOrInsertComputed(owner, (): Target => ({ sets: [], bytes: 0 }));
    target.sets.push(set);
    target.bytes += recordBytes(records, zone);
    const [record] = records;
    if (record?.type === 'CNAME') target.next = record.target === '@' ? zone : record.target;
  }
  return names;
}

function finalTarget(names: ReadonlyMap<string, Target>, name: string, aliasesLeft: number): Target | undefined {
  const target = names.get(name) ?? wildcardAbove(names, name);
  return target?.next === undefined || aliasesLeft === 0 ? target : finalTarget(names, target.next, aliasesLeft - 1);
}

function wildcardAbove(names: ReadonlyMap<string, Target>, name: string): Target | undefined {
  if (!name.includes('.')) return undefined;
  const parent = name.slice(name.indexOf('.') + 1);
  return names.get(`*.${parent}`) ?? wildcardAbove(names, parent);
}
