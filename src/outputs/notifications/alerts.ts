/**
 * Assigns the incidents of a webhook to its alerts, so that one fault is one alert. The first row that applies decides:
 *
 *     the incident                                                          its alert
 *     has the key of an open alert of at least its level                    that one
 *     is muted, or younger than its grace period                            none
 *     is a critical cause                                                   a new one
 *     has only topics that open alerts of its level have                    those; but its own if their incidents ended 15 minutes ago
 *     is a warning about names whose overload has an open alert             likewise, because their servers fail and return in turn
 *     is a problem with the topics of a new alert                           that one
 *     otherwise                                                             a new one, or its open one at a higher level
 *
 * The warning about a standby covers no failover. An alert also stays open while another one as severe is about its host, and while its
 * servers have not recovered (`Causes.lasting`).
 */
import { groupBy } from '../../base/maps.ts';
import { rebootMs } from '../../projections/problems/rule.ts';
import type { Level } from '../../projections/situation/causes.ts';
import { codeOfKey, type Incident } from './incidents.ts';
import { isOpen, type SentCause, type SentCauses } from './sent-causes.ts';

export interface Alerts {
  /** The incidents that have an alert of their own, or need one. */
  readonly leads: readonly Incident[];
  /** By the key of each open alert, the level at which this overwatch sees it. */
  readonly levels: ReadonlyMap<string, Level>;
  /** By name, the key of the alert that tells of it, and its incident. */
  readonly byName: ReadonlyMap<string, { readonly key: string; readonly incident: Incident }>;
}

export interface Assignment {
  readonly sent: SentCauses;
  readonly lasting: ReadonlyMap<string, Level>;
  isMuted(incident: Incident): boolean;
  /** For how long this overwatch has seen the incident. */
  ageOf(incident: Incident): number;
}

type Alert = Pick<SentCause, 'key' | 'event' | 'level' | 'topics' | 'effects'>;

const topicsOf = ({ key, topics = [], effects = [] }: Alert): readonly string[] => [
  key,
  ...topics,
  ...effects.map(({ name }) => `name:${name}`),
];

/** Implements the table above. */
export function alertsOf(incidents: readonly Incident[], { sent, lasting, isMuted, ageOf }: Assignment): Alerts {
  const open = [...sent.values()].filter(isOpen);
  const byTopic = groupBy<Alert, string>(
    open.filter(({ isMissed }) => incidents.length > 0 && !isMissed),
    topicsOf,
  );
  const present = new Set(incidents.map(({ key }) => key));
  const levels = new Map(open.map(({ key }) => [key, present.has(key) ? 0 : (lasting.get(key) ?? 0)] as const));
  const hold = (key: string, level: Level) => level > (levels.get(key) ?? 2) && levels.set(key, level);

  function coversOf(incident: Incident, known: ReadonlyMap<string, readonly Alert[]>): readonly Alert[] {
    const { kind, event, level, names, topics, graceMs, finding } = incident;
    if (level === 2 && finding?.cause !== undefined) return [];
    const isOverdue = ageOf(incident) >= graceMs + rebootMs;
    const covers = (alert: Alert) =>
      alert.level >= level &&
      (alert.event !== 'no_standby' || event === 'no_standby' || kind === 'problem') &&
      // The alert of another overwatch about the same problem stands for as long as this one sees it.
      (!isOverdue || present.has(alert.key) || codeOfKey(alert.key) === finding?.code);
    const overloads = level === 1 && !finding?.cause?.areHostsDead ? names.map((name) => `overload ${name}`) : [];
    const found = [topics, overloads].map((all) => all.map((topic) => known.get(topic)?.find(covers)));
    return (found.find((all) => all.length > 0 && !all.includes(undefined)) ?? []) as Alert[];
  }

  const leads: Incident[] = [];
  const byName = new Map<string, { key: string; incident: Incident }>();
  const ofNewAlerts = new Map<string, readonly Alert[]>();
  for (const incident of incidents.toSorted((a, b) => Number(a.kind === 'problem') - Number(b.kind === 'problem'))) {
    const { key, kind, level, topics, names, graceMs } = incident;
    const record = sent.get(key);
    if (!isOpen(record) && ageOf(incident) < graceMs) continue;
    const told = isOpen(record) && record.level >= level ? [] : coversOf(incident, byTopic);
    const [cover] = told.length > 0 || isOpen(record) || kind !== 'problem' ? told : coversOf(incident, ofNewAlerts);
    hold(key, level);
    for (const alert of [...told, ...topics.flatMap((topic) => byTopic.get(topic) ?? [])])
      if (level >= alert.level && !present.has(alert.key)) hold(alert.key, alert.level);
    // An alert that has become less severe is a recovery, which no mute holds back.
    if (level >= (record?.level ?? 0) && isMuted(incident)) continue;
    for (const name of names) if (!byName.has(name)) byName.set(name, { key: cover?.key ?? key, incident });
    if (cover !== undefined) continue;
    leads.push(incident);
    for (const topic of topics) ofNewAlerts.set(topic, [...(ofNewAlerts.get(topic) ?? []), incident]);
  }
  return { leads, levels, byName };
}
