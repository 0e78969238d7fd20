/** Builds the blocks that negative responses share: the SOA of each zone, and its NSEC records in canonical order. */
import type { AnswerSource } from '../../authority/records-at.ts';
import { type Name, suffixesOf } from '../../protocol/names.ts';
import type { Zone } from '../../zones/zone.ts';
import type { BlockBuilder } from '../block-buffer.ts';
import { buildDenialBlock, buildSoaBlock } from '../block-builder.ts';
import type { Proof } from '../compiled-name.ts';
import { zoneEntry } from '../layout.ts';
import { proofAt } from '../load-balanced-names.ts';
import { denialRecords, soaRecords } from '../shared-records.ts';
import type { TableMemory } from '../table-memory.ts';
import { denialPointer, type Layout, zoneEntryAt } from './table-layout.ts';
import type { TableStore } from './table-store.ts';
import { buildCopy } from './unchanged-blocks.ts';

/** `number` is that of a zone in the layout. */
export interface ZoneBlocks {
  /** Does nothing unless the name is the apex of a zone. */
  rebuildSoa(apex: Name): void;
  /** Rebuilds the NSEC records of the name. */
  rebuildDenials(name: Name): void;
  /** The same in one zone. `known`: the proof, if it is already computed. */
  rebuildDenial(number: number, name: Name, known: Proof | undefined): void;
  /** Copies a block of another table to this place among the NSEC records. */
  copyDenial(number: number, index: number, from: TableMemory, block: number): void;
}

export function createZoneBlocks(source: AnswerSource, layout: Layout, store: TableStore, builder: BlockBuilder): ZoneBlocks {
  function rebuildDenial(number: number, name: Name, known: Proof | undefined): void {
    const zone = layout.zones[number] as Zone;
    const index = layout.chains[number]?.indexOf(name);
    if (index === undefined) return;
    const proof = known ?? proofAt(zone, name, source);
    if (proof === undefined) return;
    buildDenialBlock(builder, denialRecords(zone, proof.nsec, proof.signatures));
    store.replace(denialPointer(store.memory(), number, index), builder);
  }

  return {
    rebuildSoa(apex) {
      const number = layout.zoneNumbers.get(apex);
      if (number === undefined) return;
      const parts = soaRecords(layout.zones[number] as Zone, source);
      buildSoaBlock(builder, parts.ttls, parts.behindOwner);
      store.replace(zoneEntryAt(store.memory(), number) + zoneEntry.soa, builder);
    },
    rebuildDenials(name) {
      // At the apex of a nested zone, both zones have records.
      for (const suffix of suffixesOf(name)) {
        const number = layout.zoneNumbers.get(suffix);
        if (number !== undefined) rebuildDenial(number, name, undefined);
      }
    },
    rebuildDenial,
    copyDenial(number, index, from, block) {
      buildCopy(builder, from, block);
      store.replace(denialPointer(store.memory(), number, index), builder);
    },
  };
}
