/**
 * Sends many queries to one nameserver, without recursion and without the DO flag, with which some providers deny names by NODATA (RFC 9824).
 * All share one UDP socket, because a socket for each costs more than the query. A truncated or lost response is requested again over TCP,
 * which rate limits do not drop. Every failure is returned, never thrown.
 */

import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import { dnsLimits } from '../protocol/limits.ts';
import type { Name } from '../protocol/names.ts';
import { plainQuery, questionBytes } from '../protocol/wire.ts';
import { deadlineAfter, exchangeTcp, isTruncated, openDatagrams } from '../resolution/exchange.ts';
import type { ServerAddress } from '../resolution/query-server.ts';
import { failedOutcome, type NameOutcome, outcomeOfResponse } from './outcome.ts';

export interface NameserverClient {
  ask(name: Name, type: number): Promise<NameOutcome>;
  close(): void;
}

/** The failure for an address of a family that this machine cannot use. */
export const noRoute = 'this machine has no route to it';

/** The timeout of UDP in each attempt, which then tries TCP. */
const attemptsMs = [1_000, 3_000] as const;
const edns = { udpSizeBytes: dnsLimits.udpReplyBytesMax, dnssecOk: false };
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
  const udp = openDatagrams(host.network, server);
  const withConnection = limitedTo(connectionsMax);
  let failuresInRow = 0;
  let lastFailure = '';
  const hasStopped = (): boolean => failuresInRow >= failuresMax;

  const overTcp = (query: Buffer): Promise<Exchanged> =>
    withConnection(async () =>
      hasStopped() ? lastFailure : exchangeTcp(host.network, server, query, deadlineAfter(host.time, tcpMs)).catch(failureText),
    );

  function freeId(): number {
    for (;;) {
      const id = host.randomness.integer(65_536);
      if (!udp.isWaiting(id)) return id;
    }
  }

  async function exchange(name: Name, type: number, timeoutMs: number): Promise<Exchanged> {
    const query = plainQuery(questionBytes(name, type), { id: freeId(), edns });
    const first = await udp.exchange(query, deadlineAfter(host.time, timeoutMs)).catch(failureText);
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
