/** Sends one query to one DNS server, over UDP and, if the response is truncated, over TCP. Every failure is returned, never thrown. */

import { type Answer, type DecodedPacket, decode, type Question } from 'dns-packet';
import type { Host } from '../../platform/host/host.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { deadlineAfter, encodeQuery, exchangeTcp, exchangeUdp, isTruncated, timeoutError } from './exchange.ts';
import { resolutionLimits } from './limits.ts';

export interface ServerAddress {
  readonly address: string;
  readonly port: number;
}

export interface DnsResponse {
  /** Such as `NOERROR`. */
  readonly rcode: string;
  readonly isAuthoritative: boolean;
  readonly isTruncated: boolean;
  readonly offersRecursion?: true;
  readonly answers: readonly Answer[];
  readonly authorities: readonly Answer[];
  readonly additionals: readonly Answer[];
}

export type QueryResult = DnsResponse | { readonly failure: string };

export interface QueryOptions {
  /** Cancels the query. */
  readonly signal?: AbortSignal | undefined;
  /** Timeout of each attempt. */
  readonly answerMs?: number;
  readonly attempts?: number;
  /** Without UDP. */
  readonly overTcp?: boolean;
  /** For a resolver. Default: the server must be authoritative. */
  readonly withRecursion?: boolean;
}

export async function queryServer(host: Host, server: ServerAddress, question: Question, options: QueryOptions = {}): Promise<QueryResult> {
  const {
    signal,
    answerMs = resolutionLimits.answerMs,
    attempts = resolutionLimits.attempts,
    overTcp = false,
    withRecursion = false,
  } = options;
  const where = endpointText(server.address, server.port);
  const send = (exchange: typeof exchangeUdp, query: Buffer): Promise<Buffer> => {
    if (signal?.aborted) throw timeoutError();
    return exchange(host.network, server, query, deadlineAfter(host.time, answerMs, signal));
  };
  for (let attempt = 1; ; attempt += 1) {
    const query = encodeQuery(host.randomness.integer(65_536), question, { withRecursion, withDnssec: true });
    try {
      const overUdp = overTcp ? undefined : await send(exchangeUdp, query);
      const response = overUdp === undefined || isTruncated(overUdp) ? await send(exchangeTcp, query) : overUdp;
      return isTruncated(response) ? { failure: `${where}: truncated response over TCP` } : decodeQueryResult(response);
    } catch (error) {
      if (attempt >= attempts || signal?.aborted) return { failure: `${where}: ${(error as Error).message}` };
    }
  }
}

export function decodeQueryResult(reply: Buffer): QueryResult {
  try {
    // The decoder sets `rcode`, but its type omits it.
    const packet: DecodedPacket & { readonly rcode?: string } = decode(reply);
    const { rcode = '', answers = [], authorities = [], additionals = [] } = packet;
    const flags = {
      isAuthoritative: packet.flag_aa,
      isTruncated: packet.flag_tc,
      ...(packet.flag_ra && { offersRecursion: true as const }),
    };
    return { rcode, ...flags, answers, authorities, additionals };
  } catch {
    return { failure: 'invalid response' };
  }
}
