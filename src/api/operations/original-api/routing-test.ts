/** The operation of the original that tests the routing of a client. */
import { z } from 'zod';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { clientNetwork } from '../client-network.ts';
import { operation } from '../operation.ts';

/** The client subnet of the query; undefined: none, or all addresses, so the sender counts (RFC 7871 section 7.1.2). */
const edns = z
  .strictObject({
    client_subnet: z.string().optional().describe('Client subnet of the query, such as 192.0.2.0/24.'),
    source_scope: z.int().min(0).max(128).optional().describe('Prefix length, if `client_subnet` has none.'),
  })
  .transform(({ client_subnet: subnet, source_scope: prefix }, context) => {
    if (subnet === undefined) return undefined;
    const network = clientNetwork.safeParse(prefix === undefined || subnet.includes('/') ? subnet : `${subnet}/${prefix}`);
    if (network.success) return network.data.endsWith('/0') ? undefined : network.data;
    for (const { message } of network.error.issues) context.issues.push({ code: 'custom', input: subnet, message });
    return z.NEVER;
  });

export const backendSchema = z.strictObject({
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int(),
  priority: z.null().describe('Always null.'),
  healthy: z.boolean(),
  score: z.number().describe('Share of the answers for this client that begin with the address, from 0 to 1.'),
});

const factorSchema = z.strictObject({
  name: z.string(),
  type: z.enum(['geo', 'health', 'weight', 'latency', 'custom']),
  value: z.string().describe('Explanation.'),
  weight: z.number().describe('1 if it affects the answer, otherwise 0.'),
  impact: z.enum(['positive', 'negative', 'neutral']),
});

export const resultSchema = z.strictObject({
  domain: z.string(),
  client_ip: z.string(),
  client_region: z.string().optional(),
  client_country: z.string().optional(),
  algorithm: z.string().describe('Empty if there is no such name.'),
  selected_backend: backendSchema.optional().describe('The address that the client gets most often, or the first of several.'),
  alternatives: z.array(backendSchema).optional().describe('Other addresses that the client may get.'),
  factors: z.array(factorSchema),
  decision: z.enum(['success', 'no_healthy_backend', 'domain_not_found']),
  decision_time_us: z.int(),
  ttl: z.int(),
  timestamp: isoTime,
});

export const testRouting = operation({
  method: 'POST',
  path: '/routing/test',
  summary: 'Test the answer for a client (route of the original)',
  access: 'viewer',
  body: z.strictObject({
    domain: serviceName,
    client_ip: address.describe('Address of the client, or of its resolver if `edns` has a client subnet.'),
    query_type: z
      .string()
      .toUpperCase()
      .pipe(z.enum(['A', 'AAAA']))
      .default('A'),
    edns: edns.optional(),
  }),
  responses: { 200: resultSchema },
});
