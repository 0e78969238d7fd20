/**
 * Queue of broadcasts, each sent a limited number of times. Broadcasts with the fewest transmissions go first; among equals the
 * longest goes first, and shorter ones fill the remaining space. A new broadcast about a member replaces the older one. Plain
 * data and functions:
 *
 *     tiers[0]  [129 bytes, 129 bytes, 40 bytes]     never sent; each tier is sorted by length, then newest first
 *     tiers[1]  [130 bytes]                          sent once
 *     ...
 */
import { partitionPoint } from '../../../base/lists.ts';
import type { Message } from '../wire/messages.ts';

export interface Broadcast {
  /** A newer broadcast with the same name replaces it. */
  readonly name: string;
  readonly message: Message;
  /** The encoded size. */
  readonly bytes: number;
}

interface QueuedBroadcast extends Broadcast {
  readonly order: number;
  transmits: number;
}

export interface BroadcastQueue {
  readonly tiers: QueuedBroadcast[][];
  /** Names with a queued broadcast; a name is removed when its broadcast was completed or dropped. */
  readonly byName: Map<string, QueuedBroadcast>;
  enqueued: number;
}

export function emptyQueue(): BroadcastQueue {
  return { tiers: [], byName: new Map(), enqueued: 0 };
}

const isBefore = (entry: QueuedBroadcast, bytes: number, order: number) =>
  entry.bytes > bytes || (entry.bytes === bytes && entry.order > order);

/** First index in a tier after `bytes` and `order`. Usually one of the ends, so these are checked first. */
function indexIn(tier: readonly QueuedBroadcast[], bytes: number, order: number): number {
  const [first, last] = [tier[0], tier[tier.length - 1]];
  if (first === undefined || !isBefore(first, bytes, order)) return 0;
  if (last === undefined || isBefore(last, bytes, order)) return tier.length;
  return partitionPoint(tier.length, (index) => isBefore(tier[index] as QueuedBroadcast, bytes, order));
}

function tierOf(queue: BroadcastQueue, transmits: number): QueuedBroadcast[] {
  while (queue.tiers.length <= transmits) queue.tiers.push([]);
  return queue.tiers[transmits] as QueuedBroadcast[];
}

function insert(queue: BroadcastQueue, entry: QueuedBroadcast): void {
  const tier = tierOf(queue, entry.transmits);
  tier.splice(indexIn(tier, entry.bytes, entry.order), 0, entry);
}

/** Adds a broadcast. Beyond `lengthMax`, the most transmitted one is dropped. Returns the number dropped. */
export function enqueue(queue: BroadcastQueue, broadcast: Broadcast, lengthMax: number): number {
  const older = queue.byName.get(broadcast.name);
  if (older !== undefined) {
    const tier = tierOf(queue, older.transmits);
    tier.splice(indexIn(tier, older.bytes, older.order), 1);
  }
  const entry = { order: queue.enqueued++, transmits: 0, ...broadcast };
  insert(queue, entry);
  queue.byName.set(entry.name, entry);
  return prune(queue, lengthMax);
}

/** Drops the most transmitted broadcasts, of these the shortest and oldest, until at most `lengthMax` are left. */
function prune(queue: BroadcastQueue, lengthMax: number): number {
  let dropped = 0;
  for (let transmits = queue.tiers.length - 1; transmits >= 0 && queue.byName.size > lengthMax; transmits--) {
    const tier = queue.tiers[transmits] as QueuedBroadcast[];
    while (tier.length > 0 && queue.byName.size > lengthMax) {
      queue.byName.delete((tier.pop() as QueuedBroadcast).name);
      dropped++;
    }
  }
  return dropped;
}

/**
 * Takes broadcasts for one packet of `budget` bytes, each with `overhead` more bytes. Each counts as one transmission;
 * broadcasts that reached `limit` are removed, the others are queued again, but not taken twice for one packet.
 */
export function takeBroadcasts(queue: BroadcastQueue, budget: number, overhead: number, limit: number): readonly Message[] {
  const taken: QueuedBroadcast[] = [];
  let left = budget;
  for (const tier of queue.tiers) {
    // Starts at the longest broadcast that fits, and takes the following ones while they fit.
    for (let start = indexIn(tier, left - overhead, Infinity); start < tier.length; start = indexIn(tier, left - overhead, Infinity)) {
      let end = start;
      for (let entry = tier[end]; entry !== undefined && entry.bytes + overhead <= left; entry = tier[++end]) {
        left -= entry.bytes + overhead;
        taken.push(entry);
      }
      tier.splice(start, end - start);
    }
  }
  for (const entry of taken) {
    entry.transmits++;
    if (entry.transmits >= limit) queue.byName.delete(entry.name);
    else insert(queue, entry);
  }
  return taken.map(({ message }) => message);
}
