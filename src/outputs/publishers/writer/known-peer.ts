/**
 * What an overwatch concludes about one peer from its messages and from its note at the provider. Only the change of a note counts, so
 * the clocks of the two may differ.
 *
 *     event                                                             conclusion
 *     a message: it stops                                               it is dead
 *     a message after a silence, in which it has started or stalled     none
 *     the same, it ran all the time, but was dead or is held            its host was off the network, and is held
 *     the same, the second silence within five minutes                  it was cut off
 *     its note has changed, and it was dead                             it may have returned
 *     its note has changed otherwise                                    it is cut off
 *     its note is unchanged, long after this overwatch wrote its own    it is dead
 */
import type { PeerNote } from './peer-note.ts';

/** A peer sends a message every second. */
export const silenceMs = 5_000;
/** So much contact ends a union. */
const contactMs = 300_000;
/** A hold outlasts the union that the peer may have begun at the same moment. */
const holdMs = contactMs + 10_000;

export interface KnownPeer {
  readonly name: string;
  /** The latest one, from a message or from the provider. */
  readonly note: PeerNote | undefined;
  /** The last time at which both heard each other; at first, the time at which the wait for the peer began. */
  readonly heardAt: number;
  /** `returning`: it was dead, and its note has changed once. */
  readonly life: 'alive' | 'dead' | 'returning';
  /** Its text in each zone of the last read. Undefined: it was not read in this silence. */
  readonly storedTexts: ReadonlyMap<string, string> | undefined;
  /** Since when it could have answered a note of this overwatch. */
  readonly awaitedSince: number | undefined;
  /** The end of the last silence through which it ran. */
  readonly returnedAt: number;
  readonly unionUntil: number;
  readonly heldUntil: number;
}

export function newPeer(name: string, now: number): KnownPeer {
  const times = { heardAt: now, awaitedSince: undefined, returnedAt: -Infinity, unionUntil: -Infinity, heldUntil: -Infinity };
  return { name, note: undefined, life: 'alive', storedTexts: undefined, ...times };
}

export const isSilent = ({ heardAt }: KnownPeer, now: number): boolean => now - heardAt >= silenceMs;

/** Whether it has lately run through a silence, so that a further one would count as a partition. */
export const wasSilent = ({ returnedAt }: KnownPeer, now: number): boolean => now - returnedAt < contactMs;

/** For a peer that has stopped, or has not started yet. Its note is still read, because it may start behind a partition. */
export const asStopped = (peer: KnownPeer): KnownPeer => ({ ...peer, note: undefined, life: 'dead', heardAt: -Infinity });

export function afterMessage(peer: KnownPeer, note: PeerNote, now: number): KnownPeer {
  if (note.fitness === 'stopped') return asStopped(peer);
  const isSameRun = peer.note?.run === note.run;
  if (isSameRun && note.count < peer.note.count) return peer;
  const heard: KnownPeer = { ...peer, note, heardAt: now, life: 'alive', storedTexts: undefined, awaitedSince: undefined };
  if (!isSameRun || !isSilent(peer, now)) return heard;
  if (peer.life !== 'alive' || now < peer.heldUntil) return { ...heard, heldUntil: now + holdMs };
  const wasCutOff = now < peer.unionUntil || wasSilent(peer, now);
  return { ...heard, returnedAt: now, ...(wasCutOff && { unionUntil: now + contactMs }) };
}

export interface StoredNote {
  readonly name: string;
  readonly text: string;
  readonly note: PeerNote;
}

/**
 * For a silent peer, with its note in each zone that was read. `at`: the time at which the read began. A zone that is read for the first time
 * may have the note of an earlier silence, and one text that arrives in two zones is one change.
 */
export function afterRead(peer: KnownPeer, byZone: ReadonlyMap<string, StoredNote | undefined>, at: number, deadMs: number): KnownPeer {
  const read = { ...peer, storedTexts: new Map(Array.from(byZone, ([zone, note]) => [zone, note?.text ?? ''])) };
  const compared = [...byZone].filter(([zone]) => peer.storedTexts?.has(zone));
  if (compared.length === 0) return { ...read, awaitedSince: undefined };
  const known = new Set(peer.storedTexts?.values());
  const stored = compared.map(([, note]) => note).find((note) => note !== undefined && !known.has(note.text));
  if (stored === undefined) return at - (peer.awaitedSince ?? at) >= deadMs ? { ...read, life: 'dead' } : read;
  const changed = { ...read, name: stored.name, awaitedSince: undefined };
  // A host that returns to the network may write one note before its first message arrives.
  if (peer.life === 'dead') return { ...changed, life: 'returning' };
  return { ...changed, note: stored.note, life: 'alive', unionUntil: at + contactMs, heldUntil: -Infinity };
}
