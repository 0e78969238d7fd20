/**
 * Sets what a resolver answers for a name against the log: when did this node last give that answer?
 *
 *     the address, or the target of a CNAME                                    origin
 *     any client may receive it now                                            current
 *     it left the answers, at most their TTL ago                               cached
 *     it left them earlier                                                     expired
 *     the name is not load-balanced, and never was                             unknown: static records have no timeline
 *     it is in no answer of a log whose beginning was deleted                  unknown
 *     it is in no answer, but a server of the name, and the node has peers     unknown: each overwatch answers by its own checks
 *     it is in no answer                                                       never
 */
import { formatTime } from '../base/format-time.ts';
import { durationText } from '../base/values/duration.ts';
import type { Origin } from '../dns/delegation/findings.ts';
import { staticAnswersOf } from '../dns/delegation/own-zones.ts';
import type { EventLog } from '../engine/log/log.ts';
import type { Network } from '../platform/host/network.ts';
import { hostNamesOf } from '../projections/agents/host-names.ts';
import { answerOf } from '../projections/answers/answers.ts';
import { longestTtlSecondsOf } from '../projections/answers/record-ttls.ts';
import type { ActiveConfiguration } from '../projections/configuration/configuration.ts';
import { isBelow, wildcardsAbove } from '../projections/configuration/wildcards.ts';
import { shown } from '../projections/explain/timeline.ts';
import { membersOf } from '../projections/intent/peers.ts';
import type { State } from '../projections/state.ts';
import type { HistoryQueries } from './history-queries.ts';
import type { PastTimeline } from './past-timeline.ts';

export interface AnswerOrigin {
  readonly answer: string;
  readonly origin: Origin;
  readonly until: string | null;
  readonly text: string;
}

/** What the node answers for a name now. */
export interface CurrentAnswers {
  /** Whose timeline applies. */
  readonly service: string;
  readonly isLoadBalanced: boolean;
  readonly answers: readonly string[];
  /** Addresses that only peers may answer with. */
  readonly ofPeers: readonly string[];
  readonly ttlSeconds: number;
}

/** Most answers in caches are recent, so the whole log is read only for the others. */
const recentMs = 3_600_000;
const entriesMax = 10_000;

type ChangedAnswer = Extract<PastTimeline['entries'][number], { kind: 'answer' }>;
type Addresses = { readonly addresses: readonly { readonly address: string }[] };
type Families = Readonly<Record<string, (Addresses & { readonly regions?: readonly Addresses[] | undefined }) | undefined>>;

function contentsOf(families: Families | null): readonly string[] {
  const sets = Object.values(families ?? {}).flatMap((family) => (family === undefined ? [] : [family, ...(family.regions ?? [])]));
  return [...new Set(sets.flatMap(({ addresses }) => addresses.map(({ address }) => address)))];
}

/** `zone`: the served one that contains the name. `node`: the name of this one. */
export function currentAnswersOf(network: Network, state: State, node: string, zone: string, name: string): CurrentAnswers {
  const { domains, aliases, configuration } = state.configuration as ActiveConfiguration;
  const isKnown = (candidate: string): boolean => domains.has(candidate) || aliases.has(candidate);
  const written = isKnown(name) ? [] : staticAnswersOf(network, state, zone, name);
  const fixed =
    written.length > 0 || isKnown(name) ? written : (hostNamesOf(state).find((host) => isBelow(name, host.name))?.addresses ?? []);
  const owner = (fixed.length > 0 ? undefined : [name, ...wildcardsAbove(name)].find(isKnown)) ?? name;
  const named = aliases.get(owner) ?? owner;
  const service = domains.get(named)?.behind ?? named;
  const answer = answerOf(state, service);
  if (answer === undefined)
    return { service, isLoadBalanced: false, answers: fixed, ofPeers: [], ttlSeconds: longestTtlSecondsOf(configuration, zone) };
  const ofPeers = membersOf(state).some((member) => member.name !== node) ? answer.candidates.map(({ address }) => address) : [];
  return { service, isLoadBalanced: true, answers: contentsOf(shown(answer)), ofPeers, ttlSeconds: answer.ttlSeconds };
}

export interface LogReach {
  readonly oldest: EventLog['oldest'];
  readonly now: number;
}

export async function originsOf(
  answers: readonly string[],
  current: CurrentAnswers,
  { oldest, now }: LogReach,
  timelineOf: HistoryQueries['timeline'],
): Promise<readonly AnswerOrigin[]> {
  const judge = (timeline: Pick<PastTimeline, 'entries' | 'omitted'>): readonly AnswerOrigin[] =>
    answers.map((answer) => ({ answer, until: null, ...originOf(answer, current, timeline, { oldest, now }) }));
  let found = judge({ entries: [], omitted: 0 });
  for (const from of new Set([Math.max(oldest.at, now - recentMs), oldest.at])) {
    if (found.every(({ origin }) => origin !== 'never' && origin !== 'unknown')) break;
    found = judge(await timelineOf({ at: from }, { at: now }, { service: current.service, answersOnly: true, entriesMax }));
  }
  return found;
}

function originOf(
  answer: string,
  current: CurrentAnswers,
  { entries, omitted }: Pick<PastTimeline, 'entries' | 'omitted'>,
  { oldest, now }: LogReach,
): Pick<AnswerOrigin, 'origin' | 'text'> & { readonly until?: string | null } {
  if (current.answers.includes(answer)) return { origin: 'current', text: 'ours now' };
  const changes = entries.filter((entry) => entry.kind === 'answer');
  const last = changes.findLastIndex(({ before }) => contentsOf(before).includes(answer));
  if (last !== -1) return earlierAnswer(changes.slice(last), current, now);
  const unknown = (reason: string): Pick<AnswerOrigin, 'origin' | 'text'> => ({ origin: 'unknown', text: `unknown: ${reason}` });
  if (!current.isLoadBalanced && changes.length === 0) return unknown('not ours now, and earlier static records are not compared');
  const since = timeText((omitted > 0 && changes[0]?.at) || formatTime(oldest.at));
  if (omitted > 0) return unknown(`not ours since ${since}, and earlier changes are too many`);
  if (oldest.position > 1) return unknown(`not ours since ${since}, and earlier events are deleted`);
  if (current.ofPeers.includes(answer)) return unknown('a server of the name that this node never answered with; a peer may have');
  return { origin: 'never', text: `never ours: in no load-balanced answer of this node, whose log begins ${since}` };
}

/** `changes`: from the one that removed it. */
function earlierAnswer(changes: readonly ChangedAnswer[], current: CurrentAnswers, now: number): Omit<AnswerOrigin, 'answer'> {
  const { at, cause } = changes[0] as ChangedAnswer;
  const ttlMs = 1_000 * (changes.find(({ ttl }) => ttl !== undefined)?.ttl?.before ?? current.ttlSeconds);
  const isCached = now - Date.parse(at) <= ttlMs;
  const ttl = `the TTL of ${durationText(ttlMs)} has ${isCached ? 'not ' : ''}passed`;
  return { origin: isCached ? 'cached' : 'expired', until: at, text: `ours until ${timeText(at)} (${cause.text}); ${ttl}` };
}

const timeText = (time: string): string => `${time.slice(0, 10)} ${time.slice(11, 19)}Z`;
