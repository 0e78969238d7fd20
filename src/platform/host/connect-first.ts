/**
 * Connects to a host with several addresses. Each address gets a head start, and then runs beside the next one (Happy Eyeballs, RFC 8305).
 * Node instead gives up each address but the last after a fraction of a second, and never reaches a distant host with A and AAAA records.
 */
import { isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import { errorCode } from '../error-code.ts';
import { type Time, type Timer, timeoutError } from './time.ts';

/** curl has the same head start. */
const headStartMs = 200;
/** These errors only show that this machine cannot use an address, so the error of another address explains more. */
const withoutRoute = /^(?:ENETUNREACH|ENETDOWN|EACCES|EPERM|EADDRNOTAVAIL|EAFNOSUPPORT)$/;

export interface Race {
  readonly connect: (address: string) => Socket;
  readonly opened: (socket: Socket, address: string) => void;
  /** Called when all addresses have failed. */
  readonly failed: (error: unknown) => void;
}

/** A failure ends a head start early. The first connection is used. Returns a function that cancels the connections that are not open yet. */
export function connectFirst(time: Time, addresses: readonly string[], { connect, opened, failed }: Race): () => void {
  const waiting = [...addresses];
  const connecting = new Set<Socket>();
  const errors: unknown[] = [];
  let timer: Timer | undefined;

  function cancel(): void {
    time.clear(timer);
    waiting.length = 0;
    for (const socket of connecting) socket.destroy();
  }

  function tryNext(): void {
    time.clear(timer);
    const address = waiting.shift();
    if (address === undefined) return;
    const socket = connect(address);
    connecting.add(socket);
    if (waiting.length > 0) timer = time.setTimeout(tryNext, headStartMs);
    const onError = (error: unknown) => {
      connecting.delete(socket);
      errors.push(error);
      tryNext();
      if (connecting.size === 0) failed(errors.find((each) => !withoutRoute.test(errorCode(each) ?? '')) ?? error);
    };
    socket.once('error', onError);
    socket.once('connect', () => {
      socket.off('error', onError);
      connecting.delete(socket);
      cancel();
      opened(socket, address);
    });
  }

  tryNext();
  return cancel;
}

/** Many dead addresses of one family must not delay the other family (RFC 8305 section 4). */
export function alternating(addresses: readonly string[], firstFamily = 6): readonly string[] {
  const first = addresses.filter((address) => isIP(address) === firstFamily);
  const second = addresses.filter((address) => isIP(address) !== firstFamily);
  return addresses.flatMap((_, index) => [first[index], second[index]].filter((address) => address !== undefined));
}

export interface DialLimits {
  /** It has no effect on the open connection. */
  readonly signal?: AbortSignal | undefined;
  /** The lookup of the name counts too. */
  readonly timeoutMs?: number | undefined;
}

export type Dial = (destination: TcpNetConnectOpts & { readonly host: string }, limits: DialLimits) => Promise<Socket>;

export function createDial(
  time: Time,
  lookup: (name: string) => Promise<readonly { readonly address: string }[]>,
  connect: (options: TcpNetConnectOpts) => Socket,
): Dial {
  return async (destination, { signal, timeoutMs }) => {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<Socket>();
    const abort = () => reject(signal?.reason);
    signal?.addEventListener('abort', abort);
    const timer = timeoutMs === undefined ? undefined : time.setTimeout(() => reject(timeoutError()), timeoutMs);
    let cancel: (() => void) | undefined;
    try {
      const { host } = destination;
      const found = isIP(host) === 0 ? await Promise.race([lookup(host), promise as Promise<never>]) : [{ address: host }];
      const addresses = found.map(({ address }) => address);
      cancel = connectFirst(time, alternating(addresses, isIP(addresses[0] ?? '')), {
        connect: (address) => connect({ ...destination, host: address }),
        opened: resolve,
        failed: reject,
      });
      return await promise;
    } finally {
      cancel?.();
      time.clear(timer);
      signal?.removeEventListener('abort', abort);
    }
  };
}
