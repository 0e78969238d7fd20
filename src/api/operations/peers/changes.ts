/** The changes of operators on all overwatches: who changed what, where and why; where a change applies; and its undo. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { changeStatuses } from '../../../base/values/vocabulary.ts';
import { actor } from '../../../events/envelope-parts.ts';
import { commandOperation, confirmationsSchema, executedSchema } from '../command-fields.ts';
import { readOperation } from '../operation.ts';

export const entrySchema = z.strictObject({
  section: z.string().describe('The kind of subject, such as `override`, `server` or `name`.'),
  name: z.string(),
  setting: z.string().optional().describe('Omitted: the whole subject.'),
  value: z.unknown().describe('null: ended, or as in the configuration file.'),
  previous: z
    .unknown()
    .optional()
    .describe('The earlier value, which an undo restores unless a reload changed it. Omitted: the change is final.'),
  configured: z.unknown().optional().describe('What null stands for: the value without this entry. Omitted: none, or unknown.'),
  configured_unknown: z.boolean().optional().describe('True: null stands for a value of another configuration file.'),
  expires_at: isoTime.optional(),
});

export const changeSchema = z.strictObject({
  id: z.string(),
  way: z
    .enum(['command', 'apply', 'reload', 'start', 'upgrade'])
    .optional()
    .describe(
      '`command`: also by REST or the dashboard. `start`: with a changed configuration file. `upgrade`: the same with another version, whose defaults may differ.',
    ),
  node: z.string().describe('The overwatch that accepted it.'),
  at: isoTime,
  actor: actor.optional(),
  reason: z.string().optional(),
  undoes: z.string().optional(),
  only_this_node: z.boolean(),
  status: z.enum(changeStatuses).describe('On this node. `replaced`: by a later or concurrent change, or the configuration file.'),
  status_reason: z.string().optional(),
  conflict: z.string().optional().describe('It holds against a file that was applied later, on a node that had not received it.'),
  entries: z.array(entrySchema).describe('In a list, only the first five.'),
  entry_count: z.int(),
});

/** Also the owner of a record, such as `_dmarc.example.com`. */
const changedName = z
  .string()
  .max(254)
  .regex(/^(?:\*\.)?[\w-]+(?:\.[\w-]+)*\.?$/, 'expected a DNS name such as app.example.com')
  .transform((name) => name.toLowerCase().replace(/\.$/, ''));

const params = z.strictObject({ id: z.string().regex(/^[0-9a-f]{12}$/, 'expected the 12 hex digits of a change') });

export const listChanges = readOperation({
  path: '/changes',
  summary: 'List the changes of operators',
  query: z.strictObject({
    limit: z.coerce
      .number()
      .int()
      .min(1)
      .max(1_000)
      .default(50)
      .describe('For each list. A node has the newest 1,000 changes, and 200 reloads.'),
    name: changedName.optional().describe('Only changes that concern this name, with only those of their entries.'),
    by: z.string().min(1).max(255).optional().describe('Only changes of this person, token or tool.'),
    since: z.string().max(100).optional().describe('A time, or a duration before now.'),
    until: z.string().max(100).optional().describe('The same.'),
  }),
  responses: {
    200: z.strictObject({
      changes: z.array(changeSchema).describe('By commands and `apply`, the newest first.'),
      file_changes: z.array(changeSchema).optional().describe('By the reloads and starts of this node, the newest first.'),
      generated_at: isoTime,
    }),
  },
});

export const getChange = readOperation({
  path: '/changes/:id',
  summary: 'Get a change, and ask each peer whether it applies',
  takesTurns: true,
  params,
  responses: { 200: changeSchema.extend({ overwatches: confirmationsSchema }) },
});

export const undoChange = commandOperation({
  method: 'POST',
  path: '/changes/:id/undo',
  summary: 'Undo a change',
  access: 'operator',
  params,
  responses: { 200: executedSchema },
});
