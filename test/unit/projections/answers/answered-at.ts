/** The answer that IPv4 clients get in a state, in short form. */
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import type { Tier } from '../../../../src/projections/decision/ranks.ts';
import type { State } from '../../../../src/projections/state.ts';
import { app } from '../../../support/given.ts';

export interface Answerable {
  readonly tier: Tier | undefined;
  readonly A: readonly string[];
}

export function answeredAt(state: State): Answerable & { readonly weights?: readonly number[] } {
  const answer = answerOf(state, app)?.families.A;
  const variants = answer?.answerSet.variants ?? [];
  const result = { tier: answer?.tier, A: variants.flatMap(({ addresses }) => addresses) };
  return Object.defineProperty(result, 'weights', { value: variants.map(({ weight }) => weight), enumerable: false });
}
