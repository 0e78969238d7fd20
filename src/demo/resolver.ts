/**
 * A caching stub resolver for one name: queries one server over UDP, and over TCP if the response was truncated. Answers are
 * cached for exactly their TTL, failures are not cached. It retries once after two seconds.
 */

import { randomInt } from 'node:crypto';
import { type Deadline, encodeQuery, exchangeTcp, exchangeUdp, isTruncated } from '../dns/resolution/exchange.ts';
import { decodeQueryResult, type ServerAddress } from '../dns/resolution/query-server.ts';
import type { Clock } from '../platform/clock.ts';
import { machineNetwork } from '../platform/host/network.ts';
import type { DnsAnswer, DnsClientKind, DnsFailure } from './client-log.ts';

/** Timeout of one attempt. */
const attemptTimeoutMs = 2_000;
/** The same with alternatives, which may respond sooner. */
const sharedTimeoutMs = 500;
const attempts = 2;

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
  const until =
    (at: number): Deadline =>
    (expire) =>
      clock.schedule(at, expire);
  for (let attempt = 1; attempt <= Math.max(attempts, servers.length); attempt += 1) {
    const [server] = servers as [ServerAddress];
    const query = encodeQuery(randomInt(65_536), { type: 'A', name }, { withRecursion: true });
    const endsAt = clock.now() + (isAlone ? attemptTimeoutMs : sharedTimeoutMs);
    const reply = await exchangeUdp(machineNetwork, server, query, until(endsAt)).catch(() => undefined);
    if (reply === undefined) {
      // A server without alternatives gets all of its time, also after a socket error, because it may be restarting.
      if (isAlone && clock.now() < endsAt) await new Promise<void>(until(endsAt));
      servers.push(...servers.splice(servers.indexOf(server), 1));
      continue;
    }
    if (!isTruncated(reply)) return readResponse(reply, name, 'udp');
    const whole = await exchangeTcp(machineNetwork, server, query, until(clock.now() + attemptTimeoutMs)).catch(() => undefined);
    if (whole !== undefined) return readResponse(whole, name, 'tcp');
  }
  const others = isAlone ? '' : ` and ${servers.length - 1} others`;
  throw new Error(`no response from ${first.address}:${first.port}${others} after ${Math.max(attempts, servers.length)} attempts`);
}

function readResponse(reply: Buffer, name: string, over: 'udp' | 'tcp'): Response {
  const response = decodeQueryResult(reply);
  if ('failure' in response) throw new Error(response.failure);
  const rcode = reply.readUInt8(3) & 0x0f;
  if (rcode !== 0) throw new Error(`response code ${rcode}`);
  const records = response.answers.flatMap((record) => (record.type === 'A' && record.name.toLowerCase() === name ? [record] : []));
  if (records.length === 0) throw new Error('no address in the response');
  return {
    addresses: records.map((record) => record.data),
    ttlSeconds: Math.min(...records.map((record) => record.ttl ?? 0)),
    over,
  };
}
