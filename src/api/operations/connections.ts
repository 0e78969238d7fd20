/** The connections of servers, as their agents count them. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { type ServerConnections, serverConnections } from '../../inputs/connections/server-connections.ts';
import { readOperation } from './operation.ts';

const connectionsQuery = z.strictObject({
  service: serviceName.optional(),
  address: address.optional(),
  port: z.coerce.number().int().min(1).max(65_535).optional(),
  region: z.string().optional(),
  agent: z
    .union([z.string(), z.array(z.string())])
    .optional()
    .describe('Can be repeated.'),
});
export type ConnectionsFilter = z.output<typeof connectionsQuery>;

const connectionsAnswer = z.strictObject({ at: isoTime, servers: z.array(serverConnections) });

export type { ServerConnections };

export const listConnections = readOperation({
  path: '/connections',
  summary: 'List new and open connections of servers',
  takesTurns: true,
  query: connectionsQuery,
  responses: { 200: connectionsAnswer },
});
