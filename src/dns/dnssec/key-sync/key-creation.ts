/**
 * Decides whether this overwatch creates the first key of a zone, after it has asked its peers. If two overwatches each created a key, the
 * answers of some nameservers would be bogus. The decision is pure. A *joined* node is a node that `init` or `join` has set up.
 *
 *     the first row that holds                                                              this node creates the key
 *     the data of this node are not confirmed                                               no
 *     a peer has a key of the zone                                                          no
 *     the key was missing at the start, and a running peer rejects the question             no
 *     the key was missing at the start, a peer does not respond, and this node is joined    no
 *     this node has `bootstrap`                                                             yes
 *     this node is joined, all peers respond, and no peer has `bootstrap`                   if it has the lowest fingerprint
 *     any other                                                                             no
 *
 * Overwatches that are not joined list each other in their files, and start in any order. So the first of them cannot wait for its peers.
 */
import type { ListedZone } from './protocol.ts';

/** What a peer responded about one zone. */
export type PeerKeys = 'silent' | 'rejects' | (Pick<ListedZone, 'keys' | 'bootstrap'> & { readonly fingerprint: string });

export interface Creator {
  readonly isConfirmed: boolean;
  readonly isBootstrap: boolean;
  /** Whether `init` or `join` has set it up. */
  readonly hasJoined: boolean;
  /** Whether the zone has had no key since the start, and no person has reloaded or confirmed the node. */
  readonly isSinceStart: boolean;
  readonly fingerprint: string;
}

export function createsKey(
  { isConfirmed, isBootstrap, hasJoined, isSinceStart, fingerprint }: Creator,
  peers: readonly PeerKeys[],
): boolean {
  const listed = peers.filter((peer) => typeof peer !== 'string');
  if (!isConfirmed || listed.some(({ keys }) => keys.length > 0)) return false;
  if (isSinceStart && (peers.includes('rejects') || (hasJoined && peers.includes('silent')))) return false;
  if (isBootstrap) return true;
  return hasJoined && listed.length === peers.length && listed.every((peer) => peer.bootstrap === false && fingerprint < peer.fingerprint);
}
