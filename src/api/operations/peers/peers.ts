/** The peers of this overwatch. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { readOperation } from '../operation.ts';

export const peerSchema = z.strictObject({
  name: z.string().describe('Its URL until it has responded.'),
  url: z.string(),
  fingerprint: z.string().describe('Of its current certificate.'),
  connection: z.enum(['connected', 'unreachable', 'outdated']).describe('`outdated`: it runs a release that exchanges no intent.'),
  error: z.string().nullable(),
  removed_this_node: z.boolean().describe('Whether this node was removed, as reported by any peer.'),
  log_writable: z.boolean().describe('By its last response. false: it has the latest changes only in memory, or not at all.'),
  synced_at: isoTime.nullable().describe('When both last had the same changes; null: not since the start.'),
  clock_offset_ms: z.int().nullable().describe('Its clock minus that of this node.'),
});

export const listPeers = readOperation({
  path: '/peers',
  summary: 'List the peers of this overwatch',
  responses: {
    200: z.strictObject({
      node: z.string(),
      fingerprint: z.string().nullable().describe('null: this node has no peers, and no port for them.'),
      identity_problem: z.string().nullable().describe('With its remedy, if a copy of this node is running.'),
      peers: z.array(peerSchema),
      generated_at: isoTime,
    }),
  },
});

export const listEndpoints = readOperation({
  path: '/peers/endpoints',
  summary: 'List the API endpoints of all overwatches',
  responses: {
    200: z.strictObject({
      overwatches: z
        .array(
          z.strictObject({
            name: z.string(),
            api: z
              .strictObject({ url: z.string(), certificate: z.string().describe('In PEM.') })
              .nullable()
              .describe('null: it has announced no self-signed certificate for its `overwatch.nameserver_address`.'),
          }),
        )
        .describe('This node first.'),
      version: z
        .string()
        .nullable()
        .describe('The greater text is the later list. null: this node was removed, or has reached no peer since its start.'),
    }),
  },
});
