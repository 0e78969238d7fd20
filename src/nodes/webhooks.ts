/** The webhooks of an overwatch or a monitor node: their settings, routes and metrics. */
import type { z } from 'zod';
import { ApiError, shortened } from '../api/http/errors.ts';
import type { Api } from '../api/http/server.ts';
import { listWebhooks, testWebhook, type webhookSchema } from '../api/operations/webhooks/webhooks.ts';
import { serve } from '../api/serve.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { restoreSecrets, withSecrets } from '../inputs/configuration/secrets.ts';
import type { Exposition, Sample } from '../outputs/metrics/exposition.ts';
import type { NotifiedWebhook, Notifier } from '../outputs/notifications/notifier.ts';
import { ignoredOf } from '../outputs/notifications/send-message.ts';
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

export function encodeWebhook({ name, template, waiting, error, testError }: NotifiedWebhook): z.output<typeof webhookSchema> {
  return { name, template, waiting, error: error ?? (testError === undefined ? null : `test failed: ${testError}`) };
}

export function webhookRoutes(api: Api, notifier: Pick<Notifier, 'webhooks' | 'test'>, isShared = (_name: string) => false): void {
  serve(api, listWebhooks, () => ({
    webhooks: notifier.webhooks().map((each) => ({
      ...encodeWebhook(each),
      problems: each.problems,
      min_severity: each.minSeverity,
      source: isShared(each.name) ? ('shared' as const) : ('file' as const),
    })),
  }));

  serve(api, testWebhook, async ({ params: { name } }) => {
    const outcome = await notifier.test(name);
    if (outcome === undefined) {
      throw new ApiError('unknown-webhook', `there is no webhook ${shortened(name)}`, 'GET /api/v1/webhooks lists the webhooks');
    }
    return {
      accepted: outcome.kind === 'accepted',
      error: ('reason' in outcome ? outcome.reason : undefined) ?? null,
      ignored: ignoredOf(outcome),
    };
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
