/**
 * While a zone cannot be signed, asks all peers for its keys every second: for those of a new zone, and for private keys whose files were
 * lost. If no peer has one, one member creates it (`key-creation.ts`).
 */
import { chunksOf } from '../../../base/lists.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import { type Peer, PeerError } from '../../../cluster/peers/operation.ts';
import type { Engine, Listener } from '../../../engine/engine.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import { SecretsError } from '../../../platform/secrets-folder.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import type { Keys } from '../keys/keys.ts';
import { createKeySyncClient } from './client.ts';
import { importKeys, restoreKeyFiles } from './import-keys.ts';
import { createsKey, type PeerKeys } from './key-creation.ts';
import { keySyncLimits, type ListedZone } from './protocol.ts';

export interface MissingKeysParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly keys: Keys;
  readonly channel: Pick<Channel, 'peers' | 'fingerprint'>;
  readonly isConfirmed: () => boolean;
  readonly logger: Pick<Logger, 'info'>;
}

export interface MissingKeys {
  readonly listener: Listener;
  /** A person has reloaded or confirmed the node, so peers that do not respond no longer delay a new key. */
  stopWaiting(): void;
  /** Looks for zones without keys again. */
  check(): void;
  stop(): Promise<void>;
}

type Listing = 'silent' | 'rejects' | { readonly fingerprint: string; readonly zones: ReadonlyMap<string, ListedZone> };

/** Resolves after the first round. */
export async function fetchMissingKeys({ engine, clock, keys, channel, isConfirmed, logger }: MissingKeysParts): Promise<MissingKeys> {
  const { state } = engine;
  const sinceStart = new Set(keys.withoutKey());
  let running: Promise<void> | undefined;
  let cancel = () => {};
  let isStopped = false;

  async function fetchFrom(peer: Peer, missing: readonly string[]): Promise<Listing> {
    const client = createKeySyncClient(peer, keySyncLimits.missingKeysMsMax);
    // The regular rounds report failures and unrelated keys.
    const options = { engine, keys, client, from: peer.url, onRejected() {} };
    const zones = new Map<string, ListedZone>();
    try {
      for (const names of chunksOf(missing, keySyncLimits.zonesPerRequest)) {
        for (const listed of await client.zones(names)) zones.set(listed.zone, listed);
      }
      const count = (await restoreKeyFiles(options, [...zones.values()])) + (await importKeys(options, [...zones.values()]));
      if (count > 0) logger.info({ keys: count }, 'imported keys from peers');
    } catch (error) {
      if (!(error instanceof PeerError || error instanceof SecretsError)) throw error;
      if (zones.size === 0) return error instanceof PeerError && error.status !== undefined ? 'rejects' : 'silent';
    }
    return { fingerprint: peer.currentFingerprint(), zones };
  }

  function isCreatedHere(zone: string, listings: readonly Listing[]): boolean {
    const overwatch = state.configuration?.configuration.overwatch;
    const creator = {
      isConfirmed: isConfirmed(),
      isBootstrap: overwatch?.dnssec.bootstrap === true,
      hasJoined: overwatch?.nameserver_address !== undefined,
      isSinceStart: sinceStart.has(zone),
      fingerprint: channel.fingerprint() ?? '',
    };
    return createsKey(
      creator,
      listings.map((listing) => keysIn(listing, zone)),
    );
  }

  async function round(missing: readonly string[]): Promise<void> {
    const listings = await Promise.all(channel.peers().map((peer) => fetchFrom(peer, missing)));
    if (!isStopped) await keys.addFirstKeys(missing.filter((zone) => isCreatedHere(zone, listings)));
  }

  function check(): void {
    if (isStopped || running !== undefined) return;
    cancel();
    const missing = keys.needPeers() ? keys.withoutKey() : [];
    if (missing.length === 0) return;
    running = round(missing).finally(() => {
      running = undefined;
      if (!isStopped) cancel = clock.schedule(clock.now() + keySyncLimits.retryMs, check);
    });
  }

  check();
  await running;
  return {
    check,
    stopWaiting: () => sinceStart.clear(),
    listener({ cause }) {
      if ('event' in cause && changesConfiguration(cause.event)) queueMicrotask(check);
    },
    async stop() {
      isStopped = true;
      cancel();
      await running;
    },
  };
}

function keysIn(listing: Listing, zone: string): PeerKeys {
  if (typeof listing === 'string') return listing;
  const listed = listing.zones.get(zone);
  return listed === undefined ? 'silent' : { ...listed, fingerprint: listing.fingerprint };
}
