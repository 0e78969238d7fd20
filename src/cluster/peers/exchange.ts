/**
 * Keeps the intent of all peers the same. A change is pushed to every peer at once. Each node also compares digests with each peer at its
 * start and every few seconds, and then fetches and sends what differs. That repairs lost pushes, carries entries through third nodes, and
 * needs a connection in one direction only. Each peer has its own loop and queue, so a slow one delays no other. A node that
 * learns of its removal exchanges nothing more, also with peers that do not know yet.
 */
import { isRejection } from '../../commands/command.ts';
import { subjectsOf } from '../../commands/intent/intent-effects.ts';
import type { Engine, Listener } from '../../engine/engine.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import { changesOf, entriesIn, entriesOf, isShared, mergeInto, rivalOf, timeOf, wins } from '../../projections/intent/intent.ts';
import { sectionsOfFile } from '../../projections/intent/intent-subjects.ts';
import { statusesOf } from './change-status.ts';
import { bucketCount, createIntentDigests } from './intent-digests.ts';
import { type ChangeStatus, compare, exchangeLimits, fromWire, pull, push, toWire } from './intent-protocol.ts';
import { isUnsupported, type Operation, type Peer, PeerError, type Peers, RemovedError, removedMessage } from './operation.ts';

export interface ExchangeParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly channel: Peers;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** Whether DNS answers with all changes so far. Omitted: always. */
  readonly isPublished?: () => boolean;
  /** Omitted: neither this node nor a peer ever ran a release without intent. */
  readonly upgrade?: {
    /** Resolves when the changes may be merged, to those that are merged. */
    beforeMerge(changes: readonly IntentChange[]): Promise<readonly IntentChange[]>;
    /** Takes the place of a comparison with an outdated peer. */
    fetchCommands(peer: Peer): Promise<void>;
    /** Whether an outdated peer cannot fetch the change. */
    isTooLarge(change: IntentChange): boolean;
  };
}

/** A peer, as this node has seen it since its start. */
export interface PeerView {
  readonly peer: Peer;
  /** Its URL until it has responded. */
  readonly name: string;
  /** By the last request. `outdated`: it runs a release that exchanges no intent. */
  readonly connection: 'connected' | 'unreachable' | 'outdated';
  readonly error: string | null;
  /** Whether any peer has reported the removal of this node, which holds for all. */
  readonly hasRemovedThisNode: boolean;
  /** When both last had the same intent; null: not since the start. */
  readonly syncedAt: number | null;
  /** Its clock minus that of this node. */
  readonly clockOffsetMs: number | null;
}

/** `missing`: the peer has not confirmed the change. It receives it as soon as it is reachable. */
export interface Confirmation {
  readonly node: string;
  readonly status: ChangeStatus['status'] | 'missing';
  readonly reason?: string | undefined;
  /** Why it is missing, unless it still has to arrive. */
  readonly cause?: 'publishing' | 'sender-removed';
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
  /** The status of a change on this node and on each peer. Waits briefly, and only for connected peers. */
  confirm(change: IntentChange): Promise<readonly Confirmation[]>;
  /** Whether DNS answers with the current state. */
  isPublished(): boolean;
  stop(): void;
}

type Status = Omit<Confirmation, 'node'>;

const sectionsOfManyNames: ReadonlySet<string> = new Set([...sectionsOfFile, 'cordon', 'drain', 'challenge']);

/** Other changes affect few answers, and are published before their command ends. */
const changesNames = ({ entries }: IntentChange) => entries.some(({ section }) => sectionsOfManyNames.has(section));

/** A change is not applied before DNS answers with it. */
function published(status: ChangeStatus | undefined, isPublishing: boolean): Status | undefined {
  return status?.status === 'applied' && isPublishing
    ? { status: 'missing', reason: 'it is still publishing the names', cause: 'publishing' }
    : status;
}

