/** The requests of key sync to one peer. Both reject with a `PeerError`. */
import { type Peer, PeerError } from '../../../cluster/peers/operation.ts';
import { fetchPrivateKeys, type ListedZone, listKeys, type NamedKey } from './protocol.ts';

export interface KeySyncClient {
  /** Returns keys of the requested zones only. */
  zones(names: readonly string[]): Promise<readonly ListedZone[]>;
  /** Private keys in the order of the request; undefined: the peer does not have it. */
  privateKeys(named: readonly NamedKey[]): Promise<readonly (string | undefined)[]>;
}

export function createKeySyncClient(peer: Peer, timeoutMs: number): KeySyncClient {
  return {
    async zones(names) {
      const { zones } = await peer.request(listKeys, { zones: [...names] }, timeoutMs);
      const asked = new Set(names);
      for (const { zone } of zones)
        if (!asked.delete(zone)) throw new PeerError(`invalid response: ${zone} was not requested, or is repeated`);
      return zones;
    },
    async privateKeys(named) {
      const { keys } = await peer.request(fetchPrivateKeys, { keys: [...named] }, timeoutMs);
      return named.map(({ zone, key_tag: tag }) => keys.find((key) => key.zone === zone && key.key_tag === tag)?.private_key);
    },
  };
}
