/**
 * The buffer of one table through its generations: stores built blocks, publishes them, and moves to a larger buffer when it is full. A
 * pointer is the index of a word that holds a block; it is the same in every generation.
 */
import assert from 'node:assert/strict';
import type { Name } from '../../protocol/names.ts';
import type { BlockBuilder } from '../block-buffer.ts';
import { type Control, epochOf, generationOf, isEpochPast, setGeneration } from '../control.ts';
import type { VariantCounters } from '../counters/variant-counters.ts';
import { header } from '../layout.ts';
import {
  addName,
  blockWords,
  classFor,
  compactedCopy,
  type InitialSizes,
  reclaim,
  replaceBlock,
  storeBlock,
  type TableMemory,
} from '../table-memory.ts';
import type { TableBuffers } from '../table-reader.ts';

export interface TableSize {
  readonly names: number;
  readonly bufferBytes: number;
  readonly usedBytes: number;
  readonly retiredBlocks: number;
}

export interface TableStore {
  /** `add` and `replace` may exchange the memory, and move every block. */
  memory(): TableMemory;
  /** Adds a name with its block, to a table that has no readers yet. */
  add(name: Name, built: BlockBuilder): void;
  /** Publishes the block at the pointer with one atomic store; undefined: no block. */
  replace(pointer: number, built: BlockBuilder | undefined): void;
  buffers(): TableBuffers;
  /** Sends the buffers to the readers, then activates them. Larger buffers follow the same way. */
  activate(): void;
  /** Frees blocks that no reader can hold. */
  reclaim(): void;
  size(): TableSize;
}

export interface TableStoreOptions {
  readonly control: Control;
  readonly counters: Pick<VariantCounters, 'buffer'>;
  /** Called before a generation becomes active. */
  readonly onBuffers: (buffers: TableBuffers) => void;
  readonly sizes: InitialSizes;
}

export function createTableStore(empty: TableMemory, { control, counters, onBuffers, sizes }: TableStoreOptions): TableStore {
  let memory = empty;
  let generation = 0;
  let names = 0;
  /** Until then the buffer has no readers, and growing it needs no announcement. */
  let isActive = false;

  const buffers = (): TableBuffers => ({ generation, table: memory.buffer, counters: counters.buffer });

  function activate(): void {
    isActive = true;
    generation = generationOf(control) + 1;
    memory.words[header.generation] = generation;
    onBuffers(buffers());
    setGeneration(control, generation);
  }

  /** Copies the built block into the table, and grows the table if it is full. */
  function store(built: BlockBuilder): number {
    const block = storeBlock(memory, built);
    if (block !== 0) return block;
    const freeWords = Math.max(sizes.spareWords, blockWords(classFor(built.length)), Math.ceil(memory.allocator.usedWords / 2));
    memory = compactedCopy(memory, freeWords);
    if (isActive) activate();
    return storeBlock(memory, built) || assert.fail('the block does not fit into the enlarged buffer');
  }

  return {
    memory: () => memory,
    add(name, built) {
      const block = store(built);
      // Only now: the buffer may have grown.
      addName(memory, name, block);
      names += 1;
    },
    replace(pointer, built) {
      const block = built === undefined ? 0 : store(built);
      // Only now: the buffer may have grown.
      replaceBlock(memory, pointer, block, epochOf(control));
    },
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
