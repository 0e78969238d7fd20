/**
 * One event stream, from the requested position to its end.
 *
 *     catching up   reads the log itself, at the speed of the client
 *     caught up     receives new events immediately; a client with too much unread data is disconnected
 *
 * While the changes of many services are being derived, it sends them as they come, and then catches up with later events.
 * Every event is processed once, in order. The close reason contains the position at which to continue.
 */

import type { Socket } from 'node:net';
import type { WebSocket } from '@fastify/websocket';
import type { Translation } from '../../base/compatibility/translation.ts';
import { type EventLog, LogError } from '../../engine/log/log.ts';
import type { Event } from '../../events/event.ts';
import type { Pause } from '../../history/threads/reading-thread.ts';
import type { Clock } from '../../platform/clock.ts';
import { apiLimits } from '../http/limits.ts';
import type { RecentChanges } from './changes.ts';
import type { LogTail, Subscriber } from './log-tail.ts';
import type { LongRead } from './long-reads.ts';
import { followPast } from './past-changes.ts';
import { createStreamCursor, type StreamCursor } from './stream-cursor.ts';
import type { StreamQuery } from './stream-query.ts';
import { createStreamSender, keepAlive, type StreamSender } from './stream-socket.ts';
import type { TimeSlices } from './time-slices.ts';

/** Close codes. 4000 and above are specific to this API. */
export const closeCodes = { leaving: 1001, failed: 1011, tooSlow: 1013, badFilter: 4400, belowRetention: 4410 } as const;

export const stopping = [closeCodes.leaving, 'the node is stopping'] as const;
/** The client is authorized again when it reconnects. */
export const accessChanged = [closeCodes.leaving, 'access to the API was reconfigured, connect again'] as const;
const unreadable = [closeCodes.failed, 'log cannot be read; see the log output of the node'] as const;

/** Shared by all streams of a node. */
export interface StreamSource {
  readonly log: EventLog;
  /** Undefined if the node derives no changes. */
  readonly recent: RecentChanges | undefined;
  /** Opens the read that derives the past changes of one stream. */
  readonly openRead: (pause: Pause) => LongRead;
  readonly tail: LogTail;
  readonly slices: TimeSlices;
  readonly clock: Clock;
  /** Called for internal errors. */
  readonly onError: (error: unknown) => void;
}

export interface StreamConsumer {
  /** Resolves when the stream has caught up or is closed. */
  readonly caughtUp: Promise<void>;
  close(code: number, reason: string): void;
}

/** `raw` is the connection under `socket`. `translation` applies to every message. */
export function serveStream(
  source: StreamSource,
  socket: WebSocket,
  raw: Socket,
  query: StreamQuery,
  translation?: Translation,
): StreamConsumer {
  const { log, recent, clock } = source;
  const sender = createStreamSender(socket, raw, translation);
  const isFiltered = query.type !== undefined || query.service !== undefined;
  let isOpen = true;

  function close(code: number, reason: string): void {
    if (!isOpen) return;
    end();
    socket.close(code, reason);
  }

  function end(): void {
    isOpen = false;
    stopPings();
    stopTouches?.();
    reader.stop();
  }

  function sendBookmark(): void {
    if (isFiltered && cursor.next() > 1 && !cursor.awaitsChanges()) sender.send(JSON.stringify({ bookmark: cursor.next() - 1 }));
  }

  const cursor = createStreamCursor({
    // Changes are known from the applied position on. Events that are applied but not synced yet would count as past.
    first: query.from ?? (query.changes ? log.end : log.synced).position + 1,
    query,
    recent,
    send: sender.send,
    isOpen: () => isOpen,
    onGap: (missing, position) => close(missing === 'changes' ? closeCodes.tooSlow : closeCodes.belowRetention, String(position)),
  });
  const reader = createReader(source, { cursor, sender, query, isOpen: () => isOpen, close });
  const stopPings = keepAlive(socket, clock, sendBookmark, end);
  const stopTouches = query.touched ? sendTouches(source, sender) : undefined;
  socket.on('close', () => {
    if (isOpen) end();
  });
  return { caughtUp: reader.start(), close };
}

