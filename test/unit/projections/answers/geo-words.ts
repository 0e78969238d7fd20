/** IPv4 answers by client region in short form: `all a b; eu a`. */

import type { ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { AnswerSet } from '../../../../src/projections/routing/answer-variants.ts';

export function regionAnswersText({ families: { A } }: ServiceAnswer): string {
  if (A === undefined) return 'nodata';
  const text = (who: string, { variants }: AnswerSet) => `${who} ${variants.map(({ addresses }) => addresses.join('+')).join(' ')}`;
  return [text('all', A.answerSet), ...(A.regionAnswerSets ?? []).map(({ region, answerSet }) => text(region, answerSet))].join('; ');
}
