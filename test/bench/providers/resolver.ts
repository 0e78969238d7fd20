/** A resolver of the model. It sends real queries to the answer table, and caches each response for its own TTL and scope. */
import assert from 'node:assert/strict';
import { decode, encode, type Packet } from 'dns-packet';
import { clientPrefixes } from '../../../src/base/network-bits.ts';
import type { DnsProbe } from '../../../src/simulation/world/simulated-dns-workers.ts';
import { servers, service } from './nodes.ts';
import { cidrOf, type Network } from './population.ts';

export interface Answer {
  readonly region: number;
  /** The region that most responses to this query have. An answer with another region explores. */
  readonly usual: number;
  readonly expiresAt: number;
}

export type Resolver = (network: Network, now: number) => Answer;

export interface ResolverOptions {
  readonly dns: DnsProbe;
  readonly address: string;
  readonly sendsSubnets: boolean;
  /** Called for each response of the overwatch. */
  readonly onAnswer: (answer: Answer) => void;
}

const clientSubnetOption = 8;
/** Evenly spread selections, whose most frequent region is the usual one. */
const selections = 9;

export function createResolver({ dns, address, sendsSubnets, onAnswer }: ResolverOptions): Resolver {
  /** By address family, then by scope, then by the bits of the network within the scope. */
  const caches = { 32: [] as Map<number, Answer>[], 128: [] as Map<number, Answer>[] };
  const usualRegions = new Map<Network | undefined, number>();

  /** The table is asked for the usual region only if a response differs from the last usual one, because its counters see these queries. */
  function usualRegion(query: Buffer, network: Network, region: number): number {
    const key = sendsSubnets ? network : undefined;
    if (region === (usualRegions.get(key) ?? network.provider.configured)) return region;
    const all = dns.ask(query, address, selections).map((response) => readResponse(response).region);
    const counts = servers.map((_, one) => all.filter((other) => other === one).length);
    const usual = counts.indexOf(Math.max(...counts));
    usualRegions.set(key, usual);
    return usual;
  }

  return (network, now) => {
    const cache = caches[sendsSubnets ? network.bits : 32];
    const prefix = clientPrefixes[network.bits];
    const keyAt = (scope: number): number => Math.floor(network.number / 2 ** (prefix - scope));
    for (let scope = cache.length - 1; scope >= 0; scope--) {
      const cached = cache[scope]?.get(keyAt(scope));
      if (cached !== undefined && cached.expiresAt > now) return cached;
    }
    const query = sendsSubnets ? subnetQueries.getOrInsertComputed(network, () => queryWith([subnetOf(network)])) : plainQuery;
    const { region, ttlSeconds, scope } = readResponse(dns.query(query, address));
    const answer = { region, usual: usualRegion(query, network, region), expiresAt: now + 1_000 * ttlSeconds };
    const cachedScope = Math.min(scope, prefix);
    cache[cachedScope] ??= new Map();
    cache[cachedScope].set(keyAt(cachedScope), answer);
    onAnswer(answer);
    return answer;
  };
}

function queryWith(options: readonly object[]): Buffer {
  const opt = { type: 'OPT', name: '.', udpPayloadSize: 1_232, options };
  return encode({ type: 'query', id: 1, questions: [{ name: service, type: 'A' }], additionals: [opt] } as Packet);
}

const plainQuery = queryWith([]);
const subnetQueries = new Map<Network, Buffer>();

function subnetOf({ bits, number }: Network): object {
  const [ip] = cidrOf(bits, number, clientPrefixes[bits]).split('/');
  return { code: clientSubnetOption, ip, sourcePrefixLength: bits === 32 ? 24 : 56 };
}

function readResponse(response: Buffer | undefined): { region: number; ttlSeconds: number; scope: number } {
  assert(response !== undefined, 'the overwatch responds');
  const { answers: [first] = [], additionals = [] } = decode(response);
  assert(first?.type === 'A', 'the response has an address');
  const subnet = additionals
    .flatMap((record) => (record.type === 'OPT' ? record.options : []))
    .find((option) => option.code === clientSubnetOption);
  const region = servers.findIndex((addresses) => addresses.some((address) => address === first.data));
  return { region, ttlSeconds: first.ttl ?? 0, scope: subnet?.scopePrefixLength ?? 0 };
}
