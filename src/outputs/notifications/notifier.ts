/** What the notifiers of overwatches and of monitor nodes share: a recipient for each current webhook, and the rounds in which they compare. */
import type { Host } from '../../platform/host/host.ts';
import type { Outcome } from './send-message.ts';
import { createWebhook, type Webhook, type WebhookSettings, type WebhookStatus, type WebhookWorld } from './webhook.ts';

export interface NotifiedWebhook extends WebhookStatus {
  /** Number of changes that were not sent yet. */
  readonly waiting: number;
}

export interface Notifier {
  readonly webhooks: () => readonly NotifiedWebhook[];
  /** The settings with which the next messages are sent, with their secrets. */
  readonly settings: () => readonly WebhookSettings[];
  /** Sends a test message. Undefined: there is no such webhook. */
  test(webhook: string): Promise<Outcome | undefined>;
  /** Ends running requests. A monitor node calls it before it releases the lease. */
  stop(): Promise<void>;
}

export interface NotifierWorld extends Omit<WebhookWorld, 'signal'> {
  /** The current ones, with their secrets. */
  readonly webhooks: () => readonly WebhookSettings[];
}

export interface Recipient extends Pick<NotifiedWebhook, 'waiting'> {
  readonly webhook: Webhook;
  /** Undefined: nothing is being sent. */
  readonly sending?: Promise<void> | undefined;
}

/** Maximum time that a stop waits for running requests. */
const stopMsMax = 3_000;

export function openRounds<Own extends Recipient>(host: Host, world: NotifierWorld, create: (webhook: Webhook) => Own) {
  const { clock } = world;
  const aborting = new AbortController();
  const recipients = new Map<string, Own>();
  let comparing = Promise.resolve();
  let isStopped = false;
  let cancelTimer = () => {};

  /** Makes the recipients, by name, follow the current settings. */
  function follow(): readonly Own[] {
    const webhooks = world.webhooks();
    for (const name of recipients.keys()) if (!webhooks.some((each) => each.name === name)) recipients.delete(name);
    for (const settings of webhooks) {
      const known = recipients.get(settings.name);
      if (known === undefined) recipients.set(settings.name, create(createWebhook(host, settings, { ...world, signal: aborting.signal })));
      else known.webhook.configure(settings);
    }
    return [...recipients.values()];
  }

  /** The interval begins when a comparison has ended. */
  function repeat(intervalMs: () => number, compare: () => Promise<void>): void {
    if (isStopped) return;
    cancelTimer = clock.schedule(clock.now() + intervalMs(), () => {
      follow();
      comparing = compare().finally(() => repeat(intervalMs, compare));
    });
  }

  follow();
  return {
    recipients,
    repeat,
    isStopped: () => isStopped,
    webhooks: () => follow().map(({ webhook, waiting }) => ({ ...webhook.status(), waiting })),
    settings: () => follow().map(({ webhook }) => webhook.settings()),
    webhookNamed: (name: string) => follow().find(({ webhook }) => webhook.settings().name === name)?.webhook,
    /** Waits briefly for running requests, and then aborts them. */
    async stop(): Promise<void> {
      isStopped = true;
      cancelTimer();
      await comparing;
      const cancel = clock.schedule(clock.now() + stopMsMax, () => aborting.abort());
      await Promise.all(Array.from(recipients.values(), ({ sending }) => sending));
      cancel();
      aborting.abort();
    },
  };
}
