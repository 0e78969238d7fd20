/**
 * Tracks the DNSSEC keys of each zone and the stage of their rotation. Time alone never changes a stage: a deadline signals the end of a
 * wait, and a command takes the next step. So a node that was down continues where it stopped. The stage `announced` has no deadline, and
 * ends only when the parent publishes the new DS record, or when an operator confirms that record.
 *
 *     keys, by stage     DNSKEY  signed by  CDS, CDNSKEY  data signed by  next step
 *     active             active  active     -             active          when a rotation is started
 *     active, published  both    both       -             active          after the wait: announce
 *     active, announced  both    both       successor     active          the parent publishes the DS: trust
 *     active, trusted    both    both       successor     active          after the wait: activate
 *     retiring, active   both    both       active        active          after the wait: remove the old key
 */

import type { Mutable } from '../../base/mutable.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Event, EventOf } from '../../events/event.ts';
import type { KeyAlgorithm, KeyStage } from '../../events/keys/keys.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type MutableDeadlines, setDeadline } from '../deadlines.ts';
import type { Intent } from '../intent/intent.ts';
import { membersOf } from '../intent/peers.ts';
import { foreignKeysOf } from './foreign-keys.ts';

export interface ZoneKey {
  readonly zone: string;
  readonly keyTag: number;
  readonly algorithm: KeyAlgorithm;
  /** Base64. */
  readonly publicKey: string;
  readonly successorOf: number | null;
  readonly stage: KeyStage;
  /** When the key was generated, on this node or another one. */
  readonly createdAt: number;
  /** The event that added it on this node. */
  readonly position: number;
  /** When the key entered its stage, and when the stage may end by itself; null: time does not end it. */
  readonly since: number;
  readonly until: number | null;
  /** The origin of the key: this node, or the peer that sent it. */
  readonly from: string;
}

/** zone -> its keys, the predecessor first. Lists are replaced, never changed in place. */
export type Keys = ReadonlyMap<string, readonly ZoneKey[]>;

type KeyEvent = EventOf<'key.generated' | 'key.stage_entered' | 'key.imported' | 'key.removed'>;

export function changesKeys(event: Event): event is KeyEvent {
  const { type } = event;
  return type === 'key.generated' || type === 'key.stage_entered' || type === 'key.imported' || type === 'key.removed';
}

/** Applies an event about a key. Events that do not match the known keys have no effect. */
export function evolveKeys(keys: Mutable<Keys>, event: KeyEvent): void {
  const { zone, keyTag } = event.data;
  const known = keys.get(zone) ?? [];
  switch (event.type) {
    case 'key.generated':
    case 'key.imported':
      if (!known.some((key) => key.keyTag === keyTag)) keys.set(zone, [...known, newKey(event)]);
      return;
    case 'key.stage_entered': {
      const changed = known.map((key) => entered(key, known, event));
      if (changed.length > 0) keys.set(zone, changed);
      return;
    }
    case 'key.removed': {
      const remaining = known.filter((key) => key.keyTag !== keyTag);
      if (remaining.length > 0) keys.set(zone, remaining);
      else keys.delete(zone);
    }
  }
}

function newKey({ type, data, at, position }: EventOf<'key.generated' | 'key.imported'>): ZoneKey {
  const { zone, keyTag, algorithm, publicKey, successorOf, waitSeconds } = data;
  const isFirst = successorOf === null;
  return {
    zone,
    keyTag,
    algorithm,
    publicKey,
    successorOf,
    position,
    since: at,
    stage: isFirst ? 'active' : 'published',
    until: isFirst ? null : at + waitSeconds * 1_000,
    createdAt: type === 'key.imported' ? data.createdAt : at,
    from: type === 'key.imported' ? data.from : 'this node',
  };
}

/** Moves the key of the event to its stage. From `active` on, its predecessor is retiring for the duration of the wait. */
function entered(key: ZoneKey, known: readonly ZoneKey[], { data, at }: EventOf<'key.stage_entered'>): ZoneKey {
  const { keyTag, stage, waitSeconds } = data;
  const until = at + waitSeconds * 1_000;
  if (key.keyTag === keyTag) return { ...key, stage, since: at, until: stage === 'trusted' ? until : null };
  const successor = known.find((other) => other.keyTag === keyTag);
  if (stage !== 'active' || successor === undefined || key.stage !== 'active') return key;
  return { ...key, stage: 'retiring', since: at, until };
}

/** What a zone publishes and signs with: the table above. */
export interface SigningPlan {
  /** The keys in the DNSKEY RRset, and the keys that sign it. */
  readonly shown: readonly ZoneKey[];
  /** The key in CDS and CDNSKEY, for the parent; undefined: the zone has neither record. */
  readonly announced: ZoneKey | undefined;
  readonly signsData: ZoneKey;
}

