/**
 * A caching stub resolver for one name: queries one server over UDP, and over TCP if the response was truncated. Answers are
 * cached for exactly their TTL, failures are not cached. It retries once after two seconds.
 */

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { decode, encode, type Packet, RECURSION_DESIRED } from 'dns-packet';
import { tryOr } from '../base/try-or.ts';
import type { ServerAddress } from '../dns/resolution/query-server.ts';
import type { Clock } from '../platform/clock.ts';
import type { DnsAnswer, DnsClientKind, DnsFailure } from './client-log.ts';

/** Timeout of one attempt. */
const attemptTimeoutMs = 2_000;
/** The same with alternatives, which may respond sooner. */
const sharedTimeoutMs = 500;
const attempts = 2;
const answerBytesMax = 4_096;
/** Packets that announce more records are not decoded. */
const recordsMax = 64;

export interface ResolverOptions {
  readonly server: ServerAddress;
  /** Nameservers of the same zone, used when one does not respond. The one that responds is kept. Default: none. */
  readonly alternatives?: readonly ServerAddress[];
  readonly name: string;
  readonly clock: Clock;
  readonly by: DnsClientKind;
  /** Called with the result of every query that was sent. */
  readonly onResult: (result: DnsAnswer | DnsFailure) => void;
}

export interface Resolver {
  /** The cached answer, or the result of a query that all callers share. Never rejects. */
  resolve(): Promise<DnsAnswer | DnsFailure>;
  /** Sends a query, regardless of the cache. Never rejects. */
  query(): Promise<DnsAnswer | DnsFailure>;
}

export function createResolver({ server, alternatives = [], name, clock, by, onResult }: ResolverOptions): Resolver {
  const servers = [server, ...alternatives];
  let cached: DnsAnswer | undefined;
  let pending: Promise<DnsAnswer | DnsFailure> | undefined;

  async function query(): Promise<DnsAnswer | DnsFailure> {
    const queriedAt = clock.now();
    const result = await lookUp(servers, name, clock)
      .then((response) => ({ kind: 'answer', by, queriedAt, at: clock.now(), ...response }) as const)
      .catch((error: Error) => ({ kind: 'no-answer', by, queriedAt, at: clock.now(), error: error.message }) as const);
    onResult(result);
    return result;
  }

  async function queryAndCache(): Promise<DnsAnswer | DnsFailure> {
    const result = await query();
    if (result.kind === 'answer') cached = result;
    pending = undefined;
    return result;
  }

  return {
    query,
    async resolve() {
      if (cached !== undefined && clock.now() < cached.at + cached.ttlSeconds * 1000) return cached;
      pending ??= queryAndCache();
      return pending;
    },
  };
}

type Response = Pick<DnsAnswer, 'addresses' | 'ttlSeconds' | 'over'>;

/** Moves a server that does not respond to the end of the list. */
async function lookUp(servers: ServerAddress[], name: string, clock: Clock): Promise<Response> {
  const [first] = servers as [ServerAddress];
  const isAlone = servers.length === 1;
  for (let attempt = 1; attempt <= Math.max(attempts, servers.length); attempt += 1) {
    const [server] = servers as [ServerAddress];
    const id = randomInt(65_536);
    const reply = await queryOverUdp(server, encodeQuestion(id, name), isReplyTo(id, name), clock, isAlone);
    if (reply === undefined) {
      servers.push(...servers.splice(servers.indexOf(server), 1));
      continue;
    }
    if (!reply.flag_tc) return readResponse(reply, name, 'udp');
    const whole = await queryOverTcp(server, encodeQuestion(id, name), isReplyTo(id, name), clock);
    if (whole !== undefined) return readResponse(whole, name, 'tcp');
  }
  const others = isAlone ? '' : ` and ${servers.length - 1} others`;
  throw new Error(`no response from ${first.address}:${first.port}${others} after ${Math.max(attempts, servers.length)} attempts`);
}

type Reply = ReturnType<typeof decode>;
type IsReply = (packet: Reply) => boolean;

