/**
 * Converts the records of a provider to static records, for the guards of a change. A zone may have anything, so nothing is validated,
 * and a record gets only the fields that a guard reads.
 */
import { memoize } from '../../../base/memoize.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import type { ZoneContents } from '../../../commands/names/name-commands.ts';
import { staticRecordOf, targetOf } from '../../../commands/names/provider-change.ts';
import type { StaticRecord } from '../../../events/settings/zones.ts';
import { addressesOfRecord } from '../../../projections/configuration/removed-records.ts';
import type { FoundRecords, OtherRecord } from './record-target.ts';

export function zoneContents(found: FoundRecords, owner: string): ZoneContents {
  const owned = new Set<string>();
  const foreign = new Map(Array.from(found.aliases, (name) => [name, (found.recordsOf?.(name) ?? []).map(({ content }) => content)]));
  for (const set of found.sets.filter(({ values }) => values.length > 0)) {
    if (set.owner === owner) owned.add(set.name);
    else foreign.getOrInsertComputed(set.name, () => []).push(...set.values);
  }
  return { records: staticRecordsIn(found), owned, foreign };
}

/** The sets of HTTPS and SVCB records whose hints lead clients to one of the addresses, such as `example.com HTTPS`. */
export function hintsAt({ others = [] }: FoundRecords, addresses: ReadonlySet<string>): readonly string[] {
  const hasHint = (record: OtherRecord) => addressesOfRecord(otherRecordOf(record), new Map()).some((address) => addresses.has(address));
  return others.flatMap((record) => (isBinding(record.type) && hasHint(record) ? `${record.name} ${record.type}` : []));
}

const isBinding = (type: string): type is 'HTTPS' | 'SVCB' => type === 'HTTPS' || type === 'SVCB';

/** The addresses are those of the sets, which include the writes since the read. */
const staticRecordsIn = memoize(({ sets, aliases, recordsOf, others = [] }: FoundRecords): readonly StaticRecord[] => [
  ...sets.flatMap(({ name, type, values }) => values.map((content) => staticRecordOf(name, { type, content }))),
  ...[...aliases].flatMap((name) => (recordsOf?.(name) ?? []).flatMap((each) => (each.type === 'CNAME' ? staticRecordOf(name, each) : []))),
  ...others.map(otherRecordOf),
]);

function otherRecordOf({ name: owner, type, data }: OtherRecord): StaticRecord {
  const name = `${owner}.`;
  if (type === 'TXT') return { name, type, text: data };
  const words = data.trim().split(/\s+/);
  const target = targetOf(words.at(-1) ?? '');
  if (type === 'NS') return { name, type, target };
  if (type === 'MX') return { name, type, target, preference: 0 };
  if (type === 'SRV') return { name, type, target, port: Number(words.at(-2)), priority: 0, weight: 0 };
  if (!isBinding(type)) return { name, type, data } as StaticRecord;
  const hints = (['ipv4hint', 'ipv6hint'] as const).flatMap((key) => {
    const list = words.find((word) => word.startsWith(`${key}=`))?.split(/[=",]/);
    return list === undefined ? [] : [[key, list.flatMap((word) => canonicalAddress(word) ?? [])] as const];
  });
  return { name, type, priority: Number(words[0]), target: targetOf(words[1] ?? ''), params: Object.fromEntries(hints) };
}
