/**
 * Selects what a webhook with `essential_problems` is sent beside the causes: each problem that affects clients, once for each incident.
 * Causes and problems are one incident if they have a *topic* in common, such as their host. The first row that applies decides:
 *
 *     the problem                                                          message
 *     was sent, and is not resolved                                        its own goes on
 *     has the topic of a present cause or problem that is as severe        none; that one is not resolved before this problem ends
 *     has the topic of an open message whose cause has ended               the same, but its own after 15 minutes
 *     has got another topic since an open message covered it               likewise
 *     is younger than its grace period                                     none
 *     otherwise                                                            its own
 *
 * Likewise, the failure of a server is no news while the open message about its host is that it has left the answers as an outlier.
 * The servers of an overloaded name fail and return in turn, so a warning about one of them waits for five minutes. So does a
 * further warning about hosts that open messages are about, because the names of a flapping host fail in ever new combinations.
 */
import { groupBy } from '../../../base/maps.ts';
import { minuteMs } from '../../../base/values/duration.ts';
import type { Level } from '../../../projections/causes/causes.ts';
import { type Problem, type Problems, problemRules } from '../../../projections/problems/problems.ts';
import { impacts } from '../../../projections/problems/severities.ts';
import { thisNode } from '../../../projections/problems/words.ts';
import type { NotifiableCause, View } from '../cause-changes.ts';
import { shortenedCause } from '../sent-causes.ts';
import { keyOfProblem, levelOf, notifiedCodes, notifiedProblems, problemLimits, type Sender } from './notified-problems.ts';

/** A reboot takes less. So does the time for which a server counts as flapping after its last outage. */
const usualGraceMs = 15 * minuteMs;
const overloadGraceMs = 5 * minuteMs;

export interface Selection extends Sender {
  /** Undefined: the node could not judge its problems. */
  readonly list: Pick<Problems, 'problems' | 'counts'> | undefined;
  readonly webhook: string;
  /** Returns the name of the host for one of its addresses, and any other word as it is. */
  readonly topicOf: (word: string) => string;
  /** Since when each problem has waited for its message. The selection updates it. */
  readonly graceStarts: Map<string, number>;
  /** The key of the incident that has covered each problem so far. The selection updates it. */
  readonly covers: Map<string, string>;
}

type Incident = Pick<NotifiableCause, 'key' | 'level' | 'topics'>;

