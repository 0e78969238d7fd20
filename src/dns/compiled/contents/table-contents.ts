/**
 * Contents of the answer table for one set of zones: builds it name by name and rebuilds what changed. When and why is
 * decided by table-writer.ts.
 */
import assert from 'node:assert/strict';
import { families } from '../../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { AnswerSource } from '../../authority/records-at.ts';
import { type ClientMap, restrictedRangesOf } from '../../geography/client-map.ts';
import { type Name, suffixesOf, wildcardBelow } from '../../protocol/names.ts';
import { closestZone, type Zone } from '../../zones/zone.ts';
import { type BlockBuilder, createBlockBuilder } from '../block-buffer.ts';
import { buildClientsBlock, buildDenialBlock, buildNameBlock, buildSoaBlock, type TableNumbers } from '../block-builder.ts';
import { createCompiler } from '../compile.ts';
import type { Proof } from '../compiled-name.ts';
import { type Control, epochOf, generationOf, isEpochPast, setGeneration } from '../control.ts';
import type { VariantCounters } from '../counters/variant-counters.ts';
import { buildLatencyBlock, setLatency } from '../latency-block.ts';
import { clientLayersMax, header, nameBlock, slotsPerService, zoneEntry } from '../layout.ts';
import { addressEntries, isPlainLoadBalancedName, proofAt } from '../load-balanced-names.ts';
import { denialRecords, soaRecords } from '../shared-records.ts';
import type { InitialSizes } from '../table-memory.ts';
import {
  addName,
  blockWords,
  classFor,
  compactedCopy,
  createTableMemory,
  pointerTo,
  reclaim,
  replaceBlock,
  storeBlock,
  type TableMemory,
} from '../table-memory.ts';
import type { TableBuffers } from '../table-reader.ts';
import { buildWithAddresses, differInAddressesOnly } from './changed-addresses.ts';
import { type BuiltTable, buildCopy, type Layout, unchangedBlocks } from './unchanged-blocks.ts';

export interface TableSize {
  readonly names: number;
  readonly bufferBytes: number;
  readonly usedBytes: number;
  readonly retiredBlocks: number;
}

export interface TableContents {
  /**
   * Builds everything, one name per step. Changed names can be rebuilt between steps. `previous`: complete contents that are kept current,
   * and whose zones differ by some names only. Plain load-balanced names are copied from there.
   */
  build(previous?: TableContents): Generator<undefined, void>;
  /** For the build of a successor. */
  readonly built: () => BuiltTable;
  /** Rebuilds these names and those that depend on them; returns all of them. */
  rebuild(names: Iterable<Name>): ReadonlySet<Name>;
  /** The same after the service of the name got another answer, with its NSEC records. `before`: the previous answer. */
  rebuildAnswer(name: Name, before: ServiceAnswer | undefined, after: ServiceAnswer): void;
  /** Rebuilds the NSEC records of the name. */
  rebuildDenials(name: Name): void;
  /** Does nothing unless the name is the apex of a zone. */
  rebuildSoa(apex: Name): void;
  /** Rebuilds the layers of client regions that changed. */
  rebuildClients(): void;
  /** Updates the latencies of these client networks; undefined: of all. */
  updateLatencies(networks?: Iterable<string>): void;
  names(): Name[];
  buffers(): TableBuffers;
  /** Sends the buffers to the readers, then activates them. Larger buffers follow the same way. */
  activate(): void;
  /** Frees blocks that no reader can hold. */
  reclaim(): void;
  size(): TableSize;
}

export interface TableContentsOptions {
  readonly control: Control;
  readonly counters: VariantCounters;
  /** The number of a service, which never changes. */
  readonly numberOf: (service: string) => number;
  /** The same for a client region. */
  readonly regionNumberOf: (region: string) => number;
  /** The same for a client region of a service and family. */
  readonly regionSlotOf: (text: string) => number;
  /** Called before a generation becomes active. */
  readonly onBuffers: (buffers: TableBuffers) => void;
  readonly sizes: InitialSizes;
}

