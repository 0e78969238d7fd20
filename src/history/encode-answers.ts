/** Encodes answers and statuses as `shapes/answers.ts` describes them. */

import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { answeringBeyondLimit, type FamilyAnswer, type ServiceAnswer } from '../projections/answers/answers.ts';
import { regionAnswersOf, shownFamilies } from '../projections/answers/client-answers.ts';
import type { AnswerSet } from '../projections/routing/answer-variants.ts';
import type { EffectiveStatus } from '../projections/servers/status.ts';
import type { familiesSchema, familySchema, statusSchema, variantsSchema } from './shapes/answers.ts';

export function encodeStatus({
  status,
  decidedBy,
  since,
  reason,
  causes,
  votes,
  failing,
  heldBack,
}: EffectiveStatus): z.output<typeof statusSchema> {
  return {
    status,
    decided_by: decidedBy,
    since: formatTime(since),
    reason,
    causes: [...causes],
    ...(votes !== undefined && { votes: [...votes] }),
    ...(failing && { failing }),
    ...(heldBack !== undefined && { held_back: heldBack }),
  };
}

export function encodeFamilies(answer: ServiceAnswer): z.output<typeof familiesSchema> {
  const shown = shownFamilies(answer).map(([family, ofFamily]) => {
    const subsetOf = answeringBeyondLimit(answer, family);
    return [family, { ...encodeFamily(ofFamily), ...(subsetOf !== undefined && { subset_of: subsetOf }) }];
  });
  return Object.fromEntries(shown);
}

function encodeFamily(family: FamilyAnswer): z.output<typeof familySchema> {
  const { tier: answering, answerSet } = family;
  const regions = regionAnswersOf(family).map(({ client, view, tier = null, answerSet }) => {
    const isNodata = answerSet.isNodata && { nodata: true as const };
    return { region: client, ...(view !== undefined && { tier }), ...isNodata, variants: encodeVariants(answerSet) };
  });
  return {
    tier: answering ?? null,
    ...(answerSet.isNodata && { nodata: true }),
    variants: encodeVariants(answerSet),
    ...(regions.length > 0 && { regions }),
  };
}

export function encodeVariants({ variants }: AnswerSet): z.output<typeof variantsSchema> {
  const total = variants.reduce((sum, variant) => sum + variant.weight, 0);
  return variants.map(({ addresses, cname, weight }) => ({
    addresses: [...addresses],
    ...(cname !== undefined && { cname }),
    share: weight / total,
  }));
}
