/** The servers of a service: list, add, change and remove. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../base/values/scalars.ts';
import { statusSchema } from '../../history/shapes/answers.ts';
import { commandOperation, executed, executedSchema } from './command-fields.ts';
import { regionName, weight } from './fields.ts';
import { readOperation } from './operation.ts';
import { endpoint, namedEndpoint } from './targets.ts';

/** Named as in the configuration file. The routes narrow it to the settings that exist. */
const anyCheck = z.looseObject({});

export const serverSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int().describe('Share of the answers with `weighted`; 0 drains the server.'),
  limited_weight: z.int().optional().describe('The weight that applies, if an agent claims more than its limit.'),
  host: z.string().optional().describe('Host header and TLS server name of its checks.'),
  health_check: anyCheck.optional(),
  source: z.enum(['static', 'agent', 'api']).describe('`static`: from the configuration.'),
  dns_name: z.string().optional().describe('DNS name in the configuration that has this address.'),
  registered_at: isoTime,
  updated_at: isoTime,
  position: z.int().describe('Position of the event that registered it.'),
  health: statusSchema,
  compared: z.enum(['ejected', 'staying', 'kept']).optional().describe('Set for an outlier or a kept address, whatever its status.'),
});

const host = z.string().regex(/^[\x21-\x7e]{1,253}$/, 'expected a host name, with a port or without');

const commandResponse = serverSchema.extend(executed);

const ofService = z.strictObject({ service: serviceName });
const oneServer = z.strictObject({ service: serviceName, server: endpoint });

export const listServers = readOperation({
  path: '/services/:service/servers',
  summary: 'List the servers of a name',
  params: ofService,
  responses: { 200: z.strictObject({ servers: z.array(serverSchema), generated_at: isoTime }) },
});

export const listAllServers = readOperation({
  path: '/services/servers',
  summary: 'List the servers of all names',
  responses: listServers.responses,
});

export const getServer = readOperation({
  path: '/services/:service/servers/:server',
  summary: 'Get a server',
  params: oneServer,
  responses: { 200: serverSchema },
});

export const addServer = commandOperation({
  method: 'POST',
  path: '/services/:service/servers',
  summary: 'Register a server',
  access: 'operator',
  params: ofService,
  body: z.strictObject({
    address,
    port,
    region: regionName.optional().describe('Region of the name. Optional if the name has only one.'),
    weight: weight.default(100),
    host: host.optional(),
    health_check: anyCheck.optional(),
  }),
  responses: { 201: commandResponse },
});

export const updateServer = commandOperation({
  method: 'PATCH',
  path: '/services/:service/servers/:server',
  summary: 'Update a server',
  access: 'operator',
  params: oneServer,
  body: z
    .strictObject({
      region: regionName.optional(),
      weight: weight.optional(),
      host: host.nullable().optional().describe('null: removes it.'),
      health_check: anyCheck.nullable().optional(),
    })
    .refine((body) => Object.keys(body).length > 0, 'expected region, weight, host or health_check'),
  responses: { 200: commandResponse },
});

export const removeServer = commandOperation({
  method: 'DELETE',
  path: '/services/:service/servers/:server',
  summary: 'Deregister a server that is not in the configuration',
  access: 'operator',
  params: oneServer,
  responses: { 204: z.undefined().describe('The server is deregistered.') },
});

const ofDnsName = {
  path: '/services/:service/dns-names/:server',
  access: 'operator',
  params: z.strictObject({ service: serviceName, server: namedEndpoint }),
  responses: { 200: executedSchema },
} as const;

export const addNamedServer = commandOperation({
  method: 'POST',
  summary: 'Add a server with a DNS name',
  ...ofDnsName,
  body: addServer.body.pick({ region: true, weight: true, host: true }),
});

export const updateNamedServer = commandOperation({
  method: 'PATCH',
  summary: 'Update a server with a DNS name',
  ...ofDnsName,
  body: z
    .strictObject({ region: regionName.optional(), weight: weight.optional(), host: updateServer.body.shape.host })
    .refine((body) => Object.keys(body).length > 0, 'expected region, weight or host'),
});

export const removeNamedServer = commandOperation({
  method: 'DELETE',
  summary: 'Remove a server with a DNS name that is not in the configuration',
  ...ofDnsName,
  rejectsBody: true,
});
