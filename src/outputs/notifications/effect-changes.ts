/**
 * Compares what the visitors of each name get with what a webhook was last told, so that the last message about a name is true whichever
 * alerts are open. Such an *update* opens and ends no alert.
 *
 *     the effect, compared with the told one          a message is due after
 *     milder, but a peer still sees a worse one       never
 *     worse, but muted                                never
 *     any, and the name was told to flap              ten minutes without a change
 *     the same, but its harm has begun                2 minutes
 *     the same, but its harm has ended                `resolve_wait`, doubled for each relapse
 *     milder                                          `resolve_wait`, of which the end of errors has already taken 20 s
 *     worse, because the provider lacks a change      45 s, since most nameservers follow sooner
 *     worse                                           `group_wait`
 *
 * Each waits 5 s more, so that the change of its alert brings it. The checks of many names are spread over their interval, so an update
 * also waits for the other names of its alert that change the same way, for at most twice `group_wait`.
 */
import { shortestSpanMs } from '../../projections/decision/request-errors.ts';
import { type Effect, effects } from '../../projections/situation/kinds.ts';
import type { Service } from '../../projections/situation/service.ts';
import type { Alerts } from './alerts.ts';
import { stableMs } from './cause-changes.ts';
import { codeOfKey, type Incident } from './incidents.ts';
import { isOpen, type SentCause, type SentCauses, type StatedEffect } from './sent-causes.ts';

/** By name. One that is missing counts as usual. */
export type Told = ReadonlyMap<string, StatedEffect & { readonly record: SentCause }>;

export function toldEffects(sent: SentCauses): Told {
  const records = [...sent.values()].sort((a, b) => a.sentAt - b.sentAt);
  return new Map(records.flatMap((record) => (record.effects ?? []).map((stated) => [stated.name, { ...stated, record }] as const)));
}

export interface Update {
  readonly name: string;
  /** The record that keeps it, and the incident whose words explain it. */
  readonly record: SentCause;
  readonly incident: Incident | undefined;
  readonly rise: number;
  /** Whether the name flapped, and has stopped. */
  readonly isStable: boolean;
  /** From when it joins another message, and when it needs its own. */
  readonly readyAt: number;
  readonly dueAt: number;
}

export interface Circumstances {
  readonly now: number;
  readonly groupMs: number;
  readonly holdMs: number;
  serviceOf(name: string): Service | undefined;
  /** The worst effect that a peer sees. */
  readonly seenByPeers: ReadonlyMap<string, Effect>;
  /** Whether a worse effect must not be told now. */
  isWithheld(service: Service): boolean;
  /** Since when this node has seen each difference. */
  sinceOf(difference: string): number;
}

const alertFirstMs = 5_000;
const unwrittenMs = 45_000;
const flappingHarmMs = 120_000;
/** An access log, or the checks of servers that fail in part, show the end of these errors only after a time without any. */
const codesOfErrors: readonly (string | undefined)[] = ['server-errors', 'service-overloaded'];

/** A higher rank is worse. An effect of a later release counts as usual. */
export const rankOf = (effect: string): number => Math.max(0, effects.indexOf(effect as Effect));

/** The names about which an update may be needed. */
export function watchedNames(told: Told, { byName }: Alerts): ReadonlySet<string> {
  return new Set([...byName.keys(), ...[...told.values()].flatMap(({ name, effect }) => (effect === 'usual' ? [] : name))]);
}

/** Implements the table above. */
export function updatesOf(sent: SentCauses, told: Told, alerts: Alerts, circumstances: Circumstances): readonly Update[] {
  const { now, groupMs, holdMs, serviceOf, seenByPeers, isWithheld, sinceOf } = circumstances;
  const updates = [...watchedNames(told, alerts)].flatMap((name): readonly Update[] => {
    const [last, service] = [told.get(name), serviceOf(name)];
    const { key = '', incident } = alerts.byName.get(name) ?? {};
    const [effect, before, flaps] = [service?.effect ?? 'usual', last?.now ?? last?.effect ?? 'usual', last?.effect === 'flapping'];
    const rise = rankOf(effect) - rankOf(before);
    // The first message of a new alert tells of its names.
    const record = [sent.get(key)].find(isOpen) ?? (rise <= 0 || incident === undefined ? last?.record : undefined);
    if (record === undefined || (rise === 0 && !flaps)) return [];
    if (rise > 0 ? service && isWithheld(service) : rankOf(seenByPeers.get(name) ?? 'usual') > rankOf(effect)) return [];
    const since = sinceOf(`${name} ${effect}`);
    const followsErrors = [record, last?.record ?? record].some(({ key }) => codesOfErrors.includes(codeOfKey(key)));
    const calmMs = Math.max(holdMs / 3, holdMs - (followsErrors ? shortestSpanMs : 0));
    function waitMs(): number {
      if (!flaps) return rise < 0 ? calmMs : Math.max(groupMs, service?.reason === 'unwritten' ? unwrittenMs : 0);
      if ((effect === 'harmed') === (before === 'harmed')) return stableMs;
      return rise > 0 ? flappingHarmMs : Math.min(stableMs, holdMs * 2 ** ((last?.record.flaps ?? 1) - 1));
    }
    const readyAt = since + (rise < 0 && !flaps ? holdMs / 3 : waitMs());
    return [{ name, record, incident, rise, isStable: flaps && now - since >= stableMs, readyAt, dueAt: since + waitMs() + alertFirstMs }];
  });
  return [...Map.groupBy(updates, ({ record, rise }) => `${rise} ${record.key}`).values()].flatMap((alike) => {
    const last = alike.reduce((latest, { dueAt }) => Math.max(latest, dueAt), 0);
    return alike.map((update) => ({ ...update, dueAt: Math.min(last, update.dueAt + 2 * groupMs) }));
  });
}
