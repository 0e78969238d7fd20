/**
 * Finds the blocks that a new table can copy from the served one. A new name moves the NSEC records after it, and the index has a fixed
 * size, so it needs a new table. But it changes no plain load-balanced name except the one before it, whose NSEC record points to it.
 */
import type { AnswerSource } from '../../authority/records-at.ts';
import type { NsecChain } from '../../dnssec/nsec.ts';
import type { Name } from '../../protocol/names.ts';
import type { Zone } from '../../zones/zone.ts';
import type { BlockBuilder } from '../block-buffer.ts';
import { isPlainLoadBalancedName } from '../load-balanced-names.ts';
import { blockWords, pointerTo, type TableMemory } from '../table-memory.ts';
import { denialPointer, type Layout } from './table-layout.ts';

export interface BuiltTable {
  readonly source: AnswerSource;
  readonly layout: Layout;
  readonly memory: TableMemory;
}

/** `number` and `index`: of its zone and its NSEC record in `next`. Undefined: the name must be compiled. `denial` 0: it is not signed. */
export function unchangedBlocks(
  { source, layout, memory }: BuiltTable,
  next: Omit<BuiltTable, 'memory'>,
  number: number,
  name: Name,
  index: number | undefined,
): { readonly name: number; readonly denial: number } | undefined {
  const [before, zone] = [layout.zones[number], next.layout.zones[number] as Zone];
  if (before?.apex !== zone.apex || before.nodes.get(name) !== zone.nodes.get(name)) return undefined;
  if (source.zones.withheld !== next.source.zones.withheld) return undefined;
  if (!isPlainLoadBalancedName(before, name, source) || !isPlainLoadBalancedName(zone, name, next.source)) return undefined;
  const indexBefore = layout.chains[number]?.indexOf(name);
  const pointer = pointerTo(memory, name);
  if (pointer === undefined || ownerAfter(layout.chains[number], indexBefore) !== ownerAfter(next.layout.chains[number], index))
    return undefined;
  const { words } = memory;
  return { name: words[pointer]!, denial: indexBefore === undefined ? 0 : words[denialPointer(memory, number, indexBefore)]! };
}

const ownerAfter = (chain: NsecChain | undefined, index = 0) => chain?.owners[(index + 1) % chain.owners.length];

export function buildCopy(builder: BlockBuilder, { words, bytes }: TableMemory, block: number): void {
  const length = blockWords(words[block]!);
  builder.start(length);
  builder.setBytes(0, bytes.subarray(4 * block, 4 * (block + length)));
}
