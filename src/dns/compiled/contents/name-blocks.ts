/** Builds the block of each name, with all its responses, and records which names have to be rebuilt when another one changes. */
import assert from 'node:assert/strict';
import { families } from '../../../projections/answers/address-family.ts';
import type { AnswerSource } from '../../authority/records-at.ts';
import { type Name, wildcardBelow } from '../../protocol/names.ts';
import { closestZone, type Zone } from '../../zones/zone.ts';
import type { BlockBuilder } from '../block-buffer.ts';
import { buildNameBlock, type TableNumbers } from '../block-builder.ts';
import { createCompiler } from '../compile.ts';
import type { Proof } from '../compiled-name.ts';
import type { VariantCounters } from '../counters/variant-counters.ts';
import { nameBlock, slotsPerService } from '../layout.ts';
import { addressEntries, isPlainLoadBalancedName } from '../load-balanced-names.ts';
import { pointerTo, type TableMemory } from '../table-memory.ts';
import { buildWithAddresses } from './changed-addresses.ts';
import type { Layout } from './table-layout.ts';
import type { TableStore } from './table-store.ts';
import { buildCopy } from './unchanged-blocks.ts';

export interface NameBlocks {
  /** Compiles a new name. Returns the proof that it needed. */
  add(zone: Zone, name: Name): Proof | undefined;
  /** Adds a name with its block of another table. */
  copy(zone: Zone, name: Name, from: TableMemory, block: number): void;
  /** Does nothing unless the table has the name. */
  rebuild(name: Name): void;
  /** The same for an answer that differs in addresses only. Returns false if the name must be compiled as a whole. */
  rebuildAddresses(name: Name, service: string): boolean;
  /** Names that depend on a name. */
  readonly dependents: ReadonlyMap<Name, ReadonlySet<Name>>;
}

/** The numbers in blocks that outlive a table. */
export interface NameNumbers {
  readonly counters: Pick<VariantCounters, 'counterOf'>;
  /** The number of a service, which never changes. */
  readonly numberOf: (service: string) => number;
  /** The same for a client region. */
  readonly regionNumberOf: (region: string) => number;
  /** The same for a client region of a service and family. */
  readonly regionSlotOf: (text: string) => number;
}

export function createNameBlocks(
  source: AnswerSource,
  layout: Layout,
  store: TableStore,
  builder: BlockBuilder,
  nameNumbers: NameNumbers,
): NameBlocks {
  const compiler = createCompiler(source);
  const numbers = tableNumbersOf(layout, nameNumbers);
  const dependents = new Map<Name, Set<Name>>();

  const wildcardIndex = (zone: Zone, name: Name): number => source.dnssec?.denialOf(zone)?.indexAtOrBefore(wildcardBelow(name)) ?? 0;

  function serviceNumberAt(zone: Zone, name: Name): number {
    const service = zone.nodes.get(name)?.service;
    return service === undefined ? -1 : nameNumbers.numberOf(service);
  }

  /** Leaves the block of the name in the builder. */
  function build(zone: Zone, name: Name, wildcard: number): Proof | undefined {
    const compiled = compiler.compile(zone, name);
    for (const other of compiled.dependsOn) dependents.set(other, (dependents.get(other) ?? new Set()).add(name));
    const location = {
      zone: numbers.zone(zone.apex),
      wildcard,
      service: serviceNumberAt(zone, name),
      serviceBelow: serviceNumberAt(zone, wildcardBelow(name)),
    };
    buildNameBlock(builder, name, location, compiled, numbers);
    return compiled.proof;
  }

  return {
    dependents,
    add(zone, name) {
      const proof = build(zone, name, wildcardIndex(zone, name));
      store.add(name, builder);
      return proof;
    },
    copy(zone, name, from, block) {
      buildCopy(builder, from, block);
      builder.setWord(nameBlock.wildcard, wildcardIndex(zone, name));
      store.add(name, builder);
    },
    rebuild(name) {
      const zone = closestZone(source.zones.zones, name);
      const memory = store.memory();
      const pointer = pointerTo(memory, name);
      if (zone === undefined || pointer === undefined) return;
      build(zone, name, memory.words[memory.words[pointer]! + nameBlock.wildcard]!);
      store.replace(pointer, builder);
    },
    rebuildAddresses(name, service) {
      const zone = closestZone(source.zones.zones, name);
      const memory = store.memory();
      const pointer = pointerTo(memory, name);
      if (zone === undefined || pointer === undefined || !isPlainLoadBalancedName(zone, name, source)) return false;
      // Such a block has answers for the names below, which would not be moved.
      if (source.zones.withheld !== undefined) return false;
      buildWithAddresses(builder, memory, memory.words[pointer]!, addressEntries(zone, name, service, source), numbers);
      store.replace(pointer, builder);
      return true;
    },
  };
}

function tableNumbersOf(layout: Layout, { counters, numberOf, regionNumberOf, regionSlotOf }: NameNumbers): TableNumbers {
  return {
    zone: (apex) => layout.zoneNumbers.get(apex as Name) ?? assert.fail(`a reply contains an unknown zone: ${apex}`),
    region: regionNumberOf,
    selectionSlot({ service, family, region }) {
      if (region === undefined) return slotsPerService * numberOf(service) + families.indexOf(family);
      return slotsPerService * regionSlotOf(`${family} ${region} ${service}`) + families.length;
    },
    counter: (selectionKey, variant) => counters.counterOf(selectionKey, variant),
    nsec: (zone, owner) => layout.chains[zone]?.indexOf(owner),
  };
}
