/** Reads the synced batches of a log, and checks the hash chain and the order of times on every read. A large batch is decoded in steps. */

import type { Event, LogPlace } from '../../../events/event.ts';
import type { Codec } from '../batch-codec.ts';
import type { BatchStore } from '../batch-store.ts';
import { isBlock } from '../blocks/block-layout.ts';
import { wholeNumberAt } from '../blocks/message-pack.ts';
import { createRunDecoder } from '../blocks/result-runs.ts';
import { verifiedBlocks, verifiedLinks } from '../blocks/verified-links.ts';
import { bytesInStep } from '../encoding/large-values.ts';
import { type Link, timeOffsetOf } from '../hash-chain.ts';
import { joinCheckpoints } from '../joined-checkpoints.ts';
import {
  type Batch,
  closedLog,
  deletedEvents,
  type EventLog,
  groupEvents,
  lastPositionOf,
  notInLog,
  type ResultRun,
  type StoredBatch,
  type TimeSpan,
  timeAfter,
} from '../log.ts';
import type { LogBounds } from './log-bounds.ts';

export interface BatchReader extends Pick<EventLog, 'read' | 'readStored' | 'readEvents' | 'readRuns' | 'readTimes' | 'size'> {
  /** Running and later reads throw `log-closed`. */
  close(): void;
  isClosed(): boolean;
}

export interface BatchReaderOptions {
  readonly store: Pick<BatchStore, 'read' | 'size'>;
  readonly node: string;
  readonly codec: Codec;
  /** Awaited between the steps of a large batch. Default: it is decoded at once. */
  readonly pause?: (() => Promise<void>) | undefined;
  /** The reader serves one question, so it keeps the last large batch for the next read. */
  readonly isOfQuestion?: boolean | undefined;
}

const isLarge = ({ bytes }: Link): boolean => bytes.length > 4 * bytesInStep && !isBlock(bytes);

/** A batch or a block. */
type Span<E extends LogPlace = LogPlace> = { readonly events: readonly E[] };

export function createBatchReader(bounds: Pick<LogBounds, 'start' | 'synced'>, options: BatchReaderOptions): BatchReader {
  const { store, node, codec, pause, isOfQuestion } = options;
  let closed = false;
  let kept: { readonly batch: StoredBatch; readonly upcast: boolean } | undefined;

  async function decodeLarge({ bytes, first, hash }: Link, upcast: boolean): Promise<StoredBatch> {
    if (kept?.batch.first === first && kept.upcast === upcast) return kept.batch;
    const steps = codec.decodeLarge(bytes, first, node, Buffer.from(hash), upcast);
    let step = steps.next();
    for (; !step.done; step = steps.next()) if (pause !== undefined) await pause();
    assertOpen();
    if (isOfQuestion) kept = { batch: step.value, upcast };
    return step.value;
  }

  async function largeBatch(link: Link): Promise<Batch> {
    const { first, last, at, hash, events } = await decodeLarge(link, true);
    return { first, last, at, hash, events: events as readonly Event[] };
  }

  function assertOpen(): void {
    if (closed) throw closedLog();
  }

  /** Everything from the batch that contains `from` up to the current synced end, in groups. Each link is decoded when it is requested. */
  async function* groupsOf<B extends Span>(
    verify: typeof verifiedLinks,
    decode: (link: Link) => B,
    ofLarge: (link: Link) => Promise<B>,
    requested: number | undefined,
  ): AsyncGenerator<Iterable<B>> {
    assertOpen();
    const beginning = bounds.start();
    const from = requested ?? beginning.position;
    if (!Number.isSafeInteger(from) || from < 1) throw notInLog(from);
    if (from < beginning.position) throw deletedEvents(`position ${from}`, beginning);
    const upTo = bounds.synced();
    if (from > upTo.position) return;
    let at = 0;
    function inOrder(span: B): B {
      at = timeAfter(span.events, at);
      return span;
    }
    function* decoded(links: readonly Link[]): Generator<B> {
      for (const link of links) yield inOrder(decode(link));
    }
    try {
      for await (const links of verify(store.read(from), from, upTo, beginning)) {
        let begin = 0;
        for (const [index, link] of links.entries()) {
          if (!isLarge(link)) continue;
          yield decoded(links.slice(begin, index));
          yield [inOrder(await ofLarge(link))];
          begin = index + 1;
        }
        yield decoded(links.slice(begin));
        assertOpen();
      }
    } catch (error) {
      assertOpen();
      // The batch was deleted before the store read it.
      throw at === 0 && from < bounds.start().position ? deletedEvents(`position ${from}`, bounds.start()) : error;
    }
  }

  async function* readAs<B extends Span>(
    decode: (bytes: Uint8Array, first: number, node: string, hash: Uint8Array) => B,
    ofLarge: (link: Link) => Promise<B>,
    from: number | undefined,
  ): AsyncGenerator<B> {
    // A copy of the hash, because a view would keep the whole record in memory.
    const ofSmall = ({ bytes, first, hash }: Link): B => decode(bytes, first, node, Buffer.from(hash));
    for await (const batches of groupsOf(verifiedLinks, ofSmall, ofLarge, from)) {
      for (const batch of batches) {
        yield batch;
        assertOpen();
      }
    }
  }

  async function* inGroups<E extends LogPlace>(groups: AsyncIterable<Iterable<Span<E>>>): AsyncGenerator<readonly E[]> {
    for await (const spans of groups) {
      let events: E[] = [];
      for (const span of spans) {
        for (const event of span.events) events.push(event);
        if (events.length < groupEvents) continue;
        yield events;
        assertOpen();
        events = [];
      }
      if (events.length > 0) yield events;
    }
  }

  const decodeBatch = ({ bytes, first, hash }: Link): Batch => codec.decodeBatch(bytes, first, node, hash);

  function readRuns(from: number | undefined): AsyncGenerator<readonly (Event | ResultRun)[]> {
    const runsOf = createRunDecoder(codec, node, from ?? 1);
    const decode = (link: Link): Span<Event | ResultRun> => (isBlock(link.bytes) ? { events: runsOf(link) } : decodeBatch(link));
    return inGroups(groupsOf(verifiedBlocks, decode, largeBatch, from));
  }

  function readTimes(from: number): AsyncGenerator<readonly TimeSpan[]> {
    const runsOf = createRunDecoder(codec, node, from);
    const spanOf = (item: Event | ResultRun): TimeSpan => ({ position: item.position, last: lastPositionOf(item), at: item.at });
    function decode(link: Link): Span<TimeSpan> {
      const { bytes, first, last } = link;
      if (isBlock(bytes)) return { events: runsOf(link).map(spanOf) };
      return { events: [{ position: first, last, at: wholeNumberAt(bytes, timeOffsetOf(bytes) as number) ?? decodeBatch(link).at }] };
    }
    return inGroups(groupsOf(verifiedBlocks, decode, async (link) => decode(link), from));
  }

  return {
    read: ({ from } = {}) => readAs(codec.decodeBatch, largeBatch, from),
    readStored: ({ from } = {}) => readAs(codec.decodeStored, (link) => decodeLarge(link, false), from),
    readEvents: ({ from } = {}) =>
      joinCheckpoints(inGroups(groupsOf(verifiedLinks, decodeBatch, largeBatch, from)), { isBeginning: from === undefined }),
    readRuns: ({ from } = {}) => joinCheckpoints(readRuns(from), { isBeginning: from === undefined }),
    readTimes,
    async size(from = bounds.start().position) {
      assertOpen();
      return store.size(from);
    },
    close() {
      closed = true;
    },
    isClosed: () => closed,
  };
}
