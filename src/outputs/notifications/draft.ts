/** The last stage before a message is sent: writes its words, and knows the records that follow from its delivery. */

import type { Words } from '../../projections/problems/words.ts';
import { hostWordsOf } from '../../projections/situation/host-words.ts';
import { type Effect, effects, namesMax } from '../../projections/situation/kinds.ts';
import type { Situation } from '../../projections/situation/situation.ts';
import { asText, visitorSentences } from '../../projections/situation/visitor-text.ts';
import type { Alerts } from './alerts.ts';
import { type CauseChange, changeOf, flapsAfter, isFlapping, type Pending, sentRecordOf } from './cause-changes.ts';
import { rankOf, type Told, type Update } from './effect-changes.ts';
import { isOpen, type SentCause, type SentCauses, type StatedEffect } from './sent-causes.ts';

/** For people, about names whose effect no alert of the message states. */
export interface UpdateWords extends Words {
  readonly effectOfNames: Effect;
  /** Whether nothing is left to watch or to repair. */
  readonly isOver: boolean;
  readonly isFlapping: boolean;
}

export interface Draft {
  /** The time of the comparison from which it follows. */
  readonly comparedAt: number;
  readonly causes: readonly CauseChange[];
  /** Of all names that the message is about. */
  readonly effects: readonly StatedEffect[];
  readonly updates: readonly UpdateWords[];
  /** The records that the updates change, as they are now. */
  readonly updated: readonly SentCause[];
  /** The title of an alert that goes on after this message. */
  readonly openAlert: string | undefined;
  /** The names of ending alerts whose visitors fare worse with the answers of a peer. */
  readonly disputed: ReadonlySet<string>;
  recordsAfter(isUnclear: boolean, now: number): readonly SentCause[];
}

interface Sources extends Pick<Situation, 'state' | 'serviceOf'> {
  readonly sent: SentCauses;
  readonly told: Told;
  readonly alerts: Alerts;
  readonly seenByPeers: ReadonlyMap<string, Effect>;
  readonly labels: SentCause['labels'];
  readonly now: number;
}

