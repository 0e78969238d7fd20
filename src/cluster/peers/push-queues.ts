/** Pushes changes to each peer, one request at a time. Changes that arrive meanwhile share the next request. */

import type { PeerFindings } from '../../commands/command.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import { sectionsOfFile } from '../../projections/intent/intent-subjects.ts';
import { type ChangeStatus, exchangeLimits, push, toWire } from './intent-protocol.ts';
import type { Peer } from './operation.ts';
import type { PeerLinks } from './peer-links.ts';
import { requireRelease } from './release-check.ts';

/** What a node reports about a change. `isPublishing`: its DNS does not answer with all changed names yet. */
export interface Receipt {
  readonly status: ChangeStatus;
  readonly isPublishing: boolean;
  readonly namesLeft?: number | undefined;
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

export const sectionsOfManyNames: ReadonlySet<string> = new Set([...sectionsOfFile, 'cordon', 'drain', 'address-drain', 'challenge']);

const { smallEntriesMax } = exchangeLimits;
export const isLarge = ({ entries }: IntentChange): boolean => entries.length > smallEntriesMax;

type FindingsFor = (changes: readonly IntentChange[]) => PeerFindings | undefined;

export function createPushQueues(links: PeerLinks, clock: Clock, node: string, findingsFor?: FindingsFor): Send {
  const queues = new WeakMap<Peer, Push>();
  return (peer, change) => {
    if (links.isRemoved()) return Promise.resolve(undefined);
    const enqueue = queues.getOrInsertComputed(peer, () => createPushQueue(peer, links, clock, node, findingsFor));
    return enqueue(change);
  };
}

function createPushQueue(peer: Peer, links: PeerLinks, clock: Clock, node: string, findingsFor?: FindingsFor): Push {
  /** By version and size, because a part of a change has its own status. */
  const queue = new Map<string, Queued>();
  let isPushing = false;

  async function pushQueued(): Promise<void> {
    while (queue.size > 0) {
      const queued = [...queue.values()];
      queue.clear();
      const changes = queued.map(({ change }) => change);
      const message = { node, changes: toWire(changes, clock.now()), confirm: true, findings: findingsFor?.(changes) };
      const response = await peer
        .request(push, message, timeoutMsOf(changes))
        .then((received) => {
          requireRelease(links.viewOf(peer).name, received.version);
          return received;
        })
        .catch((error) => links.failed(peer, error));
      const isBuffered = response?.buffered !== undefined;
      if (response) links.succeeded(peer, { isLogWritable: !isBuffered });
      for (const [index, { settlers }] of queued.entries()) {
        const status = (response?.buffered ?? response?.statuses)?.[index];
        for (const settle of settlers)
          settle(status && { status, isPublishing: response?.publishing === true, namesLeft: response?.namesLeft, isBuffered });
      }
    }
    isPushing = false;
  }

  return reusingLargePush(clock, (change) => {
    const queued = queue.getOrInsertComputed(`${change.version} ${change.entries.length}`, (): Queued => ({ change, settlers: [] }));
    // In the next turn, so that the request that waits for this change has joined.
    if (!isPushing) clock.schedule(clock.now(), () => void pushQueued());
    isPushing = true;
    return new Promise((settle) => queued.settlers.push(settle));
  });
}

function timeoutMsOf(changes: readonly IntentChange[]): number {
  return changes.some(isLarge) || changes.length > smallEntriesMax ? exchangeLimits.transferMsMax : exchangeLimits.compareMsMax;
}

/**
 * A peer may need longer for a large change than a request waits. Pushing it for each request would never confirm it. While the peer
 * publishes, each request pushes a few entries, whose response updates the receipt for the next request.
 */
function reusingLargePush(clock: Clock, enqueue: Push): Push {
  /** `until`: the end of the time in which its receipt counts; infinite during a push. */
  let last: { readonly version: string; receipt: ReturnType<Push>; until: number } | undefined;
  const endOf = (receipt: Receipt | undefined) => (receipt === undefined ? 0 : clock.now() + exchangeLimits.largeStatusMs);

  async function update(pushed: NonNullable<typeof last>, change: IntentChange): Promise<void> {
    const known = await pushed.receipt;
    // A peer that has not applied the whole change must not receive a part of it.
    if (!known?.isPublishing || known.status.status !== 'applied' || pushed.until === Infinity) return;
    pushed.until = Infinity;
    const named = change.entries.find(({ section }) => sectionsOfManyNames.has(section));
    const receipt =
      named && (await enqueue({ ...change, entries: change.entries.filter((each) => each === named || each.section === 'zone') }));
    pushed.receipt = Promise.resolve(receipt && { ...receipt, status: known.status });
    pushed.until = endOf(receipt);
  }

  return (change) => {
    if (!isLarge(change)) return enqueue(change);
    if (last?.version === change.version && clock.now() < last.until) {
      void update(last, change);
      return last.receipt;
    }
    const pushed = { version: change.version, receipt: enqueue(change), until: Infinity };
    void pushed.receipt.then((receipt) => (pushed.until = endOf(receipt)));
    last = pushed;
    return pushed.receipt;
  };
}
