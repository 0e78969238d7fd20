/**
 * Notifies webhooks about the statuses of monitors, while this node holds the lease or its store fails. Every few seconds, it compares
 * the statuses that were sent to each webhook with the current ones, sends the differences, and stores them (`session.ts`).
 *
 * The note is written before a message as well: after a crash, the successor knows which changes may have arrived, and repeats them with the
 * same id. Writing it fails if another node holds the lease.
 */

import type { Host } from '../../../platform/host/host.ts';
import type { MonitorState, Monitors } from '../../../projections/monitors/monitors.ts';
import { selectionOf } from '../../../projections/monitors/webhook-routing.ts';
import { databaseId, followDatabase, receivesDatabase } from '../database-status.ts';
import type { SentStatuses } from '../lease-note.ts';
import { type Notifier, type NotifierWorld, openRounds } from '../notifier.ts';
import { openSessions, type SessionOptions } from '../session.ts';
import { type CurrentStatus, digestOfParts, nothingSent, reportedStatus } from './monitor-changes.ts';
import { createRecipient } from './monitor-recipient.ts';

/** Interval of comparisons. A message waits until no further change appears for this time, so that an outage of many monitors is one message. */
const intervalMs = 3_000;

export interface NotifierOptions extends NotifierWorld, Omit<SessionOptions, 'logger'> {
  readonly datacenter: string;
  readonly monitors: Monitors;
  readonly isInMaintenance: (monitor: MonitorState) => boolean;
  /** Why the store of the lease or an export fails, as a sentence. Default: neither is reported. */
  readonly databaseFailure?: () => string | undefined;
}

export function startNotifier(host: Host, options: NotifierOptions): Notifier {
  const { datacenter, monitors, isInMaintenance, clock, logger } = options;
  const rounds = openRounds(host, options, (webhook) =>
    createRecipient({ webhook, datacenter, monitors, clock, receivesDatabase: (own) => receivesDatabase(own, options.webhooks()) }),
  );
  const { recipients } = rounds;
  const sessions = openSessions(host, options);
  const databaseStatus = followDatabase();
  /** Since when this node runs the checks; undefined: it does not. */
  let activeSince: number | undefined;

  function reportedStatuses(token: number, since: number): Map<string, CurrentStatus> {
    const statuses = new Map<string, CurrentStatus>();
    for (const [id, monitor] of monitors) {
      const status = reportedStatus(monitor, token, isInMaintenance(monitor), clock.now(), since);
      if (status !== undefined) statuses.set(id, status);
    }
    return statuses;
  }

  let warned = '';
  /** The check of the configuration does not know the monitors of a database. Warns once for each change. */
  function checkRouting(): void {
    const webhooks = options.webhooks();
    const loaded = [...monitors.values()].filter(({ source }) => source === 'database');
    if (loaded.length === 0 || webhooks.length === 0) return;
    const selections = webhooks.map(selectionOf);
    const unselected = loaded
      .filter(({ settings }) => !selections.some((receives) => receives(settings)))
      .map(({ settings }) => settings.id);
    const unknown = webhooks.flatMap(({ monitors: ids = [] }) => ids.filter((id) => !monitors.has(id)));
    const found = JSON.stringify([unselected, unknown]);
    if (found === warned) return;
    warned = found;
    const details = (ids: readonly string[]) => ({ count: ids.length, monitors: ids.slice(0, 10) });
    if (unselected.length > 0) logger.warn(details(unselected), 'no webhook receives these monitors');
    if (unknown.length > 0) logger.warn(details(unknown), 'webhooks select monitors that do not exist');
  }

  async function compare(): Promise<void> {
    checkRouting();
    activeSince = 'term' in options.lease.status() ? (activeSince ?? clock.now()) : undefined;
    const database = databaseStatus(options.databaseFailure?.(), clock.now());
    const session = recipients.size === 0 ? undefined : await sessions.current();
    if (session === undefined) return;
    for (const name of session.sent.keys()) if (!recipients.has(name)) session.sent.delete(name);
    const statuses = reportedStatuses(session.token, activeSince ?? clock.now());
    if (database !== undefined) statuses.set(databaseId, database);
    for (const [name, recipient] of recipients) {
      const sent: SentStatuses = session.sent.get(name) ?? new Map();
      session.sent.set(name, sent);
      recipient.notify(session, sent, statuses);
    }
  }

  rounds.repeat(
    () => intervalMs,
    () => compare().then(options.onCompared),
  );

  return {
    webhooks: rounds.webhooks,
    settings: rounds.settings,
    async test(name) {
      const now = clock.now();
      const change = { id: digestOfParts([datacenter, 'test', String(now)]), monitor: 'test', status: 'test', since: now } as const;
      const words = { reason: 'an operator requested this message', before: nothingSent, state: undefined };
      return rounds.webhookNamed(name)?.test({ datacenter, sentAt: now, changes: [{ ...change, ...words }] });
    },
    async stop() {
      await rounds.stop();
      await sessions.flush();
    },
  };
}
