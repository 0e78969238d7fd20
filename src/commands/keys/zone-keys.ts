/**
 * Decides commands about DNSSEC keys: first keys, the steps of a rotation, and imports of keys from peers. A private key
 * is generated and stored on disk before the command; only its public part is used here. Each step checks its own
 * precondition, so a command that is repeated, or sent again after a restart, has one effect.
 */

import { durationMs, durationText } from '../../base/values/duration.ts';
import type { NewEvent, NewEventOf } from '../../events/event.ts';
import { dnskeyKeptSeconds, recordsKeptSeconds } from '../../projections/answers/record-ttls.ts';
import { membersOf } from '../../projections/intent/peers.ts';
import { activeKeyOf, isSigned, keysOf, retiringKeyOf, successorOf, type ZoneKey } from '../../projections/keys/key-rotation.ts';
import { hasRemovedKey, recordedRemovalOf } from '../../projections/keys/removed-keys.ts';
import type { State } from '../../projections/state.ts';
import type { Decision, Rejection } from '../command.ts';
import type {
  AbortRotation,
  AddFirstKeys,
  ConfirmDs,
  EnterKeyStage,
  ImportKey,
  RemoveRetiredKey,
  RemoveZoneKeys,
  StartRotation,
} from './key-commands.ts';

/** Adds a first key to each of these zones that has none; ignores the others. */
export function addFirstKeys({ made }: AddFirstKeys, state: State): Decision {
  return made
    .filter(({ zone }) => isSigned(state, zone) && keysOf(state, zone).length === 0)
    .map((key): NewEvent => ({ type: 'key.generated', data: { ...key, successorOf: null, waitSeconds: 0 } }));
}

/**
 *     zone        keys         new key tag  decision
 *     not signed  any          any          rejected: unknown-zone
 *     signed      none         any          rejected: no-key
 *     signed      active only  unused       key.generated
 *     signed      active only  in use       rejected: key-tag-taken
 *     signed      two          any          rejected: rotation-in-progress
 */
export function startRotation({ zone, made }: StartRotation, state: State): Decision {
  const rejection = rotationRefusal(state, zone);
  if (rejection !== undefined) return rejection;
  const active = activeKeyOf(keysOf(state, zone)) as ZoneKey;
  if (active.keyTag === made.keyTag) return tagTaken(zone, made.keyTag);
  const waitSeconds = dnskeyKeptSeconds(state) + peerSecondsOf(state);
  return [{ type: 'key.generated', data: { zone, ...made, successorOf: active.keyTag, waitSeconds } }];
}

/** Why no rotation of the zone can start now. Callers check this before they generate a key. */
export function rotationRefusal(state: State, zone: string): Rejection | undefined {
  if (!isSigned(state, zone)) return unknownZone(zone);
  const keys = keysOf(state, zone);
  if (activeKeyOf(keys) === undefined) return noKey(zone);
  if (keys.length === 1) return undefined;
  return rotationInProgress(successorOf(keys) ?? (activeKeyOf(keys) as ZoneKey));
}

function rotationInProgress({ zone, keyTag, stage }: ZoneKey): Rejection {
  return {
    rejected: 'rotation-in-progress',
    error: `rotation of ${zone} in progress: key ${keyTag} is ${stage}`,
    remedy: 'wait until it is complete; GET /api/v1/dnssec/status shows the next step',
  };
}

/** The previous stage of each stage that follows a wait. */
const before = { announced: 'published', active: 'trusted' } as const;

/**
 *     stage of the successor  wait         decision
 *     the requested one       -            nothing
 *     the previous one        complete     key.stage_entered
 *     the previous one        in progress  rejected: stage-not-due
 *     any other               -            rejected: no-rotation
 */
export function enterKeyStage({ zone, keyTag, stage }: EnterKeyStage, state: State): Decision {
  const key = keysOf(state, zone).find((one) => one.keyTag === keyTag);
  if (key?.stage === stage) return [];
  if (key === undefined || key.stage !== before[stage]) return noRotation(zone);
  if (key.until !== null && key.until > state.at) return notDue(key, key.until, state);
  const waitSeconds = stage === 'active' ? recordsKeptSeconds(state, zone) + peerSecondsOf(state) : 0;
  const evidence = `${key.stage} for ${durationText(state.at - key.since)}`;
  return [{ type: 'key.stage_entered', data: { zone, keyTag, stage, waitSeconds, evidence }, cause: key.position }];
}

