/**
 * Key sync: overwatches that share zones fetch each other's keys, and operators' commands that they missed. This node polls its peers,
 * imports what continues its own keys, and serves requests. Failures are logged and retried. DNS never waits for it, except for one round at the
 * first start, because a zone without a key cannot be signed.
 */
import { setTimeout } from 'node:timers/promises';
import type { Engine } from '../../../engine/engine.ts';
import { readOperatorCommands } from '../../../engine/operator-commands.ts';
import type { KeyPeer } from '../../../events/settings/overwatch.ts';
import { durationMs } from '../../../events/values/duration.ts';
import { openOverwatchIdentity } from '../../../identity/node-identity.ts';
import { IdentityError, type OwnIdentity } from '../../../identity/own-certificate.ts';
import type { EventLog } from '../../../log/log.ts';
import { backoffMs } from '../../../platform/backoff.ts';
import type { Clock, RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import { isSigned, keysOf } from '../../../projections/key-rotation.ts';
import type { Keys } from '../keys/keys.ts';
import { createKeySyncClient } from './client.ts';
import { chunksOf, importKeys } from './import-keys.ts';
import { createMissedCommands } from './missed-commands.ts';
import { createPeerStates, type PeerState, rotationBlockedBy } from './peers.ts';
import { keySyncLimits, type ListedZone } from './protocol.ts';
import { type KeySyncServer, listingOf, privateKeysOf, startKeySyncServer } from './server.ts';

export interface KeySyncParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly keys: Keys;
  /** The engine's log. */
  readonly log: Pick<EventLog, 'read'>;
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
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
  readonly port: number | null;
  /** Fingerprint of this node's certificate; null: no peers are configured. */
  readonly fingerprint: () => string | null;
  /** The configured peers except this node itself. */
  peers(): readonly PeerState[];
  /** Rejected requests from unknown peers, since the start. */
  readonly unknownPeerRequests: () => number;
  /** Polls every peer now. Concurrent calls share one round. */
  syncNow(): Promise<SyncResult>;
  /** Starts periodic polling. */
  start(): void;
  stop(): Promise<void>;
}