/** Undefined: the zone has no signing key. */
export function signingPlanOf(keys: readonly ZoneKey[]): SigningPlan | undefined {
  const active = activeKeyOf(keys);
  if (active === undefined) return undefined;
  const isAnnounced = (key: ZoneKey) => key.stage === 'announced' || key.stage === 'trusted';
  const announced = keys.find(isAnnounced) ?? (keys.some(({ stage }) => stage === 'retiring') ? active : undefined);
  return { shown: keys, announced, signsData: active };
}

export function keysOf({ keys }: { readonly keys: Keys }, zone: string): readonly ZoneKey[] {
  return keys.get(zone) ?? [];
}

export function activeKeyOf(keys: readonly ZoneKey[]): ZoneKey | undefined {
  return keys.find(({ stage }) => stage === 'active');
}

/** The key that will replace the active one; undefined: no rotation is in progress, or the key is already active. */
export function successorOf(keys: readonly ZoneKey[]): ZoneKey | undefined {
  return keys.find(({ stage }) => stage === 'published' || stage === 'announced' || stage === 'trusted');
}

export function retiringKeyOf(keys: readonly ZoneKey[]): ZoneKey | undefined {
  return keys.find(({ stage }) => stage === 'retiring');
}

/** The parts of a state that the functions about keys need. */
interface KeyState {
  readonly keys: Keys;
  readonly intent: Intent;
  readonly configuration: ActiveConfiguration | undefined;
}

/** Whether this node signs the zone. */
export function isSigned({ configuration: active }: Pick<KeyState, 'configuration'>, zone: string): boolean {
  if (active === undefined) return false;
  return active.configuration.overwatch.dnssec.enabled && active.zones.has(zone);
}

/**
 * Whether this node may generate a key without a command: a single node may, and one of several nodes that share their
 * keys.
 */
export function mayMakeKeys(state: KeyState): boolean {
  return state.configuration?.configuration.overwatch.dnssec.bootstrap === true || membersOf(state).length === 0;
}

/** The next step for the keys of a zone. */
export type KeyStep =
  /** Start a rotation. */
  | 'rotate'
  /** Move the successor to this stage. */
  | 'announced'
  | 'active'
  /** Query the parent for the successor's DS. */
  | 'ask-parent'
  /** Remove the old key. */
  | 'remove';

/**
 * The next step for a zone's keys and its time; undefined: only an operator can start one. `ask-parent` is due
 * immediately and repeats until the parent publishes the DS.
 *
 *     keys, by stage       waits for                              then
 *     active               rotate_every since it became active    rotate
 *     active, published    the end of the wait                    announced
 *     active, announced    -                                      ask-parent
 *     active, trusted      the end of the wait                    active
 *     retiring, active     the end of the wait                    remove
 */
export function nextStepOf(
  keys: readonly ZoneKey[],
  rotateEvery: string | undefined,
): { readonly step: KeyStep; readonly at: number } | undefined {
  const retiring = retiringKeyOf(keys);
  if (retiring !== undefined) return { step: 'remove', at: retiring.until ?? retiring.since };
  const successor = successorOf(keys);
  if (successor !== undefined) {
    if (successor.stage === 'announced') return { step: 'ask-parent', at: successor.since };
    return { step: successor.stage === 'published' ? 'announced' : 'active', at: successor.until ?? successor.since };
  }
  const active = activeKeyOf(keys);
  if (active === undefined || rotateEvery === undefined) return undefined;
  return { step: 'rotate', at: active.since + durationMs(rotateEvery) };
}

/** The next step of a zone that this node signs. No rotation starts by itself beside another signer, which would lack the new key. */
export function stepOfZone(state: KeyState, zone: string): ReturnType<typeof nextStepOf> {
  if (state.configuration === undefined || !isSigned(state, zone)) return undefined;
  const { dnssec } = state.configuration.configuration.overwatch;
  const rotatesByItself = dnssec.rotate_every !== undefined && mayMakeKeys(state) && foreignKeysOf(state.configuration, zone).length === 0;
  return nextStepOf(keysOf(state, zone), rotatesByItself ? dnssec.rotate_every : undefined);
}

/** When the deadline `key-due` of a zone fires; null: never, or it has fired already. */
export function keyDueAt(state: KeyState & { readonly at: number }, zone: string): number | null {
  const at = stepOfZone(state, zone)?.at;
  return at === undefined || at <= state.at ? null : at;
}

/** Updates the deadlines after an event about keys or a new configuration. */
export function setKeyDeadlines(
  state: KeyState & { readonly at: number; readonly deadlines: MutableDeadlines },
  zones: Iterable<string>,
): void {
  for (const zone of zones) setDeadline(state.deadlines, 'key-due', zone, keyDueAt(state, zone));
}
