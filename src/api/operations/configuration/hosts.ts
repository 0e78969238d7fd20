/** Gives a host new addresses, and removes one from a name. */

import { z } from 'zod';
import { address, canonicalAddress } from '../../../base/values/addresses.ts';
import { agentName, serviceName } from '../../../base/values/scalars.ts';
import { commandOperation, dryRunSchema, executed, executedSchema } from '../command-fields.ts';

const hostWord = agentName.transform((word) => canonicalAddress(word) ?? word);
const hostPath = z.strictObject({ host: hostWord.describe('The name of a host, or one of its addresses.') });

const renumbering = {
  host: z.string(),
  addresses: z
    .array(z.strictObject({ from: z.string().nullable(), to: z.string().nullable() }))
    .describe('One for each family that changes. null: the host has no such address.'),
  steps: z.array(z.string()).describe('What is left to do on the host and at the registrar, in this order.'),
};

const renumber = {
  access: 'admin',
  params: hostPath,
  responses: { 200: z.strictObject({ ...renumbering, ...executed }) },
  preview: dryRunSchema.extend(renumbering),
} as const;

export const setHost = commandOperation({
  method: 'PATCH',
  path: '/hosts/:host',
  summary: 'Give a host new addresses, in all names and records',
  ...renumber,
  body: z.strictObject({ addresses: z.array(address).min(1).max(2).describe('A family that is not given keeps its address.') }),
});

export const replaceHost = commandOperation({
  method: 'POST',
  path: '/hosts/:host/replace',
  summary: 'Put a new machine in place of a host, in all names and records',
  ...renumber,
  body: z.strictObject({ with: z.array(hostWord).min(1).max(2).describe('The name of the new host, or all its addresses.') }),
});

export const removeHost = commandOperation({
  method: 'DELETE',
  path: '/names/:service/hosts/:host',
  summary: 'Remove all servers of a host from a name',
  access: 'operator',
  rejectsBody: true,
  params: hostPath.extend({ service: serviceName }),
  responses: { 200: executedSchema },
});
