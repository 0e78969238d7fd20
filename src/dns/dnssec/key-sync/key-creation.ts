/**
 * Whether this overwatch creates the first key of a zone, after it has asked its peers. A second key would make the answers of some
 * nameservers bogus. Pure.
 *
 *     the first row that holds                                                     creates
 *     the data of this node are not confirmed                                      no
 *     a peer has a key of the zone                                                 no
 *     the key was missing at the start, and a running peer rejects the question    no
 *     the same, a peer does not respond, and members join                          no
 *     this node has `bootstrap`                                                    yes
 *     members join, all respond, none has `bootstrap`                              if it has the lowest fingerprint
 *     any other                                                                    no
 *
 * Overwatches whose files list each other start in any order, so there the first one cannot wait for the others.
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
