/** Fetches and sends entries of any total size, in messages of a limited size. */
import { groupsBySize } from '../../base/values/json-bytes.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { changesOf, entriesIn } from '../../projections/intent/intent.ts';
import { exchangeLimits, pull } from './intent-protocol.ts';
import { type Peer, TooLongError } from './operation.ts';

/** The changes of the peer in these buckets. They are complete before any is merged, so that none applies in parts. */
export async function pullChanges(peer: Peer, buckets: number[]): Promise<IntentChange[]> {
  try {
    return (await peer.request(pull, { buckets }, exchangeLimits.transferMsMax)).changes;
  } catch (error) {
    if (!(error instanceof TooLongError) || buckets.length === 1) throw error;
    const [first, second] = halvesOf(buckets);
    return changesOf([...(await pullChanges(peer, first)), ...(await pullChanges(peer, second))].flatMap(entriesIn));
  }
}

/** The changes for each message, oldest first. Only a change that no message can hold is divided. */
export function groupsForMessages(changes: readonly IntentChange[], { messageBytes, changeBytesMax } = pushLimits): IntentChange[][] {
  const parts = oldestFirst(changes).flatMap((change) =>
    Array.from(groupsBySize(change.entries, changeBytesMax), ({ elements }) => ({ ...change, entries: elements })),
  );
  return Array.from(groupsBySize(parts, messageBytes), ({ elements }) => elements);
}

/** The receiver stores a message and its effects as one batch, so a message leaves room for those. */
const pushLimits = { messageBytes: exchangeLimits.transferBytesMax / 4, changeBytesMax: exchangeLimits.transferBytesMax - 1024 * 1024 };

/** Two smaller merges with the same result, the older one first; undefined: there is only one entry. */
export function smallerMerges(changes: readonly IntentChange[]): readonly (readonly IntentChange[])[] | undefined {
  const [only] = changes;
  if (only === undefined || changes.length > 1) return halvesOf(oldestFirst(changes));
  return only.entries.length > 1 ? halvesOf(only.entries).map((entries) => [{ ...only, entries }]) : undefined;
}

const oldestFirst = (changes: readonly IntentChange[]): IntentChange[] => changes.toSorted((a, b) => (a.version < b.version ? -1 : 1));

function halvesOf<E>(list: readonly E[]): [E[], E[]] {
  const middle = Math.ceil(list.length / 2);
  return [list.slice(0, middle), list.slice(middle)];
}
