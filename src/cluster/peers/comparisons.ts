/**
 * Anti-entropy: a round compares digests with one peer, and then fetches and sends what differs. That repairs lost pushes, carries entries
 * through third nodes, and needs a connection in one direction only.
 */

import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import { changesOf, entriesOf, mergeInto, rivalOf, subjectKey, wins } from '../../projections/intent/intent.ts';
import { isJoined } from '../../projections/intent/part-versions.ts';
import type { DataStatus } from '../recovery/data-status.ts';
import { bucketCount, type IntentDigests } from './intent-digests.ts';
import { compare, exchangeLimits, push, toWire } from './intent-protocol.ts';
import { NotStoredError, type Peer, PeerError, UnwritableError } from './operation.ts';
import type { PeerLinks } from './peer-links.ts';
import { requireRelease } from './release-check.ts';
import { groupsForMessages, pullChanges } from './transfers.ts';

interface ComparisonParts {
  readonly clock: Clock;
  readonly node: string;
  readonly links: PeerLinks;
  readonly digests: IntentDigests;
  /** Returns the changes with the times of this node. */
  readonly merge: (from: string, received: readonly IntentChange[]) => Promise<readonly IntentChange[]>;
  /** See `expiries.ts`. */
  readonly checkExpiries: (peer: Peer, name: string, peerNow: number) => Promise<void>;
  /** Called when a peer responds. */
  readonly onResponse: () => void;
  /** Called when this node has all that the peer had at the beginning of a round, with its status then. */
  readonly onSynced: (peer: Peer, status: DataStatus) => void;
}

export interface Comparisons {
  /** Resolves to whether it succeeded. Concurrent calls share one round. */
  round(peer: Peer): Promise<boolean>;
  /** A round that begins after this call: a running one may have compared before the caller's change. */
  nextRound(peer: Peer): Promise<boolean>;
  /** A round with a peer that has just begun its own. */
  roundInReturn(peer: Peer): Promise<boolean>;
}

export function createComparisons(parts: ComparisonParts): Comparisons {
  const { clock, node, links, digests, merge, checkExpiries, onResponse, onSynced } = parts;
  const rounds = new Map<Peer, Promise<boolean>>();
  /** Until then the peer fetches and merges by itself, and a transfer from here would double its work. */
  const fetchingUntil = new WeakMap<Peer, number>();

  async function synchronize(peer: Peer): Promise<void> {
    const response = await peer.request(compare, { node, digest: digests.root() }, exchangeLimits.compareMsMax).catch((error) => {
      // A peer without this operation cannot report its version.
      if (error instanceof PeerError && error.status === 404) requireRelease(links.viewOf(peer).name, undefined);
      throw error;
    });
    const { node: name, version, now, doubted, shifted, buckets, writable = true, data = 'complete' } = response;
    links.setName(peer, name);
    requireRelease(name, version);
    // Before the merge, whose times count from event time.
    if (doubted) clock.trust?.noteDoubted(now);
    else clock.trust?.compare(now, name);
    const respondedAt = clock.now();
    links.succeeded(peer, {
      version,
      hasPublicServers: response.publicServers === true,
      clockOffsetMs: now - clock.systemNow(),
      isLogWritable: writable,
    });
    onResponse();
    const differing = digests.buckets().flatMap((digest, bucket) => (buckets === undefined || buckets[bucket] === digest ? [] : [bucket]));
    if (differing.length > bucketCount / 2 && clock.now() < (fetchingUntil.get(peer) ?? 0)) return;
    try {
      if (differing.length > 0) await transfer(peer, name, differing);
    } catch (error) {
      // Only the push has failed. A node that recovers must not wait for the disk of its peer.
      if (error instanceof UnwritableError) onSynced(peer, data);
      throw error;
    }
    if (!doubted && !shifted) await checkExpiries(peer, name, now + clock.now() - respondedAt);
    links.succeeded(peer, { syncedAt: clock.now(), isLogWritable: writable });
    onSynced(peer, data);
  }

  async function transfer(peer: Peer, name: string, buckets: number[]): Promise<void> {
    const received = await pullChanges(peer, buckets);
    const parted = digests.entriesIn(buckets).filter(({ parts }) => parts !== undefined);
    const theirs = mergeInto(new Map(), await merge(name, received));
    const missing = digests.entriesIn(buckets).filter((entry) => wins(entry, rivalOf(entriesOf(theirs, entry), entry)));
    // A join has replaced these entries, but their changes still apply. The peer must list them too, or it could not undo them.
    const joins = new Set(missing.filter(({ change }) => isJoined(change)).map(subjectKey));
    const joined = parted.filter((entry) => joins.has(subjectKey(entry)) && !missing.includes(entry));
    for (const changes of groupsForMessages(changesOf([...joined, ...missing])))
      await peer.request(push, { node, changes: toWire(changes, clock.now()), confirm: false }, exchangeLimits.transferMsMax);
  }

  function afterFailure(peer: Peer, error: unknown): false {
    if (!(error instanceof NotStoredError)) links.failed(peer, error);
    return false;
  }

  function round(peer: Peer): Promise<boolean> {
    if (links.isRemoved()) return Promise.resolve(false);
    return rounds.getOrInsertComputed(peer, () =>
      synchronize(peer)
        .then(
          () => true,
          (error) => afterFailure(peer, error),
        )
        .finally(() => rounds.delete(peer)),
    );
  }

  return {
    round,
    nextRound: (peer) => Promise.resolve(rounds.get(peer)).then(() => round(peer)),
    roundInReturn(peer) {
      fetchingUntil.set(peer, clock.now() + exchangeLimits.compareMsMax);
      return round(peer);
    },
  };
}
