/**
 * Sends many queries to one nameserver, without recursion and without the DO flag, with which some providers deny names by NODATA (RFC 9824).
 * All share one UDP socket, because a socket for each costs more than the query. A truncated or lost response is requested again over TCP,
 * which rate limits do not drop. Every failure is returned, never thrown.
 */
import { isIPv6 } from 'node:net';
import { deadlineSignal } from '../../platform/deadline-signal.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import { classIn, types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, readName, writeName } from '../protocol/names.ts';
import { exchangeTcp, type ServerAddress } from '../resolution/query-server.ts';
import { failedOutcome, type NameOutcome, outcomeOfResponse } from './outcome.ts';

export interface NameserverClient {
  ask(name: Name, type: number): Promise<NameOutcome>;
  close(): void;
}

/** The failure for an address of a family that this machine cannot use. */
export const noRoute = 'this machine has no route to it';

/** The timeout of UDP in each attempt, which then tries TCP. */
const attemptsMs = [1_000, 3_000] as const;
const tcpMs = 3_000;
/** Nameservers limit the connections of a client. */
const connectionsMax = 8;
/** After so many failures in a row, the rest fails at once: a server that has stopped would take hours. */
const failuresMax = 32;

const failures: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: noRoute,
  EADDRNOTAVAIL: noRoute,
  EAFNOSUPPORT: noRoute,
};
const failureText = (error: unknown): string => failures[errorCode(error) ?? ''] ?? (error as Error).message;

/** A response, or the cause of a failure. */
type Exchanged = Buffer | string;

export function openNameserverClient(host: Host, server: ServerAddress, zone: Name): NameserverClient {
  const udp = openDatagrams(host, server);
  const withConnection = limitedTo(connectionsMax);
  let failuresInRow = 0;
  let lastFailure = '';
  const hasStopped = (): boolean => failuresInRow >= failuresMax;

  const overTcp = (query: Buffer): Promise<Exchanged> =>
    withConnection(async () =>
      hasStopped() ? lastFailure : exchangeTcp(host.network, server, query, deadlineSignal(host.time, tcpMs)).catch(failureText),
    );

  async function exchange(name: Name, type: number, timeoutMs: number): Promise<Exchanged> {
    const query = queryOf(udp.freeId(), name, type);
    const first = await udp.exchange(query, name, timeoutMs);
    if (typeof first !== 'string' && !isTruncated(first)) return first;
    const second = await overTcp(query);
    if (typeof second !== 'string') return isTruncated(second) ? 'truncated response over TCP' : second;
    return typeof first === 'string' ? first : `truncated response, and TCP fails: ${second}`;
  }

  return {
    async ask(name, type) {
      for (const timeoutMs of attemptsMs) {
        if (hasStopped()) break;
        const result = await exchange(name, type, timeoutMs);
        if (typeof result === 'string') lastFailure = result;
        else {
          failuresInRow = 0;
          return outcomeOfResponse(result, zone, name, type);
        }
      }
      failuresInRow += 1;
      return failedOutcome(lastFailure);
    },
    close: udp.close,
  };
}

const isTruncated = (response: Buffer): boolean => (response.readUInt8(2) & 0x02) !== 0;

/** The header, the question, and an OPT record without flags. */
function queryOf(id: number, name: Name, type: number): Buffer {
  const query = Buffer.allocUnsafe(12 + name.length + 4 + 11).fill(0);
  query.writeUInt16BE(id, 0);
  query.writeUInt16BE(1, 4);
  query.writeUInt16BE(1, 10);
  const at = writeName(query, 12, name);
  query.writeUInt16BE(type, at);
  query.writeUInt16BE(classIn, at + 2);
  query.writeUInt16BE(types.OPT, at + 5);
  query.writeUInt16BE(dnsLimits.udpReplyBytesMax, at + 7);
  return query;
}

interface Waiting {
  readonly query: Buffer;
  readonly name: Name;
  readonly settle: (result: Exchanged) => void;
}

/** A late response may have the ID of a newer query, so the question must match too. A rejection need not repeat it. */
function isResponseTo({ query, name }: Waiting, response: Buffer): boolean {
  if ((response.readUInt8(2) & 0x80) === 0) return false;
  if (response.readUInt16BE(4) === 0) return (response.readUInt8(3) & 0x0f) !== 0 || isTruncated(response);
  const end = 12 + name.length;
  if (response.length < end + 4 || response.readUInt32BE(end) !== query.readUInt32BE(end)) return false;
  return query.compare(response, 12, end, 12, end) === 0 || readName(response, 12)?.name === name;
}

interface Datagrams {
  freeId(): number;
  exchange(query: Buffer, name: Name, timeoutMs: number): Promise<Exchanged>;
  close(): void;
}

function openDatagrams({ network, time, randomness }: Host, { address, port }: ServerAddress): Datagrams {
  const socket = network.createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4' });
  const waiting = new Map<number, Waiting>();
  let state: 'connecting' | 'connected' | { readonly failure: string } = 'connecting';
  socket.on('connect', () => {
    state = 'connected';
    for (const { query } of waiting.values()) socket.send(query);
  });
  // On a connected socket, the kernel drops packets from other senders and reports ICMP errors.
  socket.on('error', (error) => {
    if (state === 'connecting') state = { failure: failureText(error) };
    for (const { settle } of waiting.values()) settle(failureText(error));
  });
  socket.on('message', (response) => {
    const asked = response.length < 12 ? undefined : waiting.get(response.readUInt16BE(0));
    if (asked !== undefined && isResponseTo(asked, response)) asked.settle(response);
  });
  socket.connect(port, address);
  return {
    freeId() {
      for (;;) {
        const id = randomness.integer(65_536);
        if (!waiting.has(id)) return id;
      }
    },
    exchange: (query, name, timeoutMs) =>
      new Promise((resolve) => {
        if (typeof state === 'object') return resolve(state.failure);
        const id = query.readUInt16BE(0);
        const timer = time.setTimeout(() => settle('no response in time'), timeoutMs);
        function settle(result: Exchanged): void {
          time.clear(timer);
          waiting.delete(id);
          resolve(result);
        }
        waiting.set(id, { query, name, settle });
        if (state === 'connected') socket.send(query);
      }),
    close: () => void socket.close(),
  };
}

/** Returns a function that runs at most so many tasks at a time. */
function limitedTo(count: number): <T>(task: () => Promise<T>) => Promise<T> {
  const queue: (() => void)[] = [];
  let free = count;
  return async (task) => {
    if (free === 0) await new Promise<void>((start) => queue.push(start));
    else free -= 1;
    try {
      return await task();
    } finally {
      const next = queue.shift();
      if (next === undefined) free += 1;
      else next();
    }
  };
}