/**
 * The parent publishes the DS of the successor, as seen on its servers or confirmed by an operator.
 *
 *     stage of the successor  decision
 *     no successor            rejected: no-rotation
 *     published               rejected: stage-not-due, because resolvers may not have the key yet
 *     announced               key.stage_entered: trusted, while resolvers may cache the previous DS
 *     trusted, active         nothing
 */
export function confirmDs({ zone, keyTag, dsTtlSeconds, evidence }: ConfirmDs, state: State): Decision {
  const keys = keysOf(state, zone);
  const successor = successorOf(keys);
  const isOver = successor === undefined && retiringKeyOf(keys) !== undefined;
  if (isOver || successor?.stage === 'trusted') return [];
  if (successor === undefined || (keyTag !== null && keyTag !== successor.keyTag)) return noRotation(zone);
  if (successor.stage === 'published') return notDue(successor, successor.until ?? state.at, state);
  const waitSeconds = Math.max(Math.min(dsTtlSeconds, dsTtlSecondsMax), ownDsKeptSeconds(zone, state)) + peerSecondsOf(state);
  const data = { zone, keyTag: successor.keyTag, stage: 'trusted' as const, waitSeconds, evidence };
  return [{ type: 'key.stage_entered', data, cause: successor.position }];
}

/**
 * If this node also serves the parent zone: after a reload with a lower TTL, caches may keep the old DS longer than
 * the current TTL.
 */
function ownDsKeptSeconds(zone: string, state: State): number {
  const zones = state.configuration?.zones;
  const labels = zone.split('.');
  return labels.some((_, index) => index > 0 && zones?.has(labels.slice(index).join('.'))) ? dnskeyKeptSeconds(state) : 0;
}

/** Resolvers cache nothing for longer than a week, whatever TTL the parent sends (RFC 8767 section 4). */
const dsTtlSecondsMax = 604_800;

/** The last step of a rotation: removes the old key. */
export function removeRetiredKey({ zone, keyTag }: RemoveRetiredKey, state: State): Decision {
  const key = keysOf(state, zone).find((one) => one.keyTag === keyTag);
  if (key === undefined) return [];
  if (key.stage !== 'retiring') return noRotation(zone);
  if (key.until !== null && key.until > state.at) return notDue(key, key.until, state);
  return [{ type: 'key.removed', data: { zone, keyTag, reason: 'rotation complete' }, cause: key.position }];
}

/**
 *     stage of the successor  force  decision
 *     no successor            any    rejected: no-rotation; nothing, if a peer may have aborted it
 *     published               any    key.removed
 *     announced               no     rejected: rotation-announced, because the parent may already publish its DS
 *     announced               yes    key.removed
 *     trusted, or active      any    rejected: rotation-past-ds
 */
export function abortRotation({ zone, reason, force }: AbortRotation, state: State): Removals {
  const keys = keysOf(state, zone);
  const successor = successorOf(keys);
  if (successor?.stage === 'trusted' || retiringKeyOf(keys) !== undefined) {
    return {
      rejected: 'rotation-past-ds',
      error: `the parent of ${zone} publishes the DS of the new key, so cancelling would make the zone bogus`,
      remedy: 'wait until the rotation is complete, then start another one to replace this key',
    };
  }
  if (successor === undefined) return mayRepeatPeer(zone, state) ? [] : noRotation(zone);
  if (successor.stage === 'announced' && !force) {
    return {
      rejected: 'rotation-announced',
      error: `the parent of ${zone} may already publish the DS of key ${successor.keyTag}`,
      remedy: `verify that all parent servers return the DS of key ${successor.successorOf}, then use force`,
    };
  }
  return [{ type: 'key.removed', data: { zone, keyTag: successor.keyTag, reason }, cause: successor.position }];
}

