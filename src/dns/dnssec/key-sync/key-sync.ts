/**
 * Key sync: overwatches that share zones fetch each other's keys. This node polls its peers, also when one announces a step of a rotation, imports what continues its own keys, and serves
 * requests. Failures are logged and retried. DNS never waits for it, except for one round at the first start, because a zone without a key
 * cannot be signed.
 */

import { chunksOf } from '../../../base/lists.ts';
import { durationMs } from '../../../base/values/duration.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import { type Peer, PeerError } from '../../../cluster/peers/operation.ts';
import type { Engine, Listener } from '../../../engine/engine.ts';
import type { Event } from '../../../events/event.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import { type Clock, type RandomSource, settlesWithin } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import { changesSection } from '../../../projections/intent/intent.ts';
import { hasJoinPending, membersOf } from '../../../projections/intent/peers.ts';
import { changesKeys, isSigned, keysOf } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';
import type { Keys } from '../keys/keys.ts';
import { type PeerKey, peerKeys } from './agreement.ts';
import { createAnnouncements } from './announcements.ts';
import { createKeySyncClient } from './client.ts';
import { type ImportOptions, importKeys, replaceKeys } from './import-keys.ts';
import { listingOf, privateKeysOf } from './listing.ts';
import { createPeerState, endOfWaits, type PeerState, rotationBlockedBy } from './peers.ts';
import { announceKeys, fetchPrivateKeys, keySyncLimits, type ListedZone, listKeys } from './protocol.ts';

export interface KeySyncParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly keys: Keys;
  readonly channel: Channel;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Whether the unrelated keys of a peer replace those of this node. Omitted: never. */
  readonly yieldsTo?: (listed: ListedZone) => Promise<boolean>;
}

/** Result of one round of requests to all peers. */
export interface SyncResult {
  /** Number of queried peers. */
  readonly requested: number;
  /** Number of imported keys. */
  readonly imported: number;
  /** An error message for each peer that failed. */
  readonly failures: readonly string[];
}

export interface KeySync {
  /** Port for requests of peers; null: disabled. */
  readonly port: () => number | null;
  /** Fingerprint of this node's certificate; null: no peers are configured. */
  readonly fingerprint: () => string | null;
  /** The configured peers except this node itself. */
  peers(): readonly PeerState[];
  /** Rejected requests from unknown peers, since the start. */
  readonly unknownPeerRequests: () => number;
  /** Polls every peer now. Concurrent calls share one round. */
  syncNow(): Promise<SyncResult>;
  /** Polls one peer now, and resolves to whether that succeeded. */
  fetchKeys(peer: Peer): Promise<boolean>;
  /** Asks the peers now. Returns which keys they have, by zone. */
  peerKeys(zones: readonly string[]): Promise<ReadonlyMap<string, readonly PeerKey[]>>;
  /** Announces the steps of rotations, and polls new members. */
  readonly listener: Listener;
  /** Asks the peers to fetch the keys of this node. Resolves when each has responded or failed. */
  announce(): Promise<void>;
  /** Starts periodic polling. */
  start(): void;
  stop(): Promise<void>;
}

