/**
 * Contents of one answer table: follows other zones by their difference, name by name, and rebuilds what changed with an answer. When and
 * why is decided by table-writer.ts and zone-builds.ts.
 */
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import { type AnswerSource, typesOfService } from '../../authority/records-at.ts';
import { rankIn } from '../../dnssec/nsec.ts';
import { type Name, suffixesOf } from '../../protocol/names.ts';
import { type BlockBuilder, createBlockBuilder } from '../block-buffer.ts';
import { buildDenialBlock, buildSoaBlock } from '../block-builder.ts';
import type { Proof } from '../compiled-name.ts';
import { proofAt } from '../load-balanced-names.ts';
import { denialRecords, soaRecords } from '../shared-records.ts';
import { createTableMemory, type InitialSizes } from '../table-memory.ts';
import { differInAddressesOnly } from './changed-addresses.ts';
import { type ClientBlocks, createClientBlocks } from './client-blocks.ts';
import { type Aspect, createDependents, type Dependents, dependencyOn } from './dependents.ts';
import { denialPointer, directoryExtent, nodeCount, rewriteDirectory, soaPointer } from './directory.ts';
import { answeringZone, createNameBlocks, type NameNumbers } from './name-blocks.ts';
import { emptyLayout, type Layout } from './table-layout.ts';
import { createTableStore, type TableSize, type TableStore, type TableStoreOptions } from './table-store.ts';
import { zoneDifference } from './zone-difference.ts';
import type { ZoneView } from './zone-views.ts';

/** From the zones of some contents to those of `source`. It is valid until the contents change. */
export interface Difference {
  readonly source: ZoneView;
  readonly layout: Layout;
  /** The names to compile or remove. */
  readonly names: ReadonlySet<Name>;
  /** How many of them do not wait to be compiled anyway. */
  readonly cost: number;
  readonly removedServices: readonly string[];
}

export interface TableContents extends ClientBlocks, Pick<TableStore, 'buffers' | 'activate' | 'reclaim'> {
  differenceTo(source: ZoneView): Difference;
  /** Makes the names of the difference stale. Readers see nothing of it before `activate`, which requires that none is left. */
  change(difference: Difference): void;
  /** The same in other contents, which begin as a copy of these, or empty if little would remain. */
  successor(difference: Difference): TableContents;
  /** Compiles one stale name. Returns false if there was none. */
  buildNext(): boolean;
  staleCount(): number;
  /** Compiles the name again, with its NSEC records, and its SOA if it is an apex. */
  rebuild(name: Name): void;
  /** The service of the name got another answer. `before`: the previous one. */
  rebuildAnswer(name: Name, before: ServiceAnswer | undefined, after: ServiceAnswer): void;
  rebuildSoa(apex: Name): void;
  dependentsOf(aspect: Aspect, name: Name): Iterable<Name>;
  names(): Name[];
  size(): TableSize & { readonly names: number };
}

export type TableContentsOptions = TableStoreOptions & NameNumbers & { readonly table: Pick<AnswerSource, 'clients'> };

/** All names of the source are stale. */
export function createTableContents(source: ZoneView, options: TableContentsOptions): TableContents {
  const { layout, names } = zoneDifference(emptyLayout, source);
  const store = createTableStore(createTableMemory(expectedWords(layout, options.sizes)), options);
  const contents = contentsIn(store, source, emptyLayout, createDependents(), options);
  contents.change({ source, layout, names, cost: names.size, removedServices: [] });
  return contents;
}

/** A directory is replaced while readers use it. */
const directories = 3;

function expectedWords(layout: Layout, sizes: InitialSizes): number {
  const isSigned = [...layout.zones.values()].some(({ ring }) => ring !== undefined);
  const ofNames = nodeCount(layout) * (isSigned ? sizes.signedNameWords : sizes.unsignedNameWords);
  return ofNames + directories * directoryExtent(layout).length + sizes.spareWords;
}

