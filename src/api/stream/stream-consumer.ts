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
import { type EventLog, LogError } from '../../engine/log/log.ts';
import type { Event } from '../../events/event.ts';
import type { Pause } from '../../history/threads/reading-thread.ts';
import type { Clock } from '../../platform/clock.ts';
import { apiLimits } from '../http/limits.ts';
import type { RecentChanges } from './changes.ts';
import type { Cursor } from './cursor.ts';
import type { LogTail, Subscriber } from './log-tail.ts';
import type { LongRead } from './long-reads.ts';
import { closeCodes } from './message-schema.ts';
import { followPast } from './past-changes.ts';
import { createStreamMessages, type StreamMessages } from './stream-messages.ts';
import type { StreamQuery } from './stream-query.ts';
import { createStreamSequencer, type StreamSequencer } from './stream-sequencer.ts';
import { createStreamSender, keepAlive, type StreamSender } from './stream-socket.ts';
import type { TimeSlices } from './time-slices.ts';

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

export interface StreamRequest {
  readonly query: StreamQuery;
  /** The first event to read. It is that of `start` if the reader may lack changes of that event. */
  readonly first: number;
  readonly start: Cursor;
}

/** `raw` is the connection under `socket`. */
export function serveStream(source: StreamSource, socket: WebSocket, raw: Socket, { query, first, start }: StreamRequest): StreamConsumer {
  const { recent, clock } = source;
  const sender = createStreamSender(socket, raw);
  const messages = createStreamMessages(query, start, sender.send);
  const isFiltered = query.type !== undefined || query.service !== undefined || !query.events;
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
    const isDue = isFiltered && sequencer.next() > 1 && !sequencer.awaitsChanges();
    if (isDue || query.cursor !== undefined) messages.notice({ bookmark: sequencer.next() - 1 });
  }

  const sequencer = createStreamSequencer({
    first,
    query,
    recent,
    messages,
    isOpen: () => isOpen,
    onGap: (missing, position) => close(missing === 'changes' ? closeCodes.tooSlow : closeCodes.belowRetention, String(position)),
  });
  const reader = createReader(source, { sequencer, sender, query, isOpen: () => isOpen, close });
  const stopPings = keepAlive(socket, clock, sendBookmark, end);
  const stopTouches = query.touched ? sendTouches(source, sender, messages) : undefined;
  socket.on('close', () => {
    if (isOpen) end();
  });
  // Without a first cursor, a reader would miss what happens between an early disconnection and its return.
  if (query.cursor !== undefined) sendBookmark();
  return { caughtUp: reader.start(), close };
}

/** One message stands for all changes before it, so none is added while earlier ones are unread. Returns a function that ends them. */
function sendTouches({ recent, clock }: StreamSource, sender: StreamSender, messages: StreamMessages): () => void {
  let touched = 0;
  let cancel: (() => void) | undefined;
  const schedule = () => clock.schedule(clock.now() + apiLimits.streamTouchedMs, send);
  function send(): void {
    const isSlow = sender.unsentBytes() > apiLimits.streamPacedBytes;
    cancel = isSlow ? schedule() : undefined;
    if (!isSlow) messages.notice({ touched });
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
  readonly sequencer: StreamSequencer;
  readonly sender: StreamSender;
  readonly query: StreamQuery;
  readonly isOpen: () => boolean;
}

/** Passes the events to the sequencer: from the log until it has caught up, then from its tail. */
function createReader(source: StreamSource, stream: Stream): { start(): Promise<void>; stop(): void } {
  const { log, recent, tail, slices } = source;
  const { sequencer, sender, isOpen } = stream;
  const turns = slices.join();
  const fail = (error: unknown) => closeOnError(source, stream, error);
  let endWait: (() => void) | undefined;
  let past = sequencer.isReplaying() ? openPast(source, stream, turns.pause) : undefined;

  function endReplay(): void {
    past?.end();
    past = undefined;
  }

  async function pace(): Promise<void> {
    if (sender.unsentBytes() > apiLimits.streamPacedBytes) await sender.drained();
    await turns.pause();
  }

  async function take(event: Event, hash: Uint8Array): Promise<void> {
    if (past === undefined || event.position !== sequencer.next()) return sequencer.take(event, hash, undefined);
    for (const _ of sequencer.takePast(event, hash, await past.changesOf(event.position))) await pace();
    if (!sequencer.isReplaying()) endReplay();
  }

  async function changesDerived(): Promise<void> {
    while (sequencer.awaitsChanges()) await new Promise<void>((resolve) => (endWait = resolve));
  }

  const member: Subscriber = {
    get next() {
      return sequencer.next();
    },
    receive(event, hash, line) {
      if (sequencer.awaitsChanges() || sequencer.isReplaying()) {
        tail.leave(member);
        changesDerived().then(catchUp).catch(fail);
        return;
      }
      // Checked before the event is added: a large event does not mean that the client is slow.
      closeIfSlow(stream);
      sequencer.take(event, hash, line);
    },
    fail,
  };

  async function catchUp(): Promise<void> {
    // The tail cannot wait for the changes of a replay.
    const needsReplay = () => sequencer.isReplaying() && sequencer.next() <= log.synced.position;
    while (isOpen() && (needsReplay() || !tail.join(member))) {
      await turns.pause();
      for await (const { events, hash } of log.read({ from: sequencer.next() })) {
        for (const event of events) {
          if (sequencer.awaitsChanges()) await changesDerived();
          if (!isOpen()) return;
          await take(event, hash);
          await pace();
        }
      }
    }
  }

  function onChange(): void {
    if (!isOpen() || sequencer.isReplaying()) return;
    sequencer.sendPreceding();
    // Only after the last change of an event, because the client continues behind it.
    if (sequencer.awaitsChanges()) return;
    closeIfSlow(stream);
    endWait?.();
  }

  const stopListening = stream.query.changes ? recent?.subscribe(onChange, sequencer.changeIndex) : undefined;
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

function openPast({ openRead }: StreamSource, { sequencer, query, isOpen }: Stream, pause: Pause): ReturnType<typeof followPast> {
  const read = openRead(() => (isOpen() ? pause() : Promise.reject(new Error('the stream was closed'))));
  const past = followPast(read.changes, { from: sequencer.next(), service: query.service });
  return {
    ...past,
    end() {
      past.end();
      read.close();
    },
  };
}

function closeIfSlow({ sequencer, sender, isOpen, close }: Stream): void {
  if (isOpen() && sender.unsentBytes() > apiLimits.streamUnsentBytesMax) close(closeCodes.tooSlow, String(sequencer.next()));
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