/** One message stands for all changes before it, so none is added while earlier ones are unread. Returns a function that ends them. */
function sendTouches({ recent, clock }: StreamSource, sender: StreamSender): () => void {
  let touched = 0;
  let cancel: (() => void) | undefined;
  const schedule = () => clock.schedule(clock.now() + apiLimits.streamTouchedMs, send);
  function send(): void {
    const isSlow = sender.unsentBytes() > apiLimits.streamPacedBytes;
    cancel = isSlow ? schedule() : undefined;
    if (!isSlow) sender.send(JSON.stringify({ touched }));
  }
  const stop = recent?.onTouch((position) => {
    touched = position;
    cancel ??= schedule();
  });
  return () => {
    stop?.();
    cancel?.();
  };
}

interface Stream extends Pick<StreamConsumer, 'close'> {
  readonly cursor: StreamCursor;
  readonly sender: StreamSender;
  readonly query: StreamQuery;
  readonly isOpen: () => boolean;
}

/** Passes the events to the cursor: from the log until it has caught up, then from its tail. */
function createReader(source: StreamSource, stream: Stream): { start(): Promise<void>; stop(): void } {
  const { log, recent, tail, slices } = source;
  const { cursor, sender, isOpen } = stream;
  const turns = slices.join();
  const fail = (error: unknown) => closeOnError(source, stream, error);
  let endWait: (() => void) | undefined;
  let past = cursor.isReplaying() ? openPast(source, stream, turns.pause) : undefined;

  function endReplay(): void {
    past?.end();
    past = undefined;
  }

  async function pace(): Promise<void> {
    if (sender.unsentBytes() > apiLimits.streamPacedBytes) await sender.drained();
    await turns.pause();
  }

  async function take(event: Event): Promise<void> {
    if (past === undefined || event.position !== cursor.next()) return cursor.take(event, undefined);
    for (const _ of cursor.takePast(event, await past.changesOf(event.position))) await pace();
    if (!cursor.isReplaying()) endReplay();
  }

  async function changesDerived(): Promise<void> {
    while (cursor.awaitsChanges()) await new Promise<void>((resolve) => (endWait = resolve));
  }

  const member: Subscriber = {
    get next() {
      return cursor.next();
    },
    receive(event, line) {
      if (cursor.awaitsChanges() || cursor.isReplaying()) {
        tail.leave(member);
        changesDerived().then(catchUp).catch(fail);
        return;
      }
      // Checked before the event is added: a large event does not mean that the client is slow.
      closeIfSlow(stream);
      cursor.take(event, line);
    },
    fail,
  };

  async function catchUp(): Promise<void> {
    // The tail cannot wait for the changes of a replay.
    const needsReplay = () => cursor.isReplaying() && cursor.next() <= log.synced.position;
    while (isOpen() && (needsReplay() || !tail.join(member))) {
      await turns.pause();
      for await (const { events } of log.read({ from: cursor.next() })) {
        for (const event of events) {
          if (cursor.awaitsChanges()) await changesDerived();
          if (!isOpen()) return;
          await take(event);
          await pace();
        }
      }
    }
  }

  function onChange(): void {
    if (!isOpen() || cursor.isReplaying()) return;
    cursor.sendPreceding();
    // Only after the last change of an event, because the client continues behind it.
    if (cursor.awaitsChanges()) return;
    closeIfSlow(stream);
    endWait?.();
  }

  const stopListening = stream.query.changes ? recent?.subscribe(onChange, cursor.changeIndex) : undefined;
  return {
    start: () => catchUp().catch(fail),
    stop() {
      tail.leave(member);
      stopListening?.();
      endReplay();
      endWait?.();
    },
  };
}

function openPast({ openRead }: StreamSource, { cursor, query, isOpen }: Stream, pause: Pause): ReturnType<typeof followPast> {
  const read = openRead(() => (isOpen() ? pause() : Promise.reject(new Error('the stream was closed'))));
  const past = followPast(read.changes, { from: cursor.next(), service: query.service });
  return {
    ...past,
    end() {
      past.end();
      read.close();
    },
  };
}

function closeIfSlow({ cursor, sender, isOpen, close }: Stream): void {
  if (isOpen() && sender.unsentBytes() > apiLimits.streamUnsentBytesMax) close(closeCodes.tooSlow, String(cursor.next()));
}

function closeOnError({ log, onError }: StreamSource, { isOpen, close }: Stream, error: unknown): void {
  if (!isOpen()) return;
  const why = error instanceof LogError ? error.code : undefined;
  if (why === 'log-dropped') {
    close(closeCodes.belowRetention, String(log.oldest.position));
    return;
  }
  const isStopping = why === 'log-closed';
  if (!isStopping) onError(error);
  const [code, reason] = isStopping ? stopping : unreadable;
  close(code, reason);
}
