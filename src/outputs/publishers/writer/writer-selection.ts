/**
 * Gathers what `select-writer.ts` decides from. Peers exchange their notes over the channel every second. While one is silent, this
 * overwatch reads the notes at the provider, and renews its own until that peer is dead. So a peer that stays dead causes no writes.
 */
import { z } from 'zod';
import { reachesServers } from '../../../cluster/leases/writer-election.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { OutdatedError, type Peer, PeerError, requestAll } from '../../../cluster/peers/operation.ts';
import { type Clock, every } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import { announcedAddressesOf, hasJoinPending, membersOf } from '../../../projections/intent/peers.ts';
import type { KeptViews } from '../../../projections/kept-views.ts';
import type { RecordTarget, TargetError } from '../records/record-target.ts';
import {
  afterMessage,
  afterRead,
  asStopped,
  isSilent,
  type KnownPeer,
  newPeer,
  type StoredNote,
  silenceMs,
  wasSilent,
} from './known-peer.ts';
import { decodeNote, encodeNote, type Fitness, noteLengthMax } from './peer-note.ts';
import { type Selection, selectWriter } from './select-writer.ts';
import { addressResults } from './shared-addresses.ts';

const limits = {
  tickMs: 1_000,
  requestMsMax: 3_000,
  farewellMsMax: 1_000,
  /** A longer gap between two ticks is a stall of this process. */
  stallMs: 3_000,
  /** The checks of `add` pass again within this time. */
  settleMs: 30_000,
  /** The time between two reads of the notes. It grows with the overwatches, because they share the rate limit. */
  roundMsMin: 4_000,
  roundMsPerOverwatch: 1_700,
  /** A peer is dead after so many rounds without a new note, unless a slow provider needs more time. */
  deadRounds: 2.5,
  /** The notes are in so many zones, so that two overwatches still share one if they disagree about which zones work. */
  noteZonesMax: 2,
} as const;

/** `hearsYou`: without it, a peer that only receives would not write the note that the other one waits for. */
const message = z.object({ node: z.string().min(1).max(255), note: z.string().max(noteLengthMax), hearsYou: z.boolean() });
type Message = z.output<typeof message>;
const exchangeNotes = { path: '/v1/writer', request: message, response: message, requestBytesMax: 8_192, responseBytesMax: 8_192 };

export interface SelectionParts {
  readonly views: KeptViews;
  readonly node: string;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info'>;
  readonly channel: Pick<Channel, 'peers' | 'serve' | 'fingerprint'>;
  readonly exchange: Pick<Exchange, 'views' | 'isRemoved'>;
  readonly newRun: () => string;
  readonly isReady: () => boolean;
  /** One overwatch writes all of them. Empty: this overwatch takes no part at present. */
  readonly zones: () => readonly NoteStore[];
}

export interface NoteStore extends Pick<RecordTarget, 'name' | 'readNotes' | 'writeNote'> {
  isFailing(): boolean;
  /** No peer is silent, so an earlier failure of the notes no longer matters. */
  restNotes(): void;
  /** The selection has changed. */
  wake(): void;
}

export interface WriterSelection {
  current(): Selection & { readonly held: readonly string[]; readonly hadSilence: boolean };
  /** Does nothing if it has started. */
  start(): void;
  /** Hands over to the peers. */
  stop(): Promise<void>;
}

interface Link {
  readonly peer: Peer;
  known: KnownPeer;
  receivedAt: number;
  isAsking: boolean;
}

const keysOf = (peer: Peer): readonly string[] => [peer.currentFingerprint(), peer.fingerprint];