export async function openKeySync(parts: KeySyncParts): Promise<KeySync> {
  const { engine, clock, random, keys, channel, logger, yieldsTo } = parts;
  const { state } = engine;
  const peerStates = new WeakMap<Peer, PeerState>();
  let round: Promise<SyncResult> | undefined;
  let failedRounds = 0;
  let hasConflict = false;
  let isStarted = false;
  let isStopped = false;
  let cancel = () => {};
  let nextPollAt = Infinity;

  const dnssec = () => state.configuration?.configuration.overwatch.dnssec;
  const signingPeers = () => (dnssec()?.enabled ? channel.peers() : []);
  function stateOf(peer: Peer): PeerState {
    return peerStates.getOrInsertComputed(peer, () => createPeerState(peer, logger));
  }
  const peers = () => signingPeers().map(stateOf);
  const announcements = createAnnouncements(clock, signingPeers);
  const settings = () => {
    const { poll_interval: interval = '1h', timeout = '30s' } = dnssec()?.key_sync ?? {};
    return { intervalMs: durationMs(interval), timeoutMs: durationMs(timeout) };
  };
  const signedZones = () => [...(state.configuration?.zones ?? [])].filter((zone) => isSigned(state, zone));

  /** Requests the keys of all zones from a peer and imports what is needed; returns the number of imported keys. */
  async function syncWith(peer: Peer): Promise<number> {
    const requested = signedZones();
    if (requested.length === 0) return 0;
    const client = createKeySyncClient(peer, settings().timeoutMs);
    const report = stateOf(peer).onRejectedKey(engine.observe);
    const onRejected: ImportOptions['onRejected'] = (offer, rejection) => {
      hasConflict ||= yieldsTo !== undefined;
      report(offer, rejection);
    };
    const zones = new Map<string, ListedZone>();
    let imported = 0;
    for (const names of chunksOf(requested, keySyncLimits.zonesPerRequest)) {
      const listed = await client.zones(names);
      imported += await importOrReplace({ engine, keys, client, from: peer.url, onRejected }, listed, parts);
      for (const one of listed) if (keysOf(state, one.zone).length > 1) zones.set(one.zone, one);
    }
    stateOf(peer).answered(clock.now(), zones);
    // A step may have waited for this response.
    if (zones.size > 0) keys.checkAll();
    pollBy(endOfWaits(peers(), clock.now()));
    return imported;
  }

  async function syncAll(): Promise<SyncResult> {
    const failures: string[] = [];
    hasConflict = false;
    const requested = signingPeers();
    const counts = await Promise.all(
      requested.map(async (peer) => {
        try {
          return await syncWith(peer);
        } catch (error) {
          const reason = error instanceof Error ? error.message : String(error);
          if (!isStopped) failures.push(`${peer.url}: ${stateOf(peer).failed(clock.now(), reason)}`);
          return 0;
        }
      }),
    );
    const imported = counts.reduce((sum, count) => sum + count, 0);
    if (imported > 0) logger.info({ keys: imported }, 'imported keys from peers');
    failedRounds = failures.length > 0 || hasConflict || keys.waiting().length > 0 ? failedRounds + 1 : 0;
    return { requested: requested.length, imported, failures };
  }

  function syncNow(): Promise<SyncResult> {
    round ??= syncAll().finally(() => {
      round = undefined;
    });
    return round;
  }

  function pollAt(at: number): void {
    cancel();
    nextPollAt = at;
    cancel = clock.schedule(at, () => {
      nextPollAt = Infinity;
      void syncNow().finally(() => {
        const intervalEnd = clock.now() + nextPollMs({ intervalMs: settings().intervalMs, failures: failedRounds, random: random() });
        pollBy(Math.min(intervalEnd, endOfWaits(peers(), clock.now())));
      });
    });
  }

  function pollBy(at: number): void {
    if (isStarted && !isStopped && at < nextPollAt) pollAt(at);
  }

  async function fetchKeys(peer: Peer): Promise<boolean> {
    try {
      await syncWith(peer);
      return true;
    } catch (error) {
      if (!isStopped) stateOf(peer).failed(clock.now(), error instanceof Error ? error.message : String(error));
      return false;
    }
  }

  function followEvent(event: Event): void {
    if (changesSection(event, 'peer') && peers().some((peer) => isNew(state, peer))) pollBy(clock.now());
    // The key of an aborted rotation returns if a peer has gone too far with it.
    if (event.type === 'key.removed') pollBy(clock.now());
    else if (changesKeys(event) && keysOf(state, event.data.zone).length > 1) void announcements.send();
  }

  servePeers(parts, fetchKeys);
  keys.setRotationGuard((key, step) => {
    const all = peers();
    return channel.fingerprint() === null && membersOf(state).length > 0
      ? 'this node has no certificate for key sync'
      : rotationBlockedBy(all, key, step);
  });
  // A peer that hangs must not keep the other zones from being served.
  if (keys.waiting().length > 0 && peers().length > 0) await settlesWithin(clock, keySyncLimits.missingKeysMsMax, syncNow());

  return {
    port: channel.port,
    fingerprint: channel.fingerprint,
    peers,
    unknownPeerRequests: channel.unknownPeerRequests,
    syncNow,
    fetchKeys,
    announce: announcements.send,
    peerKeys: (zones) => peerKeys(state, signingPeers(), zones),
    listener({ cause }) {
      if ('event' in cause && (changesKeys(cause.event) || changesSection(cause.event, 'peer')))
        queueMicrotask(() => followEvent(cause.event));
    },
    start() {
      isStarted = true;
      pollAt(clock.now());
      if ([...state.keys.values()].some(({ length }) => length > 1)) void announcements.send();
    },
    async stop() {
      isStopped = true;
      announcements.stop();
      cancel();
      // A running round may wait for a peer that is down.
      await channel.close();
      await round;
    },
  };
}

function servePeers({ engine: { state }, clock, keys, channel, node, logger }: KeySyncParts, fetchKeys: KeySync['fetchKeys']): void {
  channel.serve(announceKeys, async (_message, peer) => {
    if (!(await fetchKeys(peer))) throw new PeerError(`${node} cannot fetch the keys`);
    return {};
  });
  channel.serve(listKeys, ({ zones }) => listingOf(state, keys, zones, node, clock.now()));
  channel.serve(fetchPrivateKeys, ({ keys: requested }, { url }) => {
    const answer = privateKeysOf(keys, requested);
    logger.info({ peer: url, keys: answer.keys.length }, 'sent private keys to peer');
    return answer;
  });
}

/** Reports unrelated keys only if both stay. */
async function importOrReplace(options: ImportOptions, listed: readonly ListedZone[], { yieldsTo, logger }: KeySyncParts): Promise<number> {
  const rejected: Parameters<ImportOptions['onRejected']>[] = [];
  let imported = await importKeys({ ...options, onRejected: (...rejection) => void rejected.push(rejection) }, listed);
  for (const [offer, rejection] of rejected) {
    const zone = listed.find((each) => each.zone === offer.zone) as ListedZone;
    if (offer.signs && (await yieldsTo?.(zone))) {
      imported += await replaceKeys(options, zone);
      logger.warn({ zone: offer.zone, keyTag: offer.keyTag, peer: options.from }, 'zone key replaced by that of a peer');
    } else {
      options.onRejected(offer, rejection);
    }
  }
  return imported;
}

function isNew(state: State, { fingerprint, successes, failures }: PeerState): boolean {
  return successes + failures === 0 && !membersOf(state).some((member) => member.fingerprint === fingerprint && hasJoinPending(member));
}

/*
 * Time of the next poll: within the interval, so that new keys are known in time; after failures with exponential backoff.
 */

export interface PollOptions {
  readonly intervalMs: number;
  /** Consecutive rounds with a failure, or a missing or unrelated key. */
  readonly failures: number;
  /** From 0 to 1. */
  readonly random: number;
}

export function nextPollMs({ intervalMs, failures, random }: PollOptions): number {
  const { retryMs, retryMsMax, jitter } = keySyncLimits;
  const longest = failures === 0 ? intervalMs : backoffMs({ firstMs: retryMs, maxMs: Math.min(intervalMs, retryMsMax) }, failures - 1);
  return Math.max(1, Math.round(longest * (1 - jitter * random)));
}
