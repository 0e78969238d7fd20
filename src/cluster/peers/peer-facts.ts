/** What an overwatch knows about its peers, for its problems and its route. */
import { sectionNames } from '../../base/values/vocabulary.ts';
import type { Time } from '../../platform/host/time.ts';
import { entriesOf, type Intent, wholeEntry } from '../../projections/intent/intent.ts';
import type { PeerFacts } from '../../projections/problems/facts.ts';
import type { Drift, PeerDrift } from './drift.ts';
import { exchangeLimits } from './intent-protocol.ts';

/** After this time, a slow peer keeps its previous result. */
const compareMsMax = 2_000;

/** A change or an expiry reaches the overwatches some milliseconds apart. */
const settleMs = 250;

/** A new difference counts only if a second comparison finds it too. */
export function compareInTime(time: Time, drift: Pick<Drift, 'compareNow' | 'peers'>): Promise<void> {
  const differences = (): readonly string[] =>
    drift.peers().flatMap(({ name, differsSince }) => Array.from(differsSince.keys(), (section) => `${name} ${section}`));
  async function compare(): Promise<void> {
    const known = differences();
    await drift.compareNow();
    if (differences().every((each) => known.includes(each))) return;
    await time.sleep(settleMs, { ref: false });
    await drift.compareNow();
  }
  return Promise.race([compare(), time.sleep(compareMsMax, { ref: false })]);
}

export function wrongClockMsOf(clockOffsetMs: number | null): number | null {
  return Math.abs(clockOffsetMs ?? 0) > exchangeLimits.clockOffsetMsMax ? clockOffsetMs : null;
}

/** As long as the alert `OpengslbPeerUnreachable` waits. */
const joinMsMax = 300_000;

/**
 * Whether the state of a peer is a normal step of its join, and so no problem: it has not started and no zone lists it, or its first
 * comparison is still to come.
 */
export function isJoining({ peer, connection, differs, hasRemovedThisNode }: PeerDrift, intent: Intent, now: number): boolean {
  const entry = wholeEntry(entriesOf(intent, { section: 'peer', name: peer.fingerprint }));
  if (entry === undefined || now - entry.change.at >= joinMsMax || hasRemovedThisNode) return false;
  const { nameserver, address } = Object(entry.value);
  if (connection === 'connected') return differs === undefined;
  return connection === 'unreachable' && nameserver !== undefined && address === undefined;
}

export function peerFactsOf(peer: PeerDrift): PeerFacts {
  const { name, connection, error, hasRemovedThisNode, isLogWritable, differs, differsSince } = peer;
  return {
    name,
    url: peer.peer.url,
    connection,
    error,
    hasRemovedThisNode,
    isLogWritable,
    localOverrides: peer.localOverrides,
    wrongClockMs: wrongClockMsOf(peer.clockOffsetMs),
    differing: differs === undefined ? null : sectionNames.filter((each) => differs.get(each)),
    differsSince: differsSince.size === 0 ? undefined : Math.min(...differsSince.values()),
  };
}
