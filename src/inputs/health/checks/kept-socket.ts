/** Holds the connection of an HTTPS check between its runs, in the thread that runs them. `servers/kept-connections.ts` decides for how long. One of HTTP/2 is not held. */
import type { Socket } from 'node:net';
import { type Attempt, attempt } from '../attempt.ts';
import type { Check, CheckTarget } from '../check.ts';
import type { ConnectionOptions } from '../connection/connection.ts';
import { sendRequest, startExchange } from './http-check.ts';

export interface KeptSocket {
  /** The first call opens the connection. */
  check(signal: AbortSignal): ReturnType<Check>;
  close(): void;
}

/** `setIdle` reports whether the connection waits for another check: only a success whose response was read to its end leaves it open. */
export function createKeptSocket(options: ConnectionOptions, of: CheckTarget, setIdle: (isIdle: boolean) => void): KeptSocket {
  const opening: CheckTarget = { ...of, headers: { ...of.headers, Connection: 'keep-alive' }, reportsCertificate: true };
  // A connection that a NAT has dropped is silent, and the check on a new one must follow soon.
  const reusing = { ...opening, timeoutMs: Math.ceil(of.timeoutMs / 4) };
  let idle: Socket | undefined;

  function take(): Socket | undefined {
    const socket = idle;
    idle = undefined;
    setIdle(false);
    return socket?.off('data', close).off('end', close).off('close', close);
  }

  function close(): void {
    take()?.destroySoon();
  }

  function hold(socket: Socket): void {
    // Bytes without a request, such as a 408, would pass for the next response.
    idle = socket.on('data', close).on('end', close).on('close', close);
    setIdle(true);
  }

  function holdAfterResponse(attempt: Attempt, socket: Socket): void {
    // Node's client emits it after a complete response that allows another request.
    socket.once('free', () => attempt.handOver(hold));
  }

  function start(attempt: Attempt): void {
    const socket = take();
    const exchange = { attempt, options, redirects: 0 };
    // An error of an idle connection would end the thread. Its `close` follows.
    if (socket === undefined)
      return void startExchange({ ...exchange, beforeHttp1: (opened) => holdAfterResponse(attempt, opened.on('error', ignore)) });
    const { bytesRead } = socket;
    attempt.use(socket);
    attempt.atEnd(() => socket.bytesRead === bytesRead && socket.destroy());
    holdAfterResponse(attempt, socket);
    sendRequest(exchange, socket);
  }

  return { check: (signal) => attempt(idle === undefined ? opening : reusing, signal, start), close };
}

function ignore(): void {}
