/**
 * Queries one server of the parent for the DS records of a zone (RFC 4035 section 3.1.4.1), over UDP and, if truncated,
 * over TCP. Only authoritative answers to the query count; every failure is returned as a message, never thrown.
 */

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import { type DecodedPacket, decode, encode } from 'dns-packet';
import { deadlineSignal } from '../../../platform/deadline-signal.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { dnsLimits } from '../../protocol/limits.ts';
import { keyLimits } from './limits.ts';

export interface DsRecord {
  readonly keyTag: number;
  readonly algorithm: number;
  readonly digestType: number;
  /** Hexadecimal, lower case. */
  readonly digest: string;
}

/** The DS records that one server returned, or an error. */
export type DsAnswer = { readonly records: readonly DsRecord[]; readonly ttlSeconds: number } | { readonly failure: string };

export interface DsQueryOptions {
  /** Cancels the query. */
  readonly signal?: AbortSignal;
  /** Timeout of each attempt. */
  readonly answerMs?: number;
}

export interface DsServer {
  readonly address: string;
  readonly port: number;
}

export async function queryDs(
  server: DsServer,
  zone: string,
  { signal, answerMs = keyLimits.answerMs }: DsQueryOptions = {},
): Promise<DsAnswer> {
  const deadline = () => deadlineSignal(answerMs, signal);
  const where = endpointText(server.address, server.port);
  for (let attempt = 1; ; attempt += 1) {
    const query = queryFor(zone);
    try {
      const overUdp = parseDsAnswer(await exchangeUdp(server, query, deadline()), zone);
      if (overUdp !== 'truncated') return overUdp;
      const overTcp = parseDsAnswer(await exchangeTcp(server, query, deadline()), zone);
      return overTcp === 'truncated' ? { failure: `${where}: truncated response over TCP` } : overTcp;
    } catch (error) {
      if (attempt >= keyLimits.attempts || signal?.aborted) return { failure: `${where}: ${(error as Error).message}` };
    }
  }
}

/** Without recursion: the server must be authoritative. */
function queryFor(zone: string): Buffer {
  return encode({
    type: 'query',
    id: randomInt(65_536),
    flags: 0,
    questions: [{ type: 'DS', name: zone }],
    additionals: [
      {
        type: 'OPT',
        name: '.',
        udpPayloadSize: dnsLimits.udpReplyBytesMax,
        extendedRcode: 0,
        ednsVersion: 0,
        flags: 0,
        flag_do: false,
        options: [],
      },
    ],
  });
}

/**
 *     response                                 result
 *     truncated (TC)                           `truncated`: the query is repeated over TCP
 *     malformed                                failure
 *     rcode other than NOERROR, NXDOMAIN       failure
 *     not authoritative                        failure, because it may come from a cache
 *     with DS records of the zone              these records
 *     without                                  no records
 */
export function parseDsAnswer(reply: Buffer, zone: string): DsAnswer | 'truncated' {
  // The decoder sets `rcode`, but its type omits it.
  let packet: DecodedPacket & { readonly rcode?: string };
  try {
    packet = decode(reply);
  } catch {
    return { failure: 'invalid response' };
  }
  if (packet.flag_tc) return 'truncated';
  if (packet.rcode !== 'NOERROR' && packet.rcode !== 'NXDOMAIN') return { failure: `response code ${packet.rcode}` };
  if (!packet.flag_aa) return { failure: 'response is not authoritative' };
  const records = (packet.answers ?? []).flatMap((record) => {
    if (record.type !== 'DS' || record.name.toLowerCase() !== zone) return [];
    const { keyTag, algorithm, digestType, digest } = record.data;
    return [{ keyTag, algorithm, digestType, digest: digest.toString('hex'), ttlSeconds: record.ttl ?? 0 }];
  });
  const ttlSeconds = Math.max(0, ...records.map((record) => record.ttlSeconds));
  return { records: records.map(({ ttlSeconds: _its, ...record }) => record), ttlSeconds };
}

/** Whether this is the reply to that query: the same id, the same question, and a response. */
function isReplyTo(reply: Buffer, query: Buffer): boolean {
  const question = query.subarray(12, query.length - optBytes);
  if (reply.length < 12 + question.length || reply.readUInt16BE(0) !== query.readUInt16BE(0)) return false;
  if ((reply.readUInt8(2) & 0x80) === 0 || reply.readUInt16BE(4) !== 1) return false;
  return (
    reply
      .subarray(12, 12 + question.length)
      .toString('latin1')
      .toLowerCase() === question.toString('latin1').toLowerCase()
  );
}

/** Length of the OPT record after the question. */
const optBytes = 11;

const timeoutError = () => new Error('no response in time');

function exchangeUdp({ address, port }: DsServer, query: Buffer, signal: AbortSignal): Promise<Buffer> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  return new Promise<Buffer>((resolve, reject) => {
    signal.addEventListener('abort', () => reject(timeoutError()));
    socket.on('error', reject);
    socket.on('message', (reply) => {
      if (isReplyTo(reply, query)) resolve(reply);
    });
    // On a connected socket, the kernel drops packets from other senders and reports ICMP errors.
    socket.connect(port, address, () => socket.send(query));
  }).finally(() => socket.close());
}

function exchangeTcp({ address, port }: DsServer, query: Buffer, signal: AbortSignal): Promise<Buffer> {
  const socket = connect({ host: address, port });
  return new Promise<Buffer>((resolve, reject) => {
    let received = Buffer.alloc(0);
    signal.addEventListener('abort', () => reject(timeoutError()));
    socket.on('error', reject);
    socket.on('close', () => reject(new Error('connection closed without a response')));
    socket.on('connect', () => socket.write(Buffer.concat([Buffer.from([query.length >> 8, query.length & 0xff]), query])));
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 2 || received.length < 2 + received.readUInt16BE(0)) return;
      const reply = received.subarray(2, 2 + received.readUInt16BE(0));
      if (isReplyTo(reply, query)) resolve(reply);
      else reject(new Error('response to another query'));
    });
  }).finally(() => socket.destroy());
}