export function draftOf(differences: readonly Pending[], all: readonly Update[], sources: Sources): Draft {
  const { sent, told, alerts, seenByPeers, labels, serviceOf, now } = sources;
  const ofAlerts = Map.groupBy(alerts.byName, ([, { key }]) => key);
  const keptNames = (record: SentCause | undefined) =>
    isOpen(record) ? (record.effects?.map(({ name }) => name) ?? record.failure?.names ?? []) : [];
  const namesOf = ({ key, incident, before }: Pending) =>
    incident === undefined ? keptNames(before) : [...incident.names, ...(ofAlerts.get(key) ?? []).map(([name]) => name)];
  /** A name that gets no worse has no relapse. */
  function relapsedRecordOf(name: string): SentCause | undefined {
    const last = told.get(name);
    return last && rankOf(serviceOf(name)?.effect ?? 'usual') > rankOf(last.now ?? last.effect) ? last.record : undefined;
  }
  const causes = differences.map((each) => changeOf(each, labels, [...new Set(each.incident?.names.map(relapsedRecordOf))], now));
  const said = new Set(differences.flatMap((each) => (each.isReminder ? [] : namesOf(each))));
  const updates = all.filter(({ name }) => !said.has(name));
  const updatesByKey = Map.groupBy(updates, ({ record }) => record.key);

  function recordsAt(isUnclear: boolean, at: number): readonly SentCause[] {
    const ofChanges = new Map(causes.map((change) => [change.key, sentRecordOf(change, isUnclear, at)]));
    // An update that may not have arrived is simply sent again.
    for (const [key, own] of isUnclear ? [] : updatesByKey) {
      const { record } = own[0] as Update;
      const isWorse = own.some(({ rise }) => rise > 0);
      const relapses = isWorse ? flapsAfter([record], at) : record.flaps;
      const flaps = own.some(({ isStable }) => isStable) ? 0 : relapses;
      if (!ofChanges.has(key))
        ofChanges.set(key, { ...record, flaps, hasImproved: !isWorse, sentAt: at, version: Math.max(record.version + 1, at) });
    }
    return [...ofChanges.values()];
  }

  const newNames = new Map(differences.map((each) => [each.key, namesOf(each)]));
  const namesIn = ({ key }: SentCause) =>
    new Set([...keptNames(sent.get(key)), ...(newNames.get(key) ?? []), ...(updatesByKey.get(key) ?? []).map(({ name }) => name)]);
  const after = new Map([...sent, ...recordsAt(false, now).map((record) => [record.key, record] as const)]);
  const flapping = new Set([...after.values()].flatMap((record) => (isOpen(record) && isFlapping(record) ? [...namesIn(record)] : [])));
  const isDisputed = (name: string) => rankOf(seenByPeers.get(name) ?? 'usual') > rankOf(serviceOf(name)?.effect ?? 'usual');
  const disputed = new Set(differences.flatMap((each) => (each.level === 0 ? namesOf(each).filter(isDisputed) : [])));
  const stated = new Map<string, StatedEffect>();
  for (const name of [...said, ...updates.map((each) => each.name)]) {
    const effect = (disputed.has(name) ? seenByPeers.get(name) : serviceOf(name)?.effect) ?? 'usual';
    stated.set(name, flapping.has(name) ? { name, effect: 'flapping', now: effect } : { name, effect });
  }
  function withEffects(record: SentCause): SentCause {
    const names = new Set([
      ...namesIn(record),
      ...[...told.values()].flatMap((each) => (each.record.key === record.key && each.effect !== 'usual' ? each.name : [])),
    ]);
    const latest = Array.from(names, (name) => stated.get(name) ?? told.get(name) ?? { name, effect: 'usual' });
    return { ...record, effects: latest.map(({ name, effect, now: present }) => ({ name, effect, now: present })) };
  }
  const [worstOpen] = [...after.values()]
    .filter((record) => isOpen(record) && alerts.levels.get(record.key) !== 0)
    .sort((a, b) => b.level - a.level);
  return {
    comparedAt: now,
    causes,
    effects: [...stated.values()],
    updates: Array.from(Map.groupBy(updates, ({ incident, name }) => incident ?? flapping.has(name)).values(), (own) =>
      wordsOf(own, flapping, worstOpen, sources),
    ),
    updated: Array.from(updatesByKey.values(), ([first]) => (first as Update).record),
    openAlert: worstOpen?.title,
    disputed,
    recordsAfter: (isUnclear, at) => recordsAt(isUnclear, at).map((record) => (record.sentAt === at ? withEffects(record) : record)),
  };
}

/** The updates have one incident, or none. Good news is not green while a name still has an incident. */
function wordsOf(
  updates: readonly Update[],
  flapping: ReadonlySet<string>,
  worstOpen: SentCause | undefined,
  { state, serviceOf, alerts }: Sources,
): UpdateWords {
  const services = updates.flatMap(({ name }) => serviceOf(name) ?? []);
  const effectOfNames = effects[services.reduce((worst, { effect }) => Math.max(worst, rankOf(effect)), 0)] as Effect;
  const { incident } = updates[0] as Update;
  const flaps = updates.some(({ name }) => flapping.has(name));
  const terms = { effectOfNames, isFlapping: flaps, isOver: effectOfNames === 'usual' && alerts.byName.size === 0 && !flaps };
  if (incident !== undefined) return { ...incident.describe(), ...terms };
  const [title = `${updates[0]?.name} was removed`, ...others] = visitorSentences(state, services);
  const troubled = [...services.map(({ name }) => name).slice(0, namesMax), ...[...alerts.byName.keys()].slice(0, namesMax)];
  const failing = troubled.flatMap((name) => [
    ...(serviceOf(name)?.blamed ?? []),
    ...(alerts.byName.get(name)?.incident.finding?.addresses ?? []),
  ]);
  const advice = asText([
    ...(failing.length === 0 ? [] : [`Repair what still fails: ${hostWordsOf(state, troubled).listed(failing) ?? 'several servers'}`]),
    ...(worstOpen?.level === 2 ? [`Still open: "${worstOpen.title ?? worstOpen.subject}"`] : []),
  ]);
  return { title, effect: asText(others), advice, ...terms };
}
