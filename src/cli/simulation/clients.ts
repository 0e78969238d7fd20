/**
 * Clients of a simulation. Each uses a resolver, which caches answers for their TTL and asks the next overwatch if one does not answer or
 * returns SERVFAIL. Once a second, each client connects to the first address that its resolver returns for each service.
 */
import type { RandomSource } from '../../platform/clock.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { AnswerSet } from '../../projections/routing/answer-variants.ts';
import type { Network, Party } from './network.ts';
import type { SimulatedOverwatch } from './overwatch.ts';
import { type Endpoint, partyOf, type Servers } from './servers.ts';

const clientsParty: Party = ['clients'];
const clientCount = 8;
/** A client gives up after this time. */
const clientTimeoutMs = 5_000;

/** What the clients of one service saw. */
export interface ClientExperience {
  readonly service: string;
  requests: number;
  /** Requests to a server that did not answer, or answered with an error. */
  failed: number;
  /** Requests without any address, because no overwatch had an answer. */
  unresolved: number;
  /** Time of the first and the last request without a response; null: there was none. True time. */
  firstFailure: number | null;
  lastFailure: number | null;
}

export interface ClientsOptions {
  readonly services: readonly string[];
  /** The server of a service at this address; undefined: there is none. */
  readonly serverOf: (service: string, address: string) => Endpoint | undefined;
  readonly overwatches: readonly SimulatedOverwatch[];
  readonly servers: Servers;
  readonly network: Network;
  readonly random: RandomSource;
}

interface CachedAnswer {
  readonly addresses: readonly string[];
  readonly until: number;
}

export interface Clients {
  readonly experiences: readonly ClientExperience[];
  /** One request of each client to each service. */
  request(now: number): void;
}

export function createClients({ services, serverOf, overwatches, servers, network, random }: ClientsOptions): Clients {
  const experiences = services.map(
    (service): ClientExperience => ({ service, requests: 0, failed: 0, unresolved: 0, firstFailure: null, lastFailure: null }),
  );
  const caches = Array.from({ length: clientCount }, () => new Map<string, CachedAnswer>());

  /** Resolvers select a nameserver at random, and then the next ones. */
  function resolve(service: string, now: number): CachedAnswer | undefined {
    const first = Math.floor(overwatches.length * random());
    for (const index of overwatches.keys()) {
      const overwatch = overwatches[(first + index) % overwatches.length] as SimulatedOverwatch;
      if (!network.isConnected(clientsParty, overwatch.party)) continue;
      const answer = overwatch.answerOf(service);
      const addresses = answer === undefined ? [] : selectedAddresses(answer, random);
      if (answer !== undefined && addresses.length > 0) return { addresses, until: now + 1_000 * answer.ttlSeconds };
    }
    return undefined;
  }

  function isServed(service: string, address: string, now: number): boolean {
    const server = serverOf(service, address);
    if (server === undefined || !network.isConnected(clientsParty, partyOf(server))) return false;
    const { status, afterMs } = servers.respond(server, now);
    return status === 200 && afterMs < clientTimeoutMs;
  }

  return {
    experiences,
    request(now) {
      for (const cache of caches) {
        for (const experience of experiences) {
          const { service } = experience;
          let cached = cache.get(service);
          if (cached === undefined || cached.until <= now) {
            cached = resolve(service, now);
            if (cached === undefined) cache.delete(service);
            else cache.set(service, cached);
          }
          experience.requests += 1;
          const [address] = cached?.addresses ?? [];
          if (address !== undefined && isServed(service, address, now)) continue;
          if (address === undefined) experience.unresolved += 1;
          else experience.failed += 1;
          experience.firstFailure ??= now;
          experience.lastFailure = now;
        }
      }
    },
  };
}

/** The addresses of one answer: IPv4 if the name has it. */
function selectedAddresses({ families }: ServiceAnswer, random: RandomSource): readonly string[] {
  for (const family of [families.A, families.AAAA]) {
    const addresses = family !== undefined && family.answerSet.variants.length > 0 ? selectVariant(family.answerSet, random) : [];
    if (addresses.length > 0) return addresses;
  }
  return [];
}

function selectVariant({ variants }: AnswerSet, random: RandomSource): readonly string[] {
  let value = random() * variants.reduce((sum, { weight }) => sum + weight, 0);
  for (const { weight, addresses } of variants) {
    value -= weight;
    if (value < 0) return addresses;
  }
  return variants.at(-1)?.addresses ?? [];
}
