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
import { z } from 'zod';
import { type Translation, translateText } from '../../base/compatibility/translation.ts';
import { serviceName } from '../../base/values/scalars.ts';
import { type EventLog, LogError } from '../../engine/log/log.ts';
import { catalogue, type Event, type EventType, isAbout } from '../../events/event.ts';
import { eventToLine } from '../../events/ndjson.ts';
import type { Clock } from '../../platform/clock.ts';
import { schemaError } from '../http/errors.ts';
import { apiLimits } from '../http/limits.ts';
import { type ChangeFrame, createPastChanges, follows, type PastChanges, type RecentChanges } from './changes.ts';
import type { LogTail, Subscriber } from './log-tail.ts';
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
  const { log, recent, tail, slices, clock } = source;
  const turns = slices.join();
  const isFiltered = query.type !== undefined || query.service !== undefined;
  // Changes are known from the applied position on. Events that are applied but not synced yet would count as past.
  let next = query.from ?? (query.changes ? log.end : log.synced).position + 1;
  let isOpen = true;
  let fold: PastChanges | undefined;
  /** The index of this stream in the recent changes. */
  let changeIndex = query.changes ? recent?.indexAfter(next - 1) : undefined;
  /** The changes of this event, and earlier ones, are not taken from there. */
  let recentAfter = next - 1;
  let isCorked = false;
  let unsentMessages = 0;
  let lastPongAt = clock.now();
  let cancelTick: (() => void) | undefined;
  let endWait: (() => void) | undefined;
  let stopListening: (() => void) | undefined;

  function close(code: number, reason: string): void {
    if (!isOpen) return;
    end();
    socket.close(code, reason);
  }

  function end(): void {
    isOpen = false;
    tail.leave(member);
    cancelTick?.();
    stopListening?.();
    endWait?.();
  }

  /** Whether the next event must wait for changes that precede it. */
  const awaitsChanges = () => isOpen && changeIndex !== undefined && recent?.isDerivingBefore(next) === true;

  async function changesDerived(): Promise<void> {
    while (awaitsChanges()) await new Promise<void>((resolve) => (endWait = resolve));
  }

  /** Messages sent together leave in one packet. */
  function send(text: string | Buffer): void {
    if (!isCorked) {
      isCorked = true;
      raw.cork();
      setImmediate(() => {
        isCorked = false;
        raw.uncork();
      });
    }
    unsentMessages += 1;
    socket.send(translation === undefined ? text : translateText(String(text), translation), { binary: false }, messageSent);
  }

  function messageSent(): void {
    unsentMessages -= 1;
  }

  /** Memory that the data needs that the client has not read. */
  function unsentBytes(): number {
    return socket.bufferedAmount + unsentMessages * apiLimits.streamMessageOverheadBytes;
  }

  function sendChanges(frames: readonly ChangeFrame[]): void {
    for (const { service, text } of frames) if (query.service === undefined || query.service === service) send(text);
  }

  /** Sends the recent changes up to those that follow event `position`. */
  function sendRecent(position: number): void {
    if (recent === undefined || changeIndex === undefined) return;
    if (changeIndex < recent.oldest) {
      close(closeCodes.tooSlow, String(next));
      return;
    }
    for (let frame = recent.at(changeIndex); frame !== undefined && frame.position <= position; frame = recent.at(changeIndex)) {
      if (follows(frame, recentAfter)) sendChanges([frame]);
      changeIndex += 1;
    }
  }

  /** An event and its changes are sent together, so that the resume position is always after both. */
  function take(event: Event, line: Buffer | undefined): void {
    if (!isOpen || event.position < next) return;
    if (event.position > next) {
      close(closeCodes.belowRetention, String(event.position));
      return;
    }
    const past = fold?.apply(event);
    if (past === undefined) sendRecent(event.position - 1);
    else sendChanges(past.before);
    if (!isOpen) return;
    if (isWanted(event, query)) send(line ?? eventToLine(event));
    next = event.position + 1;
    if (past === undefined) sendRecent(event.position);
    else {
      sendChanges(past.after);
      changeIndex = recent?.indexAfter(event.position);
      if (changeIndex !== undefined) {
        fold = undefined;
        recentAfter = event.position;
        sendRecent(event.position);
      }
    }
  }

  const member: Subscriber = {
    get next() {
      return next;
    },
    receive(event, line) {
      if (awaitsChanges()) {
        tail.leave(member);
        changesDerived().then(catchUp).catch(fail);
        return;
      }
      // Checked before the event is added: a large event does not mean that the client is slow.
      closeIfSlow();
      take(event, line);
    },
    fail,
  };

  function closeIfSlow(): void {
    if (isOpen && unsentBytes() > apiLimits.streamUnsentBytesMax) close(closeCodes.tooSlow, String(next));
  }

  function fail(error: unknown): void {
    if (!isOpen) return;
    const why = error instanceof LogError ? error.code : undefined;
    if (why === 'log-dropped') {
      close(closeCodes.belowRetention, String(log.oldest.position));
      return;
    }
    const isStopping = why === 'log-closed';
    if (!isStopping) source.onError(error);
    const [code, reason] = isStopping ? stopping : unreadable;
    close(code, reason);
  }

  /** Replays the events before the start of the stream, if past changes are requested. */
  async function replayToStart(): Promise<void> {
    fold = createPastChanges();
    await turns.pause();
    for await (const { events } of log.read()) {
      for (const event of events) {
        if (!isOpen || event.position >= next) return;
        fold.apply(event);
        await turns.pause();
      }
    }
  }

  async function catchUp(): Promise<void> {
    if (query.changes && changeIndex === undefined) await replayToStart();
    while (isOpen && !tail.join(member)) {
      await turns.pause();
      for await (const { events } of log.read({ from: next })) {
        for (const event of events) {
          if (awaitsChanges()) await changesDerived();
          if (!isOpen) return;
          take(event, undefined);
          if (unsentBytes() > apiLimits.streamPacedBytes) await drained(raw);
          await turns.pause();
        }
      }
    }
  }

  /** Every few seconds: sends a ping and the current position, and checks that the client is still connected. */
  function tick(): void {
    cancelTick = clock.schedule(clock.now() + apiLimits.streamTickMs, tick);
    if (clock.now() - lastPongAt > apiLimits.streamSilentMsMax) {
      end();
      socket.terminate();
      return;
    }
    if (isFiltered && next > 1 && !awaitsChanges()) send(JSON.stringify({ bookmark: next - 1 }));
    socket.ping();
  }

  socket.on('pong', () => {
    lastPongAt = clock.now();
  });
  socket.on('close', () => {
    if (isOpen) end();
  });
  cancelTick = clock.schedule(clock.now() + apiLimits.streamTickMs, tick);
  if (query.changes)
    stopListening = recent?.subscribe(() => {
      if (!isOpen || fold !== undefined) return;
      sendRecent(next - 1);
      // Only after the last change of an event, because the client continues behind it.
      if (awaitsChanges()) return;
      closeIfSlow();
      endWait?.();
    });
  return { caughtUp: catchUp().catch(fail), close };
}

