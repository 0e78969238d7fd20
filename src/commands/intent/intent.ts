/**
 * Commands on the intent: changes that consist of entries, such as an undo; the merge of a peer's changes; and the version, origin and
 * serials that every change gets.
 */

import { createHash } from 'node:crypto';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import type { IdempotencyKey, NewEvent } from '../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { type ActiveConfiguration, namesOf } from '../../projections/configuration/configuration.ts';
import { closestZoneName, ownerOfSet } from '../../projections/configuration/record-sets.ts';
import { hasAppliedForm, isRestored, markedOrigin } from '../../projections/intent/change-kinds.ts';
import { timeOfChange } from '../../projections/intent/change-time.ts';
import {
  allEntries,
  correctsExpiry,
  entriesIn,
  entriesOf,
  isEndOfHold,
  isNewTo,
  isRequested,
  isShared,
  isVoid,
  nextTime,
  rivalOf,
  type Subject,
  shownSubject,
  subjectKey,
  subjectOfKey,
  versionOf,
  wins,
} from '../../projections/intent/intent.ts';
import { fileDigestOf, isOfFile, serverName, targetOfName } from '../../projections/intent/intent-subjects.ts';
import { isJoined, storedEntry } from '../../projections/intent/part-versions.ts';
import { allZones, nextSerial } from '../../projections/intent/serials.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { decidingEntry, isSet } from '../../projections/overrides/override-origin.ts';
import {
  type CommandEnvelope,
  type Decision,
  isRejection,
  type MergeIntent,
  type Origin,
  type Rejection,
  type UndoChange,
} from '../command.ts';
import { beyondLimits } from '../configuration/runtime-changes.ts';
import { repeatsPrimary } from '../primaries/choose-primary.ts';
import { namedServerTombstones } from '../servers/shared-names.ts';
import { resumedDrain } from '../traffic-moves/region-drains.ts';
import { abortedVersion } from '../traffic-moves/shifts.ts';
import { takeFindings } from '../trial/peer-findings.ts';
import { revertedParts, withPartVersions } from './changed-parts.ts';
import { effectsOf, subjectsOf } from './intent-effects.ts';
import {
  type Configured,
  currentValue,
  type IntentDecision,
  liveEntries,
  serverNamed,
  wholeSubject,
  withChanges,
} from './intent-values.ts';
import { joinedChanges } from './join-parts.ts';
import { returnEntries } from './member-entries.ts';
import { authorityOf } from './personal-entries.ts';
import { renamedWebhooks } from './renamed-webhooks.ts';
import { restoredChanges } from './restore-asserted.ts';
import { restoredPersonalChanges, seenEntries } from './restore-personal.ts';

/** If a change affects more zones, it raises the serials of all. */
const zonesMax = 100;

/** The event that shares the entries. */
export function* changeEvent(
  entries: readonly IntentEntry[],
  { command, actor, reason }: CommandEnvelope,
  origin: Origin,
  request: IdempotencyKey | undefined,
  state: Configured,
): Steps<NewEvent> {
  const serials = serialEntries(entries, state);
  yield;
  const time = timeOfChange(entries, state, state.at - (origin.aheadMs ?? 0));
  // This process may have used a time that is not after all others, and two changes must never have one version.
  const id = time > state.history.clock ? origin.id : changeId(`${origin.id} ${state.position}`, undefined);
  const version = versionOf(time, originOf(entries, command, id));
  const stored = yield* mapInSteps(entries, (entry) =>
    storedEntry(withPartVersions(withSeenFile(entry, state), command, version, state), version),
  );
  const change: IntentChange = {
    id: changeId(version, request),
    version,
    node: origin.node,
    at: state.at,
    actor,
    ...(reason !== undefined && { reason }),
    ...(request !== undefined && { request }),
    ...(command.kind === 'undoChange' && { undoes: command.id }),
    entries: [...stored, ...serials, ...(authorityOf(actor) === 'tool' ? seenEntries(entries, state) : [])],
  };
  return { type: 'intent.changed', data: { change } };
}

function originOf(entries: readonly IntentEntry[], { kind }: CommandEnvelope['command'], id: string): string {
  if (kind === 'applyFile') return markedOrigin('apply', id);
  return entries.some(hasAppliedForm) ? markedOrigin('command', id) : id;
}

