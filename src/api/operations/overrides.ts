/** The active overrides of servers. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { actor } from '../../events/envelope-parts.ts';
import { readOperation } from './operation.ts';

const action = z.enum(['up', 'down', 'drain']);
const authority = z.enum(['human', 'tool']);

export const overrideEffectFields = {
  applies: z.boolean().optional().describe('false: another override takes precedence on all its ports, until that one ends.'),
  overruled_by: z
    .strictObject({ authority, source: z.string(), action, port: z.int().nullable(), reason: z.string() })
    .optional()
    .describe('The override that takes precedence, on all ports or on one.'),
};

export const overrideSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int().nullable().describe('null: all ports of the address.'),
  action,
  healthy: z.boolean().describe('Whether the action is `up`.'),
  reason: z.string(),
  source: z.string().describe('Name of the client that set it.'),
  authority: authority.describe('Source of the override; `human` takes precedence over `tool`.'),
  ...overrideEffectFields,
  actor: actor.optional(),
  created_at: isoTime,
  expires_at: isoTime.nullable().describe('Expiry by the system clock; null: permanent.'),
  position: z.int().describe('Position of the event that set it.'),
  node: z.string().optional().describe('The overwatch where it was set. Omitted: unknown.'),
  only_this_node: z.boolean().describe('Whether peers do not have it.'),
});

export const listOverrides = readOperation({
  path: '/overrides',
  summary: 'List active overrides',
  responses: { 200: z.strictObject({ overrides: z.array(overrideSchema), generated_at: isoTime }) },
});