export function createWriterSelection(parts: SelectionParts): WriterSelection {
  const { views, node, clock, logger, channel, exchange } = parts;
  const { state } = views;
  const stopping = new AbortController();
  const notes = createNoteRounds(parts, () => ownNote(true), stopping.signal);
  let links = new Map<string, Link>();
  let [run, count, settledAt, tickedAt] = ['', 0, 0, -Infinity];
  let last: { readonly summary?: string; readonly content?: string; readonly fitness?: Fitness } = {};
  let cancel: (() => void) | undefined;

  const zones = () => (stopping.signal.aborted || exchange.isRemoved() ? [] : parts.zones());
  const lacking = () => zones().flatMap((zone) => (zone.isFailing() ? zone.name : []));
  let hasSynced = false;

  function isBehind(): boolean {
    hasSynced ||= exchange.views().some(({ syncedAt }) => syncedAt !== null);
    return !hasSynced && links.size > 0;
  }

  /** After a stall, all that this overwatch knows is outdated, and its peers have not been silent. */
  function currentLinks(): readonly Link[] {
    const now = clock.now();
    if (now - tickedAt > limits.stallMs) {
      [run, settledAt, tickedAt] = [parts.newRun(), now + limits.settleMs, now];
      for (const link of links.values())
        link.known = { ...link.known, awaitedSince: undefined, ...(link.known.life !== 'dead' && { note: undefined, heardAt: now }) };
    }
    const before = links;
    links = new Map(channel.peers().map((peer) => [peer.fingerprint, linkTo(peer, before, now)]));
    return [...links.values()];
  }

  function linkTo(peer: Peer, known: Map<string, Link>, now: number): Link {
    const link = known.getOrInsertComputed(peer.fingerprint, () => {
      const isJoining = membersOf(state).some((member) => member.fingerprint === peer.fingerprint && hasJoinPending(member));
      const unheard = newPeer(peer.name ?? peer.url, now);
      return { peer, known: isJoining ? asStopped(unheard) : unheard, receivedAt: -Infinity, isAsking: false };
    });
    return Object.assign(link, { peer });
  }

  function fitness(): Fitness {
    const [all, failing] = [zones(), lacking()];
    if (all.length === 0) return 'stopped';
    if (!parts.isReady()) return 'unready';
    if (failing.length === all.length) return 'failing';
    if (!reachesServers(state.health)) return 'blind';
    // A zone that is lost for all overwatches must not decide which of them writes the other zones.
    const ofPeers = [...links.values()].flatMap(({ known }) => (known.life === 'alive' && known.note) || []);
    if (failing.some((zone) => ofPeers.some((note) => !note.lacks(zone)))) return 'partial';
    if (isBehind()) return 'behind';
    return clock.now() < settledAt ? 'settling' : 'ready';
  }

  function current(): ReturnType<WriterSelection['current']> {
    const [all, now] = [currentLinks(), clock.now()];
    const peers = all.map(({ known }) => known);
    const held = all.flatMap(({ peer, known }) =>
      now < known.heldUntil ? [...announcedAddressesOf(state.intent, peer), new URL(peer.url).hostname.replace(/^\[|\]$/g, '')] : [],
    );
    return {
      ...selectWriter({ name: node, fitness: fitness() }, peers, now),
      held,
      hadSilence: peers.some((peer) => wasSilent(peer, now)),
    };
  }

  function ownNote(isStored: boolean): string {
    const { union, held } = current();
    const results = isStored || union !== undefined ? views.ofAll(addressResults) : new Map();
    const header = { run, count: ++count, fitness: fitness(), hasUnion: union !== undefined && union.reason !== 'reported' };
    return encodeNote(channel.fingerprint() ?? '', { ...header, held, results, lacking: lacking() });
  }

  const messageTo = (link: Link | undefined): Message => ({
    node,
    note: ownNote(false),
    hearsYou: link !== undefined && clock.now() - link.receivedAt < silenceMs,
  });

  function receive(peer: Peer, { node: name, note: text, hearsYou }: Message): Link | undefined {
    const link = currentLinks().find((each) => each.peer.fingerprint === peer.fingerprint);
    const note = decodeNote(keysOf(peer), text);
    if (link === undefined || note === undefined) return link;
    link.receivedAt = clock.now();
    if (hearsYou || note.fitness === 'stopped') link.known = { ...afterMessage(link.known, note, clock.now()), name };
    return link;
  }

  async function ask(link: Link): Promise<void> {
    link.isAsking = true;
    try {
      receive(link.peer, await link.peer.request(exchangeNotes, messageTo(link), limits.requestMsMax));
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      if (error instanceof OutdatedError) link.known = asStopped(link.known);
    } finally {
      link.isAsking = false;
    }
  }

  function tick(): void {
    const stores = zones();
    if (stores.length === 0) links.clear();
    if (stores.length === 0) return;
    const [all, own, now] = [currentLinks(), fitness(), clock.now()];
    tickedAt = now;
    if (own === 'unready' || own === 'failing' || own === 'blind' || own === 'partial') settledAt = now + limits.settleMs;
    for (const link of all) if (!link.isAsking && (own !== last.fitness || now - link.known.heardAt >= limits.tickMs / 2)) void ask(link);
    notes.tick(stores, all);
    const { role, writer, union, held, notes: ofPeers } = current();
    const summary = JSON.stringify([role, writer, union !== undefined]);
    const content = JSON.stringify([summary, held, ofPeers.map((note) => note.content)]);
    if (summary !== last.summary && all.length > 0) logger.info({ role, writer, union: union?.peers }, 'writer selected');
    if (content !== last.content) for (const each of parts.zones()) each.wake();
    last = { summary, content, fitness: own };
  }

  channel.serve(exchangeNotes, (received, peer) => messageTo(receive(peer, received)));
  return {
    current,
    start() {
      cancel ??= every(clock, limits.tickMs, tick);
    },
    async stop() {
      cancel?.();
      stopping.abort();
      if (last.fitness !== undefined) await requestAll(channel, exchangeNotes, messageTo(undefined), limits.farewellMsMax);
    },
  };
}