type Removals = readonly NewEventOf<'key.removed'>[] | Rejection;

/** An operator may send a removal to each overwatch, and that of the first arrives from the peer before the command. */
function mayRepeatPeer(zone: string, state: State): boolean {
  return membersOf(state).length > 0 && hasRemovedKey(state.intent, zone);
}

/** Removes the keys of a zone that is no longer served. If the zone returns without them, its parent needs a new DS. */
export function removeZoneKeys({ zone, reason }: RemoveZoneKeys, state: State): Removals {
  const keys = keysOf(state, zone);
  if (keys.length === 0) return mayRepeatPeer(zone, state) ? [] : unknownZone(zone);
  if (state.configuration?.zones.has(zone)) {
    return {
      rejected: 'zone-served',
      error: `${zone} is still served, and validating resolvers would reject it without its keys`,
      remedy: 'remove the zone from the configuration and its DS from the parent first; to replace the key, start a rotation',
    };
  }
  return keys.map(({ keyTag, position }) => ({ type: 'key.removed', data: { zone, keyTag, reason }, cause: position }));
}

/**
 * Imports a key from another overwatch or from the secrets of this one. A key whose DS is at the parent is never
 * replaced: without `replaces`, only successors of the signing key are accepted, and the newer of two successors wins.
 *
 *     keys of the zone on this node       imported key                        decision
 *     any; the zone is not signed         any                                 rejected: unknown-zone
 *     any                                 a signing key, with replaces        it is active; key.removed for all others
 *     include the imported key            -                                   nothing, except for the next row
 *     active, waiting successor           that successor, with takesOver      key.stage_entered: active
 *     any                                 aborted in its stage at the peer    nothing
 *     active                              its predecessor                     nothing: the origin is behind
 *     none                                the signing key of its origin       key.imported, active
 *     none                                any other                           rejected: no-key; the signing key comes first
 *     active only                         its successor                       key.imported, published
 *     active only                         its successor, with takesOver       key.imported, key.stage_entered: active
 *     active, successor before its DS     another successor, newer            key.removed, key.imported
 *     active, successor before its DS     another successor, older            nothing
 *     active, successor before its DS     another successor, with takesOver   key.removed, key.imported, active
 *     active, retiring predecessor        its successor                       rejected: rotation-in-progress
 *     any                                 any other                           rejected: key-unrelated
 */
export function importKey(command: ImportKey, state: State): Decision {
  const { kind: _kind, stage = 'published', signs, takesOver = false, replaces = false, ...offered } = command;
  const { zone, keyTag } = offered;
  if (!isSigned(state, zone)) return unknownZone(zone);
  const keys = keysOf(state, zone);
  const existing = keys.find((key) => key.keyTag === keyTag);
  if (existing !== undefined && existing.publicKey !== offered.publicKey) return tagTaken(zone, keyTag);
  if (replaces && signs) return replacement(offered, keys, state);
  if (existing !== undefined) return takesOver && existing === successorOf(keys) ? [activation(offered, state)] : [];
  if (!signs && recordedRemovalOf(state.intent, offered)?.stages.includes(stage)) return [];
  if (keys.length === 0 && !signs) return noKey(zone);
  if (keys.length === 0) return [firstImport(offered)];

  const active = activeKeyOf(keys);
  const successor = successorOf(keys);
  if (active?.successorOf === keyTag) return [];
  const isRelated = active !== undefined && offered.successorOf === active.keyTag;
  if (!isRelated || successor?.stage === 'trusted') return unrelated(offered, active);
  if (retiringKeyOf(keys) !== undefined) return rotationInProgress(active);
  const waitSeconds = takesOver ? 0 : dnskeyKeptSeconds(state) + peerSecondsOf(state);
  const imported: NewEvent = { type: 'key.imported', data: { ...offered, waitSeconds } };
  const events = takesOver ? [imported, activation(offered, state)] : [imported];
  if (successor === undefined) return events;
  if (!takesOver && !isNewer(offered, successor)) return [];
  const reason = `replaced by key ${keyTag} from ${offered.from}: it ${takesOver ? 'signs there' : 'is newer'}`;
  return [{ type: 'key.removed', data: { zone, keyTag: successor.keyTag, reason }, cause: successor.position }, ...events];
}