export function createTableContents(source: AnswerSource, options: TableContentsOptions): TableContents {
  const { control, counters, numberOf, regionNumberOf, regionSlotOf, onBuffers, sizes } = options;
  const builder = createBlockBuilder(sizes.builderWords);
  const compiler = createCompiler(source);
  const layout = layoutOf(source);
  /** Names that depend on a name. */
  const dependents = new Map<Name, Set<Name>>();
  let memory = emptyMemory(layout, sizes);
  let generation = 0;
  let names = 0;
  /** Until then the buffer has no readers, and growing it needs no announcement. */
  let isActive = false;

  const numbers: TableNumbers = {
    zone: (apex) => layout.zoneNumbers.get(apex as Name) ?? assert.fail(`a reply contains an unknown zone: ${apex}`),
    region: regionNumberOf,
    selectionSlot: slotsBy(numberOf, regionSlotOf),
    counter: (selectionKey, variant) => counters.counterOf(selectionKey, variant),
    nsec: (zone, owner) => layout.chains[zone]?.indexOf(owner),
  };
  const buffers = (): TableBuffers => ({ generation, table: memory.buffer, counters: counters.buffer });

  /** Copies the built block into the table, and grows the table if it is full. */
  const storeBuilt = (builder: BlockBuilder): number => {
    const block = storeBlock(memory, builder);
    if (block !== 0) return block;
    memory = compactedCopy(
      memory,
      Math.max(sizes.spareWords, blockWords(classFor(builder.length)), Math.ceil(memory.allocator.usedWords / 2)),
    );
    if (isActive) activate();
    return storeBlock(memory, builder) || assert.fail('the block does not fit into the enlarged buffer');
  };
  /** Readers receive the buffers before these become active. */
  const activate = (): void => {
    isActive = true;
    generation = generationOf(control) + 1;
    memory.words[header.generation] = generation;
    onBuffers(buffers());
    setGeneration(control, generation);
  };

  const serviceNumberAt = (zone: Zone, name: Name): number => {
    const service = zone.nodes.get(name)?.service;
    return service === undefined ? -1 : numberOf(service);
  };
  /** Builds the block of the name; returns it unpublished, with the proof that it needed. */
  const buildName = (zone: Zone, name: Name, wildcard: number): { readonly block: number; readonly proof: Proof | undefined } => {
    const compiled = compiler.compile(zone, name);
    for (const other of compiled.dependsOn) dependents.set(other, (dependents.get(other) ?? new Set()).add(name));
    const number = numbers.zone(zone.apex);
    const location = {
      zone: number,
      wildcard,
      service: serviceNumberAt(zone, name),
      serviceBelow: serviceNumberAt(zone, wildcardBelow(name)),
    };
    buildNameBlock(builder, name, location, compiled, numbers);
    return { block: storeBuilt(builder), proof: compiled.proof };
  };
  const rebuildName = (name: Name): void => {
    const zone = closestZone(source.zones.zones, name);
    const pointer = pointerTo(memory, name);
    if (zone === undefined || pointer === undefined) return;
    const { block } = buildName(zone, name, memory.words[memory.words[pointer]! + nameBlock.wildcard]!);
    // Only now: the buffer may have grown. Its index stays in place.
    replaceBlock(memory, pointer, block, epochOf(control));
  };
  /** Returns false if the name must be compiled as a whole. */
  const rebuildAddresses = (name: Name, service: string): boolean => {
    const zone = closestZone(source.zones.zones, name);
    const pointer = pointerTo(memory, name);
    if (zone === undefined || pointer === undefined || !isPlainLoadBalancedName(zone, name, source)) return false;
    buildWithAddresses(builder, memory, memory.words[pointer]!, addressEntries(zone, name, service, source), numbers);
    const block = storeBuilt(builder);
    replaceBlock(memory, pointer, block, epochOf(control));
    return true;
  };
  const zoneAt = (number: number) => (memory.words[header.zonesAt] as number) + zoneEntry.words * number;
  const rebuildSoa = (apex: Name): void => {
    const number = layout.zoneNumbers.get(apex);
    if (number === undefined) return;
    const parts = soaRecords(layout.zones[number] as Zone, source);
    buildSoaBlock(builder, parts.ttls, parts.behindOwner);
    const block = storeBuilt(builder);
    replaceBlock(memory, zoneAt(number) + zoneEntry.soa, block, epochOf(control));
  };
  /** The layers that the table contains. */
  let layers: ClientMap['layers'] = [];
  const rebuildClients = (): void => {
    const { clients } = source;
    const regionNumbers = [0, ...clients.regions.map(regionNumberOf)];
    for (let index = 0; index < clientLayersMax; index += 1) {
      const layer = clients.layers[index];
      if (layer === layers[index]) continue;
      const block = layer === undefined ? 0 : storeBuilt(buildClientsBlock(layer, regionNumbers));
      replaceBlock(memory, header.clientLayers + index, block, epochOf(control));
    }
    if (clients.layers !== layers) {
      const block = clients.layers.length === 0 ? 0 : storeBuilt(buildClientsBlock(restrictedRangesOf(clients), regionNumbers));
      replaceBlock(memory, header.restrictedClients, block, epochOf(control));
    }
    layers = clients.layers;
  };
  const updateLatencies = (networks?: Iterable<string>): void => {
    const { latencies = new Map() } = source.clients;
    const update = (network: string) =>
      memory.words[header.latencies] !== 0 &&
      setLatency(memory.words, memory.words[header.latencies]!, network, latencies.get(network), regionNumberOf);
    if (networks !== undefined && [...networks].every(update)) return;
    const block = latencies.size === 0 ? 0 : storeBuilt(buildLatencyBlock(latencies, regionNumberOf));
    replaceBlock(memory, header.latencies, block, epochOf(control));
  };
  const rebuildDenials = (name: Name): void => {
    // At the apex of a nested zone, both zones have records.
    for (const suffix of suffixesOf(name)) {
      const number = layout.zoneNumbers.get(suffix);
      if (number !== undefined) rebuildDenial(number, name, undefined);
    }
  };
  /** `known`: the proof, if it is already computed. */
  const rebuildDenial = (number: number, name: Name, known: Proof | undefined): void => {
    const zone = layout.zones[number] as Zone;
    const index = layout.chains[number]?.indexOf(name);
    const proof = index === undefined ? undefined : (known ?? proofAt(zone, name, source));
    if (index === undefined || proof === undefined) return;
    buildDenialBlock(builder, denialRecords(zone, proof.nsec, proof.signatures));
    const block = storeBuilt(builder);
    replaceBlock(memory, (memory.words[zoneAt(number) + zoneEntry.sortedAt] as number) + index, block, epochOf(control));
  };
  const wildcardIndex = (zone: Zone, name: Name): number => source.dnssec?.denialOf(zone)?.indexAtOrBefore(wildcardBelow(name)) ?? 0;

  /** Returns false if the name must be compiled. */
  const copyName = (number: number, name: Name, from: BuiltTable): boolean => {
    const zone = layout.zones[number] as Zone;
    const index = layout.chains[number]?.indexOf(name);
    const blocks = unchangedBlocks(from, { source, layout }, number, name, index);
    if (blocks === undefined) return false;
    buildCopy(builder, from.memory, blocks.name);
    builder.setWord(nameBlock.wildcard, wildcardIndex(zone, name));
    const block = storeBuilt(builder);
    addName(memory, name, block);
    names += 1;
    if (index === undefined) return true;
    buildCopy(builder, from.memory, blocks.denial);
    const denial = storeBuilt(builder);
    replaceBlock(memory, (memory.words[zoneAt(number) + zoneEntry.sortedAt] as number) + index, denial, epochOf(control));
    return true;
  };

  function* build(previous?: TableContents): Generator<undefined, void> {
    rebuildClients();
    updateLatencies();
    yield;
    for (const [number, zone] of layout.zones.entries()) {
      rebuildSoa(zone.apex);
      for (const name of zone.nodes.keys()) {
        let known: Proof | undefined;
        // A nested zone may contain the name instead.
        const isOwn = closestZone(source.zones.zones, name) === zone;
        if (isOwn && previous !== undefined && copyName(number, name, previous.built())) {
          yield;
          continue;
        }
        if (isOwn) {
          const { block, proof } = buildName(zone, name, wildcardIndex(zone, name));
          // Only now: the buffer may have grown.
          addName(memory, name, block);
          names += 1;
          known = proof;
        }
        rebuildDenial(number, name, known);
        yield;
      }
    }
    // Compiling a name may have renewed signatures of a copied one, which the periodic renewal would then skip.
    for (const name of previous === undefined ? [] : [...dependents.keys()]) {
      rebuildName(name);
      rebuildDenials(name);
      yield;
    }
  }
  return {
    build,
    built: () => ({ source, layout, memory }),
    rebuild(changed) {
      const all = withDependents(changed, dependents);
      for (const name of all) rebuildName(name);
      return all;
    },
    rebuildAnswer(name, before, after) {
      if (!dependents.has(name) && differInAddressesOnly(before, after) && rebuildAddresses(name, after.service)) return;
      for (const each of withDependents([name], dependents)) rebuildName(each);
      // Also with the same types: if compiling has renewed the signature of the NSEC record, the periodic renewal skips it.
      rebuildDenials(name);
    },
    rebuildDenials,
    rebuildSoa,
    rebuildClients,
    updateLatencies,
    names: () => layout.zones.flatMap((zone) => namesOf(zone, source)),
    buffers,
    activate,
    reclaim: () => reclaim(memory.allocator, (epoch) => isEpochPast(control, epoch)),
    size: () => ({
      names,
      bufferBytes: memory.buffer.byteLength,
      usedBytes: 4 * (memory.allocator.start + memory.allocator.usedWords),
      retiredBlocks: memory.allocator.retired.length,
    }),
  };
}

