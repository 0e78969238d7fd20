/** The webhooks of an overwatch or a monitor node: their settings, routes and metrics. */
import { z } from 'zod';
import { ApiError, shortened } from '../api/http/errors.ts';
import type { Api } from '../api/http/server.ts';
import { noQuery, operatorAccess, responses, routeSchema, viewerAccess } from '../api/http/shapes.ts';
import { type Configuration, configuration } from '../events/settings/configuration.ts';
import { restoreSecrets, withSecrets } from '../inputs/configuration/secrets.ts';
import type { Exposition, Sample } from '../outputs/metrics/exposition.ts';
import type { NotifiedWebhook, Notifier } from '../outputs/notifications/notifier.ts';
import type { WebhookSettings } from '../outputs/notifications/webhook.ts';
import type { Node } from './node.ts';

/** The webhooks of the active configuration, with their secrets. */
export function webhooksOf({ engine: { state }, secrets }: Node): () => readonly WebhookSettings[] {
  const restore = (text: string) => restoreSecrets(text, secrets.current);
  let known: Configuration['webhooks'] | undefined;
  let complete: readonly WebhookSettings[] = [];
  return () => {
    const webhooks = state.configuration?.configuration.webhooks ?? [];
    if (webhooks === known) return complete;
    known = webhooks;
    complete = withSecrets({ webhooks }, secrets.current).webhooks.map((webhook) => ({
      ...webhook,
      url: restore(webhook.url),
      ...(webhook.proxy !== undefined && { proxy: restore(webhook.proxy) }),
    }));
    return complete;
  };
}

export const webhookSchema = z.strictObject({
  name: z.string(),
  template: configuration.shape.webhooks.unwrap().element.shape.template.unwrap(),
  waiting: z.int().describe('Changes that were not sent yet.'),
  error: z.string().nullable().describe('Why the last attempt failed; null: it succeeded.'),
});

const namePath = z.strictObject({ name: z.string().min(1) });
const testSchema = z.strictObject({
  accepted: z.boolean().describe('Whether the receiver accepted the message.'),
  error: z.string().nullable().describe('Why it did not, or which recipients of an email it rejected.'),
});

export function encodeWebhook({ name, template, waiting, error }: NotifiedWebhook): z.output<typeof webhookSchema> {
  return { name, template, waiting, error: error ?? null };
}

export function webhookRoutes(api: Api, notifier: Pick<Notifier, 'webhooks' | 'test'>): void {
  const listRoute = routeSchema('List webhooks with their errors', noQuery, z.strictObject({ webhooks: z.array(webhookSchema) }));
  api.get('/webhooks', { config: viewerAccess, schema: listRoute }, () => ({ webhooks: notifier.webhooks().map(encodeWebhook) }));

  const testRoute = {
    summary: 'Send a test message to a webhook',
    params: namePath,
    querystring: noQuery,
    response: responses(testSchema),
  };
  api.post('/webhooks/:name/test', { config: operatorAccess, schema: testRoute }, async ({ params: { name } }) => {
    const outcome = await notifier.test(name);
    if (outcome === undefined) {
      throw new ApiError('unknown-webhook', `there is no webhook ${shortened(name)}`, 'GET /api/v1/webhooks lists the webhooks');
    }
    return { accepted: outcome.kind === 'accepted', error: ('reason' in outcome ? outcome.reason : undefined) ?? null };
  });
}

export function webhookMetrics(exposition: Exposition, webhooks: Notifier['webhooks']): void {
  exposition.counter({ name: 'notifications_total', help: 'Requests to webhooks by result.', labels: ['webhook', 'result'] }, () =>
    webhooks().flatMap(({ name, accepted, failed }): Sample[] => [
      [accepted, name, 'success'],
      [failed, name, 'failure'],
    ]),
  );
  exposition.gauge(
    { name: 'notifications_waiting', help: 'Changed monitors or causes that a webhook was not notified about yet.', labels: ['webhook'] },
    () => webhooks().map(({ name, waiting }) => [waiting, name]),
  );
}
