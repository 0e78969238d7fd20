/** Sends the changes of monitors to one webhook: combines them, one message at a time, and records what was sent. */
import type { Clock } from '../../../platform/clock.ts';
import type { Monitors } from '../../../projections/monitors/monitors.ts';
import { selectionOf } from '../../../projections/monitors/webhook-routing.ts';
import { databaseId } from '../database-status.ts';
import type { SentStatuses } from '../lease-note.ts';
import type { Recipient } from '../notifier.ts';
import type { Session } from '../session.ts';
import type { Webhook, WebhookSettings } from '../webhook.ts';
import {
  type Change,
  type CurrentStatus,
  monitorChangesOf,
  type NotifiedStatus,
  remindersOf,
  reportedStatus,
  type SentStatus,
  statusFor,
} from './monitor-changes.ts';
import { alertTiming, byImportance, type DescribedChange, type Message } from './monitor-templates.ts';

/** Maximum time that a change waits for others. */
const gatherMsMax = 30_000;

interface MonitorRecipient extends Recipient {
  /** Called regularly with all statuses that may be reported. Starts to send what is due. */
  notify(session: Session, sent: SentStatuses, statuses: ReadonlyMap<string, CurrentStatus>): void;
}

export interface RecipientOptions {
  readonly webhook: Webhook;
  readonly datacenter: string;
  readonly monitors: Monitors;
  readonly clock: Pick<Clock, 'now'>;
  readonly receivesDatabase: (webhook: WebhookSettings) => boolean;
}

export function createRecipient({ webhook, datacenter, monitors, clock, receivesDatabase }: RecipientOptions): MonitorRecipient {
  let [waiting, waitingSince] = [0, 0];
  /** When all alerts were sent last, and under which term. */
  let repeated = { token: 0, at: 0 };
  let sending: Promise<void> | undefined;

  const messageOf = (changes: readonly Omit<DescribedChange, 'state'>[]): Message => {
    return { datacenter, sentAt: clock.now(), changes: changes.map((change) => ({ ...change, state: monitors.get(change.monitor) })) };
  };

  /**
   *     changes   since the last call   the first one waits   complete
   *     none      any                   -                     no
   *     some      more                  less than 30 s        no
   *     some      more                  longer                yes
   *     some      not more              any                   yes
   */
  function isComplete(count: number): boolean {
    const isGrowing = count > waiting;
    if (waiting === 0) waitingSince = clock.now();
    waiting = count;
    return count > 0 && (!isGrowing || clock.now() - waitingSince >= gatherMsMax);
  }

  async function sendChanges(session: Session, sent: SentStatuses, changes: readonly Change[]): Promise<void> {
    const previous = new Map(changes.map(({ monitor }) => [monitor, sent.get(monitor)]));
    for (const { monitor, before, status, since } of changes) {
      sent.set(monitor, { status: before.status, since: before.since, unconfirmed: { status, since } });
    }
    const outcome = (await session.save()) ? await webhook.send(messageOf(changes), session.isValid) : undefined;
    // It may have arrived.
    if (outcome?.kind === 'unclear') return;
    const isAccepted = outcome?.kind === 'accepted';
    const time = webhook.repeatMs() === Infinity ? {} : { sentAt: clock.now() };
    for (const { monitor, status, since } of changes) {
      const accepted: SentStatus | undefined = isOver(status) ? undefined : { status, since, ...time };
      const now = isAccepted ? accepted : previous.get(monitor);
      if (now === undefined) sent.delete(monitor);
      else sent.set(monitor, now);
    }
    if (isAccepted) waiting -= changes.length;
    await session.save();
  }

  /** A reminder counts as sent before it leaves, so a successor does not double it. After a crash, the next one follows in time. */
  async function remind(session: Session, sent: SentStatuses, reminders: readonly Change[]): Promise<void> {
    for (const { monitor, before } of reminders) sent.set(monitor, { ...before, sentAt: clock.now() });
    const outcome = (await session.save()) ? await webhook.send(messageOf(reminders), session.isValid) : undefined;
    if (outcome?.kind === 'accepted' || outcome?.kind === 'unclear') return;
    for (const { monitor, before } of reminders) sent.set(monitor, before);
    await session.save();
  }

  /** For the webhook, a monitor that it no longer selects was removed. */
  function selectedChanges(sent: SentStatuses, statuses: ReadonlyMap<string, CurrentStatus>): readonly Change[] {
    const receives = selectionOf(webhook.settings());
    const has = (id: string) => {
      if (id === databaseId) return receivesDatabase(webhook.settings());
      const monitor = monitors.get(id);
      return monitor !== undefined && receives(monitor.settings);
    };
    return monitorChangesOf(
      datacenter,
      sent,
      new Map([...statuses].flatMap(([id, status]) => (has(id) ? [[id, statusFor(webhook.settings(), status)] as const] : []))),
      { has },
      clock.now(),
    ).map((change) =>
      change.status === 'removed' && (monitors.has(change.monitor) || change.monitor === databaseId)
        ? { ...change, reason: 'this webhook no longer selects it' }
        : change,
    );
  }

  /** Alertmanager resolves alerts that are not sent again. */
  async function repeatAlerts({ token, isValid }: Session, sent: SentStatuses, database: CurrentStatus | undefined): Promise<void> {
    repeated = { token, at: clock.now() };
    const alerts = [...sent].filter(([, { status }]) => !isOver(status));
    const changesMax = webhook.changesMax();
    for (let index = 0; index < alerts.length; index += changesMax) {
      const changes = alerts.slice(index, index + changesMax).map(([monitor, { status, since }]) => {
        const state = monitors.get(monitor);
        const now = monitor === databaseId ? database : state && reportedStatus(state, token, false, clock.now());
        const reason = now?.status === status ? now.reason : 'reported before; its current checks are not complete';
        return { id: '', monitor, status, since, reason, before: { status, since } };
      });
      const { kind } = await webhook.send(messageOf(changes), isValid);
      if (kind !== 'accepted') return;
    }
  }

  function mustRepeat({ token }: Session): boolean {
    if (webhook.settings().template !== 'alertmanager') return false;
    return repeated.token !== token || clock.now() - repeated.at >= alertTiming.repeatMs;
  }

  return {
    webhook,
    get waiting() {
      return waiting;
    },
    get sending() {
      return sending;
    },
    notify(session, sent, statuses) {
      if (sending !== undefined) return;
      const changes = selectedChanges(sent, statuses);
      const isDue = isComplete(changes.length);
      if (webhook.status().retryAt > clock.now()) return;
      const first = (all: readonly Change[]) =>
        all.length > webhook.changesMax() ? [...all].sort(byImportance).slice(0, webhook.changesMax()) : all;
      const reminders = changes.length > 0 ? [] : remindersOf(datacenter, sent, statuses, clock.now() - webhook.repeatMs());
      if (isDue) sending = sendChanges(session, sent, first(changes));
      else if (reminders.length > 0) sending = remind(session, sent, first(reminders));
      else if (mustRepeat(session)) sending = repeatAlerts(session, sent, statuses.get(databaseId));
      void sending?.finally(() => {
        sending = undefined;
      });
    },
  };
}

const isOver = (status: NotifiedStatus) => status === 'up' || status === 'removed';
