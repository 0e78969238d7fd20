/** The schema of an explained answer. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { claimedStatuses, routingStages } from '../../base/values/vocabulary.ts';
import { actor } from '../../events/envelope-parts.ts';
import { familiesSchema, family, familySchema, nodata, serviceDescription, statusSchema, tier } from './answers.ts';
import { clientLocationSchema } from './client-location.ts';
import { beyondLogSchema, notRunningField, recomputedField } from './moments.ts';
import { servedField } from './served-records.ts';

export const clientFamily = z.strictObject({
  region: z.string().nullable().describe('Region whose answer the client receives; null: the default answer.'),
  nodata: nodata.optional(),
  variants: familySchema.shape.variants,
  scope: z.int().describe('Scope of the response (RFC 7871): the prefix in which all clients receive this answer. 0: all clients.'),
  scope_network: z.string().describe('The scope as a network.'),
  records: z
    .array(z.string())
    .describe('One response in zone file format. If each query selects another variant, that of the first one. Empty: SERVFAIL or NODATA.'),
  selected: z
    .array(z.string())
    .optional()
    .describe('Answer that `selection` or, with the algorithm `sticky`, the network of the client selects.'),
  selected_cname: z.string().optional().describe('The selected answer is a CNAME to this name, which has the addresses in `selected`.'),
  exploration: z.string().optional().describe('With `learned_latency`: the share of answers that explore, and their regions.'),
});

export const clientSchema = clientLocationSchema.extend({
  network: z.string().describe('Client subnet of the query.'),
  explanation: z.string().describe('Why the client receives this answer.'),
  country_database: z
    .string()
    .optional()
    .describe('Set if the country database of that moment is not the current one, so that the country may have been another one.'),
  families: z.strictObject({ A: clientFamily.optional(), AAAA: clientFamily.optional() }),
});

const tally = z.strictObject({ checks: z.int(), failed: z.int(), slow: z.int().describe('With those that passed after the timeout.') });

export const comparisonSchema = z.strictObject({
  verdict: z.enum(['ejected', 'staying', 'kept']).describe('`staying`: an outlier that is not ejected for at least some clients.'),
  reason: z.string().optional().describe('Why it is `staying`, such as `half-of-weight`.'),
  since: isoTime.optional().describe('When the hold of an outlier began.'),
  until: isoTime.optional().describe('When the hold ends if all further checks pass.'),
  results: tally.describe('Of the address: the newest evidence for its hold. Of a kept address: its present results.'),
  seconds: z.int().describe('The time that these results cover.'),
  others: tally.extend({ servers: z.int() }).optional().describe('Of the better half of the other servers, at the same time.'),
  requests: z
    .strictObject({ total: z.int(), errors: z.int(), networks: z.int(), failing_networks: z.int() })
    .optional()
    .describe('Set if errors in the access log have begun the hold. `results` and `others` then count requests instead of checks.'),
  causes: z.array(z.int()).describe('Positions of the last failed or slow checks among the results.'),
});

export const candidateSchema = z.strictObject({
  address: z.string(),
  family,
  tier: tier.nullable().describe('null: excluded.'),
  rule: z.string().optional().describe('The row that ranks its worst port, such as `healthy-last`. A stored explanation may lack it.'),
  answers: z.boolean().describe('Whether clients receive the address; `behind` a wildcard, whether its proxies may use it.'),
  standby: z.boolean().describe('Whether it is in the active tier, but the algorithm selects others.'),
  weight: z.int(),
  explanation: z.string().describe('Why the address is returned or not.'),
  comparison: comparisonSchema.optional().describe('Set for an outlier or a kept address. A stored explanation may lack it.'),
  servers: z
    .array(
      z.strictObject({
        address: z.string(),
        port: z.int(),
        dns_name: z.string().optional().describe('DNS name in the configuration that has this address.'),
        region: z.string(),
        source: z.enum(['static', 'agent', 'api']),
        weight: z.int(),
        agent: z.string().optional().describe('Agent that reports it.'),
        kubernetes: z
          .strictObject({ cluster: z.string(), kind: z.string(), namespace: z.string(), name: z.string() })
          .optional()
          .describe('Object whose load balancer it is. Omitted for a spare of weight 0, whose object is not reported.'),
        health: statusSchema,
        overruled: z
          .strictObject({ claim: z.enum(claimedStatuses), since: isoTime, position: z.int(), text: z.string() })
          .optional()
          .describe('What its agent reports, if health checks or an override give the server another status.'),
      }),
    )
    .describe('All ports of the address, worst first. The first one decides the status of the address.'),
});

export const primarySchema = z.strictObject({
  address: z.string().describe('With both families, the IPv4 address.'),
  region: z.string(),
  chosen: z
    .strictObject({ change: z.string(), node: z.string(), actor: actor.optional(), at: isoTime, reason: z.string() })
    .optional()
    .describe('Set if the last choice of a primary names this one.'),
  awaited: z.string().optional().describe('A chosen server that becomes the primary if this overwatch finds it healthy soon.'),
  failback_at: isoTime.optional().describe('With `failback: delay`: when an earlier server takes over, if it stays healthy.'),
});

const recordedAt = isoTime.describe('When the explanation was stored. Later results changed no status and no answer.');

export const explanationSchema = z.strictObject({
  ...serviceDescription,
  ...servedField,
  families: familiesSchema,
  records: z.array(z.string()).describe('The records of one response of each type in zone file format. Empty: SERVFAIL or NODATA.'),
  doubt: z
    .strictObject({ ttl: z.int(), addresses: z.array(z.string()) })
    .optional()
    .describe('The shorter TTL that responses have while the newest check of these answered addresses has failed. It is never stored.'),
  cached_seconds: z.int().describe('How long resolvers may still cache an answer: `ttl`, or longer after the TTL was lowered.'),
  candidates: z.array(candidateSchema).describe('In the order of `failover`.'),
  primary: primarySchema.optional().describe('With `failback: manual` or `delay`, for clients without `allowed_regions`.'),
  primary_wait: z
    .string()
    .optional()
    .describe('With `failback: manual`: why the name waits for its primary, and what ends the wait. A stored explanation may lack it.'),
  missing_clusters: z
    .array(z.string())
    .optional()
    .describe('Of a wildcard: the invited clusters whose names this overwatch may lack. A stored explanation may lack it.'),
  stages: z
    .array(z.strictObject({ stage: z.enum(routingStages), family: family.optional(), explanation: z.string() }))
    .optional()
    .describe('How regions are selected for the client, or for clients of an unknown place. Omitted: there is nothing to select.'),
  events: z.array(z.int()).describe('Positions of the events that decide the answer, besides those that define names, servers and agents.'),
  client: clientSchema.optional().describe('Answer for the client in the parameter `client`.'),
  position: z.int().describe('Position of the last event that is applied.'),
  at: isoTime.describe('Time at which this is the answer.'),
  ...notRunningField,
  ...recomputedField,
  stored: z
    .strictObject({ version: z.string().describe('The version that stored it.'), recorded_at: recordedAt })
    .optional()
    .describe(
      'Set if the moment is before an upgrade, and the present rules give another answer or status: this is the stored explanation.',
    ),
  beyond_log: beyondLogSchema
    .extend({ recorded_at: recordedAt })
    .optional()
    .describe('Set if the moment is before the log: this is the stored explanation, and the events that it cites were deleted.'),
});
