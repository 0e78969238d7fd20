/**
 * Keeps the intent of all peers the same. A change is pushed to every peer at once (`push-queues.ts`), and its request waits briefly for them
 * (`confirmations.ts`). Each node also compares digests with each peer at its start and every few seconds (`comparisons.ts`). Each peer has
 * its own rounds and queue, so a slow one delays no other. A node that learns of its removal exchanges nothing more (`peer-links.ts`).
 */

import { findingsFor } from '../../commands/trial/peer-findings.ts';
import type { Engine, Listener } from '../../engine/engine.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { version } from '../../platform/version.ts';
import { changesOf, isShared } from '../../projections/intent/intent.ts';
import type { DataStatus } from '../recovery/data-status.ts';
import { examineStatuses, statusesOf } from './change-status.ts';
import { createComparisons } from './comparisons.ts';
import {
  awaitedConfirmationBy,
  type Confirmation,
  confirmationBy,
  confirmationOf,
  type Propagation,
  type Publishing,
  publicationOf,
  unlessLate,
} from './confirmations.ts';
import { createExpiryCheck, hasRightEventTime } from './expiries.ts';
import { createIntentDigests, type IntentDigests } from './intent-digests.ts';
import { type ChangeStatus, compare, exchangeLimits, pull, push, toWire } from './intent-protocol.ts';
import { mergeReceived } from './merge-received.ts';
import { type Peer, PeerError, type Peers } from './operation.ts';
import { createPeerLinks, type PeerLinks, type PeerView } from './peer-links.ts';
import { createPushQueues, isLarge } from './push-queues.ts';
import { createReleaseCheck, type ReleaseCheck } from './release-check.ts';

export interface ExchangeParts extends Partial<Publishing> {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly channel: Peers;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Omitted: the data of this node are complete. */
  readonly recovery?: { status(): DataStatus; synced(peer: Peer, ofPeer: DataStatus): void };
  /** Resolves when the changes may be merged, to those that are merged. Omitted: all are merged at once. */
  readonly beforeMerge?: (changes: readonly IntentChange[]) => Promise<readonly IntentChange[]>;
}

export interface Exchange {
  readonly listener: Listener;
  /** Begins to compare. `responded`: any peer has; `merged`: the intent of one is merged. Both also resolve when all have failed. */
  start(): { readonly responded: Promise<void>; readonly merged: Promise<void> };
  views(): readonly PeerView[];
  /** Whether a peer has reported the removal of this node since its start. */
  isRemoved(): boolean;
  /** Compares with every peer now. */
  syncNow(): Promise<void>;
  /** The names of the peers that may have changes which this node lacks. Waits briefly for a comparison with each connected one. */
  unconfirmedPeers(): Promise<readonly string[]>;
  /** Waits briefly for each peer that has not reported its settings. */
  fetchSettings(): Promise<unknown>;
  /** For the channel. */
  readonly releaseCheck: ReleaseCheck;
  /** By the name of an assertion, the time of its last run, which the log may lack: `commands/configuration/assert-file.ts`. */
  readonly unrecorded: Map<string, number>;
  /** The status of a change on this node and on each peer. Waits briefly, and only for connected peers. */
  confirm(change: IntentChange): Promise<readonly Confirmation[]>;
  /** The same, but waits for each peer that is not down, at most `until` then. The caller waits for the DNS of this node. */
  propagate(change: IntentChange, until: number): Promise<Propagation>;
  /** Whether DNS answers with the current state. */
  isPublished(): boolean;
  stop(): void;
}

