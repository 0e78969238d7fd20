/** The places of the zones in one table. They are fixed when it is created, so other zones or names need a new table. */
import type { AnswerSource } from '../../authority/records-at.ts';
import type { NsecChain } from '../../dnssec/nsec.ts';
import type { Name } from '../../protocol/names.ts';
import type { Zone } from '../../zones/zone.ts';
import { header, zoneEntry } from '../layout.ts';
import { createTableMemory, type InitialSizes, type TableMemory } from '../table-memory.ts';

/** The zones and their sorted names when the buffer was created. */
export interface Layout {
  readonly zones: readonly Zone[];
  readonly zoneNumbers: ReadonlyMap<Name, number>;
  /** The names of each zone in canonical order; undefined: the zone is not signed. */
  readonly chains: readonly (NsecChain | undefined)[];
}

export function layoutOf({ zones, dnssec }: AnswerSource): Layout {
  const all = [...zones.zones.values()];
  return {
    zones: all,
    zoneNumbers: new Map(all.map(({ apex }, number) => [apex, number])),
    chains: all.map((zone) => dnssec?.denialOf(zone)),
  };
}

/** An empty buffer of sufficient size, with the positions of the zones' sorted names. */
export function emptyMemory({ zones, chains }: Layout, sizes: InitialSizes): TableMemory {
  const names = zones.reduce((sum, { nodes }) => sum + nodes.size, 0);
  const sorted = chains.reduce((sum, each) => sum + (each?.owners.length ?? 0), 0);
  const each = sorted === 0 ? sizes.unsignedNameWords : sizes.signedNameWords;
  const memory = createTableMemory({ names, zones: zones.length, sorted }, names * each + sizes.spareWords);
  const { words } = memory;
  let sortedAt = zoneEntryAt(memory, zones.length);
  zones.forEach(({ apex }, number) => {
    const at = zoneEntryAt(memory, number);
    const count = chains[number]?.owners.length ?? 0;
    words[at + zoneEntry.apexLength] = apex.length;
    words[at + zoneEntry.sortedAt] = sortedAt;
    words[at + zoneEntry.sortedCount] = count;
    sortedAt += count;
  });
  return memory;
}

export function zoneEntryAt({ words }: TableMemory, number: number): number {
  return words[header.zonesAt]! + zoneEntry.words * number;
}

/** The word that points to the NSEC record with this index in the zone. */
export function denialPointer(memory: TableMemory, number: number, index: number): number {
  return memory.words[zoneEntryAt(memory, number) + zoneEntry.sortedAt]! + index;
}
