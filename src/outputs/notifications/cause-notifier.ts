/**
 * Notifies webhooks about the situation that an overwatch sees. A message passes fixed stages: select (`incidents.ts`), mute
 * (`muted-incidents.ts`), assign to alerts (`alerts.ts`), compare with what was told (`cause-changes.ts`, `effect-changes.ts`), wait
 * (`cause-recipient.ts`, `isolation.ts`), write (`draft.ts`), and send (`cause-delivery.ts`).
 *
 * Overwatches have no leader. As in a cluster of Alertmanagers, each waits for its rank among those that respond, and then sends what no
 * other one has sent. A message is recorded after its delivery, so the next rank takes over from a node that fails, and each side of a
 * partition sends. It does not while the receiver has a message and is slow to confirm it.
 */

import type { Host } from '../../platform/host/host.ts';
import type { Effect } from '../../projections/situation/kinds.ts';
import { failedAfter } from '../../projections/situation/outside-evidence.ts';
import type { Service } from '../../projections/situation/service.ts';
import type { Situation } from '../../projections/situation/situation.ts';
import { type Alerts, alertsOf } from './alerts.ts';
import { differencesOf, type Pending, remindersOf } from './cause-changes.ts';
import { type DeliveryOptions, deliver, updateClaim } from './cause-delivery.ts';
import {
  type CauseRecipient,
  createRecipient,
  doubtRecords,
  dueOf,
  isTakenByPeer,
  recordSightings,
  skipSuspension,
  timerOf,
  type Waits,
} from './cause-recipient.ts';
import { type CauseRecords, type CauseRecordsOptions, openCauseRecords, type Shared } from './cause-records.ts';
import { type Draft, draftOf } from './draft.ts';
import { rankOf, toldEffects, updatesOf, watchedNames } from './effect-changes.ts';
import { type Selection, selectIncidents } from './incidents.ts';
import { noteMissed, recordGaps, recordMissed } from './missed-outages.ts';
import { digestOfParts } from './monitors/monitor-changes.ts';
import { type IsMuted, mutedIncidents } from './muted-incidents.ts';
import { type Notifier, type NotifierWorld, openRounds } from './notifier.ts';
import { isOpen, type SentCause, type StatedEffect } from './sent-causes.ts';
import { type PastTakeover, untoldTakeovers } from './untold-takeovers.ts';
import type { WebhookSettings } from './webhook.ts';

export interface CauseNotifierOptions extends NotifierWorld, CauseRecordsOptions, DeliveryOptions, Pick<Selection, 'hostOf' | 'machineOf'> {
  readonly situation: () => Promise<Situation>;
  readonly waits: () => Waits;
  /** The names of the served zones. */
  readonly zones: () => Iterable<string>;
  /** The recent times in which all nameservers were stopped. */
  readonly gaps?: () => Parameters<typeof recordGaps>[1];
  readonly takeovers?: () => readonly PastTakeover[];
  /** Whether no peer has been heard for some seconds. */
  readonly isAlone?: () => boolean;
  /** The keys and topics of the causes that the loss of this node's host would be for its peers. */
  readonly keysOfHost?: () => readonly string[];
  /** Whether the status of the servers is known, after a start. */
  readonly isInformed: () => boolean;
  /** How long this overwatch was off before its start. */
  readonly offMs: number;
}

export interface CauseNotifier extends Notifier {
  start(): void;
}

interface Running {
  readonly options: CauseNotifierOptions;
  readonly recipients: ReadonlyMap<string, CauseRecipient>;
  readonly records: CauseRecords;
  /** The names about which a message may be needed, and whose effect is not usual. */
  seen: StatedEffect[];
  informedAt: number;
  isStopped(): boolean;
  /** Whether a peer may have sent recoveries that this node has not heard of. */
  mayBeBehind: boolean;
  /** The messages of the failures that were logged, and go on. */
  readonly failures: Set<string>;
}

const intervalMsMax = 2_000;