type Offered = Omit<ImportKey, 'kind' | 'stage' | 'signs' | 'takesOver' | 'replaces'>;

function firstImport(offered: Offered): NewEvent {
  return { type: 'key.imported', data: { ...offered, successorOf: null, waitSeconds: 0 } };
}

/** The zone has a key after each of these events, so nothing creates one in between. */
function replacement(offered: Offered, keys: readonly ZoneKey[], state: State): readonly NewEvent[] {
  const { zone, keyTag, from } = offered;
  const reason = `replaced by key ${keyTag} from ${from}`;
  const others = keys.filter((key) => key.keyTag !== keyTag);
  const removed = others.map((key): NewEvent => ({ type: 'key.removed', data: { zone, keyTag: key.keyTag, reason }, cause: key.position }));
  return others.length === keys.length ? [firstImport(offered), ...removed] : [...removed, activation(offered, state)];
}

/**
 * This node signs with the same key as its peers. The previous key stays published while resolvers may cache its
 * signatures.
 */
function activation({ zone, keyTag, from }: Pick<ImportKey, 'zone' | 'keyTag' | 'from'>, state: State): NewEvent {
  const waitSeconds = recordsKeptSeconds(state, zone) + peerSecondsOf(state);
  return { type: 'key.stage_entered', data: { zone, keyTag, stage: 'active', waitSeconds, evidence: `${from} signs with it` } };
}

/** If two keys have the same creation time, the greater key counts as newer, so that all peers select the same one. */
function isNewer(one: Pick<ZoneKey, 'createdAt' | 'publicKey'>, than: Pick<ZoneKey, 'createdAt' | 'publicKey'>): boolean {
  return one.createdAt > than.createdAt || (one.createdAt === than.createdAt && one.publicKey > than.publicKey);
}

function unrelated({ zone, keyTag, from }: Pick<ImportKey, 'zone' | 'keyTag' | 'from'>, active: ZoneKey | undefined): Rejection {
  return {
    rejected: 'key-unrelated',
    error: `key ${keyTag} of ${zone} from ${from} does not succeed the active key ${active?.keyTag ?? 'none'}`,
    remedy:
      'the key whose DS is at the parent replaces the other; without a DS, stop one overwatch, move secrets/dnssec and the log away, and start it again',
  };
}

function tagTaken(zone: string, keyTag: number): Rejection {
  return { rejected: 'key-tag-taken', error: `${zone} has another key with the tag ${keyTag}`, remedy: 'generate another key' };
}

function noKey(zone: string): Rejection {
  return {
    rejected: 'no-key',
    error: `${zone} has no key yet`,
    remedy: 'wait until a peer sends its key, or set overwatch.dnssec.bootstrap: true on exactly one overwatch',
  };
}

function unknownZone(zone: string): Rejection {
  return {
    rejected: 'unknown-zone',
    error: `${zone} is not signed by this node`,
    remedy: 'GET /api/v1/dnssec/status lists the signed zones',
  };
}

function noRotation(zone: string): Rejection {
  return {
    rejected: 'no-rotation',
    error: `no rotation of ${zone} is at this stage`,
    remedy: 'GET /api/v1/dnssec/status shows the stage of each key',
  };
}

function notDue({ zone, keyTag, stage }: ZoneKey, until: number, { at }: State): Rejection {
  return {
    rejected: 'stage-not-due',
    error: `key ${keyTag} of ${zone} stays ${stage} for another ${durationText(Math.max(until - at, 1))}: resolvers may still have old records cached`,
    remedy: 'retry after that time',
  };
}

/** Time until all peers have a new key. A wait starts only when every overwatch publishes the same keys. */
function peerSecondsOf(state: State): number {
  const sync = state.configuration?.configuration.overwatch.dnssec.key_sync;
  if (sync === undefined || membersOf(state).length === 0) return 0;
  return Math.ceil((durationMs(sync.poll_interval) + durationMs(sync.timeout)) / 1_000);
}
