/**
 * One webhook: encodes, signs and sends its messages, and decides when it is tried again. After a failure the delay doubles from 5 s to 5 min,
 * with jitter; it is longer if the receiver requests it with `Retry-After`, but never longer than 5 min.
 */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { backoffMs } from '../../platform/backoff.ts';
import type { Clock, RandomSource } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { type CauseMessage, causeTemplates } from './cause-templates.ts';
import { type Content, discord, email, googleChat, gotify, jsonContent, ntfy, pagerduty, slack, teams, telegram } from './formats.ts';
import { type Message, templates } from './monitors/monitor-templates.ts';
import { type Email, type MailDeadlines, sendEmail } from './send-email.ts';
import { type Outcome, type Request, type SendOptions, sendMessage } from './send-message.ts';
import type { Summary } from './summary.ts';

/** With its secrets, unless it is shared and this node has not received them. */
export type WebhookSettings = Configuration['webhooks'][number] & { readonly lacksSecrets?: true };

export interface WebhookStatus {
  readonly name: string;
  readonly template: WebhookSettings['template'];
  readonly problems: boolean;
  readonly minSeverity: NonNullable<WebhookSettings['min_severity']>;
  /** Messages since the start. */
  readonly accepted: number;
  readonly failed: number;
  /** Why the last attempt failed; undefined: it succeeded. */
  readonly error: string | undefined;
  /** Why a test failed, if no message has arrived since. */
  readonly testError?: string | undefined;
  /** Earliest time of the next message: after a failure, or within the rate limit of the receiver. */
  readonly retryAt: number;
}

export interface Webhook {
  readonly settings: () => WebhookSettings;
  /** Applies the settings of a reload. Changed ones are tried at once, and the error of the previous ones is forgotten. */
  configure(settings: WebhookSettings): void;
  readonly status: () => WebhookStatus;
  /** Maximum number of changes in a message. */
  readonly changesMax: () => number;
  /** Time until a reminder; Infinity: there are none. */
  readonly repeatMs: () => number;
  /** Never rejects. */
  send(message: Message | CauseMessage, mayStillSend: () => boolean): Promise<Outcome>;
  /** Sends once. If it is accepted, the error is cleared and the next attempt follows at once. */
  test(message: Message | CauseMessage): Promise<Outcome>;
}

export interface WebhookWorld {
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly version: string;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
  /** Without an outcome, the webhook has another receiver or other credentials from now on. */
  readonly onDelivery?: (webhook: string, outcome?: Outcome) => void;
  /** The notifier calls it after each comparison that has succeeded. */
  readonly onCompared?: () => void;
  /** Default: over HTTP. */
  readonly transport?: (message: Request, options: SendOptions) => Promise<Outcome>;
}

export const withoutSecrets = 'this node lacks its URL and secrets; connect it to a peer that has them, or apply the webhook again';
export const timeoutMs = 10_000;
/** From RFC 5321 section 4.5.3.2. A test message ends sooner, because a request to the API waits for it. */
const mailDeadlines: MailDeadlines = { greeting: 300_000, envelope: 300_000, confirmation: 600_000 };
const testMailDeadlines: MailDeadlines = { greeting: 15_000, envelope: 15_000, confirmation: 30_000 };
const backoff = { firstMs: 5_000, maxMs: 300_000 };

/**
 * Time for each request, from the documented rate limits. Teams: 25 in 300 s, and it accepts a request before its workflow fails. ntfy: one
 * in 5 s. PagerDuty: 120 in a minute. Telegram: 20 in a minute. Google Chat: one in a second.
 */
const spacingMs: Partial<Record<WebhookSettings['template'], number>> = {
  teams: 12_000,
  ntfy: 5_000,
  pagerduty: 500,
  telegram: 3_000,
  google_chat: 1_000,
};

