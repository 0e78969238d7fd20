/** The webhooks of an overwatch or a monitor node. */
import { z } from 'zod';
import { webhookTemplates } from '../../base/values/vocabulary.ts';
import { operation } from './operation.ts';

export const webhookSchema = z.strictObject({
  name: z.string(),
  template: z.enum(webhookTemplates),
  waiting: z.int().describe('Changes that were not sent yet.'),
  error: z.string().nullable().describe('Why the last attempt failed; null: it succeeded.'),
});

export const listWebhooks = operation({
  method: 'GET',
  path: '/webhooks',
  summary: 'List webhooks with their errors',
  access: 'viewer',
  responses: { 200: z.strictObject({ webhooks: z.array(webhookSchema) }) },
});

export const testWebhook = operation({
  method: 'POST',
  path: '/webhooks/:name/test',
  summary: 'Send a test message to a webhook',
  access: 'operator',
  params: z.strictObject({ name: z.string().min(1) }),
  responses: {
    200: z.strictObject({
      accepted: z.boolean().describe('Whether the receiver accepted the message.'),
      error: z.string().nullable().describe('Why it did not, or which recipients of an email it rejected.'),
    }),
  },
});