/** Rejects if the certificate is not available, or the port is in use. */
export async function openKeySync({ engine, log, clock, random, keys, secrets, node, logger }: KeySyncParts): Promise<KeySync> {
  const { state } = engine;
  const stopping = new AbortController();
  const peerStates = createPeerStates(logger);
  let ownIdentity: OwnIdentity | undefined;
  let unknownPeerRequests = 0;
  let round: Promise<SyncResult> | undefined;
  let failedRounds = 0;
  let cancel = () => {};
  let cancelCommands = () => {};

  const dnssec = () => state.configuration?.configuration.overwatch.dnssec;
  const configured = (): readonly KeyPeer[] => (dnssec()?.enabled ? (dnssec()?.key_sync.peers ?? []) : []);
  /** Opened on first use, because a reload can add peers. */
  const identity = (): OwnIdentity => {
    ownIdentity ??= openOverwatchIdentity({ secrets, node, now: clock.systemNow(), logger });
    return ownIdentity;
  };
  /** After a reload, a missing certificate is logged and no peer is queried. */
  function peers(): readonly PeerState[] {
    if (configured().length === 0) return [];
    try {
      return peerStates.among(configured(), identity());
    } catch (error) {
      if (!(error instanceof IdentityError)) throw error;
      logger.error({ code: error.code, reason: error.message, remedy: error.remedy }, 'key sync unavailable');
      return [];
    }
  }
  const settings = () => {
    const { poll_interval: interval = '1h', timeout = '30s' } = dnssec()?.key_sync ?? {};
    return { intervalMs: durationMs(interval), timeoutMs: durationMs(timeout) };
  };
  const signedZones = () => [...(state.configuration?.zones ?? [])].filter((zone) => isSigned(state, zone));

  const clientOf = (peer: PeerState, timeoutMs = settings().timeoutMs) =>
    createKeySyncClient({ peer, identity: identity(), timeoutMs, signal: stopping.signal, onPeer: peer.seen });
  const missed = createMissedCommands({
    engine,
    log,
    clock,
    peers,
    logger,
    clientOf: (peer) => clientOf(peer, Math.min(settings().timeoutMs, keySyncLimits.commandsEveryMs)),
  });

  /** Requests the keys of all zones from a peer and imports what is needed; returns the number of imported keys. */
  async function syncWith(peer: PeerState): Promise<number> {
    const requested = signedZones();
    if (requested.length === 0) return 0;
    const client = clientOf(peer);
    const zones = new Map<string, ListedZone>();
    let imported = 0;
    try {
      for (const names of chunksOf(requested, keySyncLimits.zonesPerRequest)) {
        const listed = await client.zones(names);
        imported += await importKeys({ engine, keys, client, from: peer.url, onRejected: peer.onRejectedKey(engine.observe) }, listed);
        for (const one of listed) if (keysOf(state, one.zone).length > 1) zones.set(one.zone, one);
      }
      peer.answered(clock.now(), zones);
      return imported;
    } finally {
      client.close();
    }
  }

  async function syncAll(): Promise<SyncResult> {
    const failures: string[] = [];
    const requested = peers();
    const counts = await Promise.all(
      requested.map(async (peer) => {
        try {
          return await syncWith(peer);
        } catch (error) {
          const reason = error instanceof Error ? error.message : String(error);
          if (!stopping.signal.aborted) failures.push(`${peer.url}: ${peer.failed(clock.now(), reason)}`);
          return 0;
        }
      }),
    );
    const imported = counts.reduce((sum, count) => sum + count, 0);
    if (imported > 0) logger.info({ keys: imported }, 'imported keys from peers');
    failedRounds = failures.length > 0 || keys.waiting().length > 0 ? failedRounds + 1 : 0;
    return { requested: requested.length, imported, failures };
  }

  function syncNow(): Promise<SyncResult> {
    round ??= syncAll().finally(() => {
      round = undefined;
    });
    return round;
  }

  function pollAt(at: number): void {
    cancel = clock.schedule(at, () => {
      void syncNow().finally(() => {
        if (stopping.signal.aborted) return;
        pollAt(clock.now() + nextPollMs({ intervalMs: settings().intervalMs, failures: failedRounds, random: random() }));
      });
    });
  }

  function repeatCommandsAt(at: number): void {
    cancelCommands = clock.schedule(at, () => {
      void missed.repeat().finally(() => {
        if (!stopping.signal.aborted) repeatCommandsAt(clock.now() + keySyncLimits.commandsEveryMs);
      });
    });
  }

  if (configured().length > 0) identity();
  let listener: KeySyncServer | undefined;
  const listenAddress = dnssec()?.enabled ? dnssec()?.key_sync.listen_address : undefined;
  if (listenAddress !== undefined) {
    listener = await startKeySyncServer({
      listenAddress,
      identity: identity(),
      peers: configured,
      keysOf: ({ zones }) => listingOf(state, keys, zones, node, clock.now()),
      privateKeysOf: ({ keys: requested }, { url }) => {
        const answer = privateKeysOf(keys, requested);
        logger.info({ peer: url, keys: answer.keys.length }, 'sent private keys to peer');
        return answer;
      },
      commandsAfter: ({ after }) => readOperatorCommands(log, state, after, clock.now()),
      onUnknownPeer({ fingerprint, address }) {
        unknownPeerRequests += 1;
        if (peerStates.isFirstRequestOf(fingerprint)) logger.warn({ address, fingerprint }, 'rejected key request from unknown peer');
      },
      onPeer: ({ peer, ...shown }) => peerStates.of(peer).seen({ peer, ...shown }),
    });
  }
  keys.setRotationGuard((key, step) => {
    const all = peers();
    return ownIdentity === undefined && configured().length > 0
      ? 'this node has no certificate for key sync'
      : rotationBlockedBy(all, key, step);
  });
  if (keys.waiting().length > 0 && peers().length > 0) await syncNow();
  // DNS would answer without the overrides that were set meanwhile; but it does not wait for a peer that is down.
  if (peers().length > 0) await Promise.race([missed.repeat(), setTimeout(keySyncLimits.commandsAtStartMs, undefined, { ref: false })]);

  return {
    port: listener?.port ?? null,
    fingerprint: () => ownIdentity?.certificate.fingerprint ?? null,
    peers,
    unknownPeerRequests: () => unknownPeerRequests,
    syncNow,
    start() {
      pollAt(clock.now());
      repeatCommandsAt(clock.now() + keySyncLimits.commandsEveryMs);
    },
    async stop() {
      stopping.abort();
      cancel();
      cancelCommands();
      await round;
      await listener?.close();
    },
  };
}

/*
 * Time of the next poll: within the interval, so that new keys are known in time; after failures with exponential backoff.
 */

export interface PollOptions {
  readonly intervalMs: number;
  /** Consecutive rounds with a failure or a missing key. */
  readonly failures: number;
  /** From 0 to 1. */
  readonly random: number;
}

export function nextPollMs({ intervalMs, failures, random }: PollOptions): number {
  const { retryMs, retryMsMax, jitter } = keySyncLimits;
  const longest = failures === 0 ? intervalMs : backoffMs({ firstMs: retryMs, maxMs: Math.min(intervalMs, retryMsMax) }, failures - 1);
  return Math.max(1, Math.round(longest * (1 - jitter * random)));
}