export function createExchange(given: ExchangeParts): Exchange {
  const parts = { ...given, unrecorded: new Map<string, number>() };
  const { engine, clock, channel, node, logger, isPublished = always } = parts;
  let cancelTimer: (() => void) | undefined;
  let onResponse = () => {};
  /** The version of the last large change that was found to apply here. */
  let appliedVersion: string | undefined;
  const isRunning = () => cancelTimer !== undefined;
  const links = createPeerLinks(logger, isRunning, clock);
  const digests = createIntentDigests(engine.state.intent);
  const comparisons = createComparisons({
    clock,
    node,
    links,
    digests,
    merge: (from, changes) => mergeReceived(parts, from, changes),
    checkExpiries: createExpiryCheck(engine, clock),
    onResponse: () => onResponse(),
    onSynced: (peer, status) => parts.recovery?.synced(peer, status),
  });
  const send = createPushQueues(links, clock, node, (changes) => findingsFor(changes, engine.state));
  const confirming = { clock, links, send };
  const compareBriefly = (peer: Peer) => unlessLate(comparisons.round(peer), clock);
  const releaseCheck = createReleaseCheck(links, compareBriefly);
  const receiversOf = ({ entries }: IntentChange) => (entries.every(isShared) ? channel.peers() : []);

  function compareAll(): readonly Promise<boolean>[] {
    cancelTimer = clock.schedule(clock.now() + exchangeLimits.compareEveryMs, compareAll);
    return channel.peers().map(comparisons.round);
  }

  async function isConfirmed(peer: Peer): Promise<boolean> {
    if (!links.isConnected(peer)) return false;
    const since = clock.now();
    return (await unlessLate(comparisons.nextRound(peer), clock)) === true && (links.viewOf(peer).syncedAt ?? 0) >= since;
  }

  servePeers(parts, links, digests, {
    onCompare(peer) {
      // It has just started, or the network is back.
      if (isRunning() && !links.isConnected(peer)) void comparisons.roundInReturn(peer);
    },
    async beforeRepair(peer) {
      if (isRunning() && !links.isConnected(peer)) await compareBriefly(peer);
      releaseCheck.beforeRequest(peer);
    },
  });

  return {
    listener({ cause }) {
      if (!('event' in cause)) return;
      const { event } = cause;
      digests.evolve(event);
      if (event.type !== 'intent.changed' || !isRunning()) return;
      for (const peer of receiversOf(event.data.change)) void send(peer, event.data.change);
    },
    start() {
      const first = new Promise<void>((resolve) => (onResponse = resolve));
      const merged = Promise.any(compareAll().map(async (result) => (await result) || Promise.reject())).then(
        () => {},
        () => {},
      );
      return { responded: Promise.race([first, merged]), merged };
    },
    views: () => channel.peers().map(links.viewOf),
    isRemoved: links.isRemoved,
    isPublished,
    async syncNow() {
      await Promise.all(channel.peers().map(comparisons.nextRound));
    },
    async unconfirmedPeers() {
      const names = await Promise.all(channel.peers().map(async (peer) => ((await isConfirmed(peer)) ? [] : [links.viewOf(peer).name])));
      return names.flat();
    },
    releaseCheck,
    fetchSettings() {
      const unknown = channel.peers().filter((peer) => links.viewOf(peer).hasPublicServers === undefined);
      return Promise.all(unknown.map((peer) => unlessLate(comparisons.nextRound(peer), clock)));
    },
    unrecorded: parts.unrecorded,
    async confirm(change) {
      const asked = receiversOf(change).map((peer) => confirmationBy(peer, change, confirming));
      const [publication, ofPeers] = await Promise.all([publicationOf([change], parts), Promise.all(asked)]);
      // A waiting client would delay the publication, because the status costs as much as a merge. It is examined again afterwards.
      const isKnown = publication.isPublishing && change.version === appliedVersion;
      const status = (isKnown ? { status: 'applied' } : (await examineStatuses(engine, [change]))[0]) as ChangeStatus;
      if (isLarge(change)) appliedVersion = status.status === 'applied' ? change.version : undefined;
      return [confirmationOf(node, change, { status, ...publication }), ...ofPeers];
    },
    async propagate(change, until) {
      const peers = receiversOf(change);
      const isOver = () => !isRunning() || clock.now() >= until;
      const ofPeers = await Promise.all(peers.map((peer) => awaitedConfirmationBy(peer, change, isOver, confirming)));
      const lacking = ofPeers.filter(
        ({ status, cause }, index) => status === 'missing' && cause !== 'not-stored' && !links.isDown(peers[index] as Peer),
      );
      return { overwatches: [{ node, ...(statusesOf(engine.state, [change])[0] as ChangeStatus) }, ...ofPeers], lacking };
    },
    stop() {
      cancelTimer?.();
      cancelTimer = undefined;
    },
  };
}

const always = (): boolean => true;

interface RoundHooks {
  /** A peer has begun a round. */
  onCompare(peer: Peer): void;
  /** The round of a peer sends entries. They could overtake the comparison in return, which shows the release of the peer. */
  beforeRepair(peer: Peer): Promise<void>;
}

/** Responds to the requests of peers. */
function servePeers(parts: ExchangeParts, links: PeerLinks, digests: IntentDigests, { onCompare, beforeRepair }: RoundHooks): void {
  const { engine, clock, channel, node } = parts;
  const serve: Peers['serve'] = (operation, handle) =>
    channel.serve(operation, (message, peer) => {
      if (links.isRemoved()) throw new PeerError(`${node} was taken out of the peers by another overwatch`);
      return handle(message, peer);
    });

  serve(compare, ({ node: name, digest }, peer) => {
    links.setName(peer, name);
    onCompare(peer);
    const data = parts.recovery?.status() ?? 'complete';
    const doubted = clock.trust?.isPlausible() === false;
    const own = {
      node,
      version,
      now: clock.systemNow(),
      doubted,
      shifted: !hasRightEventTime(clock),
      data,
      writable: engine.logError === undefined,
      ...(engine.state.configuration?.configuration.overwatch.public_servers && { publicServers: true }),
    };
    return { ...own, ...(digest !== digests.root() && { buckets: [...digests.buckets()] }) };
  });
  serve(pull, ({ buckets }) => ({ changes: toWire(changesOf(digests.entriesIn(buckets)), clock.now()) }));
  serve(push, async ({ node: from, changes, confirm, findings }, peer) => {
    if (!confirm) await beforeRepair(peer);
    const merged = await mergeReceived({ ...parts, findings }, from, changes);
    if (!confirm) return { version, statuses: [] };
    const statuses = await examineStatuses(engine, merged);
    const stored = engine.logError === undefined ? { statuses } : { statuses: [], buffered: statuses };
    const { isPublishing, namesLeft } = await publicationOf(merged, parts);
    return { version, ...stored, publishing: isPublishing, ...(isPublishing && { namesLeft }) };
  });
}
