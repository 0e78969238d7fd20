/** Adds and removes the webhooks that overwatches share. */

import { z } from 'zod';
import { webhookSeverities, webhookTemplates } from '../../../base/values/vocabulary.ts';
import { commandOperation, dryRunQuery, dryRunSchema, executedSchema } from '../command-fields.ts';
import { testWebhook } from './webhooks.ts';

const added = {
  name: z.string(),
  template: z.enum(webhookTemplates),
  action: z.enum(['added', 'changed', 'unchanged']).describe('`changed`: the receiver had this webhook, with other settings.'),
};

export const addWebhook = commandOperation({
  method: 'POST',
  path: '/webhooks',
  summary: 'Add a webhook to all overwatches',
  access: 'operator',
  query: dryRunQuery,
  body: z
    .looseObject({
      url: z.string().optional().describe('A secret, which no response contains. Omitted: `name` selects the webhook to change.'),
      name: z.string().optional().describe('Default: the template, with a suffix if that name may be taken.'),
      template: z.enum(webhookTemplates).optional().describe('Default: recognized from the URL, or else `json`.'),
      problems: z.boolean().optional().describe('Whether it also receives the other problems. Default: false.'),
      min_severity: z.enum(webhookSeverities).optional().describe('Least severity that it receives. Default: `warning`.'),
    })
    .describe('As an entry of `webhooks`. If the receiver has a webhook already, omitted settings stay as they are.'),
  responses: { 200: executedSchema.extend(added) },
  preview: dryRunSchema.extend(added),
});

export const removeWebhook = commandOperation({
  method: 'DELETE',
  path: '/webhooks/:name',
  summary: 'Remove a shared webhook',
  access: 'operator',
  rejectsBody: true,
  params: testWebhook.params,
  query: dryRunQuery,
  responses: { 200: executedSchema },
});