/** Changes have no event type, so the `type` filter does not apply to them. */
function isWanted(event: Event, { type, service }: StreamQuery): boolean {
  if (type !== undefined && event.type !== type) return false;
  return service === undefined || isAbout(event, service);
}

/** Resolves when the data was passed to the kernel, or the connection failed. */
function drained(raw: Socket): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      raw.off('drain', done);
      raw.off('close', done);
      resolve();
    };
    if (raw.destroyed || !raw.writableNeedDrain) return resolve();
    raw.on('drain', done).on('close', done);
  });
}

const eventTypes = catalogue.map(({ type }) => type) as [EventType, ...EventType[]];
const fromExpected = 'expected a position from 1 on';

const query = z.strictObject({
  from: z
    .string(fromExpected)
    .regex(/^[1-9]\d{0,14}$/, fromExpected)
    .transform(Number)
    .optional(),
  type: z.enum(eventTypes, 'expected the type of an event').optional(),
  service: serviceName.optional(),
  changes: z
    .enum(['true', 'false'], 'expected true or false')
    .default('false')
    .transform((text) => text === 'true'),
});

/** `from`: the first requested position; undefined: only new events. */
export type StreamQuery = z.output<typeof query>;

export function parseStreamQuery(parameters: unknown): StreamQuery | { readonly problem: string } {
  const parsed = query.safeParse(parameters);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(({ path, message }) => ({
    instancePath: path.map((part) => `/${String(part)}`).join(''),
    message,
  }));
  return { problem: schemaError({ part: 'querystring', problems }).body.error };
}
