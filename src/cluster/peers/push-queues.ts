/** Pushes changes to each peer, one request at a time. Changes that arrive meanwhile share the next request. */

import { getOrCreate } from '../../base/maps.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import { type ChangeStatus, exchangeLimits, push, toWire } from './intent-protocol.ts';
import type { Peer } from './operation.ts';
import type { PeerLinks } from './peer-links.ts';

/** What a node reports about a change. `isPublishing`: its DNS does not answer with all changed names yet. */
export interface Receipt {
  readonly status: ChangeStatus;
  readonly isPublishing: boolean;
  /** Whether it has the change only in memory. Default: false. */
  readonly isBuffered?: boolean;
}

/** Resolves to undefined if the push fails. The next comparison then repairs it. */
export type Send = (peer: Peer, change: IntentChange) => Promise<Receipt | undefined>;

/** The same for one peer. */
type Push = (change: IntentChange) => Promise<Receipt | undefined>;

interface Queued {
  readonly change: IntentChange;
  readonly settlers: ((receipt: Receipt | undefined) => void)[];
}

const { smallEntriesMax } = exchangeLimits;
const isLarge = ({ entries }: IntentChange): boolean => entries.length > smallEntriesMax;

export function createPushQueues(links: PeerLinks, clock: Clock, node: string): Send {
  const queues = new WeakMap<Peer, Push>();
  return (peer, change) => {
    if (links.isRemoved()) return Promise.resolve(undefined);
    const enqueue = queues.get(peer) ?? createPushQueue(peer, links, clock, node);
    queues.set(peer, enqueue);
    return enqueue(change);
  };
}

function createPushQueue(peer: Peer, links: PeerLinks, clock: Clock, node: string): Push {
  /** By version. */
  const queue = new Map<string, Queued>();
  let isPushing = false;

  async function pushQueued(): Promise<void> {
    while (queue.size > 0) {
      const queued = [...queue.values()];
      queue.clear();
      const changes = queued.map(({ change }) => change);
      const message = { node, changes: toWire(changes, clock.now()), confirm: true };
      const response = await peer.request(push, message, timeoutMsOf(changes)).catch((error) => links.failed(peer, error));
      const isBuffered = response?.buffered !== undefined;
      if (response) links.succeeded(peer, { version: response.version, isLogWritable: !isBuffered });
      for (const [index, { settlers }] of queued.entries()) {
        const status = (response?.buffered ?? response?.statuses)?.[index];
        for (const settle of settlers) settle(status && { status, isPublishing: response?.publishing === true, isBuffered });
      }
    }
    isPushing = false;
  }

  return reusingLargePush(clock, (change) => {
    const queued = getOrCreate(queue, change.version, (): Queued => ({ change, settlers: [] }));
    // In the next turn, so that the request that waits for this change has joined.
    if (!isPushing) clock.schedule(clock.now(), () => void pushQueued());
    isPushing = true;
    return new Promise((settle) => queued.settlers.push(settle));
  });
}

function timeoutMsOf(changes: readonly IntentChange[]): number {
  return changes.some(isLarge) || changes.length > smallEntriesMax ? exchangeLimits.transferMsMax : exchangeLimits.compareMsMax;
}

/** A peer may need longer for a large change than a request waits. Pushing it for each request would never confirm it. */
function reusingLargePush(clock: Clock, enqueue: Push): Push {
  /** `until`: the end of the time in which its receipt counts. */
  let last: { readonly version: string; readonly receipt: ReturnType<Push>; until: number } | undefined;
  return (change) => {
    if (!isLarge(change)) return enqueue(change);
    if (last?.version === change.version && clock.now() < last.until) return last.receipt;
    const pushed = { version: change.version, receipt: enqueue(change), until: Infinity };
    void pushed.receipt.then((receipt) => (pushed.until = receipt === undefined ? 0 : clock.now() + exchangeLimits.largeStatusMs));
    last = pushed;
    return pushed.receipt;
  };
}