/** Returns the results of the zones in which the request has succeeded. Rejects if there is none. */
async function inAnyZone<T>(stores: readonly NoteStore[], request: (store: NoteStore) => Promise<T>): Promise<ReadonlyMap<NoteStore, T>> {
  const requests = stores.map(async (store) => [store, await request(store)] as const);
  await Promise.any(requests);
  return new Map((await Promise.allSettled(requests)).flatMap((result) => (result.status === 'fulfilled' ? [result.value] : [])));
}

function noteOf({ peer, known }: Link, texts: ReadonlyMap<string, string>): StoredNote | undefined {
  const stored = [...texts].flatMap(([name, text]) => {
    const note = decodeNote(keysOf(peer), text);
    return note === undefined ? [] : { name, text, note };
  });
  // A renamed peer has left a note under its former name.
  return stored.find(({ name }) => name === known.name) ?? stored[0];
}

function createNoteRounds({ node, clock }: SelectionParts, ownNote: () => string, signal: AbortSignal) {
  let nextAt = 0;
  let writeMs = 0;

  async function round(stores: readonly NoteStore[], links: readonly Link[], roundMs: number): Promise<void> {
    const silent = () => links.filter(({ known }) => isSilent(known, clock.now()));
    const begun = clock.now();
    const reads = await inAnyZone(stores, (store) => store.readNotes(signal));
    const readAt = clock.now();
    // The peer ends its present round, and then reads and writes.
    const answerMs = Math.max(roundMs, readAt - begun) + limits.tickMs + (readAt - begun) + writeMs;
    const deadMs = Math.max(limits.deadRounds * roundMs, answerMs);
    for (const link of silent()) {
      const byZone = new Map(Array.from(reads, ([{ name }, texts]) => [name, noteOf(link, texts)]));
      link.known = afterRead(link.known, byZone, begun, deadMs);
    }
    const awaited = silent().filter(({ known }) => known.life !== 'dead');
    if (awaited.length === 0) return;
    const text = ownNote();
    await inAnyZone([...reads.keys()], (store) =>
      store.writeNote(node, text, signal).catch((error: TargetError) => {
        // A zone that accepts no notes must not prevent a failover.
        if (error.isRejection !== true && error.isUnauthorized !== true) throw error;
      }),
    );
    writeMs = clock.now() - readAt;
    for (const link of silent())
      if (awaited.includes(link)) link.known = { ...link.known, awaitedSince: link.known.awaitedSince ?? clock.now() };
  }

  return {
    tick(stores: readonly NoteStore[], links: readonly Link[]): void {
      const now = clock.now();
      const hasSilent = links.some(({ known }) => isSilent(known, now));
      if (!hasSilent) for (const store of stores) store.restNotes();
      if (!hasSilent || now < nextAt) return;
      const roundMs = Math.max(limits.roundMsMin, limits.roundMsPerOverwatch * (links.length + 1));
      nextAt = Infinity;
      const working = stores.filter((store) => !store.isFailing());
      void round((working.length > 0 ? working : stores).slice(0, limits.noteZonesMax), links, roundMs)
        .catch(() => {
          // The peers may have been unable to write as well. The store reports the error.
          for (const link of links) link.known = { ...link.known, awaitedSince: undefined };
        })
        .finally(() => (nextAt = now + roundMs - limits.tickMs / 2));
    },
  };
}
