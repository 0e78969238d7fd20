/**
 * Clients of a simulation. Each uses a resolver, which sends DNS queries, caches answers for their TTL, and asks the next overwatch if one
 * does not answer or returns SERVFAIL. Once a second, each client connects to the first address that its resolver returns for each service.
 * In access logs, the requests behind each resolver come from three networks in turn.
 */
import { isIPv6 } from 'node:net';
import type { Io } from '../cli/io.ts';
import type { TrueNameserver } from './judge/truth.ts';
import { clientsParty } from './parties.ts';
import type { Stage } from './stage.ts';
import { hostOf, networksPerResolver, visitorAddress } from './visits/visitors.ts';
import { type Lookup, lookUp } from './world/dns-client.ts';
import { seededRandom } from './world/seeded-random.ts';
import { clientTimeoutMs, type ServiceEndpoint } from './world/servers.ts';

/** Each sends one request a second to each service. */
export const clientCount = 8;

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

/** The cache of one resolver for one service. */
interface Cache {
  readonly resolver: number;
  address: string | undefined;
  until: number;
  /** The times of the requests that wait for the running lookup. */
  readonly waiting: number[];
}

export interface Clients {
  readonly experiences: readonly ClientExperience[];
  /** Begins one request of each client to each service. */
  request(): void;
}

/** The nameservers of a provider answer also while its updates fail. They rotate the addresses, which spreads the resolvers evenly. */
function lookUpAt(nameservers: readonly TrueNameserver[], service: string, resolver: number): Lookup | undefined {
  const asked = nameservers[Math.floor((nameservers.length * resolver) / clientCount)] as TrueNameserver;
  const own = asked.records().filter(({ name }) => name === service);
  const records = own.filter(({ type }) => type === (own.some((each) => each.type === 'A') ? 'A' : 'AAAA'));
  const record = records[resolver % records.length];
  return record && { rcode: 'NOERROR', addresses: [record.content], ttlSeconds: record.ttl };
}

/** With a `provider`, the resolvers ask no overwatch. */
export function createClients({ world, parties, endpoints, overwatches, provider }: Stage, services: readonly string[]): Clients {
  const random = seededRandom(world.seed, 'clients');
  const machine = world.addMachine({ name: clientsParty, addresses: [parties.addressOf(clientsParty)] });
  const nameservers = overwatches.map(({ name }) => parties.addressOf(name));
  const serversOf = Map.groupBy(endpoints, (endpoint) => endpoint.service);
  const users = services.map((service) => ({
    experience: { service, requests: 0, failed: 0, unresolved: 0, firstFailure: null, lastFailure: null } as ClientExperience,
    caches: Array.from({ length: clientCount }, (_, resolver): Cache => ({ resolver, address: undefined, until: 0, waiting: [] })),
  }));
  let resolvers: Io | undefined;
  const child = machine.start((io) => new Promise(() => (resolvers = io)));

  /** Resolvers select a nameserver at random, and then the next ones. Clients prefer IPv4. */
  async function resolve(io: Io, service: string): Promise<Lookup | undefined> {
    const hasIpv6 = serversOf.get(service)?.some(({ address }) => isIPv6(address));
    const first = Math.floor(nameservers.length * random());
    for (const nameserver of [...nameservers.slice(first), ...nameservers.slice(0, first)]) {
      for (const type of hasIpv6 ? (['A', 'AAAA'] as const) : (['A'] as const)) {
        const lookup = await lookUp(io, nameserver, service, type);
        if (lookup.addresses.length > 0) return lookup;
        if (lookup.rcode === undefined) break;
      }
    }
    return undefined;
  }

  function connect(experience: ClientExperience, { resolver, address }: Cache, at: number): void {
    const isAnswered = (each: ServiceEndpoint): boolean => each.address === address;
    // The servers of a wildcard can answer a name of a cluster.
    const server = serversOf.get(experience.service)?.find(isAnswered) ?? endpoints.find(isAnswered);
    const source = visitorAddress(networksPerResolver * resolver + (Math.floor(at / 1_000) % networksPerResolver));
    const response = server && machine.request({ ...server, source, host: hostOf(experience.service) });
    if (response?.status === 200 && response.afterMs < clientTimeoutMs) return;
    experience[address === undefined ? 'unresolved' : 'failed'] += 1;
    experience.firstFailure = Math.min(experience.firstFailure ?? at, at);
    experience.lastFailure = Math.max(experience.lastFailure ?? at, at);
  }

  async function refresh(cache: Cache, experience: ClientExperience): Promise<void> {
    const lookup = provider
      ? lookUpAt(provider.nameservers, experience.service, cache.resolver)
      : await resolve(resolvers as Io, experience.service);
    cache.address = lookup?.addresses[0];
    cache.until = (cache.waiting.at(-1) as number) + 1_000 * (lookup?.ttlSeconds ?? 0);
    for (const at of cache.waiting.splice(0)) connect(experience, cache, at);
  }

  return {
    experiences: users.map(({ experience }) => experience),
    request() {
      const now = world.now();
      for (const { experience, caches } of users) {
        for (const cache of caches) {
          experience.requests += 1;
          if (cache.until > now) connect(experience, cache, now);
          else if (cache.waiting.push(now) === 1) child.lifetime.after(0, () => void refresh(cache, experience));
        }
      }
    },
  };
}
