/**
 * Sends a DNS query and waits for its response, for every client in the program. Retries, and the step from UDP to TCP, are left to the
 * caller. Checks open their own connections, which have stages and proxies, and share the rest.
 */
import { setMaxListeners } from 'node:events';
import { isIPv6, type Socket } from 'node:net';
import { DNSSEC_OK, encode, type Question, RECURSION_DESIRED } from 'dns-packet';
import type { Network } from '../../platform/host/network.ts';
import type { Time } from '../../platform/host/time.ts';
import { rcodes } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { readName, skipName } from '../protocol/names.ts';

type Server = { readonly address: string; readonly port: number };

export const headerBytes = 12;

export function encodeQuery(id: number, question: Question, { withRecursion = false, withDnssec = false }): Buffer {
  return encode({
    type: 'query',
    id,
    flags: withRecursion ? RECURSION_DESIRED : 0,
    questions: [question],
    additionals: [
      {
        type: 'OPT',
        name: '.',
        udpPayloadSize: dnsLimits.udpReplyBytesMax,
        extendedRcode: 0,
        ednsVersion: 0,
        flags: withDnssec ? DNSSEC_OK : 0,
        flag_do: withDnssec,
        options: [],
      },
    ],
  });
}

/** A truncated response may end within a record (RFC 1035 section 4.2.1), so only its header is read. */
export const isTruncated = (response: Buffer): boolean => (response.readUInt8(2) & 0x02) !== 0;

/**
 * A late response may have the ID of a newer query, so the question must match too (RFC 5452 section 9.1).
 *
 *     a response with the ID of the query, and          belongs to it
 *     its name in any case, its type and its class      yes
 *     no question, and TC or a rejection                yes: Unbound refuses a client with a header alone
 *     no question, and NOERROR or NXDOMAIN              no
 *     another question, or several                      no
 */
export function isResponseTo(query: Buffer, message: Buffer): boolean {
  if (message.length < headerBytes || message.readUInt16BE(0) !== query.readUInt16BE(0)) return false;
  if ((message.readUInt8(2) & 0x80) === 0) return false;
  const questions = message.readUInt16BE(4);
  const rcode = message.readUInt8(3) & 0x0f;
  if (questions === 0) return isTruncated(message) || (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN);
  const end = skipName(query, headerBytes);
  if (questions > 1 || end === undefined || message.length < end + 4 || message.readUInt32BE(end) !== query.readUInt32BE(end)) return false;
  const hasSameCase = query.compare(message, headerBytes, end, headerBytes, end) === 0;
  return hasSameCase || readName(message, headerBytes)?.name === readName(query, headerBytes)?.name;
}

/** Calls `expire` when the time of an exchange is over, never at once. Returns a function that cancels this. */
export type Deadline = (expire: () => void) => () => void;

/** Each exchange gets this time, unless the signal aborts while it waits. */
export function deadlineAfter(time: Time, timeoutMs: number, signal?: AbortSignal): Deadline {
  if (signal !== undefined) setMaxListeners(0, signal);
  return (expire) => {
    const timer = time.setTimeout(expire, timeoutMs);
    timer.unref();
    signal?.addEventListener('abort', expire);
    return () => {
      time.clear(timer);
      signal?.removeEventListener('abort', expire);
    };
  };
}

export const timeoutError = (): Error => new Error('no response in time');

/** A UDP socket for one server, on which many queries can wait at once. */
export interface Datagrams {
  /** Whether a query with this ID is waiting. A new query needs another one. */
  isWaiting(id: number): boolean;
  /** Ignores packets that do not belong to the query. Rejects at the deadline, and with an error of the socket. */
  exchange(query: Buffer, deadline: Deadline): Promise<Buffer>;
  close(): void;
}

interface Waiting {
  readonly query: Buffer;
  readonly settle: (result: Buffer | Error) => void;
}

export function openDatagrams(network: Network, { address, port }: Server): Datagrams {
  const socket = network.createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4' });
  const waiting = new Map<number, Waiting>();
  let state: 'connecting' | 'connected' | Error = 'connecting';
  socket.on('connect', () => {
    state = 'connected';
    for (const { query } of waiting.values()) socket.send(query);
  });
  socket.on('error', (error) => {
    if (state === 'connecting') state = error;
    for (const { settle } of waiting.values()) settle(error);
  });
  socket.on('message', (message) => {
    const asked = message.length < headerBytes ? undefined : waiting.get(message.readUInt16BE(0));
    if (asked !== undefined && isResponseTo(asked.query, message)) asked.settle(message);
  });
  // On a connected socket, the kernel drops packets from other senders and reports ICMP errors. A callback would also be called without
  // a route to the address.
  socket.connect(port, address);
  return {
    isWaiting: (id) => waiting.has(id),
    exchange: (query, deadline) =>
      new Promise((resolve, reject) => {
        if (typeof state === 'object') return reject(state);
        const id = query.readUInt16BE(0);
        const cancel = deadline(() => settle(timeoutError()));
        function settle(result: Buffer | Error): void {
          cancel();
          waiting.delete(id);
          if (Buffer.isBuffer(result)) resolve(result);
          else reject(result);
        }
        waiting.set(id, { query, settle });
        if (state === 'connected') socket.send(query);
      }),
    close: () => void socket.close(),
  };
}

/** One query from a port of its own, which a forger has to guess as well. */
export function exchangeUdp(network: Network, server: Server, query: Buffer, deadline: Deadline): Promise<Buffer> {
  const datagrams = openDatagrams(network, server);
  return datagrams.exchange(query, deadline).finally(datagrams.close);
}

export const otherQueryText = 'response to another query';

export function exchangeTcp(network: Network, { address, port }: Server, query: Buffer, deadline: Deadline): Promise<Buffer> {
  const socket = network.connect({ host: address, port });
  let cancel: () => void;
  return new Promise<Buffer>((resolve, reject) => {
    cancel = deadline(() => reject(timeoutError()));
    socket.on('error', reject);
    socket.on('close', () => reject(new Error('connection closed without a response')));
    socket.on('connect', () =>
      sendOverTcp(socket, query, (message) => (isResponseTo(query, message) ? resolve(message) : reject(new Error(otherQueryText)))),
    );
  }).finally(() => {
    cancel();
    socket.destroy();
  });
}

/** Calls `received` with the first message of the server. Over TCP, a message has its length in two bytes before it. */
export function sendOverTcp(socket: Socket, query: Buffer, received: (message: Buffer) => void): void {
  let bytes = Buffer.alloc(0);
  const read = (chunk: Buffer) => {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length < 2 || bytes.length < 2 + bytes.readUInt16BE(0)) return;
    socket.off('data', read);
    received(bytes.subarray(2, 2 + bytes.readUInt16BE(0)));
  };
  socket.on('data', read);
  socket.write(Buffer.concat([Buffer.from([query.length >> 8, query.length & 0xff]), query]));
}
