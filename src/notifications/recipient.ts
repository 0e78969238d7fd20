/** Sends the changes of monitors to one webhook: combines them, one message at a time, and records what was sent. */
import type { Clock } from '../platform/clock.ts';
import type { Monitors } from '../projections/monitors.ts';
import { type Change, type NotifiedStatus, reportedStatus, type SentStatus } from './changes.ts';
import type { SentStatuses } from './note.ts';
import type { Session } from './session.ts';
import { alertTiming, type DescribedChange, type Message } from './templates.ts';
import type { Webhook } from './webhook.ts';

/** Maximum time that a change waits for others. */
const gatherMsMax = 30_000;
/** Maximum number of changes in a message. */
const changesMax = 1_000;

export interface Recipient {
  readonly webhook: Webhook;
  /** Number of changes that were not sent yet. */
  readonly waiting: () => number;
  /** Called regularly with all current changes. Starts to send them if they are due. */
  notify(session: Session, sent: SentStatuses, changes: readonly Change[]): void;
  /** Undefined: nothing is being sent. */
  readonly sending: () => Promise<void> | undefined;
}

export interface RecipientOptions {
  readonly webhook: Webhook;
  readonly datacenter: string;
  readonly monitors: Monitors;
  readonly clock: Pick<Clock, 'now'>;
}

export function createRecipient({ webhook, datacenter, monitors, clock }: RecipientOptions): Recipient {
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
    for (const { monitor, status, since } of changes) {
      const now: SentStatus | undefined = !isAccepted ? previous.get(monitor) : isOver(status) ? undefined : { status, since };
      if (now === undefined) sent.delete(monitor);
      else sent.set(monitor, now);
    }
    if (isAccepted) waiting -= changes.length;
    await session.save();
  }

  /** Alertmanager resolves alerts that are not sent again. */
  async function repeatAlerts({ token, isValid }: Session, sent: SentStatuses): Promise<void> {
    repeated = { token, at: clock.now() };
    const alerts = [...sent].filter(([, { status }]) => !isOver(status));
    for (let index = 0; index < alerts.length; index += changesMax) {
      const changes = alerts.slice(index, index + changesMax).map(([monitor, { status, since }]) => {
        const state = monitors.get(monitor);
        const now = state && reportedStatus(state, token, false, clock.now());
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
    waiting: () => waiting,
    sending: () => sending,
    notify(session, sent, changes) {
      if (sending !== undefined) return;
      const isDue = isComplete(changes.length);
      if (webhook.status().retryAt > clock.now()) return;
      if (isDue) sending = sendChanges(session, sent, changes.slice(0, changesMax));
      else if (mustRepeat(session)) sending = repeatAlerts(session, sent);
      void sending?.finally(() => {
        sending = undefined;
      });
    },
  };
}

const isOver = (status: NotifiedStatus) => status === 'up' || status === 'removed';