/** Serves the peers from now on. */
export function createCauseNotifier(host: Host, options: CauseNotifierOptions): CauseNotifier {
  const { node, clock } = options;
  const rounds = openRounds(host, options, (webhook) => createRecipient(node, webhook));
  const { recipients, isStopped } = rounds;
  const records = openCauseRecords(recipients, () => running.seen, options);
  const start = { informedAt: Infinity, isStopped, mayBeBehind: options.offMs > options.waits().holdMs };
  const running: Running = { options, recipients, records, seen: [], failures: new Set(), ...start };

  function intervalMs(): number {
    const { groupMs, peerMs, holdMs } = options.waits();
    return Math.min(intervalMsMax, Math.ceil(Math.min(groupMs, peerMs, holdMs) / 4));
  }

  return {
    start: () => rounds.repeat(intervalMs, () => attempt(running, 'notifications failed', () => compare(running).then(options.onCompared))),
    webhooks: rounds.webhooks,
    settings: rounds.settings,
    async test(name) {
      const now = clock.now();
      const words = { key: 'test', kind: 'test', event: 'test', subject: 'test', text: 'an operator requested this message' };
      const cause = {
        ...words,
        id: digestOfParts([node, 'test', String(now)]),
        level: 1,
        outage: now,
        flaps: 0,
        before: undefined,
      } as const;
      const webhook = rounds.webhookNamed(name);
      if (webhook === undefined) return undefined;
      const message = { overwatch: node, sentAt: now, causes: [{ ...cause, labels: labelsOf(webhook.settings(), options.zones()) }] };
      const outcome = await webhook.test(message);
      options.onSent?.(name, message, outcome);
      return outcome;
    },
    async stop() {
      await rounds.stop();
      if ([...recipients.values()].some(({ sent }) => sent.size > 0)) records.store();
    },
  };
}

/** Undefined: the work failed, which is logged once until it succeeds again. */
async function attempt<T>({ options, failures }: Running, message: string, work: () => Promise<T>): Promise<T | undefined> {
  try {
    const result = await work();
    failures.delete(message);
    return result;
  } catch (error) {
    if (!failures.has(message)) options.logger.warn({ err: error }, message);
    failures.add(message);
    return undefined;
  }
}

/** What all webhooks are compared with. Its services are judged once. */
interface Round {
  readonly situation: Situation;
  readonly isMuted: IsMuted;
  readonly takeovers: readonly PastTakeover[];
}

async function compare(running: Running): Promise<void> {
  const { options, recipients, records } = running;
  const { node, clock } = options;
  if (recipients.size === 0) return;
  if (running.informedAt === Infinity && options.isInformed()) running.informedAt = clock.now();
  const takeovers = (await attempt(running, 'takeovers cannot be found', async () => options.takeovers?.())) ?? [];
  const found = await options.situation();
  const services = new Map<string, Service | undefined>();
  const situation = { ...found, serviceOf: (name: string) => services.getOrInsertComputed(name, () => found.serviceOf(name)) };
  const round = { situation, takeovers, isMuted: mutedIncidents(situation.state, node, clock.now()) };
  // An incident that this node cannot see has not ended. A peer may still resolve it.
  if (situation.faults.length > 0) running.informedAt = Math.max(running.informedAt, clock.now());

  const all = Array.from(recipients.values(), (recipient) => [recipient, observe(running, recipient, round)] as const);
  const names = new Set(all.flatMap(([{ sent }, alerts]) => [...watchedNames(toldEffects(sent), alerts)]));
  running.seen = [...names]
    .map((name) => ({ name, effect: situation.serviceOf(name)?.effect ?? 'usual' }))
    .filter(({ effect }) => effect !== 'usual');
  const needsPeers = names.size > 0 || all.some(([{ sent }, { leads }]) => leads.length > 0 || [...sent.values()].some(isOpen));
  const peers = needsPeers ? await records.share() : [];
  if (running.isStopped()) return;
  if (needsPeers) records.storeSightings();
  catchUp(running, peers);
  for (const [recipient, alerts] of all) {
    const draft = dueDraft(running, recipient, alerts, round, peers);
    recipient.sending ??= deliver(running, recipient, draft, situation)?.finally(() => {
      recipient.sending = undefined;
    });
  }
}

