/** Responses of key sync: the keys of requested zones with their stages, and requested private keys. */
import { isSigned, keysOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';
import type { Keys } from '../keys/keys.ts';
import { privateKeyText } from './import-keys.ts';
import type { ListedKey, Messages } from './protocol.ts';

type KeysHere = Pick<Keys, 'signingKeyOf' | 'servedSince'>;

export function listingOf(
  state: State,
  keys: Pick<KeysHere, 'servedSince'>,
  zones: readonly string[],
  node: string,
  now: number,
): Messages['listing'] {
  return {
    node,
    zones: [...new Set(zones)].map((zone) => ({
      zone,
      signed: isSigned(state, zone),
      ...(!state.keys.has(zone) && { bootstrap: state.configuration?.configuration.overwatch.dnssec.bootstrap }),
      keys: keysOf(state, zone).map((key) => listed(key, keys.servedSince(key), now)),
    })),
  };
}

/** Time for which caches may contain answers from before the key's current stage. It is the waiting period of that stage. */
function cachedSeconds({ since, until }: ZoneKey, servedSince: number | undefined, now: number): number {
  if (until === null) return 0;
  return Math.max(0, Math.ceil(((servedSince ?? now) + until - since - now) / 1_000));
}

function listed(key: ZoneKey, servedSince: number | undefined, now: number): ListedKey {
  const { keyTag, algorithm, publicKey, successorOf, stage, createdAt, since, until } = key;
  return {
    key_tag: keyTag,
    algorithm,
    public_key: publicKey,
    successor_of: successorOf,
    stage,
    created_at: createdAt,
    stage_seconds: Math.max(0, Math.floor((now - since) / 1_000)),
    left_seconds: until === null ? null : Math.max(0, Math.ceil((until - now) / 1_000)),
    kept_seconds: cachedSeconds(key, servedSince, now),
  };
}

/** Keys that this node does not have are omitted. */
export function privateKeysOf(keys: Pick<KeysHere, 'signingKeyOf'>, requested: Messages['keysAsked']['keys']): Messages['privateKeys'] {
  return {
    keys: requested.flatMap((named) => {
      const key = keys.signingKeyOf(named.zone, named.key_tag);
      return key === undefined ? [] : [{ ...named, private_key: privateKeyText(key.privateKey) }];
    }),
  };
}
