/**
 * The changes that the log of an earlier release proves. That release recorded a repeated command like a new one, so other nodes correct
 * its time:
 *
 *     the last command on a subject                        its version
 *     has effects that the state no longer shows           none: a reload or a rule has ended it
 *     is a change that an upgraded peer holds              none: the peer sends the original
 *     was executed earlier by a peer                       of that execution
 *     follows one that a peer repeated after it            after that repetition
 *     any other                                            of its time in the log
 */

import type { Steps } from '../base/steps.ts';
import { effectsOf } from '../commands/intent/intent-effects.ts';
import { type Configured, serverNamed, withChanges } from '../commands/intent/intent-values.ts';
import type { Event } from '../events/event.ts';
import type { IntentChange } from '../events/intent/intent.ts';
import { editsIn } from '../projections/configuration/runtime-changes.ts';
import {
  allEntries,
  changesOf,
  entriesIn,
  entriesOf,
  isVoid,
  mergeInto,
  type Subject,
  subjectKey,
  wholeEntry,
} from '../projections/intent/intent.ts';
import { entriesOfEvent, reasonOfEvents, timeInKey, type Unversioned, withVersion } from './commands-as-changes.ts';

/** By subject and type of event, the last ones. */
export type Evidence = Map<string, Event[]>;

/** Earlier events count only if all of these were late repetitions. */
const eventsKept = 3;

/** `batch`: events that were appended together, such as those of one command. */
export function addEvidence(evidence: Evidence, batch: readonly Event[], state: Configured): void {
  if (batch.some(({ type }) => type === 'configuration.applied')) return;
  const isOfServer = ({ type }: Event) => type.startsWith('server.');
  const hasOtherCause = !batch.every(isOfServer);
  for (const event of batch) {
    const [entry] = isOfServer(event) && !isRequested(event) ? [] : entriesOfEvent(event, event.at, state);
    if (entry === undefined) continue;
    // The servers of the API end with their domain. Other servers only follow it.
    const wasAdded = event.type === 'server.deregistered' && evidence.has(`${subjectKey(entry)} server.registered`);
    if (isOfServer(event) && hasOtherCause && !wasAdded) continue;
    const events = evidence.getOrInsertComputed(`${subjectKey(entry)} ${event.type}`, (): Event[] => []);
    if (events.push(event) > eventsKept) events.shift();
  }
}

const isRequested = ({ actor, request }: Event): boolean => request !== undefined || actor?.kind === 'human' || actor?.kind === 'tool';

/** In the order of the log. */
export function commandsIn(evidence: Evidence, node: string, state: Configured): readonly Unversioned[] {
  const commands = new Map<string, Unversioned>();
  for (const event of [...evidence.values()].flat().sort((a, b) => a.position - b.position)) {
    const { at, actor, request, position } = event;
    const key = request === undefined ? String(position) : `${at} ${request.key}`;
    const first = () => ({ node, at, ...(actor && { actor }), ...reasonOfEvents([event]), ...(request && { request }), entries: [] });
    commands.getOrInsertComputed(key, (): Unversioned => first()).entries.push(...entriesOfEvent(event, at, state));
  }
  return [...commands.values()];
}

/** When a peer executed the command with this key, by the clock of this node. `time`: of its version, if the peer holds it as a change. */
export interface Execution {
  readonly key: string;
  readonly at: number;
  readonly time?: number | undefined;
}

/** Implements the table above. */
export function* changesFrom(
  commands: readonly Unversioned[],
  executions: readonly Execution[],
  state: Configured,
): Steps<readonly IntentChange[]> {
  const byKey = new Map<string | undefined, Execution[]>();
  for (const execution of executions) byKey.getOrInsertComputed(execution.key, (): Execution[] => []).push(execution);
  const changes = yield* inOrder(commands, byKey);
  const left = yield* subjectsThatDiffer(yield* inOrder(commands), state);
  const intent = mergeInto(new Map(), changes);
  for (const entry of allEntries(intent)) {
    const key = entry.change.request?.key;
    const isHeld = timeInKey(key) !== undefined || byKey.get(key)?.some(({ time }) => time !== undefined);
    if (isHeld && !isVoid(entriesOf(intent, entry), entry)) left.add(subjectKey(entry));
  }
  return changesOf(changes.flatMap(entriesIn).filter((entry) => !left.has(subjectKey(entry))));
}

/** Without `executions`, in the order of the log. */
function* inOrder(
  commands: readonly Unversioned[],
  executions?: ReadonlyMap<string | undefined, readonly Execution[]>,
): Steps<readonly IntentChange[]> {
  /** By subject: the first execution of each command, and the latest time that its version may have anywhere. */
  const earlier = new Map<string, { readonly first: number; readonly last: number }[]>();
  const changes: IntentChange[] = [];
  for (const command of commands) {
    const key = command.request?.key;
    const others = executions?.get(key) ?? [];
    const first = Math.min(command.at, ...others.map(({ at }) => at), (executions && timeInKey(key)) ?? command.at);
    const subjects = [...new Set(command.entries.map(subjectKey))].map((subject) => earlier.getOrInsertComputed(subject, () => []));
    const time = subjects.flat().reduce((latest, each) => (each.first <= first ? Math.max(latest, each.last + 1) : latest), first);
    for (const list of subjects) list.push({ first, last: Math.max(time, ...others.map((each) => each.time ?? 0)) });
    changes.push(withVersion({ ...command, at: first }, time));
    yield;
  }
  return changes;
}

/** Those that the changes would change on this node, or cannot. */
function* subjectsThatDiffer(changes: readonly IntentChange[], state: Configured): Steps<Set<string>> {
  const changed = withChanges(state, changes);
  const subjects = new Map(changes.flatMap(({ entries }) => entries).map((entry): [string, Subject] => [subjectKey(entry), entry]));
  const isOfSettings = ({ section }: Subject) => section === 'domain' || section === 'region';
  const ofSettings = yield* effectsOf(changed, [...subjects.values()].filter(isOfSettings));
  const edited = (ofSettings.events as Event[]).flatMap(editsIn).map(subjectKey);
  const differing = new Set([...edited, ...[...ofSettings.suspended.keys()].filter((key) => /^(domain|region) /.test(key))]);
  for (const [key, subject] of subjects) {
    if (isOfSettings(subject)) continue;
    const { events, suspended } = yield* effectsOf(changed, [subject]);
    const isGone = subject.section === 'server' && !serverNamed(state, subject.name) && !wholeEntry(entriesOf(changed.intent, subject));
    if (isGone || events.length > 0 || (suspended.size > 0 && subject.section !== 'override')) differing.add(key);
  }
  return differing;
}