/** The stages that need no peer. */
function observe({ options, records, informedAt }: Running, recipient: CauseRecipient, { situation, isMuted, takeovers }: Round): Alerts {
  const { node, clock, hostOf, machineOf } = options;
  const { sent, isolation, missed, webhook } = recipient;
  const [now, { holdMs }, settings] = [clock.now(), options.waits(), webhook.settings()];
  skipSuspension(recipient, now);
  // Every start has problems until the first checks have run.
  const findings = situation.findings.filter(({ cause }) => informedAt < Infinity || cause !== undefined);
  // The summary of a missed outage replaces the message that this overwatch was cut off.
  const cutOff = missed.size > 0 && options.isAlone?.() !== true ? [] : isolation.incidents();
  const incidents = selectIncidents(situation, findings, [...cutOff, ...untoldTakeovers(takeovers, sent)], {
    node,
    sent,
    settings,
    hostOf,
    machineOf,
  });
  const { lasting: all } = situation.causes;
  const lasting = settings.min_severity === 'critical' ? new Map([...all].filter(([, level]) => level === 2)) : all;
  const alerts = alertsOf(incidents, {
    sent,
    lasting,
    isMuted,
    ageOf: ({ key, graceMs }) => now - timerOf(recipient, `${graceMs} ${key}`, now, holdMs).since,
  });
  if (recordMissed(missed, sent, alerts, { now, holdMs, lasting, isCutOffUntold: isolation.incidents().length > 0 })) {
    isolation.forget();
    records.store();
  }
  if (!showsOnlyAlerts(settings)) recordGaps(sent, options.gaps?.() ?? []);
  recordSightings(recipient, alerts, now, holdMs);
  return alerts;
}

/** PagerDuty and Alertmanager show the open alerts, and have no last message. */
const showsOnlyAlerts = ({ template }: WebhookSettings): boolean => template === 'pagerduty' || template === 'alertmanager';

/** Undefined: nothing is due, or a message is under way. */
function dueDraft(
  { options, informedAt }: Running,
  recipient: CauseRecipient,
  alerts: Alerts,
  round: Round,
  peers: readonly Shared[],
): Draft | undefined {
  const { situation, isMuted } = round;
  const { sent, isolation, webhook } = recipient;
  const [now, settings, isAlone] = [options.clock.now(), webhook.settings(), options.isAlone?.() === true];
  isolation.observe(isAlone, now, options.keysOfHost);
  // An isolation that has ended within a mute is not reported afterwards.
  if (!isAlone && isolation.incidents().some(isMuted)) isolation.forget();
  recipient.peersDelivering = new Set(peers.flatMap((peer) => peer.delivering.find((each) => each.webhook === settings.name)?.keys ?? []));
  if (recipient.sending !== undefined) return undefined;

  const rank = peers.filter((peer) => peer.node < options.node && peer.webhooks.some((each) => each.webhook === settings.name)).length;
  const turn = { ...options.waits(), now, rank };
  const told = toldEffects(sent);
  const seenByPeers = worstEffects(peers);
  const isDoubtful = isolation.mustWait(updateClaim, () => undefined, now);
  const differences = differencesOf(sent, alerts.leads, alerts.levels, informedAt);
  const hasUpdates =
    informedAt < Infinity && situation.faults.length === 0 && !showsOnlyAlerts(settings) && settings.min_severity !== 'critical';
  const updates = hasUpdates
    ? updatesOf(sent, told, alerts, {
        ...turn,
        serviceOf: situation.serviceOf,
        seenByPeers,
        isWithheld: (service) => isDoubtful || isMuted(service),
        sinceOf: (difference) => timerOf(recipient, difference, now).since,
      })
    : [];
  const due = dueOf(recipient, differences, updates, turn);
  const isProven = (each: Pending) => !isolation.mustWait(each, () => checkedAt(situation, each), now);
  if (due !== undefined) noteUndelivered(options, recipient, due.differences, isProven, now);
  if (!isAlone)
    noteMissed(
      recipient.missed,
      differences.filter((each) => hasLasted(situation, each, now - turn.groupMs) && isProven(each)),
      false,
      now,
    );

  const wanted = due?.differences ?? remindersOf(sent, alerts.leads, now - webhook.repeatMs() - rank * turn.peerMs);
  const own = wanted.filter((each) => isProven(each) && !isTakenByPeer(recipient, each)).slice(0, webhook.changesMax());
  const ownUpdates = recipient.peersDelivering.size === 0 ? (due?.updates ?? []) : [];
  if (webhook.status().retryAt > now || (own.length === 0 && !ownUpdates.some(({ dueAt }) => dueAt <= now))) return undefined;
  return draftOf(own, ownUpdates, { ...situation, sent, told, alerts, seenByPeers, labels: labelsOf(settings, options.zones()), now });
}

