/** The measured latencies of client networks, in the format of the original. */

import { z } from 'zod';
import { network } from '../../../base/values/addresses.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { changeFields, commandHeaders } from '../command-fields.ts';
import { anyQuery, regionName } from '../fields.ts';
import { operation, readOperation } from '../operation.ts';

const count = z.int().nonnegative();
const latencySchema = z.strictObject({
  entries: z.array(
    z.strictObject({
      subnet: z.string(),
      backend: z.string().describe('Agent that measured it. The latency applies to all servers of its host. Empty: it was entered.'),
      region: z.string(),
      ewma_ms: z.number(),
      sample_count: count,
      last_updated: isoTime,
      source: z.enum(['agent', 'api']),
    }),
  ),
  count: count.describe('Number of entries in this response: the networks with the latest reports.'),
  subnet_count: count.describe('Number of all client networks.'),
  generated_at: isoTime,
});

export const listLatencies = readOperation({
  path: '/overwatch/latency',
  summary: 'List measured latencies of client networks (route of the original)',
  query: anyQuery,
  responses: { 200: latencySchema },
});

/** As agents report it. */
const clientNetwork = network.refine(
  (text) => text.endsWith(text.includes(':') ? '/48' : '/24'),
  'expected a /24 of IPv4 or a /48 of IPv6',
);

export const addLatency = operation({
  method: 'POST',
  path: '/overwatch/latency',
  summary: 'Enter the latency between a client network and a region (route of the original)',
  access: 'operator',
  headers: commandHeaders,
  body: z.strictObject({
    subnet: clientNetwork,
    backend: serviceName.describe('A name with `learned_latency`. All such names share the value.'),
    region: regionName,
    latency_ms: z.number().min(0).max(60_000),
    samples: z.int().min(1).default(1),
  }),
  responses: {
    201: z.strictObject({
      success: z.literal(true),
      message: z.string().describe('Whether the value decides answers.'),
      ...changeFields,
    }),
  },
});

export const removeLatencies = operation({
  method: 'DELETE',
  path: '/overwatch/latency/:subnet',
  summary: 'Remove the entered latencies of a client network',
  access: 'operator',
  params: z.strictObject({ subnet: clientNetwork }),
  headers: commandHeaders,
  responses: { 204: z.undefined().describe('They are removed.') },
});
