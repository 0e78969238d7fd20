/** The webhooks of an overwatch or a monitor node. */

import { z } from 'zod';
import { webhookSeverities, webhookTemplates } from '../../../base/values/vocabulary.ts';
import { operation, readOperation } from '../operation.ts';

export const webhookSchema = z.strictObject({
  name: z.string(),
  template: z.enum(webhookTemplates),
  waiting: z.int().describe('Changes that were not sent yet.'),
  error: z.string().nullable().describe('Why the last attempt failed; null: it succeeded.'),
});

const listedWebhook = webhookSchema.extend({
  problems: z.boolean().describe('Whether it also receives the other problems.'),
  min_severity: z.enum(webhookSeverities).describe('Least severity that it receives.'),
  source: z.enum(['file', 'shared']).describe('`file`: the configuration file of this node.'),
});
const params = z.strictObject({ name: z.string().min(1) });

export const listWebhooks = readOperation({
  path: '/webhooks',
  summary: 'List webhooks with their errors',
  responses: { 200: z.strictObject({ webhooks: z.array(listedWebhook) }) },
});

export const testWebhook = operation({
  method: 'POST',
  path: '/webhooks/:name/test',
  summary: 'Send a test message to a webhook',
  access: 'operator',
  params,
  responses: {
    200: z.strictObject({
      accepted: z.boolean().describe('Whether the receiver accepted the message.'),
      error: z.string().nullable().describe('Why it did not, or which recipients of an email it rejected.'),
      ignored: z.string().optional().describe('Set if a monitor has responded with success, but has not counted the heartbeat.'),
    }),
  },
});
