/** The schemas of answers and statuses as JSON. They have no transforms, so that responses can be validated. */

import { z } from 'zod';
import { emptyIfOmitted } from '../../base/values/response-marks.ts';
import { isoTime } from '../../base/values/scalars.ts';
import { answerAddressesMax, healthStatuses, statusSources, tiers } from '../../base/values/vocabulary.ts';
import { families } from '../../projections/answers/address-family.ts';

export const family = z.enum(families);
export const tier = z.enum(tiers);

/** The effective status of a server, and its source. */
export const statusSchema = z.strictObject({
  status: z.enum(healthStatuses),
  decided_by: z.enum(statusSources),
  since: isoTime,
  reason: z.string().describe('Reason of the status, as a sentence.'),
  causes: z.array(z.int()).describe('Positions of the events that caused it.'),
  votes: emptyIfOmitted(
    z
      .array(z.strictObject({ site: z.string(), ok: z.boolean().nullable(), error: z.string().nullable() }))
      .optional()
      .describe('Votes of the vantage points, while health checks of this overwatch fail. `ok` null: no vote.'),
  ),
  failing: z.literal(true).optional().describe('Health checks fail, and only an `up` override or a freeze keeps the server healthy.'),
  held_back: z.enum(healthStatuses).optional().describe('A freeze holds the status: the one that the server would have.'),
});

export const nodata = z
  .literal(true)
  .describe(
    'Clients receive NODATA: their region has no address of this family, or no server is available and `when_all_unhealthy` is `nodata`.',
  );

export const variantsSchema = z.array(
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

export const serviceDescription = {
  name: z.string(),
  behind: z
    .string()
    .optional()
    .describe('Wildcard whose reverse proxies clients receive. `algorithm`, `ttl` and `families` are of the wildcard. Omitted: none.'),
  algorithm: z.string(),
  ttl: z.int().describe('TTL of the answers in seconds.'),
  regions: z.array(z.string()),
  inactive_regions: z
    .array(z.string())
    .describe('Regions without an active server, whose clients receive the answer of other regions (`geolocation`, `learned_latency`).'),
  unavailable_regions: z
    .array(z.string())
    .describe('Regions whose clients receive no address, because none of their `allowed_regions` has an available server.'),
  dns_names: emptyIfOmitted(
    z
      .array(
        z.strictObject({
          name: z.string(),
          addresses: z.array(z.string()).describe('Last known addresses.'),
          ports: z.array(z.int()).optional().describe('The ports of the servers with this name. Omitted for the target of an alias.'),
          problem: z.string().optional().describe('Why the addresses may be outdated or incomplete, such as `SERVFAIL`.'),
          problem_since: isoTime.optional(),
        }),
      )
      .optional()
      .describe('DNS names of its servers. Omitted: its servers have none.'),
  ),
};
