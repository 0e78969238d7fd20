/** The publishers of an overwatch: their status, and the records that they would change. */

import { z } from 'zod';
import { publisherStates } from '../../base/values/vocabulary.ts';
import { family } from '../../history/shapes/answers.ts';
import { operation, readOperation } from './operation.ts';

const problem = z.strictObject({ message: z.string(), remedy: z.string() });
const problems = z.array(problem);

const addresses = z.array(z.string());
export const zoneSchema = z.strictObject({
  name: z.string(),
  changes: z.array(z.strictObject({ name: z.string(), type: family, before: addresses, after: addresses })),
  problems,
  error: z.string().nullable().describe('Why the records could not be compared.'),
});
export const changesAnswer = z.strictObject({ publishers: z.array(zoneSchema) });

export const listPublishers = readOperation({
  path: '/publishers',
  summary: 'List publishers with their status',
  responses: {
    200: z.strictObject({
      publishers: z.array(
        z.strictObject({
          name: z.string(),
          state: z.enum(publisherStates).describe('`standby`: another node writes. `starting`: waits for the first health checks.'),
          summary: z.string(),
          problems,
        }),
      ),
    }),
  },
});

const pendingZone = z.strictObject({
  zone: z.string(),
  writer: z.string().nullable().describe('The overwatch that writes the zone. null: none is known.'),
  is_writer: z.boolean(),
  is_compared: z.boolean().describe('false: the zone is unread, or the first health checks have not finished.'),
  has_recent: z.boolean().describe('Whether a name of the zone may have changed within `seconds`.'),
  moved: problem.optional().describe('Clients do not get the zone from this provider.'),
  failure: problem.optional().describe('Requests for the zone fail.'),
  rejection: problem.optional().describe('The provider has rejected the change of a name.'),
  unknown_nameservers: z.array(z.strictObject({ name: z.string(), reason: z.string() })),
  names: z.array(
    z.strictObject({
      name: z.string(),
      service: z.string().describe('The name itself, or the one whose alias it is.'),
      is_recent: z.boolean(),
      problem: problem.optional().describe('Why its records are left as they are.'),
      nameservers: z
        .array(z.strictObject({ name: z.string(), is_late: z.boolean() }))
        .optional()
        .describe('The zone has its records, and these nameservers do not. A late one has had others for a minute.'),
    }),
  ),
});
export type PendingZone = z.output<typeof pendingZone>;

export const listPendingRecords = readOperation({
  path: '/publishers/pending',
  summary: 'List the names whose records the provider of the zone lacks',
  query: z.strictObject({ seconds: z.coerce.number().int().min(0).default(60).describe('The age up to which a change is recent.') }),
  responses: { 200: z.strictObject({ zones: z.array(pendingZone).describe('Empty without `overwatch.zone_at_provider`.') }) },
});

export const comparePublishedRecords = operation({
  method: 'GET',
  path: '/publishers/changes',
  summary: 'Compare published records now, without changing them',
  access: 'operator',
  responses: { 200: changesAnswer },
});
