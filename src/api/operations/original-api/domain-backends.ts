/** The servers of a domain with the paths and field names of the original. */

import { z } from 'zod';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import { commandHeaders } from '../command-fields.ts';
import { regionName, weight } from '../fields.ts';
import { operation, readOperation } from '../operation.ts';

export const backendSchema = z.strictObject({
  id: z.string().describe('ADDRESS:PORT.'),
  address: z.string(),
  port: z.int(),
  weight: z.int(),
  region: z.string(),
  priority: z.null().describe('Always null.'),
  healthy: z.boolean(),
  enabled: z.boolean().describe('Whether its weight is more than 0.'),
  last_check: isoTime.optional(),
});

const params = z.strictObject({ name: serviceName });

export const listDomainBackends = readOperation({
  path: '/domains/:name/backends',
  summary: 'List the servers of a name (route of the original)',
  params,
  responses: { 200: z.strictObject({ backends: z.array(backendSchema), total: z.int(), generated_at: isoTime }) },
});

export const addDomainBackend = operation({
  method: 'POST',
  path: '/domains/:name/backends',
  summary: 'Register a server (route of the original)',
  access: 'operator',
  params,
  headers: commandHeaders,
  body: z.strictObject({
    address,
    port,
    weight: weight.default(100),
    region: regionName.optional().describe('Optional if the name has only one.'),
    priority: z.unknown().optional().describe('Ignored, as in the original.'),
    enabled: z.literal(true).optional(),
  }),
  responses: { 201: z.strictObject({ backend: backendSchema }) },
});
