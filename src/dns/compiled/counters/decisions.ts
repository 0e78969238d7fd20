/** The decisions that the variants of an answer stand for, as readers count them. */
import { type Family, families } from '../../../projections/answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../../../projections/answers/answers.ts';
import { answerSetsOf } from '../../../projections/answers/client-answers.ts';
import type { Decision } from '../../protocol/reply.ts';
import type { Decisions } from './variant-counters.ts';

export function decisionsIn(answer: ServiceAnswer | undefined): Decisions {
  const byFamily = new Map<Family, Decision[]>();
  for (const family of families) {
    const ofFamily = answer?.families[family];
    if (answer !== undefined && ofFamily !== undefined) byFamily.set(family, decisionsOf(answer, ofFamily));
  }
  return byFamily;
}

/** In the order in which they are compiled. Without a region, the answer ignored that of the client. */
function decisionsOf({ service, algorithm }: ServiceAnswer, family: FamilyAnswer): Decision[] {
  const hasRegions = algorithm === 'geolocation' || family.regionAnswerSets !== undefined;
  const decisions: Decision[] = [];
  for (const { region = null, answerSet } of answerSetsOf(family)) {
    for (const { addresses, cname } of answerSet.variants) {
      const decision = hasRegions ? { service, algorithm, addresses, region } : { service, algorithm, addresses };
      decisions.push(cname === undefined ? decision : { ...decision, cname });
    }
  }
  return decisions;
}
