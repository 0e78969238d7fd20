/**
 * Which overwatches have applied a command that was sent to several nodes. Each node reports itself and its peers. Of several reports about
 * one overwatch, its own counts first, then that of a node that reached it.
 */

import { type Confirmation, fetchChange, type Receipt } from '../client/changes.ts';
import type { NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';
import { type PeerList, peersOf } from '../client/peers.ts';

/** A node that accepted the command. No receipt: the command changed nothing there, or the node is a monitor node. */
export interface Acceptance {
  readonly client: NodeClient;
  readonly receipt: Receipt | undefined;
}

/** Returns a function that reads the statuses: first those of the receipts, then current ones. */
export function confirmationReader(accepted: readonly Acceptance[]): () => Promise<readonly Confirmation[]> {
  const receipts = new Map(accepted.map(({ client, receipt }) => [client, receipt]));
  const isChanged = accepted.some(({ receipt }) => receipt !== undefined);
  const firstLists = new Map<NodeClient, PeerList>();
  let isFirst = true;

  async function reportOf(client: NodeClient): Promise<Report> {
    const receipt = receipts.get(client);
    if (receipt !== undefined) {
      const statuses = (isFirst && receipt.overwatches) || (await fetchChange(client, receipt.id)).overwatches;
      return { statuses, list: accepted.length === 1 ? undefined : await peersOf(client) };
    }
    const list = await peersOf(client);
    const first = firstLists.get(client) ?? list;
    firstLists.set(client, first);
    return { statuses: [{ node: list.node, status: 'applied' }, ...(isChanged ? [] : syncStatuses(list, first))], list };
  }

  return async () => {
    const outcomes = await requestEach([...receipts.keys()], reportOf);
    isFirst = false;
    return mergeReports(
      outcomes.map((outcome) =>
        outcome.ok ? outcome.value : { statuses: [{ node: outcome.endpoint, status: 'unknown', reason: outcome.error.message }] },
      ),
    );
  };
}

/** A command that changed nothing may repeat one that a peer still lacks. The peer has it after their next comparison. */
function syncStatuses({ peers }: PeerList, first: PeerList): readonly Confirmation[] {
  return peers.map(({ name: node, url, synced_at: syncedAt, error, removed_this_node: isRemoved, log_writable: isWritable }) => {
    if (!isWritable && error === null) return { node, status: 'missing', reason: 'its log is not writable' };
    if (syncedAt !== null && syncedAt !== first.peers.find((peer) => peer.url === url)?.synced_at) return { node, status: 'applied' };
    const reason = typeof error === 'string' ? error : 'not compared yet';
    return { node, status: 'missing', reason, ...(isRemoved && { cause: 'sender-removed' }) };
  });
}

interface Report {
  /** The node, then its peers. */
  readonly statuses: readonly Confirmation[];
  /** Identifies them: names need not be unique, and a peer that never responded has none. */
  readonly list?: PeerList | undefined;
}

function rankOf({ status }: Confirmation, isOwn: boolean): number {
  return isOwn ? 2 : Number(status !== 'missing');
}

export function mergeReports(reports: readonly Report[]): readonly Confirmation[] {
  const best = new Map<string, { readonly rank: number; readonly confirmation: Confirmation }>();
  for (const [reporter, { statuses, list }] of reports.entries()) {
    const peers = list?.peers.length === statuses.length - 1 ? list.peers : [];
    for (const [index, confirmation] of statuses.entries()) {
      const key = (index === 0 ? list : peers[index - 1])?.fingerprint ?? `${reporter} ${index}`;
      const rank = rankOf(confirmation, index === 0);
      if (rank > (best.get(key)?.rank ?? -1)) best.set(key, { rank, confirmation });
    }
  }
  return Array.from(best.values(), ({ confirmation }) => confirmation);
}