interface Link extends Pick<PeerView, 'peer'> {
  view: Omit<PeerView, 'peer' | 'hasRemovedThisNode'>;
  round: Promise<boolean> | undefined;
  /** Changes that wait for the running push, by version. */
  readonly queue: Map<string, { readonly change: IntentChange; readonly settlers: ((status: Status | undefined) => void)[] }>;
  isPushing: boolean;
  /** Until then the peer fetches and merges by itself, and a transfer from here would double its work. */
  fetchingUntil: number;
  /** The last push of a large change, and until when its result counts. */
  large?: { readonly version: string; readonly status: Promise<Status | undefined>; until: number };
}

const manyEntries = 100;

export function createExchange({ engine, clock, channel, node, logger, upgrade, isPublished = () => true }: ExchangeParts): Exchange {
  const { state } = engine;
  const digests = createIntentDigests(state.intent);
  const knownLinks = new WeakMap<Peer, Link>();
  let onResponse = () => {};
  let isRemoved = false;
  let cancel: (() => void) | undefined;

  function linkTo(peer: Peer): Link {
    const view = {
      name: peer.name ?? peer.url,
      connection: 'unreachable',
      error: 'not contacted yet',
      syncedAt: null,
      clockOffsetMs: null,
    } as const;
    const link = knownLinks.get(peer) ?? { peer, view, round: undefined, queue: new Map(), isPushing: false, fetchingUntil: 0 };
    knownLinks.set(peer, link);
    return link;
  }
  const links = () => channel.peers().map(linkTo);

  const viewOf = ({ view }: Link): Link['view'] => (isRemoved ? { ...view, connection: 'unreachable', error: removedMessage } : view);

  function serve<Request, Response>(
    operation: Operation<Request, Response>,
    handle: (message: Request, peer: Peer) => Response | Promise<Response>,
  ): void {
    channel.serve(operation, (message, peer) => {
      if (isRemoved) throw new PeerError(`${node} was taken out of the peers by another overwatch`);
      return handle(message, peer);
    });
  }

  function succeeded(link: Link, seen: Partial<Link['view']> = {}): void {
    if (link.view.connection !== 'connected') logger.info({ peer: link.peer.url }, 'peer connected');
    link.view = { ...link.view, ...seen, connection: 'connected', error: null };
  }

  function failed(link: Link, error: unknown): void {
    if (!(error instanceof PeerError)) throw error;
    isRemoved ||= error instanceof RemovedError;
    const isOutdated = isUnsupported(error);
    const reason = isOutdated ? 'it runs an earlier release' : error.message;
    if (cancel !== undefined && link.view.error !== reason) logger.warn({ peer: link.peer.url, reason }, 'peer exchange failed');
    link.view = { ...link.view, connection: isOutdated ? 'outdated' : 'unreachable', error: reason };
  }

  /** Returns the changes with the times of this node. */
  async function merge(from: string, received: readonly IntentChange[]): Promise<readonly IntentChange[]> {
    const changes = fromWire(received, clock.now());
    if (changes.length === 0) return changes;
    const command = { kind: 'mergeIntent', from, changes: upgrade === undefined ? changes : await upgrade.beforeMerge(changes) } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'peer' }, command });
    if (isRejection(outcome)) throw new PeerError(`${node} cannot store changes: ${outcome.error}`);
    const last = outcome.events.at(-1);
    const merged = last?.type === 'intent.merged' ? last.data.changes : [];
    const entries = merged.reduce((sum, change) => sum + change.entries.length, 0);
    if (entries > manyEntries) logger.info({ peer: from, entries }, 'many changes of a peer merged');
    const suspended = statusesOf(state, merged).filter(({ status }) => status === 'suspended');
    if (suspended.length > 0)
      logger.warn({ peer: from, changes: suspended.length, reason: suspended[0]?.reason }, 'change of a peer suspended');
    const ahead = merged.find(({ version }) => timeOf(version) > clock.systemNow() + exchangeLimits.clockOffsetMsMax);
    if (ahead !== undefined)
      logger.warn({ change: ahead.id, origin: ahead.node, remedy: 'synchronize the clocks' }, 'change from the future merged');
    return changes;
  }

  async function synchronize(link: Link): Promise<void> {
    const { peer } = link;
    const { node: name, now, buckets } = await peer.request(compare, { node, digest: digests.root() }, exchangeLimits.compareMsMax);
    succeeded(link, { name, clockOffsetMs: now - clock.systemNow() });
    onResponse();
    const differing = digests.buckets().flatMap((digest, bucket) => (buckets === undefined || buckets[bucket] === digest ? [] : [bucket]));
    if (differing.length > bucketCount / 2 && clock.now() < link.fetchingUntil) return;
    if (differing.length > 0) {
      const { changes: received } = await peer.request(pull, { buckets: differing }, exchangeLimits.transferMsMax);
      const theirs = mergeInto(new Map(), await merge(name, received));
      const missing = digests.entriesIn(differing).filter((entry) => wins(entry, rivalOf(entriesOf(theirs, entry), entry)));
      const changes = toWire(changesOf(missing), clock.now());
      if (changes.length > 0) await peer.request(push, { node, changes, confirm: false }, exchangeLimits.transferMsMax);
    }
    succeeded(link, { syncedAt: clock.now() });
  }

  /** Resolves to whether it succeeded. Concurrent calls share one round. */
  function round(link: Link): Promise<boolean> {
    if (isRemoved) return Promise.resolve(false);
    link.round ??= synchronize(link)
      .then(
        () => true,
        async (error) => {
          failed(link, error);
          if (!isUnsupported(error)) return false;
          onResponse();
          await upgrade?.fetchCommands(link.peer).catch((error) => isUnsupported(error) || failed(link, error));
          return false;
        },
      )
      .finally(() => (link.round = undefined));
    return link.round;
  }

  function compareAll(): readonly Promise<boolean>[] {
    cancel = clock.schedule(clock.now() + exchangeLimits.compareEveryMs, compareAll);
    return links().map(round);
  }

  /** Resolves to undefined if the push fails. The next comparison then repairs it. */
  function send(link: Link, change: IntentChange): Promise<Status | undefined> {
    if (isRemoved) return Promise.resolve(undefined);
    if (change.entries.length <= manyEntries) return enqueue(link, change);
    // A peer may need longer for a large change than a request waits. Pushing it for each request would never confirm it.
    if (link.large?.version === change.version && clock.now() < link.large.until) return link.large.status;
    const large = { version: change.version, status: enqueue(link, change), until: Infinity };
    void large.status.then((status) => (large.until = status === undefined ? 0 : clock.now() + exchangeLimits.largeStatusMs));
    link.large = large;
    return large.status;
  }

  function enqueue(link: Link, change: IntentChange): Promise<Status | undefined> {
    const queued = link.queue.get(change.version) ?? { change, settlers: [] };
    link.queue.set(change.version, queued);
    // In the next turn, so that the request that waits for this change has joined.
    if (!link.isPushing) clock.schedule(clock.now(), () => void pushQueued(link));
    link.isPushing = true;
    return new Promise((settle) => queued.settlers.push(settle));
  }

  async function pushQueued(link: Link): Promise<void> {
    while (link.queue.size > 0) {
      const queued = [...link.queue.values()];
      link.queue.clear();
      const message = {
        node,
        changes: toWire(
          queued.map(({ change }) => change),
          clock.now(),
        ),
        confirm: true,
      };
      const isLarge = queued.some(({ change }) => change.entries.length > manyEntries) || queued.length > manyEntries;
      const timeoutMs = isLarge ? exchangeLimits.transferMsMax : exchangeLimits.compareMsMax;
      const response = await link.peer.request(push, message, timeoutMs).catch((error) => failed(link, error));
      if (response) succeeded(link);
      for (const [index, { change, settlers }] of queued.entries()) {
        for (const settle of settlers) settle(published(response?.statuses[index], response?.publishing === true && changesNames(change)));
      }
    }
    link.isPushing = false;
  }

  /** Waits briefly for the end. */
  async function isPublishing(changes: readonly IntentChange[]): Promise<boolean> {
    if (!changes.some(changesNames)) return false;
    for (const until = clock.now() + exchangeLimits.publishMsMax; !isPublished() && clock.now() < until; ) {
      await new Promise<void>((resolve) => clock.schedule(clock.now() + 10, resolve));
    }
    return !isPublished();
  }

  /** Why an outdated peer will not follow the change. */
  function beyondRelease(change: IntentChange): string | undefined {
    if (change.entries.some(({ section }) => /^(?:drain|shift)/.test(section)))
      return 'its release cannot follow drains of regions and shifts, and answers as before: upgrade it';
    if (change.entries.some(({ section }) => section === 'challenge')) return 'its release cannot serve ACME challenges: upgrade it';
    return upgrade?.isTooLarge(change) ? 'the change is too large for its release: upgrade it' : undefined;
  }

  async function confirmation(link: Link, change: IntentChange): Promise<Confirmation> {
    const sent = send(link, change);
    let cancelWait = () => {};
    const late = new Promise<undefined>((resolve) => {
      cancelWait = clock.schedule(clock.now() + exchangeLimits.confirmMsMax, () => resolve(undefined));
    });
    const status = link.view.connection === 'connected' ? await Promise.race([sent, late]) : undefined;
    cancelWait();
    if (status !== undefined) return { node: link.view.name, ...status };
    // Further changes do not wait for it until it responds.
    if (link.view.connection === 'connected') link.view = { ...link.view, connection: 'unreachable', error: 'it responds too slowly' };
    const { name, connection, error } = viewOf(link);
    const reason = (connection === 'outdated' ? beyondRelease(change) : undefined) ?? error;
    return { node: name, status: 'missing', reason: reason ?? undefined, ...(isRemoved && { cause: 'sender-removed' }) };
  }

  serve(compare, ({ node: name, digest }, peer) => {
    const link = linkTo(peer);
    link.view = { ...link.view, name };
    // It has just started, or the network is back.
    if (cancel !== undefined && link.view.connection !== 'connected') {
      link.fetchingUntil = clock.now() + exchangeLimits.compareMsMax;
      void round(link);
    }
    return { node, now: clock.systemNow(), ...(digest !== digests.root() && { buckets: [...digests.buckets()] }) };
  });
  serve(pull, ({ buckets }) => ({ changes: toWire(changesOf(digests.entriesIn(buckets)), clock.now()) }));
  serve(push, async ({ node: from, changes, confirm }) => {
    const merged = await merge(from, changes);
    return confirm ? { statuses: statusesOf(state, merged), publishing: await isPublishing(merged) } : { statuses: [] };
  });

  return {
    listener({ cause }) {
      const event = 'event' in cause ? cause.event : undefined;
      if (event?.type === 'configuration.applied') for (const subject of subjectsOf(state.intent, sectionsOfFile)) digests.changed(subject);
      if (event?.type === 'intent.merged') for (const entry of event.data.changes.flatMap(entriesIn)) digests.changed(entry);
      if (event?.type !== 'intent.changed') return;
      const { change } = event.data;
      for (const entry of change.entries) digests.changed(entry);
      if (cancel !== undefined && change.entries.every(isShared)) for (const link of links()) void send(link, change);
    },
    start() {
      const first = new Promise<void>((resolve) => (onResponse = resolve));
      const merged = Promise.any(compareAll().map(async (result) => (await result) || Promise.reject())).then(
        () => {},
        () => {},
      );
      return { responded: Promise.race([first, merged]), merged };
    },
    views: () => links().map((link) => ({ peer: link.peer, ...viewOf(link), hasRemovedThisNode: isRemoved })),
    isRemoved: () => isRemoved,
    isPublished,
    async syncNow() {
      // A running round may have compared before the caller's change.
      await Promise.all(links().map((link) => Promise.resolve(link.round).then(() => round(link))));
    },
    async confirm(change) {
      const asked = (change.entries.every(isShared) ? links() : []).map((link) => confirmation(link, change));
      const [publishing, ofPeers] = await Promise.all([isPublishing([change]), Promise.all(asked)]);
      return [{ node, ...(published(statusesOf(state, [change])[0], publishing) as Status) }, ...ofPeers];
    },
    stop() {
      cancel?.();
      cancel = undefined;
    },
  };
}
