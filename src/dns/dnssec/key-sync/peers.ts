/**
 * State of each key sync peer since the start: last sync, errors, its keys of zones in rotation, and rejected keys. A
 * rejected key is recorded as an event once and counted each time: it means that two overwatches sign one zone with
 * unrelated keys.
 */

import { durationText } from '../../../base/values/duration.ts';
import type { Rejection } from '../../../commands/command.ts';
import type { Engine } from '../../../engine/engine.ts';
import type { Logger } from '../../../platform/logger.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import type { Member } from '../../../projections/intent/peers.ts';
import type { ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { RotationGuard } from '../keys/keys.ts';
import type { Offer } from './import-keys.ts';
import { keySyncLimits, type ListedKey, type ListedZone } from './protocol.ts';

export interface PeerState extends Member {
  readonly peer: string;
  /** Times of the last request and of the last complete response; null: none yet. */
  readonly lastSync: number | null;
  readonly lastSuccess: number | null;
  /** Error of the latest attempt; null: it succeeded. */
  readonly lastError: string | null;
  readonly successes: number;
  readonly failures: number;
  readonly rejectedKeys: number;
  /** Its keys of zones in rotation; undefined: no response yet. */
  readonly zones: ReadonlyMap<string, ListedZone> | undefined;
  answered(at: number, zones: ReadonlyMap<string, ListedZone>): void;
  /** Returns `reason`. */
  failed(at: number, reason: string): string;
  onRejectedKey(observe: Engine['observe']): (offer: Offer, rejection: Rejection) => void;
}

export function createPeerState(peer: Member, logger: Pick<Logger, 'warn' | 'error'>): PeerState {
  const recordedKeys = new Set<string>();
  const self = {
    get url() {
      return peer.url;
    },
    fingerprint: peer.fingerprint,
    get peer() {
      return peer.url;
    },
    lastSync: null as number | null,
    lastSuccess: null as number | null,
    lastError: null as string | null,
    successes: 0,
    failures: 0,
    rejectedKeys: 0,
    zones: undefined as ReadonlyMap<string, ListedZone> | undefined,
    answered(at: number, zones: ReadonlyMap<string, ListedZone>) {
      self.lastSync = at;
      self.lastSuccess = at;
      self.lastError = null;
      self.successes += 1;
      self.zones = zones;
    },
    failed(at: number, reason: string) {
      // A repeated error is logged once.
      if (self.lastError !== reason) logger.warn({ peer: peer.url, reason }, 'key sync failed');
      self.lastSync = at;
      self.lastError = reason;
      self.failures += 1;
      return reason;
    },
    onRejectedKey: (observe: Engine['observe']) => (offer: Offer, rejection: Rejection) => {
      const { zone, keyTag, publicKey, from } = offer;
      self.rejectedKeys += 1;
      const name = `${zone} ${publicKey}`;
      if (recordedKeys.has(name) || recordedKeys.size >= keySyncLimits.rejectedKeyEventsMax) return;
      recordedKeys.add(name);
      logger.error({ zone, keyTag, peer: peer.url, reason: rejection.error, remedy: rejection.remedy }, 'peer key rejected');
      observe({ type: 'key.refused', data: { zone, keyTag, from, reason: truncateText(rejection.error, 1_000) } });
    },
  };
  return self;
}

/*
 * Whether a rotation may continue while peers sign the same zone. An overwatch without the new key sends signatures that resolvers
 * cannot verify, so each step waits until the latest response of every peer confirms it.
 *
 *     the peer                                                         announcing the new key     removing the old key
 *     has not responded since this node started                        waits                      waits
 *     does not sign the zone                                           -                          -
 *     does not publish the key                                         waits                      waits
 *     publishes it, but caches may contain its earlier keys            waits                      waits
 *     publishes it, and caches contain it                              -                          waits
 *     signs with it, but caches may contain signatures of the old key  -                          waits
 *     signs with it, and the old signatures have expired               -                          -
 */

/** Keys of a peer in the zones with a rotation. */
export interface PeerZones {
  readonly peer: string;
  /** Undefined: no response yet. */
  readonly zones: ReadonlyMap<string, ListedZone> | undefined;
}

export function rotationBlockedBy(peers: readonly PeerZones[], key: ZoneKey, step: Parameters<RotationGuard>[1]): string | undefined {
  for (const { peer, zones } of peers) {
    const reason = lagOf(zones, key, step);
    if (reason !== undefined) return `${peer} ${reason}`;
  }
  return undefined;
}

/** When the next wait that a peer has reported ends, so that its next response may allow a step. Infinity: there is none. */
export function endOfWaits(peers: readonly Pick<PeerState, 'zones' | 'lastSuccess'>[], now: number): number {
  const ends = peers.flatMap(({ zones, lastSuccess }) =>
    [...(zones?.values() ?? [])].flatMap(({ keys }) => keys.map(({ kept_seconds: seconds }) => (lastSuccess ?? 0) + seconds * 1_000)),
  );
  return ends.reduce((first, end) => (end > now ? Math.min(first, end) : first), Infinity);
}

function lagOf(zones: PeerZones['zones'], { zone, keyTag, publicKey }: ZoneKey, step: Parameters<RotationGuard>[1]): string | undefined {
  if (zones === undefined) return 'has not responded yet';
  const listed = zones.get(zone);
  if (listed === undefined) return `has not been queried about ${zone} since its rotation started`;
  if (!listed.signed) return undefined;
  const peerKey = listed.keys.find((one) => one.public_key === publicKey);
  if (peerKey === undefined) return `does not publish key ${keyTag} yet`;
  if (step === 'announced') return peerKey.stage === 'published' ? cachedText(peerKey, `keys without key ${keyTag}`) : undefined;
  if (peerKey.stage !== 'active') return `does not sign with key ${keyTag} yet`;
  const retiring = listed.keys.find(({ stage }) => stage === 'retiring');
  return retiring && cachedText(retiring, `signatures of key ${retiring.key_tag}`);
}

/** The time for which caches may contain earlier answers, as of the peer's latest response. */
function cachedText({ kept_seconds: seconds }: ListedKey, what: string): string | undefined {
  return seconds <= 0 ? undefined : `sent ${what}, which caches may contain for another ${durationText(seconds * 1_000)}`;
}
