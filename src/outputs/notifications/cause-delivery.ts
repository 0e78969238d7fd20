/** The last stage of a message: sends a draft with the prices of its recoveries, and records what the webhook has accepted. */

import { type Failure, recoveryOf } from '../../projections/situation/recovery-text.ts';
import type { Situation } from '../../projections/situation/situation.ts';
import { type CauseRecipient, isTakenByPeer } from './cause-recipient.ts';
import type { CauseRecords, CauseRecordsOptions } from './cause-records.ts';
import { outageMsOf } from './cause-templates.ts';
import type { Draft } from './draft.ts';
import { codeOfKey } from './incidents.ts';
import type { Claim } from './isolation.ts';
import { alertTiming } from './monitors/monitor-templates.ts';
import { isOpen, mergeSent } from './sent-causes.ts';
import type { SentMessages } from './sent-messages.ts';
import { outageText } from './summary.ts';

export interface DeliveryOptions extends Pick<CauseRecordsOptions, 'node' | 'clock'> {
  readonly onSent?: SentMessages['record'];
  readonly dashboard?: () => string | undefined;
  /** Returns the sentences about what an ended failure has cost. It may ask the peers. */
  readonly priceOf?: (failure: Failure, from: number) => Promise<readonly string[]>;
}

interface Delivery {
  readonly options: DeliveryOptions;
  readonly records: CauseRecords;
}

/** An update may blame servers, so it obeys the rules of `isolation.ts`. */
export const updateClaim: Claim = { kind: 'update', key: 'update', level: 1, before: undefined };

/** Undefined: there is nothing to send now. */
export function deliver(
  running: Delivery,
  recipient: CauseRecipient,
  draft: Draft | undefined,
  situation: Situation,
): Promise<void> | undefined {
  const [{ webhook, repeatedAt }, now] = [recipient, running.options.clock.now()];
  if (draft !== undefined) return send(running, recipient, draft, situation);
  const mustRepeat =
    webhook.settings().template === 'alertmanager' && now - repeatedAt >= alertTiming.repeatMs && webhook.status().retryAt <= now;
  return mustRepeat ? repeatAlerts(running.options, recipient) : undefined;
}

async function send({ options, records }: Delivery, recipient: CauseRecipient, draft: Draft, situation: Situation): Promise<void> {
  const { node, clock, dashboard, onSent } = options;
  const { webhook, sent, isolation } = recipient;
  // If the attempt began with a later reading of the clock, the isolation that its own comparison has found would lie before it.
  const { causes, effects, updates, updated, comparedAt: begunAt } = draft;
  const claims = causes.length > 0 ? causes : [updateClaim];
  /** A mail server may take minutes until it reads the message. Once begun, all requests of a message are sent. */
  function mayStillSend(): boolean {
    if (recipient.delivering.length > 0) return true;
    const isTaken = [...causes, ...updated.map((before) => ({ key: before.key, before }))].some((each) => isTakenByPeer(recipient, each));
    if (isTaken || !isolation.connected(claims, begunAt, clock.now())) return false;
    recipient.delivering = claims.map(({ key }) => key);
    return true;
  }
  const recoveries = await recoveriesOf(options, situation, draft);
  const message = { overwatch: node, sentAt: clock.now(), causes, effects, updates, dashboard: dashboard?.(), recoveries };
  const outcome = await webhook.send(message, mayStillSend);
  onSent?.(webhook.settings().name, message, outcome);
  const { kind } = outcome;
  // Failures wait for the warning that this overwatch was cut off, which a webhook without warnings would never get.
  if (kind === 'rejected' && recipient.delivering.length === 0 && webhook.settings().min_severity !== 'critical')
    isolation.noteUnreachable(begunAt);
  recipient.delivering = [];
  if (kind !== 'accepted' && kind !== 'unclear') return;
  mergeSent(sent, draft.recordsAfter(kind === 'unclear', clock.now()), clock.now());
  records.store();
  await records.share();
}

async function recoveriesOf({ priceOf }: DeliveryOptions, { state, serviceOf }: Situation, { causes, openAlert, disputed }: Draft) {
  const ended = causes.flatMap((change) =>
    change.level === 0 && change.before?.failure ? { change, failure: change.before.failure } : [],
  );
  const all = ended.map(async ({ change, failure }) => {
    const price = (await priceOf?.(failure, change.outage)) ?? [];
    const duration = change.kind === 'problem' || change.before?.isMissed ? undefined : outageText(outageMsOf(change) ?? 0);
    const needsVisitors = codeOfKey(change.key) === 'server-errors';
    return [change.key, recoveryOf(state, failure, { serviceOf, price, duration, needsVisitors, openAlert, disputed })] as const;
  });
  return new Map(await Promise.all(all));
}

/** Alertmanager resolves alerts that are not sent again. It drops duplicates, so every overwatch does that. */
async function repeatAlerts({ node, clock, dashboard }: DeliveryOptions, recipient: CauseRecipient): Promise<void> {
  recipient.repeatedAt = clock.now();
  const causes = [...recipient.sent.values()]
    .filter((each) => isOpen(each) && !each.isMissed)
    .map((each) => ({ ...each, id: '', before: undefined }));
  if (causes.length > 0)
    await recipient.webhook.send({ overwatch: node, sentAt: clock.now(), causes, dashboard: dashboard?.() }, () => true);
}