/** Implements the table above. `base`: what the webhook would get without problems. */
export function withEssentialProblems(base: View, selection: Selection): View {
  const { list, sent, node, now, graceStarts, covers } = selection;
  const open = [...sent.values()].filter(({ level }) => level > 0);
  const isOpen = (key: string) => (sent.get(key)?.level ?? 0) > 0;
  const lasting = new Map(base.lasting);
  const prolong = ({ key }: Incident, level: Level) => level > (lasting.get(key) ?? 0) && lasting.set(key, level);

  const isOverloaded = (name: string) => covering(open, `overload ${name}`, 1) !== undefined;

  const causes = base.causes.filter(({ key, kind, event, level, since, names = [], counts, topics = [] }) => {
    const isOfOverload = level === 1 && !isOpen(key) && names.length === counts?.names && names.every(isOverloaded);
    // The warning about a standby must not hide a failover.
    const told = open.filter((each) => each.failure !== undefined && (each.event !== 'no_standby' || event === 'no_standby'));
    // Nor may one about some sites hide that their host is down.
    const asWide = isWhole(kind) ? told.filter((each) => isWhole(each.kind)) : told;
    const ofHosts = level === 1 && !isOpen(key) ? topics.map((topic) => covering(asWide, topic, level)) : [];
    const isOfToldHosts = ofHosts.length > 0 && !ofHosts.includes(undefined);
    if (isOfToldHosts && now - since < overloadGraceMs) for (const each of ofHosts) prolong(each as Incident, level);
    if ((isOfOverload || isOfToldHosts) && now - since < overloadGraceMs) return false;
    const illness = level === 1 && topics.length === 1 && !isOpen(key) ? covering(open, `unused ${topics[0]}`, level) : undefined;
    if (illness !== undefined) prolong(illness, level);
    return illness === undefined;
  });

  const present: Incident[] = [...causes, ...open.filter(({ key }) => lasting.has(key))];
  const earlierStarts = new Map(list === undefined ? [] : graceStarts);
  const earlierCovers = new Map(covers);
  if (list !== undefined) for (const each of [graceStarts, covers]) each.clear();
  const topics = new Map<string, readonly string[]>();
  function isDue(problem: Problem): boolean {
    const [key, level] = [keyOfProblem(problem, node), levelOf(problem.severity)];
    const { topic: own = `${problem.code} ${problem.subject === thisNode ? node : problem.subject}`, partOf } = problem.message ?? {};
    const isPart = partOf !== undefined && !isOpen(key) && covering(open, partOf, level) !== undefined;
    const topic = shortenedCause(isPart ? partOf : selection.topicOf(own));
    if (!isOpen(key)) {
      const [cover, ended] = [covering(present, topic, level), covering(open, topic, level)];
      const incident = cover ?? ended ?? open.find((each) => each.key === earlierCovers.get(key) && each.level >= level);
      if (incident !== undefined) {
        prolong(incident, level);
        covers.set(key, incident.key);
      }
      if (cover !== undefined) return false;
      // The message of another overwatch about the same problem stands for as long as this one sees it.
      if (ended?.key.split(/[:@]/)[1] === problem.code) return false;
      const graceMs = graceMsOf(problem);
      const start = earlierStarts.get(`${graceMs} ${key}`) ?? now;
      graceStarts.set(`${graceMs} ${key}`, start);
      const isAmongOpen = isOpen(keyOfProblem({ code: problem.code, subject: '*' }, node));
      if (!isAmongOpen && now - start < Math.max(graceMs, incident === undefined ? 0 : usualGraceMs)) return false;
    }
    const isUnused = ['server-outlier', 'server-errors'].includes(problem.code) && problem.clients !== 'harmed';
    topics.set(key, isUnused ? [topic, `unused ${topic}`] : [topic]);
    present.push({ key, level, topics: [topic] });
    return true;
  }

  // A webhook would learn of its own failure only when that is over.
  const essential = (list?.problems ?? [])
    .filter(({ code, subject }) => notifiedCodes.includes(code) && subject !== `webhook ${selection.webhook}`)
    .filter(({ clients }) => clients !== 'unaffected');
  const rankOf = (problem: Problem) => (isOpen(keyOfProblem(problem, node)) ? -1 : impacts.indexOf(problem.clients));
  const due = essential.sort((a, b) => rankOf(a) - rankOf(b)).filter(isDue);
  const found = notifiedProblems(list && selected(list, due), selection);
  const named = found.causes.map((cause) => ({ ...cause, topics: topics.get(cause.key) }));
  return { causes: [...causes, ...named], lasting: withLevelsOf([...causes, ...named], new Map([...lasting, ...found.lasting])) };
}

/** A milder problem that prolongs a cause must not hide the level of the cause itself. */
function withLevelsOf(causes: readonly Incident[], lasting: Map<string, Level>): View['lasting'] {
  for (const { key, level } of causes) if (level > (lasting.get(key) ?? 2)) lasting.set(key, level);
  return lasting;
}

const isWhole = (kind: string): boolean => kind === 'region' || kind === 'host';

function covering(incidents: readonly Incident[], topic: string, level: Level): Incident | undefined {
  return incidents.find((each) => each.level >= level && (each.key === topic || each.topics?.includes(topic)));
}

function graceMsOf({ code, clients, message }: Problem): number {
  return message?.graceMs ?? problemRules[code].graceMs ?? (clients === 'unprotected' ? usualGraceMs : 0);
}

/** The list with only these problems, and notices as warnings. Problems that the list has cut off share the fate of their code. */
function selected({ counts }: Pick<Problems, 'counts'>, due: readonly Problem[]): Pick<Problems, 'problems' | 'counts'> {
  const problems = due.map((each) => (each.severity === 'notice' ? ({ ...each, severity: 'warning' } as const) : each));
  const groups = groupBy(due, ({ code, severity }) => [`${code} ${levelOf(severity)}`]).values();
  return {
    problems,
    counts: Array.from(groups, (group) => {
      const { code, severity } = group[0] as Problem;
      const all = counts.find((each) => each.code === code && each.severity === severity)?.count ?? 0;
      return {
        code,
        severity: severity === 'notice' ? 'warning' : severity,
        count: group.length + Math.max(0, all - problemLimits.listedMax),
      };
    }),
  };
}
