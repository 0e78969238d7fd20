/**
 * An exchange of datagrams with a server, for protocols without a connection: one request, repeated every second until the reply arrives, so
 * that a lost packet shows as a delay. Addresses that this machine cannot reach are skipped.
 */
import type { Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { Attempt } from '../attempt.ts';
import { failOnError, withAddresses } from './connection.ts';

const repeatMs = 1_000;

export interface DatagramExchange {
  readonly openSocket: (family: 4 | 6) => Socket | Promise<Socket>;
  /** Not 0, also for protocols without ports. */
  readonly port: number;
  readonly request: (family: 4 | 6) => Buffer;
  /** Returns whether this was the reply; the socket is closed then. */
  readonly receive: (message: Buffer, address: string) => boolean;
}

export function exchangeDatagrams(attempt: Attempt, exchange: DatagramExchange): void {
  withAddresses(attempt, (addresses) => {
    attempt.enter('firstByte');
    void sendTo(attempt, exchange, addresses);
  });
}

/** Never rejects. */
async function sendTo(attempt: Attempt, exchange: DatagramExchange, [address = '', ...others]: readonly string[]): Promise<void> {
  const family = isIPv6(address) ? 6 : 4;
  attempt.found({ address });
  const tryNext = (error: unknown) => {
    if (others.length > 0) void sendTo(attempt, exchange, others);
    else attempt.fail(error);
  };
  try {
    const socket = await exchange.openSocket(family);
    let timer: NodeJS.Timeout | undefined;
    let isOpen = true;
    const close = () => {
      clearInterval(timer);
      if (isOpen) socket.close();
      isOpen = false;
    };
    attempt.atEnd(close);
    if (!isOpen) return;
    socket.on('error', (error) => {
      close();
      if (timer === undefined) tryNext(error);
      else attempt.fail(error);
    });
    socket.on('message', (message) => failOnError(attempt, () => exchange.receive(message, address) && close()));
    // On a connected socket, the kernel drops packets from other senders and reports ICMP errors.
    socket.connect(exchange.port, address);
    socket.once('connect', () => {
      const request = exchange.request(family);
      timer = setInterval(() => socket.send(request), repeatMs);
      socket.send(request);
    });
  } catch (error) {
    // Without IPv6 in the kernel, there are no sockets for it.
    tryNext(error);
  }
}
