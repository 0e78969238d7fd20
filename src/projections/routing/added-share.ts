/** Applies `max_share` of `projections/agents/added-servers.ts` to an answer set. */
import type { AnswerSet, AnswerVariant } from './answer-variants.ts';

/** Resolution of the share: a thousandth of a percent. */
const shareParts = 100_000;

/**
 * Limits the share of answers that begin with an added address. The other answers keep their proportions. An answer set
 * with added addresses only, of a region without configured servers, is completed by `others`.
 */
export function withinShare(
  answerSet: AnswerSet,
  isAdded: (address: string) => boolean,
  maxShare: number,
  others: readonly AnswerVariant[],
): AnswerSet {
  const begins = ({ addresses: [first = ''] }: AnswerVariant) => isAdded(first);
  const sumOf = (variants: readonly AnswerVariant[]) => variants.reduce((sum, { weight }) => sum + weight, 0);
  const [added, all] = [sumOf(answerSet.variants.filter(begins)), sumOf(answerSet.variants)];
  if (added * 100 <= all * maxShare) return answerSet;
  if (added === all) {
    const completed = { ...answerSet, variants: [...answerSet.variants, ...others] };
    return others.length === 0 ? answerSet : withinShare(completed, isAdded, maxShare, []);
  }
  const variants = answerSet.variants.map((variant) => {
    const parts = begins(variant)
      ? Math.floor((variant.weight / added) * maxShare * shareParts)
      : Math.ceil((variant.weight / (all - added)) * (100 - maxShare) * shareParts);
    return { ...variant, weight: Math.max(1, parts) };
  });
  // Selection in turn would repeat each variant many times in a row.
  return { selection: answerSet.selection === 'client' ? 'client' : 'random', variants };
}
