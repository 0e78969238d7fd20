/**
 * Notifies webhooks about the causes that an overwatch sees. Overwatches have no leader. As in a cluster of Alertmanagers, each waits for its
 * rank among those that respond, and then sends what no other one has sent. A message is recorded after its delivery, so the next rank takes
 * over from a node that fails, and each side of a partition sends.
 */
import { z } from 'zod';
import { type Peers, requestAll } from '../../cluster/peers/operation.ts';
import type { Causes } from '../../projections/causes/causes.ts';
import { type CauseChange, causeChangesOf, causeRemindersOf, notifiedCauses, recordOf } from './cause-changes.ts';
import { digestOf } from './changes.ts';
import type { Notifier } from './notifier.ts';
import { mergeSent, pruneSent, type SentCauses, type SentLists, sentLists, shifted, sighted } from './sent-causes.ts';
import { alertTiming } from './templates.ts';
import { createWebhook, finishSending, followWebhooks, type Webhook, type WebhookSettings, type WebhookWorld } from './webhook.ts';

export interface Waits {
  /** A message waits until no cause has appeared or grown for this time, and at most three times as long. */
  readonly groupMs: number;
  /** For each rank. */
  readonly peerMs: number;
  /** The first hold time of `cause-changes.ts`. */
  readonly holdMs: number;
}

export const storedCauses = z.object({ v: z.literal(1), at: z.int(), webhooks: sentLists });
export type StoredCauses = z.output<typeof storedCauses>;

export interface CauseNotifierOptions extends Omit<WebhookWorld, 'signal'> {
  /** The name of this overwatch, which decides its rank. */
  readonly node: string;
  readonly channel: Peers;
  /** The current ones, with their secrets. */
  readonly webhooks: () => readonly WebhookSettings[];
  readonly waits: () => Waits;
  readonly causes: () => Promise<Pick<Causes, 'causes' | 'lasting'>>;
  /** Whether the status of the servers is known, after a start. */
  readonly isInformed: () => boolean;
  readonly stored: StoredCauses | undefined;
  /** Must not throw. */
  readonly store: (stored: StoredCauses) => void;
}

export interface CauseNotifier extends Notifier {
  start(): void;
}

const shared = z.object({ node: z.string().max(255), webhooks: sentLists });
type Shared = z.output<typeof shared>;
const bytesMax = 16 * 1_024 * 1_024;
const exchange = { path: '/v1/notifications', request: shared, response: shared, requestBytesMax: bytesMax, responseBytesMax: bytesMax };

const intervalMsMax = 2_000;
const requestMsMax = 2_000;
/** Sightings are stored this often, so that a long outage does not expire during a restart. */
const storeEveryMs = 3_600_000;

interface Recipient {
  readonly webhook: Webhook;
  readonly sent: SentCauses;
  /** The changes that wait, by key and level: since when, and the most servers that each had. */
  waiting: ReadonlyMap<string, { readonly at: number; readonly servers: number }>;
  grewAt: number;
  repeatedAt: number;
  sending?: Promise<void> | undefined;
}

