/**
 * One webhook: encodes, signs and sends its messages, and decides when it is tried again. After a failure the delay doubles from 5 s to 5 min,
 * with jitter; it is longer if the receiver requests it with `Retry-After`.
 */
import { createHmac } from 'node:crypto';
import type { Configuration } from '../events/settings/configuration.ts';
import { backoffMs } from '../platform/backoff.ts';
import type { Clock, RandomSource } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { type CauseMessage, causeTemplates } from './cause-templates.ts';
import { type Outcome, sendMessage } from './send-message.ts';
import { type Message, templates } from './templates.ts';

/** With its secrets. */
export type WebhookSettings = Configuration['webhooks'][number];

export interface WebhookStatus {
  readonly name: string;
  readonly template: WebhookSettings['template'];
  /** Messages since the start. */
  readonly accepted: number;
  readonly failed: number;
  /** Why the last attempt failed; undefined: it succeeded. */
  readonly error: string | undefined;
  /** Time of the next attempt after a failure. */
  readonly retryAt: number;
}

export interface Webhook {
  readonly settings: () => WebhookSettings;
  /** Applies the settings of a reload. Changed ones are tried at once. */
  configure(settings: WebhookSettings): void;
  readonly status: () => WebhookStatus;
  /** Never rejects. */
  send(message: Message | CauseMessage, mayStillSend: () => boolean): Promise<Outcome>;
  /** Sends once. If it is accepted, the next attempt follows at once. */
  test(message: Message | CauseMessage): Promise<Outcome>;
}

export interface WebhookWorld {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly version: string;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
  /** Default: over HTTP. */
  readonly transport?: typeof sendMessage;
}

const timeoutMs = 10_000;
/** Maximum time that a stop waits for running requests. */
const stopMsMax = 3_000;
const backoff = { firstMs: 5_000, maxMs: 300_000 };

export function createWebhook(initial: WebhookSettings, world: WebhookWorld): Webhook {
  const { clock, random, logger, version, signal, transport = sendMessage } = world;
  let [accepted, failed, failedInRow, retryAt] = [0, 0, 0, 0];
  let error: string | undefined;
  let settings = initial;

  const post = (message: Message | CauseMessage, mayStillSend: () => boolean) => {
    const { url, template, secret, link } = settings;
    const body = JSON.stringify(
      'causes' in message ? causeTemplates[template]({ ...message, link }) : templates[template]({ ...message, link }),
    );
    const signature = secret === undefined ? {} : { 'X-OpenGSLB-Signature': signatureOf(secret, clock.systemNow(), body) };
    const headers = { 'Content-Type': 'application/json', 'User-Agent': `opengslb/${version}`, ...signature };
    return transport({ url, headers, body, connection: settings }, { timeoutMs, signal, mayStillSend });
  };

  return {
    settings: () => settings,
    configure(current) {
      if (current === settings) return;
      [settings, failedInRow, retryAt] = [current, 0, 0];
    },
    status: () => ({ name: settings.name, template: settings.template, accepted, failed, error, retryAt }),
    async test(message) {
      const outcome = await post(message, () => true);
      if (outcome.kind === 'accepted') retryAt = 0;
      return outcome;
    },
    async send(message, mayStillSend) {
      const outcome = await post(message, mayStillSend);
      if (outcome.kind === 'withheld') return outcome;
      const details = { webhook: settings.name };
      if (outcome.kind === 'accepted') {
        accepted += 1;
        if (error !== undefined) logger.info(details, 'webhook works again');
        [error, failedInRow, retryAt] = [undefined, 0, 0];
        return outcome;
      }
      failed += 1;
      // Once for each outage, not for each attempt.
      if (error === undefined) logger.warn({ ...details, reason: outcome.reason }, 'webhook failed');
      error = outcome.reason;
      retryAt = clock.now() + Math.max(backoffMs(backoff, failedInRow++, random()), outcome.retryAfterMs ?? 0);
      return outcome;
    },
  };
}

/** Makes the recipients, by name, follow the current settings. */
export function followWebhooks<Recipient extends { readonly webhook: Webhook }>(
  recipients: Map<string, Recipient>,
  webhooks: readonly WebhookSettings[],
  create: (settings: WebhookSettings) => Recipient,
): void {
  const names = new Set(webhooks.map(({ name }) => name));
  for (const name of recipients.keys()) if (!names.has(name)) recipients.delete(name);
  for (const settings of webhooks) {
    const known = recipients.get(settings.name);
    if (known === undefined) recipients.set(settings.name, create(settings));
    else known.webhook.configure(settings);
  }
}

/** Waits briefly for running requests, and then aborts them. */
export async function finishSending(
  running: readonly (Promise<void> | undefined)[],
  clock: Clock,
  aborting: AbortController,
): Promise<void> {
  const cancel = clock.schedule(clock.now() + stopMsMax, () => aborting.abort());
  await Promise.all(running);
  cancel();
  aborting.abort();
}

/** The timestamp, in seconds, is signed as well, so that a receiver can reject old messages. */
function signatureOf(secret: string, now: number, body: string): string {
  const seconds = Math.floor(now / 1_000);
  return `t=${seconds},v1=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
