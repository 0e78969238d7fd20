/** The index of names in the directory, as the writer uses it: a hash table with linear probing. Only a directory without readers gains or loses names. */
import type { Name } from '../../protocol/names.ts';
import { directoryBlock, firstEntry, hashOfName, indexEntryWords, nameBlock } from '../layout.ts';
import type { TableMemory } from '../table-memory.ts';

const entryAt = (directory: number, entry: number): number => directory + directoryBlock.index + indexEntryWords * entry;

/** The entry of the name, or the free one where it would be stored. */
function entryOf({ words, bytes, directory }: TableMemory, name: Name): { readonly entry: number; readonly hash: number } {
  const wire = Buffer.from(name, 'latin1');
  const hash = hashOfName(wire);
  const mask = words[directory + directoryBlock.indexMask]!;
  for (let entry = firstEntry(hash, mask); ; entry = (entry + 1) & mask) {
    const at = entryAt(directory, entry);
    const block = words[at + 1]!;
    if (block === 0) return { entry, hash };
    const from = 4 * (block + nameBlock.bytes);
    const isSame = words[at] === hash && words[block + nameBlock.length] === wire.length;
    if (isSame && wire.every((byte, index) => byte === bytes[from + index])) return { entry, hash };
  }
}

/** The word that points to the block of the name, or is 0 and ready for it. */
export function pointerFor(memory: TableMemory, name: Name): number {
  const { entry, hash } = entryOf(memory, name);
  const at = entryAt(memory.directory, entry);
  if (memory.words[at + 1] === 0) memory.words[at] = hash;
  return at + 1;
}

/** Returns the block that the name had; 0: none. Later entries move into the gap, because a free entry ends a search. */
export function removeName(memory: TableMemory, name: Name): number {
  const { words, directory } = memory;
  const mask = words[directory + directoryBlock.indexMask]!;
  let gap = entryOf(memory, name).entry;
  const block = words[entryAt(directory, gap) + 1]!;
  if (block === 0) return 0;
  for (let entry = (gap + 1) & mask; words[entryAt(directory, entry) + 1] !== 0; entry = (entry + 1) & mask) {
    const at = entryAt(directory, entry);
    const searched = (entry - firstEntry(words[at]!, mask)) & mask;
    if (searched < ((entry - gap) & mask)) continue;
    words.copyWithin(entryAt(directory, gap), at, at + indexEntryWords);
    gap = entry;
  }
  words[entryAt(directory, gap) + 1] = 0;
  return block;
}

/** Fills the empty index of the directory `to`, which is at least as large. */
export function copyIndex(words: Int32Array, from: number, to: number): void {
  const [before, mask] = [words[from + directoryBlock.indexMask]!, words[to + directoryBlock.indexMask]!];
  const end = entryAt(from, before + 1);
  if (before === mask) return void words.copyWithin(entryAt(to, 0), entryAt(from, 0), end);
  for (let at = entryAt(from, 0); at < end; at += indexEntryWords) {
    if (words[at + 1] === 0) continue;
    let entry = firstEntry(words[at]!, mask);
    while (words[entryAt(to, entry) + 1] !== 0) entry = (entry + 1) & mask;
    words[entryAt(to, entry)] = words[at]!;
    words[entryAt(to, entry) + 1] = words[at + 1]!;
  }
}