/** Serves the peers from now on. */
export function createCauseNotifier(options: CauseNotifierOptions): CauseNotifier {
  const { node, channel, clock, stored } = options;
  const aborting = new AbortController();
  const recipients = new Map<string, Recipient>();
  let [informedAt, storedAt] = [Infinity, 0];
  let isStopped = false;

  const updateRecipients = () =>
    followWebhooks(recipients, options.webhooks(), (settings) => {
      const webhook = createWebhook(settings, { ...options, signal: aborting.signal });
      return { webhook, sent: new Map(), waiting: new Map(), grewAt: 0, repeatedAt: 0 };
    });

  function lists(at: number): SentLists {
    return Array.from(recipients, ([webhook, { sent }]) => ({ webhook, causes: Array.from(sent.values(), (each) => shifted(each, -at)) }));
  }

  function store(): void {
    storedAt = clock.now();
    options.store({ v: 1, at: storedAt, webhooks: lists(storedAt) });
  }

  /** Returns whether a message was new. */
  function merge(webhooks: SentLists, at: number): boolean {
    const results = webhooks.map(({ webhook, causes }) => {
      const sent = recipients.get(webhook)?.sent;
      const records = causes.map((each) => shifted(each, at));
      return sent !== undefined && mergeSent(sent, records, clock.now());
    });
    return results.includes(true);
  }

  const own = (): Shared => ({ node, webhooks: lists(clock.now()) });
  const receive = ({ webhooks }: Shared) => merge(webhooks, clock.now()) && store();

  /** Returns the responses. A release without notifications gives none. */
  async function share(): Promise<readonly Shared[]> {
    const responses = await requestAll(channel, exchange, own(), requestMsMax);
    for (const response of responses) receive(response);
    return responses;
  }

  async function send({ webhook, sent }: Recipient, causes: readonly CauseChange[]): Promise<void> {
    const { kind } = await webhook.send({ overwatch: node, sentAt: clock.now(), causes }, () => true);
    if (kind !== 'accepted' && kind !== 'unclear') return;
    const records = causes.map((change) => recordOf(change, kind === 'unclear', clock.now()));
    mergeSent(sent, records, clock.now());
    store();
    await share();
  }

  /** Alertmanager resolves alerts that are not sent again. It drops duplicates, so every overwatch does that. */
  async function repeatAlerts(recipient: Recipient): Promise<void> {
    recipient.repeatedAt = clock.now();
    const causes = [...recipient.sent.values()].filter(({ level }) => level > 0).map((each) => ({ ...each, id: '', before: undefined }));
    if (causes.length > 0) await recipient.webhook.send({ overwatch: node, sentAt: clock.now(), causes }, () => true);
  }

  /** Returns when the first rank sends them. */
  function gather(recipient: Recipient, changes: readonly CauseChange[], now: number, { groupMs }: Waits): number {
    const waiting = changes.map(({ key, level, counts }) => {
      const [name, servers] = [`${level} ${key}`, counts?.servers ?? 0];
      const known = recipient.waiting.get(name);
      if (known === undefined || servers > known.servers) recipient.grewAt = now;
      return [name, { at: known?.at ?? now, servers: Math.max(servers, known?.servers ?? 0) }] as const;
    });
    recipient.waiting = new Map(waiting);
    if (waiting.length === 0) return Infinity;
    return Math.min(recipient.grewAt + groupMs, ...waiting.map(([, { at }]) => at + 3 * groupMs));
  }

  async function compare(): Promise<void> {
    updateRecipients();
    if (recipients.size === 0) return;
    if (informedAt === Infinity && options.isInformed()) informedAt = clock.now();
    const found = await options.causes();
    let isQuiet = found.causes.every(({ event }) => event === null);
    for (const { sent } of recipients.values()) {
      const current = notifiedCauses(sent, found);
      for (const record of sent.values()) {
        if (record.level === 0) continue;
        isQuiet = false;
        sent.set(record.key, sighted(record, found.lasting.get(record.key) ?? current.get(record.key)?.level ?? 0, clock.now()));
      }
      pruneSent(sent, clock.now());
    }
    const peers = isQuiet ? [] : await share();
    if (isStopped) return;
    const [now, waits] = [clock.now(), options.waits()];
    if (!isQuiet && now - storedAt >= storeEveryMs) store();
    for (const [name, recipient] of recipients) {
      const { webhook, sent } = recipient;
      if (recipient.sending !== undefined) continue;
      const current = notifiedCauses(sent, found);
      const changes = causeChangesOf(sent, current, { now, holdMs: waits.holdMs, informedAt });
      const rank = peers.filter((peer) => peer.node < node && peer.webhooks.some((each) => each.webhook === name)).length;
      const isDue = now >= gather(recipient, changes, now, waits) + rank * waits.peerMs;
      const due = isDue ? changes : causeRemindersOf(sent, current, now - webhook.repeatMs() - rank * waits.peerMs);
      const mustRepeat = webhook.settings().template === 'alertmanager' && now - recipient.repeatedAt >= alertTiming.repeatMs;
      if (webhook.status().retryAt > now || !(due.length > 0 || mustRepeat)) continue;
      recipient.sending = (due.length > 0 ? send(recipient, due.slice(0, webhook.changesMax())) : repeatAlerts(recipient)).finally(() => {
        recipient.sending = undefined;
      });
    }
  }

  let comparing = Promise.resolve();
  let cancelTimer = () => {};
  function schedule(): void {
    if (isStopped) return;
    const { groupMs, peerMs, holdMs } = options.waits();
    cancelTimer = clock.schedule(clock.now() + Math.min(intervalMsMax, Math.ceil(Math.min(groupMs, peerMs, holdMs) / 4)), () => {
      comparing = compare().finally(schedule);
    });
  }

  updateRecipients();
  if (stored !== undefined) merge(stored.webhooks, stored.at);
  channel.serve(exchange, (message) => {
    receive(message);
    return own();
  });

  return {
    start: schedule,
    webhooks: () => Array.from(recipients.values(), ({ webhook, waiting }) => ({ ...webhook.status(), waiting: waiting.size })),
    async test(name) {
      updateRecipients();
      const now = clock.now();
      const words = { key: 'test', kind: 'test', event: 'test', subject: 'test', text: 'an operator requested this message' };
      const cause = { ...words, id: digestOf([node, 'test', String(now)]), level: 1, outage: now, before: undefined } as const;
      return recipients.get(name)?.webhook.test({ overwatch: node, sentAt: now, causes: [cause] });
    },
    async stop() {
      isStopped = true;
      cancelTimer();
      await comparing;
      await finishSending(
        Array.from(recipients.values(), ({ sending }) => sending),
        clock,
        aborting,
      );
    },
  };
}
