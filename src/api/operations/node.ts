/** Liveness, readiness and version of the node, which are open to every client, and what a client may do. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { tokenActions } from '../../base/values/token-rule.ts';
import { roles } from '../../base/values/vocabulary.ts';
import { anyQuery } from './fields.ts';
import { operation, readOperation } from './operation.ts';

const readySchema = z.strictObject({
  ready: z.boolean(),
  message: z.string().optional().describe('What is not ready, or degraded.'),
  dns_ready: z.boolean(),
  health_ready: z.boolean(),
  log_ready: z.boolean().describe('Whether the log can be written. A node that cannot store anything still answers DNS, so it is ready.'),
});

export const getReadyState = operation({
  method: 'GET',
  path: '/ready',
  summary: 'Get readiness',
  access: 'open',
  neverFails: true,
  query: anyQuery,
  responses: { 200: readySchema, 503: readySchema },
});

export const getLiveness = operation({
  method: 'GET',
  path: '/live',
  summary: 'Get liveness',
  access: 'open',
  neverFails: true,
  query: anyQuery,
  responses: { 200: z.strictObject({ alive: z.literal(true) }) },
});

/** Responses name the version of the node in this header, which saves a client the request for it. */
export const versionHeader = 'opengslb-version';

export const getVersion = operation({
  method: 'GET',
  path: '/version',
  summary: 'Get the version',
  access: 'open',
  neverFails: true,
  query: anyQuery,
  responses: {
    200: z.strictObject({
      version: z.string(),
      mode: z.enum(['overwatch', 'monitor']),
      node_version: z.string(),
      platform: z.string(),
      event_time_offset_seconds: z
        .int()
        .describe('How far event timestamps are ahead of the system clock, after it was set back; they approach it by 10 ms a second.'),
      generated_at: isoTime,
    }),
  },
});

export const getIdentity = readOperation({
  path: '/identity',
  summary: 'Get the name and role of the client',
  tellsRole: true,
  responses: {
    200: z.strictObject({
      name: z.string().describe('Name that the log records for changes.'),
      role: z.enum(roles),
      by_token: z.boolean().describe('Whether a token identifies the client.'),
      limits: z
        .strictObject({ actions: z.array(z.enum(tokenActions)), services: z.array(z.string()).optional().describe('Omitted: all.') })
        .optional()
        .describe('What a limited token may change. Omitted: the role alone decides.'),
    }),
  },
});