export function createWebhook(host: Host, initial: WebhookSettings, world: WebhookWorld): Webhook {
  const { clock, random, logger, version, signal, transport = (message, options) => sendMessage(host, message, options) } = world;
  let [accepted, failed, failedInRow, retryAt, spacedUntil] = [0, 0, 0, 0, 0];
  let error: string | undefined;
  let testError: string | undefined;
  let settings = initial;
  /** The emails that are being sent. */
  const mailing = new Set<AbortController>();

  /** A reload ends it, so that corrected settings do not wait for a server that hangs. */
  async function mail(content: Email, mayStillSend: () => boolean, deadlines: MailDeadlines): Promise<Outcome> {
    const ending = new AbortController();
    const stop = () => ending.abort('the node stopped');
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    mailing.add(ending);
    const outcome = await sendEmail(host, content, { timeoutMs, signal: ending.signal, mayStillSend, clock, deadlines });
    mailing.delete(ending);
    signal.removeEventListener('abort', stop);
    return outcome;
  }

  /** Several requests end at the first failure. Their receiver ignores those that are repeated. */
  async function post(message: Message | CauseMessage, mayStillSend: () => boolean, deadlines = mailDeadlines): Promise<Outcome> {
    const current = settings;
    if (current.lacksSecrets) return { kind: 'rejected', reason: withoutSecrets };
    const { url, template, secret, from = '', to = [] } = current;
    const options = { timeoutMs, signal, mayStillSend };
    const views = viewsOf(message, current);
    assert(template !== 'heartbeat', 'a heartbeat gets no messages');
    if (template === 'email') return mail({ url, from, to, connection: current, ...email(views.summary()) }, mayStillSend, deadlines);
    const contents = contentsOf(template, views, current);
    spacedUntil = clock.now() + contents.length * (spacingMs[template] ?? 0);
    for (const [index, { body, headers: own }] of contents.entries()) {
      const signature = secret === undefined ? {} : { 'X-OpenGSLB-Signature': signatureOf(secret, clock.systemNow(), body) };
      const headers = { 'Content-Type': 'application/json', 'User-Agent': `opengslb/${version}`, ...own, ...current.headers, ...signature };
      const outcome = await transport({ ...receiverOf(current), headers, body, connection: current }, options);
      if (outcome.kind === 'accepted') continue;
      return index === 0 ? outcome : { reason: 'the lease was lost', ...outcome, kind: 'unclear' };
    }
    return { kind: 'accepted' };
  }

  /** `reason`: why a part of the message failed. */
  function noteAccepted(reason: string | undefined): void {
    const details = { webhook: settings.name };
    if (reason === undefined && error !== undefined) logger.info(details, 'webhook works again');
    if (reason !== undefined && reason !== error) logger.warn({ ...details, reason }, 'webhook failed');
    [error, testError] = [reason, undefined];
  }

  return {
    settings: () => settings,
    configure(current) {
      // A reload creates new objects also for webhooks that it does not change.
      if (isDeepStrictEqual(current, settings)) return;
      if (!isDeepStrictEqual(accessOf(current), accessOf(settings))) {
        world.onDelivery?.(current.name);
        testError = undefined;
      }
      [settings, error, failedInRow, retryAt] = [current, undefined, 0, 0];
      for (const ending of mailing) ending.abort('the settings of the webhook changed');
    },
    status: () => ({
      ...listedSettings(settings),
      accepted,
      failed,
      error: settings.lacksSecrets ? withoutSecrets : error,
      ...(testError !== undefined && { testError }),
      retryAt,
    }),
    // PagerDuty takes a request for each, and a failure repeats all of the message.
    changesMax: () => (settings.template === 'pagerduty' ? 5 : 1_000),
    repeatMs: () => (settings.repeat_interval === undefined ? Infinity : durationMs(settings.repeat_interval)),
    async test(message) {
      const outcome = await post(message, () => true, testMailDeadlines);
      world.onDelivery?.(settings.name, outcome);
      if ('reason' in outcome && error === undefined) testError = outcome.reason;
      if (outcome.kind !== 'accepted') return outcome;
      noteAccepted(outcome.reason);
      retryAt = 0;
      return outcome;
    },
    async send(message, mayStillSend) {
      const used = settings;
      const outcome = await post(message, mayStillSend);
      if (outcome.kind === 'withheld') return outcome;
      if (used === settings && !signal.aborted) world.onDelivery?.(used.name, outcome);
      if (outcome.kind === 'accepted') {
        accepted += 1;
        noteAccepted(outcome.reason);
        [failedInRow, retryAt] = [0, spacedUntil > clock.now() ? spacedUntil : 0];
        return outcome;
      }
      failed += 1;
      if (used !== settings) return outcome;
      // Once for each outage, not for each attempt.
      if (error === undefined) logger.warn({ webhook: settings.name, reason: outcome.reason }, 'webhook failed');
      error = outcome.reason;
      const requestedMs = Math.min(outcome.retryAfterMs ?? 0, backoff.maxMs);
      retryAt = clock.now() + Math.max(backoffMs(backoff, failedInRow++, random()), requestedMs);
      return outcome;
    },
  };
}

