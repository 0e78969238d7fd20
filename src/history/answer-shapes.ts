/**
 * Answers and statuses as JSON: the schemas, and the functions that encode them. Schemas have no transforms, so that responses can be
 * validated.
 */

import { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { isoTime } from '../base/values/scalars.ts';
import { families } from '../projections/answers/address-family.ts';
import { answeringBeyondLimit, type FamilyAnswer, type ServiceAnswer, tiers } from '../projections/answers/answers.ts';
import { regionAnswersOf, shownFamilies } from '../projections/answers/client-answers.ts';
import { type AnswerSet, answerAddressesMax } from '../projections/routing/answer-variants.ts';
import { type EffectiveStatus, healthStatuses, statusSources } from '../projections/servers/effective-status.ts';

export const family = z.enum(families);
export const tier = z.enum(tiers);

/** The effective status of a server, and its source. */
export const statusSchema = z.strictObject({
  status: z.enum(healthStatuses),
  decided_by: z.enum(statusSources),
  since: isoTime,
  reason: z.string().describe('Reason of the status, as a sentence.'),
  causes: z.array(z.int()).describe('Positions of the events that caused it.'),
  votes: z
    .array(z.strictObject({ site: z.string(), ok: z.boolean().nullable(), error: z.string().nullable() }))
    .optional()
    .describe('Votes of the vantage points, while health checks of this overwatch fail. `ok` null: no vote.'),
  failing: z.literal(true).optional().describe('Health checks fail, and only an `up` override keeps the server healthy.'),
});

export function encodeStatus({ status, decidedBy, since, reason, causes, votes, failing }: EffectiveStatus): z.output<typeof statusSchema> {
  return {
    status,
    decided_by: decidedBy,
    since: formatTime(since),
    reason,
    causes: [...causes],
    ...(votes !== undefined && { votes: [...votes] }),
    ...(failing && { failing }),
  };
}

export const nodata = z
  .literal(true)
  .describe(
    'Clients receive NODATA: their region has no address of this family, or no server is available and `when_all_unhealthy` is `nodata`.',
  );

const variantsSchema = z.array(
  z.strictObject({
    addresses: z
      .array(z.string())
      .describe('Addresses of one answer variant, in order. None: NODATA, because the selected region lacks the family.'),
    cname: z
      .string()
      .optional()
      .describe('Clients receive a CNAME to this name. `addresses` are then those of the name, and are not sent.'),
    share: z.number().min(0).max(1).describe('Share of this variant.'),
  }),
);
export const familySchema = z.strictObject({
  tier: tier.nullable().describe('Active tier; null: none, clients receive SERVFAIL, or NODATA with `nodata`, or the CNAME in `variants`.'),
  nodata: nodata.optional(),
  variants: variantsSchema,
  subset_of: z
    .int()
    .optional()
    .describe(
      `Number of active addresses, if there are more than the ${answerAddressesMax} of one answer. Answers then contain a rotating subset.`,
    ),
  regions: z
    .array(
      z.strictObject({
        region: z.string(),
        tier: tier.nullable().optional().describe('Active tier, if `allowed_regions` of the region excludes servers.'),
        nodata: nodata.optional(),
        variants: variantsSchema,
      }),
    )
    .optional()
    .describe('Answers for clients of these regions instead of `variants`.'),
});

export const familiesSchema = z
  .strictObject({ A: familySchema.optional(), AAAA: familySchema.optional() })
  .describe('Address families without an address are omitted; queries return NODATA.');

const shownAddresses = z.array(z.strictObject({ address: z.string(), share: z.number().min(0).max(1) }));
const nodataShare = z.number().optional().describe('Share of the responses that are NODATA, if others have addresses.');
const shownFamily = z.strictObject({
  tier: tier.nullable(),
  nodata: nodata.optional(),
  nodata_share: nodataShare,
  addresses: shownAddresses.describe(
    'Addresses, or targets of a CNAME, that clients may receive, with the share of the answers that contain them.',
  ),
  regions: z
    .array(
      z.strictObject({
        region: z.string(),
        tier: tier.nullable().optional(),
        nodata: nodata.optional(),
        nodata_share: nodataShare,
        addresses: shownAddresses,
      }),
    )
    .optional()
    .describe('What clients of these regions receive instead of `addresses`.'),
});
/** An answer without its variants: `ShownAnswer` of `projections/explain/timeline.ts`. */
export const shownAnswerSchema = z.strictObject({ A: shownFamily.optional(), AAAA: shownFamily.optional() });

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
