/**
 * A dead man's switch: requests the URL of each webhook with the template `heartbeat` once a minute, while this node works and messages
 * arrive. An outside monitor alerts when the requests end. The notifier never sees these webhooks.
 */
import type { Host } from '../../platform/host/host.ts';
import { parseJson } from '../../platform/parse-json.ts';
import { type DeliverySources, openDeliveries } from './last-deliveries.ts';
import type { NotifiedWebhook, Notifier } from './notifier.ts';
import { ignoredOf, type Outcome, sendMessage } from './send-message.ts';
import { listedSettings, timeoutMs, type WebhookSettings, type WebhookWorld, withoutSecrets } from './webhook.ts';

export interface HeartbeatOptions extends DeliverySources, Pick<WebhookWorld, 'logger' | 'version'> {
  /** All current ones, with their secrets. */
  readonly webhooks: () => readonly WebhookSettings[];
  readonly isReady: () => boolean;
}

const intervalMs = 60_000;
const probeIntervalMs = 3_600_000;
/** One lost request must not wake anybody. */
const toleratedFailures = 1;

const isHeartbeat = ({ template }: WebhookSettings) => template === 'heartbeat';

/** Telegram's `getChat` and Discord's "Get Webhook with Token" fail for a revoked URL, and post nothing. */
function probeUrlOf({ template, url }: WebhookSettings): string | undefined {
  if (template === 'telegram') return url.replace(/\/sendMessage\?/i, '/getChat?');
  return template === 'discord' || template === 'slack' ? /^.*\/api(?:\/v\d+)?\/webhooks\/\d+\/[\w-]+/.exec(url)?.[0] : undefined;
}

/**
 * Healthchecks.io responds to an unknown UUID with 200 and `OK (not found)`, and to too many requests with `OK (rate limited)`. Older
 * releases of Uptime Kuma respond with 200 and `ok: false`. Only plain words are quoted, because a body could repeat the secret URL.
 */
function whyIgnored(body: string): string | undefined {
  const { ok, msg } = Object(parseJson(body));
  const words = ok === false ? String(msg ?? '') : /^OK \((not found|rate limited)\)\s*$/.exec(body)?.[1];
  if (words === undefined) return undefined;
  return `the monitor ignored the heartbeat${/^[A-Za-z ,.]{1,100}$/.test(words) ? ` (${words.replace(/\.$/, '')})` : ''}`;
}

/** The notifier takes `hooks` among its options, and `around` adds the heartbeats to it. */
export function createHeartbeats(host: Host, options: HeartbeatOptions) {
  const { webhooks, clock, logger, version } = options;
  const aborting = new AbortController();
  const heartbeats = () => webhooks().filter(isHeartbeat);
  const receivers = () => webhooks().filter((each) => !isHeartbeat(each));
  const deliveries = openDeliveries(options, (name) => receivers().some((each) => each.name === name));
  const results = new Map<string, { accepted: number; failed: number; failedInRow: number; error?: string | undefined }>();
  let [beatAt, probeAt] = [clock.now() + intervalMs, 0];
  let pausedBy: string | undefined;

  async function get(settings: WebhookSettings, url: string): Promise<Outcome> {
    if (settings.lacksSecrets) return { kind: 'rejected', reason: withoutSecrets };
    const request = { url, headers: { 'User-Agent': `opengslb/${version}`, ...settings.headers }, connection: settings, whyIgnored };
    return sendMessage(host, request, { timeoutMs, signal: aborting.signal, mayStillSend: () => true });
  }

  async function call(settings: WebhookSettings): Promise<Outcome> {
    const outcome = await get(settings, settings.url);
    const result = results.get(settings.name) ?? { accepted: 0, failed: 0, failedInRow: 0 };
    const reason = ignoredOf(outcome) ?? ('reason' in outcome ? outcome.reason : undefined);
    result[reason === undefined ? 'accepted' : 'failed'] += 1;
    result.failedInRow = reason === undefined ? 0 : result.failedInRow + 1;
    const error = result.failedInRow > toleratedFailures ? reason : undefined;
    if (error !== undefined && result.error === undefined) logger.warn({ webhook: settings.name, reason }, 'webhook failed');
    results.set(settings.name, { ...result, error });
    return outcome;
  }

  /** A success proves no delivery, and an outage of the chat service no revocation. */
  async function probe(settings: WebhookSettings): Promise<void> {
    const url = probeUrlOf(settings);
    const outcome = url === undefined ? undefined : await get(settings, url);
    if (outcome?.kind === 'rejected' && [400, 401, 403, 404].includes(outcome.status ?? 0)) deliveries.record(settings.name, outcome);
  }

  async function beat(): Promise<void> {
    for (const name of results.keys()) if (!heartbeats().some((each) => each.name === name)) results.delete(name);
    if (heartbeats().length === 0 || !options.isReady()) return;
    if (clock.now() >= probeAt) {
      probeAt = clock.now() + probeIntervalMs;
      await Promise.all(receivers().map(probe));
    }
    const failing = (await deliveries.findFailing()) ?? receivers().find(({ lacksSecrets }) => lacksSecrets)?.name;
    if (failing !== undefined && failing !== pausedBy) logger.warn({ webhook: failing }, 'heartbeat paused by a failing webhook');
    pausedBy = failing;
    if (failing === undefined) await Promise.all(heartbeats().map(call));
  }

  /** No timer drives the heartbeat, so it ends when the notifier hangs or fails. */
  function onCompared(): void {
    if (clock.now() < beatAt || aborting.signal.aborted) return;
    beatAt = clock.now() + intervalMs;
    beat().catch((err) => logger.warn({ err }, 'heartbeat failed'));
  }

  function statusOf(settings: WebhookSettings): NotifiedWebhook {
    const { accepted = 0, failed = 0, error } = results.get(settings.name) ?? {};
    return { ...listedSettings(settings), accepted, failed, error, retryAt: 0, waiting: 0 };
  }

  const around = (notifier: Notifier): Notifier => ({
    webhooks() {
      const own = heartbeats().map(statusOf);
      if (own.length === 0) return notifier.webhooks();
      // Whatever pauses the heartbeat must show, also if a peer, a probe or an earlier run has found it.
      return [...notifier.webhooks().map((each) => ({ ...each, error: each.error ?? deliveries.errorOf(each.name) })), ...own];
    },
    settings: () => [...notifier.settings(), ...heartbeats()],
    test(name) {
      const heartbeat = heartbeats().find((each) => each.name === name);
      return heartbeat === undefined ? notifier.test(name) : call(heartbeat);
    },
    stop() {
      aborting.abort();
      return notifier.stop();
    },
  });

  return { hooks: { webhooks: receivers, onDelivery: deliveries.record, onCompared }, around };
}
