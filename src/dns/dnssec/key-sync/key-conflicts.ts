/**
 * Which of two unrelated keys of a zone stays. Only the parent can tell: replacing the key of its DS would make the zone bogus.
 *
 *     the parent, or this node                                                       result
 *     this node is restored, and the peer has a later key from a rotation            the keys of the peer replace its own
 *     all servers have the DS of a key of the peer, and one has none of this node    the same
 *     any other, also no DS and no response                                          both stay, and a person decides
 */

import type { Host } from '../../../platform/host/host.ts';
import { activeKeyOf, keysOf } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';
import { dsRecordsOf } from '../keys/key-records.ts';
import { checkParent, type ParentCheck, systemResolver } from '../keys/parent-check.ts';
import type { ListedZone } from './protocol.ts';

export interface KeyConflicts {
  /** Whether the keys of the peer replace those of this node. */
  yieldsTo(listed: ListedZone): Promise<boolean>;
  /** Whether the parent has DS records, and none of a key of this node. */
  isContradicted(zone: string): Promise<boolean>;
  /** Cancels running queries. */
  stop(): void;
}

export function createKeyConflicts(host: Host, state: State, isConfirmed: () => boolean): KeyConflicts {
  const stopping = new AbortController();
  const resolver = systemResolver(host.network);

  function askParent(zone: string, keys: readonly Parameters<typeof dsRecordsOf>[0][]): Promise<ParentCheck> {
    const parents = state.configuration?.configuration.overwatch.dnssec.parents;
    return checkParent(host, { zone, expected: keys.flatMap(dsRecordsOf), parents, resolver, signal: stopping.signal });
  }

  async function isContradicted(zone: string): Promise<boolean> {
    const { result, ttlSeconds } = await askParent(zone, keysOf(state, zone));
    return result === 'waiting' && ttlSeconds > 0;
  }

  function isOutdatedBy({ zone, keys }: ListedZone): boolean {
    const [own, theirs] = [activeKeyOf(keysOf(state, zone)), keys.find(({ stage }) => stage === 'active')];
    // The age of a key that was found in a file is not known.
    if (isConfirmed() || own === undefined || own.from === 'file' || theirs === undefined) return false;
    return theirs.successor_of !== null && theirs.created_at > own.createdAt;
  }

  return {
    isContradicted,
    async yieldsTo(listed) {
      if (isOutdatedBy(listed)) return true;
      const { zone } = listed;
      const theirs = listed.keys.map(({ key_tag: keyTag, algorithm, public_key: publicKey }) => ({ zone, keyTag, algorithm, publicKey }));
      return (await askParent(zone, theirs)).result === 'published' && isContradicted(zone);
    },
    stop() {
      stopping.abort();
      resolver.cancel();
    },
  };
}
