/** Starts, ends and shows the drain of an address, an address with a port, an agent, or all addresses of a host. */

import { z } from 'zod';
import { agentName } from '../../../base/values/scalars.ts';
import { commandOperation, dryRunSchema, executed, reasonText, requireReasonWithForce } from '../command-fields.ts';
import { listedNamesMax, someNames } from '../fields.ts';
import { readOperation } from '../operation.ts';
import { expiresIn, moveQuery } from '../traffic-move-changes.ts';
import { serviceList, servicesParameter } from '../traffic-moves.ts';

const hostPath = z.strictObject({
  host: agentName.describe('ADDRESS, ADDRESS:PORT with an IPv6 address in brackets, or the name of an agent or of a host.'),
});

export const hostDrain = z.strictObject({
  host: z.string(),
  addresses: z.array(z.string()).describe('Of its servers.'),
  host_addresses: z.array(z.string()).optional().describe('Only for the name of a host that is no agent: all its addresses.'),
  services: z.strictObject(someNames).describe('Those of the requested names that have a server on the host.'),
  not_drained: z.strictObject(someNames).describe('Names, requested or not, with a server at these addresses that is not drained.'),
  without_other_server: z.strictObject(someNames).describe('Names that still answer with its drained servers: no other is healthy.'),
  obstacles: z
    .array(z.strictObject({ text: z.string(), remedy: z.string() }))
    .describe(`All that keeps its servers out of the answers, except health checks: the first ${listedNamesMax}.`),
});

const hostResult = hostDrain.extend({
  ended: z.array(z.string()).describe(`Of an undrain: the first ${listedNamesMax} drains that it has ended.`).optional(),
  ...executed,
});

const hostPreview = dryRunSchema.extend({
  changed_names: z.int().describe(`Number of changed answers; \`changes\` has the first ${listedNamesMax}.`),
});

export const getHostDrain = readOperation({
  path: '/hosts/:host/drain',
  summary: 'Show what drains an address or host',
  params: hostPath,
  query: z.strictObject({ services: servicesParameter }),
  responses: { 200: hostDrain },
});

export const drainHost = commandOperation({
  method: 'POST',
  path: '/hosts/:host/drain',
  summary: 'Drain an address or host',
  access: 'operator',
  params: hostPath,
  query: moveQuery,
  body: z.strictObject({
    services: serviceList.optional().describe('Default: all, also those that are added later.'),
    reason: reasonText,
    expires_in: expiresIn,
  }),
  responses: { 200: hostResult },
  preview: hostPreview,
});

export const undrainHost = commandOperation({
  method: 'DELETE',
  path: '/hosts/:host/drain',
  summary: 'End the drains of an address or host',
  access: 'operator',
  rejectsBody: true,
  params: hostPath,
  query: requireReasonWithForce(
    moveQuery.extend({ services: servicesParameter, reason: reasonText.optional().describe('Required with `force`.') }),
  ),
  responses: { 200: hostResult },
  preview: hostPreview,
});
