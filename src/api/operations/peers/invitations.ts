/** Join tokens, each of which admits one node, and the end of a join. */

import { z } from 'zod';
import { network } from '../../../base/values/addresses.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { invitationFields } from '../../../base/values/invitation-fields.ts';
import { domainName, duration, isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import { backendCheck } from '../../../events/settings/health-check.ts';
import { changeFields } from '../command-fields.ts';
import { operation } from '../operation.ts';

const terms = {
  count: z.int().min(1).max(100).default(1).describe('Number of tokens. Each admits one node.'),
  ttl: duration(1_000)
    .refine((text) => durationMs(text) <= 7 * 86_400_000, 'expected at most 7d')
    .default('1h'),
};

export const createInvitations = operation({
  method: 'POST',
  path: '/invitations',
  summary: 'Create join tokens',
  access: 'admin',
  body: z.discriminatedUnion('role', [
    z.strictObject({
      role: z.literal('overwatch'),
      ...terms,
      replace: z
        .string()
        .min(1)
        .max(300)
        .optional()
        .describe('Name, label, URL or fingerprint of an overwatch. The join removes it, and takes its place in the NS records.'),
    }),
    z.strictObject({
      role: z.literal('agent'),
      ...terms,
      backends: z
        .array(z.strictObject({ service: serviceName, port: port.default(80) }))
        .max(50)
        .default([])
        .describe('Empty: the agent only reads the access logs of its host.'),
      region: z.string().min(1).max(100).optional().describe('Omitted: `join` selects it.'),
      health_path: backendCheck.shape.path,
    }),
    z.strictObject({
      role: z.literal('cluster'),
      ttl: terms.ttl,
      region: z.string().min(1).max(100),
      name: z.string().max(100).optional().describe('Of the Kubernetes cluster and its agent: one DNS label. Omitted: the region.'),
      names: z.array(serviceName).min(1).max(100).describe('A wildcard includes the names below it.'),
      networks: z.array(network).min(1).max(100).optional().describe('Of its load balancers. Omitted: all ordinary addresses.'),
      dns_suffixes: z.array(domainName).max(100).default([]).describe('Of the host names that its load balancers may have.'),
      replace: z.boolean().default(false).describe('Whether these terms replace those of an invited cluster.'),
    }),
  ]),
  responses: {
    200: z.strictObject({
      tokens: z.array(z.string()).describe('For `opengslb join`; shown only once.'),
      expires_at: isoTime,
      replaces: z
        .strictObject({
          name: z.string(),
          address: z.string().nullable().describe('Of its nameserver; null: the zones derive none.'),
          outdated_peers: z.array(z.string()).describe('Their release cannot follow the replacement.'),
        })
        .optional(),
      ...changeFields,
    }),
  },
});

const listedInvitation = z.strictObject({ node: z.string().describe('The overwatch that accepts it.'), ...invitationFields });

export const listInvitations = operation({
  method: 'GET',
  path: '/invitations',
  summary: 'List the unused join tokens of all overwatches',
  access: 'admin',
  responses: {
    200: z.strictObject({
      invitations: z.array(listedInvitation),
      unlisted: z
        .array(z.strictObject({ node: z.string(), reason: z.string() }))
        .describe('The overwatches whose join tokens are missing from the list.'),
    }),
  },
});

export const cancelInvitations = operation({
  method: 'DELETE',
  path: '/invitations',
  summary: 'Cancel the unused join tokens of all overwatches',
  access: 'admin',
  rejectsBody: true,
  responses: { 200: z.strictObject({ cancelled: z.int().describe('On the overwatches that have confirmed it.'), ...changeFields }) },
});

export const acceptDifferences = operation({
  method: 'POST',
  path: '/peers/accept-differences',
  summary: 'Let a joining overwatch answer although it differs from its peers',
  access: 'admin',
  responses: {
    200: z.strictObject({
      node: z.string(),
      differences: z.array(z.string()).describe('One for each name; empty: it waits for no answer.'),
    }),
  },
});
