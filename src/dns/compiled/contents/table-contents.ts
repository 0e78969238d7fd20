/**
 * Contents of the answer table for one set of zones: builds it name by name and rebuilds what changed. When and why is
 * decided by table-writer.ts.
 */
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { AnswerSource } from '../../authority/records-at.ts';
import type { Name } from '../../protocol/names.ts';
import { closestZone, type Zone } from '../../zones/zone.ts';
import { createBlockBuilder } from '../block-buffer.ts';
import { differInAddressesOnly } from './changed-addresses.ts';
import { type ClientBlocks, createClientBlocks } from './client-blocks.ts';
import { createNameBlocks, type NameNumbers } from './name-blocks.ts';
import { emptyMemory, layoutOf } from './table-layout.ts';
import { createTableStore, type TableStore, type TableStoreOptions } from './table-store.ts';
import { type BuiltTable, unchangedBlocks } from './unchanged-blocks.ts';
import { createZoneBlocks, type ZoneBlocks } from './zone-blocks.ts';

export interface TableContents
  extends ClientBlocks,
    Pick<ZoneBlocks, 'rebuildSoa' | 'rebuildDenials'>,
    Pick<TableStore, 'buffers' | 'activate' | 'reclaim' | 'size'> {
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
  names(): Name[];
}

export type TableContentsOptions = TableStoreOptions & NameNumbers;

export function createTableContents(source: AnswerSource, options: TableContentsOptions): TableContents {
  const builder = createBlockBuilder(options.sizes.builderWords);
  const layout = layoutOf(source);
  const store = createTableStore(emptyMemory(layout, options.sizes), options);
  const nameBlocks = createNameBlocks(source, layout, store, builder, options);
  const zoneBlocks = createZoneBlocks(source, layout, store, builder);
  const clientBlocks = createClientBlocks(source, store, options.regionNumberOf);
  const { dependents } = nameBlocks;

  /** Returns false if the name must be compiled. */
  function copyName(number: number, name: Name, from: BuiltTable): boolean {
    const index = layout.chains[number]?.indexOf(name);
    const blocks = unchangedBlocks(from, { source, layout }, number, name, index);
    if (blocks === undefined) return false;
    nameBlocks.copy(layout.zones[number] as Zone, name, from.memory, blocks.name);
    if (index !== undefined) zoneBlocks.copyDenial(number, index, from.memory, blocks.denial);
    return true;
  }

  function buildName(number: number, name: Name, previous: TableContents | undefined): void {
    const zone = layout.zones[number] as Zone;
    // A nested zone may contain the name instead.
    const isOwn = closestZone(source.zones.zones, name) === zone;
    if (isOwn && previous !== undefined && copyName(number, name, previous.built())) return;
    const proof = isOwn ? nameBlocks.add(zone, name) : undefined;
    zoneBlocks.rebuildDenial(number, name, proof);
  }

  function* build(previous?: TableContents): Generator<undefined, void> {
    clientBlocks.rebuildClients();
    clientBlocks.updateLatencies();
    yield;
    for (const [number, zone] of layout.zones.entries()) {
      zoneBlocks.rebuildSoa(zone.apex);
      for (const name of zone.nodes.keys()) {
        buildName(number, name, previous);
        yield;
      }
    }
    // Compiling a name may have renewed signatures of a copied one, which the periodic renewal would then skip.
    for (const name of previous === undefined ? [] : [...dependents.keys()]) {
      nameBlocks.rebuild(name);
      zoneBlocks.rebuildDenials(name);
      yield;
    }
  }

  return {
    build,
    built: () => ({ source, layout, memory: store.memory() }),
    rebuild(changed) {
      const all = withDependents(changed, dependents);
      for (const name of all) nameBlocks.rebuild(name);
      return all;
    },
    rebuildAnswer(name, before, after) {
      if (!dependents.has(name) && differInAddressesOnly(before, after) && nameBlocks.rebuildAddresses(name, after.service)) return;
      for (const each of withDependents([name], dependents)) nameBlocks.rebuild(each);
      // Also with the same types: if compiling has renewed the signature of the NSEC record, the periodic renewal skips it.
      zoneBlocks.rebuildDenials(name);
    },
    rebuildDenials: zoneBlocks.rebuildDenials,
    rebuildSoa: zoneBlocks.rebuildSoa,
    rebuildClients: clientBlocks.rebuildClients,
    updateLatencies: clientBlocks.updateLatencies,
    names: () => layout.zones.flatMap((zone) => namesOf(zone, source)),
    buffers: store.buffers,
    activate: store.activate,
    reclaim: store.reclaim,
    size: store.size,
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