function encodeQuestion(id: number, name: string): Buffer {
  const packet: Packet = {
    type: 'query',
    id,
    flags: RECURSION_DESIRED,
    questions: [{ type: 'A', class: 'IN', name }],
    additionals: [{ type: 'OPT', name: '.', udpPayloadSize: 1_232, flags: 0, ednsVersion: 0, options: [] } as never],
  };
  return encode(packet);
}

function isReplyTo(id: number, name: string): IsReply {
  return (packet) => {
    const [question] = packet.questions ?? [];
    return packet.type === 'response' && packet.id === id && question?.type === 'A' && question.name.toLowerCase() === name;
  };
}

function readResponse(reply: Reply, name: string, over: 'udp' | 'tcp'): Response {
  const rcode = (reply.flags ?? 0) & 0x0f;
  if (rcode !== 0) throw new Error(`response code ${rcode}`);
  const records = (reply.answers ?? []).flatMap((record) => (record.type === 'A' && record.name.toLowerCase() === name ? [record] : []));
  if (records.length === 0) throw new Error('no address in the response');
  return {
    addresses: records.map((record) => record.data),
    ttlSeconds: Math.min(...records.map((record) => record.ttl ?? 0)),
    over,
  };
}

/** Undefined: invalid packet. The record counts are checked first, because the decoder trusts them. */
function read(bytes: Buffer): Reply | undefined {
  if (bytes.length < 12 || bytes.length > answerBytesMax) return undefined;
  const counts = [4, 6, 8, 10].map((offset) => bytes.readUInt16BE(offset));
  if (counts.some((count) => count > recordsMax)) return undefined;
  return tryOr(() => decode(bytes), undefined);
}

/** Undefined: timeout. A server without alternatives gets all of that time, also after a socket error, because it may be restarting. */
function queryOverUdp(server: ServerAddress, bytes: Buffer, isReply: IsReply, clock: Clock, isAlone: boolean): Promise<Reply | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(server.address.includes(':') ? 'udp6' : 'udp4');
    let isSettled = false;
    const settle = (reply: Reply | undefined) => {
      if (isSettled) return;
      isSettled = true;
      cancel();
      socket.close();
      resolve(reply);
    };
    const timeoutMs = isAlone ? attemptTimeoutMs : sharedTimeoutMs;
    const cancel = clock.schedule(clock.now() + timeoutMs, () => settle(undefined));
    socket.on('error', () => isAlone || settle(undefined));
    socket.on('message', (message) => {
      const reply = read(message);
      if (reply !== undefined && isReply(reply)) settle(reply);
    });
    socket.once('connect', () => socket.send(bytes));
    // On a connected socket, the kernel drops packets from other senders.
    socket.connect(server.port, server.address);
  });
}

/** Undefined: timeout or no valid response. */
function queryOverTcp(server: ServerAddress, bytes: Buffer, isReply: IsReply, clock: Clock): Promise<Reply | undefined> {
  return new Promise((resolve) => {
    const socket = connect(server.port, server.address);
    const settle = (reply: Reply | undefined) => {
      cancel();
      socket.destroy();
      resolve(reply);
    };
    const cancel = clock.schedule(clock.now() + attemptTimeoutMs, () => settle(undefined));
    let received = Buffer.alloc(0);
    socket.on('error', () => {});
    socket.on('close', () => settle(undefined));
    socket.on('data', (piece) => {
      received = Buffer.concat([received, piece]);
      const length = received.length < 2 ? Number.POSITIVE_INFINITY : received.readUInt16BE(0);
      if (received.length < 2 + length && received.length <= answerBytesMax) return;
      const reply = read(received.subarray(2, 2 + length));
      settle(reply !== undefined && isReply(reply) ? reply : undefined);
    });
    const lengthPrefix = Buffer.alloc(2);
    lengthPrefix.writeUInt16BE(bytes.length);
    socket.write(Buffer.concat([lengthPrefix, bytes]));
  });
}