function layoutOf({ zones, dnssec }: AnswerSource): Layout {
  const all = [...zones.zones.values()];
  return {
    zones: all,
    zoneNumbers: new Map(all.map(({ apex }, number) => [apex, number])),
    chains: all.map((zone) => dnssec?.denialOf(zone)),
  };
}

/** An empty buffer of sufficient size, with the positions of the zones' sorted names. */
function emptyMemory({ zones, chains }: Layout, sizes: InitialSizes): TableMemory {
  const names = zones.reduce((sum, { nodes }) => sum + nodes.size, 0);
  const sorted = chains.reduce((sum, each) => sum + (each?.owners.length ?? 0), 0);
  const each = sorted === 0 ? sizes.unsignedNameWords : sizes.signedNameWords;
  const memory = createTableMemory({ names, zones: zones.length, sorted }, names * each + sizes.spareWords);
  const { words } = memory;
  let sortedAt = (words[header.zonesAt] as number) + zoneEntry.words * zones.length;
  zones.forEach(({ apex }, number) => {
    const at = (words[header.zonesAt] as number) + zoneEntry.words * number;
    const count = chains[number]?.owners.length ?? 0;
    words[at + zoneEntry.apexLength] = apex.length;
    words[at + zoneEntry.sortedAt] = sortedAt;
    words[at + zoneEntry.sortedCount] = count;
    sortedAt += count;
  });
  return memory;
}

function slotsBy(
  numberOf: TableContentsOptions['numberOf'],
  regionSlotOf: TableContentsOptions['regionSlotOf'],
): TableNumbers['selectionSlot'] {
  return ({ service, family, region }) => {
    if (region === undefined) return slotsPerService * numberOf(service) + families.indexOf(family);
    return slotsPerService * regionSlotOf(`${family} ${region} ${service}`) + families.length;
  };
}

/** Names of a zone except those in nested zones. */
function namesOf(zone: Zone, { zones }: AnswerSource): Name[] {
  return [...zone.nodes.keys()].filter((name) => closestZone(zones.zones, name) === zone);
}

function withDependents(names: Iterable<Name>, dependents: ReadonlyMap<Name, ReadonlySet<Name>>): ReadonlySet<Name> {
  const all = new Set(names);
  for (const name of [...all]) for (const dependent of dependents.get(name) ?? []) all.add(dependent);
  return all;
}
