/** The connection of an event stream: how much its client has not read, and whether it is still there. */
import type { Socket } from 'node:net';
import type { WebSocket } from '@fastify/websocket';
import type { Clock } from '../../platform/clock.ts';
import { apiLimits } from '../http/limits.ts';

export interface StreamSender {
  /** Messages sent together leave in one packet. */
  send(text: string | Buffer): void;
  /** Memory that the data needs that the client has not read. */
  unsentBytes(): number;
  /** Resolves when the data was passed to the kernel, or the connection failed. */
  drained(): Promise<void>;
}

/** `raw` is the connection under `socket`. */
export function createStreamSender(socket: WebSocket, raw: Socket): StreamSender {
  let isCorked = false;
  let unsentMessages = 0;

  function messageSent(): void {
    unsentMessages -= 1;
  }

  function uncork(): void {
    isCorked = false;
    raw.uncork();
  }

  return {
    send(text) {
      if (!isCorked) {
        isCorked = true;
        raw.cork();
        setImmediate(uncork);
      }
      unsentMessages += 1;
      socket.send(text, { binary: false }, messageSent);
    },
    unsentBytes: () => socket.bufferedAmount + unsentMessages * apiLimits.streamMessageOverheadBytes,
    drained: () => drained(raw),
  };
}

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

/** Pings every few seconds, after `onTick`. Disconnects a client that sends no pongs, after `onSilence`. Returns a function that ends it. */
export function keepAlive(socket: WebSocket, clock: Clock, onTick: () => void, onSilence: () => void): () => void {
  let lastPongAt = clock.now();
  let cancel = clock.schedule(clock.now() + apiLimits.streamTickMs, tick);

  function tick(): void {
    cancel = clock.schedule(clock.now() + apiLimits.streamTickMs, tick);
    if (clock.now() - lastPongAt > apiLimits.streamSilentMsMax) {
      onSilence();
      socket.terminate();
      return;
    }
    onTick();
    socket.ping();
  }

  socket.on('pong', () => {
    lastPongAt = clock.now();
  });
  return () => cancel();
}
