/**
 * Selects an answer variant for a query: in turn (`sequence`) or at random. Passed to each answer, so that simulations and
 * replays supply their own.
 */

import { assertNever } from '../../base/assert-never.ts';
import type { RandomSource } from '../../platform/clock.ts';
import type { Family } from '../../projections/answers/address-family.ts';
import { type AnswerSet, type AnswerVariant, variantAt } from '../../projections/routing/answer-variants.ts';
import { variantForClient } from '../../projections/routing/rendezvous-hashing.ts';

export interface VariantSelector {
  /** 0, 1, 2, ...: number of previous selections, counted separately for A and AAAA and for each client region. */
  sequence(service: string, family: Family, region: string | undefined): number;
  readonly random: RandomSource;
  /** Replaces every kind of selection; for the compiler, which needs each variant in turn. */
  readonly select?: (answerSet: AnswerSet, service: string, family: Family) => AnswerVariant | undefined;
}

/** `region`: the client region that the answer set is for; undefined: the default one. `client`: the number of the client's network. */
export function selectVariant(
  answerSet: AnswerSet,
  service: string,
  family: Family,
  region: string | undefined,
  client: number,
  selector: VariantSelector,
): AnswerVariant | undefined {
  if (selector.select !== undefined) return selector.select(answerSet, service, family);
  switch (answerSet.selection) {
    case 'sequence':
      return variantAt(answerSet, selector.sequence(service, family, region));
    case 'random':
      // Scaled to the total weight instead of taken modulo: the low bits of a coarse random source carry no information.
      return variantAt(answerSet, Math.floor(selector.random() * answerSet.variants.reduce((sum, variant) => sum + variant.weight, 0)));
    case 'client':
      return variantForClient(answerSet, client);
    default:
      return assertNever(answerSet.selection);
  }
}