function contentsIn(
  store: TableStore,
  first: ZoneView,
  firstLayout: Layout,
  dependents: Dependents,
  options: TableContentsOptions,
): TableContents {
  const builder = createBlockBuilder(options.sizes.builderWords);
  const blocksOf = (source: ZoneView, layout: Layout) => ({
    layout,
    ...createNameBlocks(source, layout, store, builder, dependents, options),
    ...createZoneBlocks(source, layout, store, builder),
  });
  let blocks = blocksOf(first, firstLayout);
  const stale = new Set<Name>();
  /** Kept, because each search from the beginning would skip all removed entries. */
  let nextStale = stale.values();
  const clientBlocks = createClientBlocks(options.table, store, options.regionNumberOf);
  clientBlocks.rebuildClients();
  clientBlocks.updateLatencies();
  const dependentsOf = (aspect: Aspect, name: Name) => dependents.of(dependencyOn(aspect, name));

  function build(name: Name): void {
    blocks.buildDenials(name, blocks.build(name));
    blocks.buildSoa(name);
  }

  function rebuild(name: Name): void {
    if (!stale.has(name)) build(name);
  }

  return {
    ...clientBlocks,
    differenceTo(source) {
      const { layout, names: own, changed, removedServices } = zoneDifference(blocks.layout, source);
      const names = new Set(own);
      for (const aspect of ['route', 'records', 'proof'] as const) {
        for (const name of changed[aspect]) for (const dependent of dependentsOf(aspect, name)) names.add(dependent);
      }
      let cost = 0;
      for (const name of names) if (!stale.has(name)) cost += 1;
      return { source, layout, names, cost, removedServices };
    },
    change({ source, layout, names }) {
      const before = blocks.layout;
      rewriteDirectory(store, before, layout);
      blocks = blocksOf(source, layout);
      for (const name of names) {
        if (before !== emptyLayout && answeringZone(layout, name) === undefined) blocks.remove(name);
        stale.add(name);
      }
      nextStale = stale.values();
    },
    successor(difference) {
      if (2 * difference.cost > nodeCount(difference.layout)) return createTableContents(difference.source, options);
      const copy = contentsIn(store.copy(), difference.source, blocks.layout, dependents.copy(), options);
      copy.change(difference);
      return copy;
    },
    buildNext() {
      const { value: name } = nextStale.next();
      if (name === undefined) return false;
      stale.delete(name);
      build(name);
      return true;
    },
    staleCount: () => stale.size,
    rebuild,
    rebuildAnswer(name, before, after) {
      const isQuick = !stale.has(name) && differInAddressesOnly(before, after) && blocks.rebuildAddresses(name, after.service);
      if (!isQuick) rebuild(name);
      const hasSameTypes = isQuick || typesOfService(before).join() === typesOfService(after).join();
      for (const each of [...dependentsOf('answer', name), ...(hasSameTypes ? [] : dependentsOf('proof', name))]) rebuild(each);
    },
    rebuildSoa: (apex) => blocks.buildSoa(apex),
    dependentsOf,
    names: () => ownNames(blocks.layout),
    buffers: store.buffers,
    activate: store.activate,
    reclaim: store.reclaim,
    size: () => ({ ...store.size(), names: nodeCount(blocks.layout) }),
  };
}

/** Without the names that a nested zone answers for. */
function ownNames(layout: Layout): Name[] {
  return [...layout.zones.values()].flatMap((placed) =>
    [...placed.zone.nodes.keys()].filter((name) => answeringZone(layout, name) === placed),
  );
}

interface ZoneBlocks {
  /** Does nothing unless the name is the apex of a zone. */
  buildSoa(apex: Name): void;
  /** Builds the NSEC records of the name. `known`: the proof of a plain load-balanced name, which has one. */
  buildDenials(name: Name, known?: Proof): void;
}

/** Builds the blocks that negative responses share: the SOA of each zone, and its NSEC records in canonical order. */
function createZoneBlocks(source: AnswerSource, layout: Layout, store: TableStore, builder: BlockBuilder): ZoneBlocks {
  return {
    buildSoa(apex) {
      const placed = layout.zones.get(apex);
      if (placed === undefined) return;
      const parts = soaRecords(placed.zone, source);
      buildSoaBlock(builder, parts.ttls, parts.behindOwner);
      store.replace(soaPointer(store.memory(), placed), builder);
    },
    buildDenials(name, known) {
      // At the apex of a nested zone, both zones have records.
      for (const suffix of suffixesOf(name)) {
        const placed = layout.zones.get(suffix);
        const rank = placed?.ring && rankIn(placed.ring, name);
        if (placed === undefined || rank === undefined) continue;
        const proof = known ?? proofAt(placed.zone, name, source);
        if (proof === undefined) continue;
        buildDenialBlock(builder, denialRecords(placed.zone, proof.nsec, proof.signatures));
        store.replace(denialPointer(store.memory(), placed, rank), builder);
      }
    },
  };
}
