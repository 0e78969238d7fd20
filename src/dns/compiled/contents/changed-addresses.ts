/**
 * Builds the block of a plain load-balanced name from its previous one when only its addresses change. The answers for other
 * types, which in a signed zone are most of the block, are copied with their NSEC record and its signature.
 *
 *     header, name, types │ answer sets of A and AAAA │ answer sets of other types, RRSIG and NSEC
 *     copied              │ built                     │ copied, and moved
 */
import assert from 'node:assert/strict';
import { families } from '../../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import type { BlockBuilder } from '../block-buffer.ts';
import { buildWholeAnswerSet, type TableNumbers, wordsFor } from '../block-builder.ts';
import type { CompiledAnswerSet, CompiledAnswers } from '../compiled-name.ts';
import { answerSetPart, answersPart, nameBlock, templatePart } from '../layout.ts';
import type { TableMemory } from '../table-memory.ts';

/** Whether the name has the same types with both answers, and neither permits a CNAME. */
export function differInAddressesOnly(before: ServiceAnswer | undefined, after: ServiceAnswer): boolean {
  if (before === undefined || before.cname !== undefined || after.cname !== undefined) return false;
  return families.every((family) => (before.families[family] === undefined) === (after.families[family] === undefined));
}

/** `entries`: the same types of addresses as in `block`. */
export function buildWithAddresses(
  builder: BlockBuilder,
  { words, bytes }: TableMemory,
  block: number,
  entries: CompiledAnswers['entries'],
  numbers: TableNumbers,
): void {
  const word = (at: number): number => words[block + at]!;
  const pairsAt = nameBlock.bytes + wordsFor(word(nameBlock.length));
  const pairsEnd = pairsAt + 2 * word(nameBlock.answers + answersPart.entries);
  /** The words that hold the position of an answer set that is copied. Each has one variant. */
  const pointers = [nameBlock.answers + answersPart.otherTypes];
  const keptAt = word(pointers[0]!);

  builder.start(pairsEnd);
  builder.setBytes(0, bytes.subarray(4 * block, 4 * (block + pairsEnd)));
  const positions = new Map<CompiledAnswerSet, number>();
  for (let pair = pairsAt; pair < pairsEnd; pair += 2) {
    const answerSet = entries.find(({ type }) => type === word(pair))?.answerSet;
    if (answerSet === undefined) pointers.push(pair + 1);
    else {
      positions.set(answerSet, positions.get(answerSet) ?? buildWholeAnswerSet(builder, answerSet, numbers));
      builder.setWord(pair + 1, positions.get(answerSet)!);
    }
  }

  const templatePointers = pointers.flatMap((at) => [word(at) + answerSetPart.firstVariant, word(at) + answerSetPart.firstVariant + 1]);
  let keptEnd = keptAt;
  for (const pointer of templatePointers) {
    const template = word(pointer);
    const bodyAt = 4 * template + word(template + templatePart.body);
    assert(bodyAt >= 4 * keptAt, 'no answer for addresses has the NSEC record with all types, so they share no body');
    const ownerEnd = template + templatePart.data + wordsFor(word(template + templatePart.soa) >>> 24);
    keptEnd = Math.max(keptEnd, ownerEnd, wordsFor(bodyAt + word(template + templatePart.bytes)));
  }
  const moved = builder.add(keptEnd - keptAt) - keptAt;
  builder.setBytes(4 * (keptAt + moved), bytes.subarray(4 * (block + keptAt), 4 * (block + keptEnd)));
  for (const at of pointers) builder.setWord(at, word(at) + moved);
  for (const at of templatePointers) builder.setWord(at + moved, word(at) + moved);
}
