/**
 * Converts changes of record sets to prerequisites and updates (RFC 2136 sections 2.4 and 2.5). The nameserver executes all updates of a
 * message at once, and only if all its prerequisites are met. All changes of one name are in the same message.
 *
 *     before                     after    prerequisites                                    updates
 *     none                       a set    no records of this type, no CNAME                add it and its ownership record
 *     only an ownership record   a set    the same                                         replace both
 *     only an ownership record   none     no records of this type                          delete both
 *     a set                      a set    these records, and an ownership record or none   replace both
 *     a set                      none     the same                                         delete both
 *     a CNAME that is taken      a set    no records of this type, a CNAME                 delete the CNAME, and add both
 *
 * A change that `leaves` records adds those, and no ownership record.
 */
import { classIn, types } from '../../../dns/protocol/codes.ts';
import { type Name, nameOf, wireNameOf } from '../../../dns/protocol/names.ts';
import { addressRdata, textRdata } from '../../../dns/protocol/rdata.ts';
import { encodeRecord, nameBytes, type WireRecord } from '../../../dns/update/message.ts';
import type { DnsUpdateSettings } from '../../../events/settings/publishers.ts';
import { replacesAlias } from '../records/handover-changes.ts';
import { ownershipName, ownershipText } from '../records/ownership.ts';
import type { RecordChange } from '../records/record-target.ts';
import { DnsUpdateError } from './dns-update-error.ts';

const [classNone, classAny] = [254, 255];
const noRdata = Buffer.alloc(0);

/** As a prerequisite: there are no such records. */
export const noneOf = (name: Name, type: number): WireRecord => ({ name, type, class: classNone, ttlSeconds: 0, rdata: noRdata });
/** As a prerequisite: there are such records. As an update: delete them all. */
export const allOf = (name: Name, type: number): WireRecord => ({ name, type, class: classAny, ttlSeconds: 0, rdata: noRdata });
/** As a prerequisite, with a TTL of 0: the records of this name and type are exactly those in the message. As an update: add it. */
export const updateRecordOf = (name: Name, type: number, rdata: Buffer, ttlSeconds = 0): WireRecord => ({
  name,
  type,
  class: classIn,
  ttlSeconds,
  rdata,
});
/** As an update: delete this one record. */
export const withoutRecord = (record: WireRecord): WireRecord => ({ ...record, class: classNone, ttlSeconds: 0 });

/** The changes of one name. */
export interface NameUpdate {
  readonly name: string;
  readonly prerequisites: readonly WireRecord[];
  readonly updates: readonly WireRecord[];
  /** Length in a message. */
  readonly bytes: number;
}

/** Zone, and owner of its new records. */
type UpdatePlace = Pick<DnsUpdateSettings, 'zone' | 'owner'>;

/** In the order of the changes. Throws if a change cannot be written. */
export function nameUpdates(changes: readonly RecordChange[], place: UpdatePlace, bytesMax: number): readonly NameUpdate[] {
  const byName = new Map<string, RecordChange[]>();
  for (const change of changes) byName.set(change.name, [...(byName.get(change.name) ?? []), change]);
  return [...byName].map(([name, ofName]) => {
    const records = ofName.map((change) => recordsFor(change, replacesAlias(change), place));
    const prerequisites = records.flatMap((ofChange) => ofChange.prerequisites);
    const updates = records.flatMap((ofChange) => ofChange.updates);
    const bytes = [...prerequisites, ...updates].reduce((sum, record) => sum + encodeRecord(record).length, 0);
    if (bytes > bytesMax)
      throw new DnsUpdateError(
        'dns-update-change-invalid',
        `${name} has too many addresses for one update`,
        'set answers: of its name to a lower number',
        true,
      );
    return { name, prerequisites, updates, bytes };
  });
}

function recordsFor(
  { name: text, type: family, before, after, leaves }: RecordChange,
  replaces: boolean,
  { zone, owner }: UpdatePlace,
): Pick<NameUpdate, 'prerequisites' | 'updates'> {
  const type = types[family];
  const name = nameOf(text);
  const ownership = nameOf(ownershipName({ name: text, type: family }, zone));
  if (name === undefined || ownership === undefined)
    throw new DnsUpdateError(
      'dns-update-change-invalid',
      `${text} is too long for an ownership record`,
      'shorten it, or leave it out with publishers.dns_update.names',
      true,
    );
  // An empty set would delete the name. Only a change without `after` may do that.
  if (after?.values.length === 0)
    throw new DnsUpdateError(
      'dns-update-change-invalid',
      `${text} would lose its addresses`,
      'none is needed: the records stay as they are',
      true,
    );

  const prerequisites: WireRecord[] = [];
  if (before !== undefined && before.values.length > 0) {
    prerequisites.push(...before.values.map((value) => updateRecordOf(name, type, addressRdata(family, value))));
    prerequisites.push(before.owner === undefined ? noneOf(ownership, types.TXT) : allOf(ownership, types.TXT));
  } else {
    prerequisites.push(noneOf(name, type));
    // A nameserver ignores an address beside a CNAME without an error.
    if (after !== undefined) prerequisites.push((replaces ? allOf : noneOf)(name, types.CNAME));
  }
  const updates = [...(replaces ? [allOf(name, types.CNAME)] : []), allOf(name, type), allOf(ownership, types.TXT)];
  for (const { type: left, content, ttl } of leaves ?? []) {
    const rdata = left === 'CNAME' ? nameBytes(wireNameOf(content)) : addressRdata(left, content);
    updates.push(updateRecordOf(name, types[left], rdata, ttl));
  }
  if (after !== undefined && leaves === undefined) {
    updates.push(...after.values.map((value) => updateRecordOf(name, type, addressRdata(family, value), after.ttlSeconds)));
    updates.push(updateRecordOf(ownership, types.TXT, textRdata(ownershipText(owner)), after.ttlSeconds));
  }
  return { prerequisites, updates };
}

/** As few messages as possible, in the same order. */
export function messagesOf(updates: readonly NameUpdate[], bytesMax: number): readonly (readonly NameUpdate[])[] {
  const messages: NameUpdate[][] = [];
  let free = 0;
  for (const update of updates) {
    if (update.bytes > free) {
      messages.push([]);
      free = bytesMax;
    }
    messages.at(-1)!.push(update);
    free -= update.bytes;
  }
  return messages;
}

export const oneOf = ([first, ...others]: readonly NameUpdate[]) =>
  others.length === 0 ? first?.name : `${first?.name} or one of ${others.length} other names`;