function worstEffects(peers: readonly Shared[]): ReadonlyMap<string, Effect> {
  const all = peers.flatMap(({ seen = [] }) => seen).map(({ name, effect, now = effect }) => [name, now as Effect] as const);
  return new Map(all.sort(([, a], [, b]) => rankOf(a) - rankOf(b)));
}

/** Since when each of its servers has failed a check. Undefined: no check decides. */
function checkedAt({ state }: Situation, { incident }: Pending): number | undefined {
  const checked =
    incident?.finding?.cause?.members.flatMap(({ server, status }) => (status.decidedBy === 'validation' ? server : [])) ?? [];
  return checked.length === 0 ? undefined : failedAfter(state, checked);
}

/** Whether visitors have suffered from a cause since this time, so that it deserves a message even if it ends before that is due. */
function hasLasted({ serviceOf }: Situation, { incident }: Pending, since: number): boolean {
  const cause = incident?.finding?.cause;
  return cause !== undefined && cause.since <= since && cause.names.some((name) => serviceOf(name)?.effect !== 'usual');
}

/** If a peer has resolved an alert while this node was off, and is gone now, the stored alert would hide the next failure. */
function catchUp(running: Running, peers: readonly Shared[]): void {
  const { clock, channel, waits } = running.options;
  if (peers.length > 0) running.mayBeBehind = false;
  if (!running.mayBeBehind || clock.now() - running.informedAt < waits().holdMs) return;
  running.mayBeBehind = false;
  if (channel.peers().length > 0) running.recipients.forEach(doubtRecords);
}

/**
 * An overwatch that is cut off sees failures that are none, and must not sum them up later. It learns of that only if its peers report
 * servers on its host.
 */
function noteUndelivered(
  { keysOfHost }: CauseNotifierOptions,
  { webhook, missed, isolation }: CauseRecipient,
  due: readonly Pending[],
  isProven: (difference: Pending) => boolean,
  now: number,
): void {
  const { error, retryAt } = webhook.status();
  if (error === undefined || retryAt <= now) return;
  if (isolation.incidents().length === 0) noteMissed(missed, due.filter(isProven), false, now);
  else if (keysOfHost?.().length)
    noteMissed(
      missed,
      due.filter(({ kind }) => kind !== 'problem'),
      true,
      now,
    );
}

/**
 * The labels of a new alert, for the receivers that combine equal alerts. `installation` is the first zone of the alphabet, which all peers
 * have in common.
 */
function labelsOf({ template, alert_labels }: WebhookSettings, zones: Iterable<string>): SentCause['labels'] {
  if (template !== 'alertmanager' && template !== 'pagerduty') return undefined;
  const installation = [...zones].sort()[0];
  return { ...(installation !== undefined && { installation }), ...alert_labels };
}