export function listedSettings({ name, template, problems = false, min_severity }: WebhookSettings) {
  return { name, template, problems, minSeverity: min_severity ?? 'warning' };
}

/** The settings by which a receiver accepts or rejects messages. */
const accessOf = (each: WebhookSettings) => [each.url, each.template, each.headers, each.secret, each.routing_key, each.from, each.to];

/** The input of all templates, for both kinds of messages. */
function viewsOf(message: Message | CauseMessage, { link, alert_labels: labels }: WebhookSettings) {
  const bound = <M>({ json, alertmanager, summary }: Templates<M>, linked: M) => ({
    json: () => json(linked),
    alertmanager: () => alertmanager(linked),
    summary: () => summary(linked),
  });
  return 'causes' in message ? bound(causeTemplates, { ...message, link }) : bound(templates, { ...message, link, labels });
}

interface Templates<M> {
  readonly json: (message: M) => object;
  readonly alertmanager: (message: M) => object;
  readonly summary: (message: M) => Summary;
}

function contentsOf(
  template: Exclude<WebhookSettings['template'], 'email' | 'heartbeat'>,
  views: ReturnType<typeof viewsOf>,
  { url, routing_key: routingKey }: WebhookSettings,
): readonly Content[] {
  if (template === 'json' || template === 'alertmanager') return [jsonContent(views[template]())];
  if (template === 'pagerduty') return pagerduty(views.summary(), routingKey);
  return [{ slack, discord, teams, ntfy, telegram, google_chat: googleChat, gotify }[template](views.summary(), url)];
}

/**
 * Before version 8 of Discord's API, `Retry-After` counts milliseconds, and the URL that Discord hands out selects version 6
 * (github.com/discord/discord-api-docs/issues/2360). With `/slack` at its end, it takes the format of Slack.
 */
function receiverOf({ template, url }: WebhookSettings): Pick<Request, 'url' | 'retryAfterUnitMs'> {
  const isOldDiscord = (template === 'discord' || template === 'slack') && /\/api(?:\/v[67])?\/webhooks\/\d+\//.test(url);
  return { url: template === 'discord' ? withConfirmation(url) : url, retryAfterUnitMs: isOldDiscord ? 1 : 1_000 };
}

/** Without it, Discord reports success also for a message that it did not save. */
function withConfirmation(url: string): string {
  return /[?&]wait=/.test(url) ? url : `${url}${url.includes('?') ? '&' : '?'}wait=true`;
}

/** The timestamp, in seconds, is signed as well, so that a receiver can reject old messages. */
function signatureOf(secret: string, now: number, body: string): string {
  const seconds = Math.floor(now / 1_000);
  return `t=${seconds},v1=${createHmac('sha256', secret).update(`${seconds}.${body}`).digest('hex')}`;
}