function withSeenFile(entry: IntentEntry, { configuration }: Configured): IntentEntry {
  const isForAnyFile = entry.file === undefined && entry.value !== null && isOfFile(entry);
  return isForAnyFile ? { ...entry, seen: fileDigestOf(configuration.file, entry) } : entry;
}

export function changeId(version: string, request: IdempotencyKey | undefined): string {
  const text = request === undefined ? version : `${request.digest} ${request.key}`;
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

/** The sections whose subjects belong to one service, and those that change no zone. Others may change any. */
const ofService: ReadonlySet<string> = new Set([
  'override',
  'server',
  'address-drain',
  'shift',
  'shift-abort',
  'freeze',
  'primary',
  'hold',
]);
const ofNoZone: ReadonlySet<string> = new Set([
  'local-override',
  'agent-token',
  'token-rule',
  'token-block',
  'cluster',
  'gossip-key',
  'rekey',
  'api-token',
  'revoked-api-token',
  'cancelled-invitations',
  'webhook',
  'provider-token',
  'status-page',
  'forced-check',
  'serial',
  'upgrade',
]);

function zoneOf(name: string, zones: ActiveConfiguration['zones']): string {
  return closestZoneName(zones, name) ?? allZones;
}

function zonesChangedBy(subject: Subject, { domains, zones }: ActiveConfiguration): readonly string[] {
  const { section, name } = isEndOfHold(subject) ? shownSubject(subject) : subject;
  if (ofNoZone.has(section)) return [];
  if (section === 'record' || section === 'challenge') return [zoneOf(ownerOfSet(name), zones)];
  const domain = ofService.has(section) ? domains.get(targetOfName(name).service) : undefined;
  return domain === undefined ? [allZones] : namesOf(domain).map((each) => zoneOf(each, zones));
}

function serialEntries(entries: readonly IntentEntry[], state: Configured): readonly IntentEntry[] {
  const names = new Set<string>();
  for (const entry of entries) {
    if (isRequested(entry)) for (const zone of zonesChangedBy(entry, state.configuration)) names.add(zone);
    if (names.has(allZones) || names.size > zonesMax) return [serialEntry(allZones, state)];
  }
  return [...names].map((zone) => serialEntry(zone, state));
}

export function serialEntry(zone: string, { intent, at }: Configured): IntentEntry {
  return { section: 'serial', name: zone, value: nextSerial(intent, zone, at) };
}

/** A change that consists of these entries. It is rejected unless all of them apply on this node. */
export function* commitEntries(entries: readonly IntentEntry[], state: Configured): Steps<IntentDecision | Rejection> {
  const draft = { id: '', version: versionOf(nextTime(state), ''), node: '', at: state.at, entries: [...entries] };
  const { events, suspended, remedies } = yield* effectsOf(withChanges(state, [draft]), entries);
  const keys = new Set(entries.map(subjectKey));
  // The first is the cause: others may only refer to it.
  const [key, reason] = [...suspended].find(([each]) => keys.has(each)) ?? [];
  if (key !== undefined && reason !== undefined) {
    const error = /^(?:name|region|record|zone) [^:]+: /.test(reason) ? reason : `${subjectLabel(subjectOfKey(key))}: ${reason}`;
    return { rejected: 'configuration-inconsistent', error, remedy: remedies.get(key) ?? 'correct that first' };
  }
  yield;
  const tooMany = beyondLimits(events, state);
  if (tooMany !== undefined) return tooMany;
  yield;
  // The servers of a removed domain do not return with a later domain of the same name.
  const orphans = events
    .flatMap(({ type, data }): readonly Subject[] =>
      type === 'server.deregistered' ? [{ section: 'server', name: serverName(data) }] : [],
    )
    .filter((subject) => !keys.has(subjectKey(subject)) && serverNamed(state, subject.name)?.source === 'api');
  const named = entries
    .filter((entry) => removesDomain(entry, state))
    .flatMap(({ name }) => namedServerTombstones(name, state))
    .filter((entry) => !keys.has(subjectKey(entry)));
  return { events, entries: [...entries, ...orphans.map((subject) => wholeSubject(subject, null, state)), ...named] };
}

function removesDomain({ section, name, setting, value }: IntentEntry, { configuration }: Configured): boolean {
  return (
    section === 'domain' && setting === undefined && (value === 'removed' || (value === null && !configuration.file.domains.has(name)))
  );
}

/** The same entries for this node only. When one is cleared, the shared override applies again. */
export function onlyHere(entries: readonly IntentEntry[], state: Configured): readonly IntentEntry[] | Rejection {
  const hasShared = ({ name }: IntentEntry) => {
    const entry = decidingEntry(state, name);
    return isSet(entry, state.at) && isShared(entry);
  };
  const local = entries
    .filter((entry) => entry.value !== null || !hasShared(entry))
    .map((entry) => ({ ...entry, section: 'local-override', ...(hasShared(entry) && { previous: { value: null } }) }));
  if (local.length > 0) return local;
  const remedy = 'clear it on all overwatches, or replace it here with an override for this node only';
  return { rejected: 'unknown-override', error: 'the override applies to all overwatches, not to this node only', remedy };
}

/**
 * The entries that restore the values before a change:
 *
 *     its entries                                  result
 *     of a reload or a start                       rejected: final-change
 *     all replaced by later changes, or unknown    rejected: unknown-change
 *     restored by an assertion, or joined          rejected: final-change
 *     one is final, such as a revocation           rejected: final-change
 *     their earlier values were dropped            rejected: final-change
 *     a version of a shift that is aborted now     rejected: final-change
 *     any other                                    those entries and parts that no later change replaced
 */
export function undoEntries({ id }: UndoChange, state: Configured): readonly IntentEntry[] | Rejection {
  const ofFile = state.fileChanges.find((change) => change.id === id);
  if (ofFile !== undefined) {
    const error = `change ${id} came from the configuration file (${ofFile.way}), which opengslb never edits`;
    const remedy = `restore the earlier file on ${ofFile.node}, such as by "git revert", and run "opengslb config reload"; to undo another change, give its id`;
    return { rejected: 'final-change', error, remedy };
  }
  const entries = [...allEntries(state.intent)].filter(
    (entry) =>
      entry.change.id === id && isRequested(entry) && entry.superseded === undefined && !isVoid(entriesOf(state.intent, entry), entry),
  );
  const parts = revertedParts(id, state);
  if (isRejection(parts)) return parts;
  if (entries.length + parts.length === 0) {
    const isListed = state.history.changes.some((change) => change.id === id);
    const error = isListed ? `change ${id} was replaced by a later change or a configuration file` : `there is no change ${id}`;
    return { rejected: 'unknown-change', error, remedy: '"opengslb changes" lists the changes that apply' };
  }
  const final = entries.find(({ previous }) => previous === undefined);
  if (final !== undefined && isRestored(final.change)) {
    const error = `change ${id} only restored what an applied file states, after a peer had applied an earlier one`;
    return { rejected: 'final-change', error, remedy: 'apply the file that shall hold' };
  }
  if (final !== undefined && isJoined(final.change))
    return { rejected: 'final-change', error: `change ${id} only combines concurrent changes`, remedy: 'undo one of those' };
  if (final !== undefined && isOfFile(final)) {
    const error = `the values before change ${id} were dropped, because later changes replaced too many bytes`;
    return { rejected: 'final-change', error, remedy: 'set them again, for example with "opengslb apply"' };
  }
  if (final?.section.endsWith('api-token'))
    return { rejected: 'final-change', error: 'changes of API tokens are final', remedy: 'revoke the token, or create another one' };
  if (final?.section === 'cancelled-invitations')
    return { rejected: 'final-change', error: 'a cancellation of join tokens is final', remedy: 'create others with "opengslb invite"' };
  if (final?.section === 'provider-token')
    return { rejected: 'final-change', error: 'an earlier token may be revoked', remedy: 'try it with "opengslb publishers set-token"' };
  if (final?.section.startsWith('token-')) {
    const remedy = 'an admin reverts it with "opengslb tokens" and trust, distrust, block or unblock';
    return { rejected: 'final-change', error: 'changes of token rules and blocks have no undo', remedy };
  }
  if (final !== undefined) {
    const remedy = final.section === 'shift-abort' ? 'start a new shift' : 'add or enroll it again';
    return { rejected: 'final-change', error: `the change of ${subjectLabel(final)} is final`, remedy };
  }
  const aborted = entries.map((entry) => abortedVersion(entry, state)).find(Boolean);
  if (aborted !== undefined) return aborted;
  const restoring = entries.map(({ section, name, setting, value, until, previous, file }) => {
    const subject = { section, name };
    // The undo of a whole subject also ends them, and its own undo brings them back.
    const hasLaterSettings =
      setting === undefined &&
      value !== null &&
      liveEntries(entriesOf(state.intent, subject), state.at).some((each) => each.setting !== undefined);
    const restored = { value: null, ...previous };
    const isForOwnFile = (file !== undefined || value === null) && restored.value !== null && isOfFile(subject);
    return {
      ...subject,
      ...(setting !== undefined && { setting }),
      // A change of an agent's server lasts a short time only.
      ...(section === 'server' && until !== undefined && { until: state.at + until - (entries[0]?.change.at ?? 0) }),
      ...restored,
      ...(section === 'drain' && { value: resumedDrain(name, restored.value, state) }),
      previous: { value: hasLaterSettings ? currentValue(state, subject) : value, ...(until !== undefined && { until }) },
      ...(isForOwnFile && { file: fileDigestOf(state.configuration.file, subject) }),
    };
  });
  return [...restoring, ...parts, ...returnEntries(id, state)];
}

/** Records the entries that win and the changes that are not listed yet, with their effects. */
export function* mergeIntent(
  { from, changes: received, unrecorded, correctsExpiries, findings }: MergeIntent,
  state: Configured,
): Steps<Decision> {
  const replaces = correctsExpiries ? correctsExpiry : wins;
  const isUnlisted = isNewTo(state.history);
  const changes = received.flatMap((change) => {
    const shared = change.entries.filter(isShared).map((entry) => withOwnFile(entry, state));
    const winners = shared.filter((entry) => replaces({ ...entry, change }, rivalOf(entriesOf(state.intent, entry), entry)));
    const entries = isUnlisted({ ...change, entries: shared }) ? shared : winners;
    return entries.length === 0 ? [] : [{ change: { ...change, entries }, winners }];
  });
  if (changes.length === 0) return [];
  const merged = changes.map(({ change }) => change);
  const { known, complete } = takeFindings(findings, from, state);
  const after = withChanges(known, merged);
  const winners = changes.flatMap((each) => each.winners);
  const withSerials = (entries: readonly IntentEntry[]) => [...entries, ...serialEntries(entries, after)];
  const merge = { before: state, after, received: winners, unrecorded };
  const restored = [restoredChanges, restoredPersonalChanges].flatMap((restore) => restore(merge, withSerials));
  const rivals = { before: state.intent, after: withChanges(after, restored), received: received.flatMap(entriesIn) };
  restored.push(...(yield* joinedChanges(rivals, withSerials)), ...renamedWebhooks(state.intent, after.intent));
  const changed = changes.flatMap((each) => each.winners.filter((entry) => !repeatsPrimary(entry, each.change, state)));
  const { events } = yield* effectsOf(withChanges(after, restored), changed.concat(restored.flatMap(({ entries }) => entries)));
  const own = restored.map(
    (change): NewEvent => ({ type: 'intent.changed', data: { change }, ...(change.actor && { actor: change.actor }) }),
  );
  return complete([...events, ...own, { type: 'intent.merged', data: { from, changes: merged } }]);
}

/** An entry that a peer's file has superseded is superseded here too, if this node has the same file. */
function withOwnFile({ superseded, ...entry }: IntentEntry, { configuration }: Configured): IntentEntry {
  return superseded !== undefined && superseded === fileDigestOf(configuration.file, entry) ? { ...entry, superseded } : entry;
}

/** Applies the entries that were suspended and fit now. */
export function* resumeIntent(state: Configured): Steps<Decision> {
  return (yield* effectsOf(state, [], subjectsOf(state.intent))).events;
}
