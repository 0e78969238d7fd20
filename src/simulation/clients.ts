/**
 * Clients of a simulation. Each uses a resolver, which caches answers for their TTL. Once a second, each client connects to the first address
 * that it has for each service. The caches expire in different phases. In access logs, the requests behind each resolver come from three
 * networks in turn.
 */
import { isIPv6 } from 'node:net';
import type { Io } from '../cli/io.ts';
import type { TrueNameserver } from './judge/truth.ts';
import type { Scenario } from './scenario.ts';
import type { Stage } from './stage.ts';
import { hostOf, networksPerResolver, visitorAddress } from './visits/visitors.ts';
import { type Lookup, lookUp } from './world/dns-client.ts';
import type { Machine } from './world/machine.ts';
import { seededRandom } from './world/seeded-random.ts';
import { clientTimeoutMs, type Response, type ServiceEndpoint } from './world/servers.ts';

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

interface Cache {
  addresses: readonly string[];
  until: number;
}

/** One client of one service, and its resolver. */
interface Client {
  readonly index: number;
  readonly resolver: Cache;
  readonly own: Cache;
  /** The times of the requests that wait for the running lookup. */
  readonly waiting: number[];
}

export interface Clients {
  readonly experiences: readonly ClientExperience[];
  /** Begins one request of each client to each service. `now`: true time. */
  request(now: number): void;
}

/** What the resolver with this index gets for a service. Undefined: no address. */
export type Resolve = (io: Io, service: string, resolver: number) => Promise<Lookup | undefined>;

export interface Audience {
  readonly machine: Machine;
  readonly services: readonly string[];
  readonly endpoints: readonly ServiceEndpoint[];
  readonly habits: Scenario['clients'];
}

/** The nameservers of a provider answer also while its updates fail. They rotate the addresses, which spreads the resolvers evenly. */
function lookUpAt(nameservers: readonly TrueNameserver[], service: string, resolver: number, only?: 'AAAA'): Lookup | undefined {
  const asked = nameservers[Math.floor((nameservers.length * resolver) / clientCount)] as TrueNameserver;
  const own = asked.records().filter(({ name }) => name === service);
  const records = own.filter(({ type }) => type === (only ?? (own.some((each) => each.type === 'A') ? 'A' : 'AAAA')));
  const addresses = records.map((_, index) => records[(resolver + index) % records.length]?.content as string);
  return records[0] && { rcode: 'NOERROR', addresses, ttlSeconds: records[0].ttl };
}

/**
 * Resolvers select an overwatch at random, and ask the next one if it does not answer or returns SERVFAIL. Clients prefer IPv4. With a
 * `provider`, the resolvers ask no overwatch. With `only`, the clients have no IPv4, and a response without an address ends their lookup.
 */
export function resolversOf({ world, parties, endpoints, overwatches, provider }: Stage, only?: 'AAAA'): Resolve {
  if (provider) return async (_io, service, resolver) => lookUpAt(provider.nameservers, service, resolver, only);
  const random = seededRandom(world.seed, 'clients');
  const nameservers = overwatches.map(({ name }) => parties.addressOf(name));
  const withIpv6 = new Set(endpoints.flatMap(({ service, address }) => (isIPv6(address) ? service : [])));
  return async (io, service) => {
    const first = Math.floor(nameservers.length * random());
    const types = withIpv6.has(service) ? (['A', 'AAAA'] as const) : (['A'] as const);
    for (const nameserver of [...nameservers.slice(first), ...nameservers.slice(0, first)]) {
      for (const type of only ? [only] : types) {
        const lookup = await lookUp(io, nameserver, service, type);
        if (lookup.addresses.length > 0 || (only && lookup.rcode === 'NOERROR')) return lookup;
        if (lookup.rcode === undefined) break;
      }
    }
    return undefined;
  };
}

/** The first entry of each cache lasts for only a part of its time, so that the caches expire in different phases. */
function fill(cache: Cache, addresses: readonly string[], at: number, ms: number, phase: number): void {
  const share = cache.until === 0 ? (phase + 1) / clientCount : 1;
  Object.assign(cache, { addresses, until: addresses.length === 0 ? cache.until : at + share * ms });
}

const isConnectionFailure = (response: Response | undefined): boolean =>
  response === undefined || (response.status === null && response.error?.startsWith('connection') === true);

export function createClients({ machine, services, endpoints, habits }: Audience, resolve: Resolve): Clients {
  const serversOf = Map.groupBy(endpoints, (endpoint) => endpoint.service);
  const newCache = (): Cache => ({ addresses: [], until: 0 });
  const users = services.map((service) => ({
    experience: { service, requests: 0, failed: 0, unresolved: 0, firstFailure: null, lastFailure: null } as ClientExperience,
    clients: Array.from({ length: clientCount }, (_, index): Client => ({ index, resolver: newCache(), own: newCache(), waiting: [] })),
  }));
  let resolvers: Io | undefined;
  const child = machine.start((io) => new Promise(() => (resolvers = io)));

  function send(service: string, address: string | undefined, source: string): Response | undefined {
    const isAnswered = (each: ServiceEndpoint): boolean => each.address === address;
    // The servers of a wildcard can answer a name of a cluster.
    const server = serversOf.get(service)?.find(isAnswered) ?? endpoints.find(isAnswered);
    return server && machine.request({ ...server, source, host: hostOf(service) });
  }

  function connect(experience: ClientExperience, { index, resolver, own }: Client, at: number): void {
    // The phases of the two caches of a client must be unrelated.
    if (own.until <= at) fill(own, resolver.addresses, at, habits.cache, (3 * index) % clientCount);
    const [first, second] = own.addresses;
    const source = visitorAddress(networksPerResolver * index + (Math.floor(at / 1_000) % networksPerResolver));
    let response = send(experience.service, first, source);
    if (habits.second_address && isConnectionFailure(response)) response = send(experience.service, second, source);
    if (response?.status === 200 && response.afterMs < clientTimeoutMs) return;
    experience[first === undefined ? 'unresolved' : 'failed'] += 1;
    experience.firstFailure = Math.min(experience.firstFailure ?? at, at);
    experience.lastFailure = Math.max(experience.lastFailure ?? at, at);
  }

  async function refresh(client: Client, experience: ClientExperience): Promise<void> {
    const { addresses = [], ttlSeconds = 0 } = (await resolve(resolvers as Io, experience.service, client.index)) ?? {};
    fill(client.resolver, addresses, client.waiting.at(-1) as number, 1_000 * ttlSeconds, client.index);
    for (const at of client.waiting.splice(0)) connect(experience, client, at);
  }

  return {
    experiences: users.map(({ experience }) => experience),
    request(now) {
      for (const { experience, clients } of users) {
        for (const client of clients) {
          experience.requests += 1;
          if (client.resolver.until > now) connect(experience, client, now);
          else if (client.waiting.push(now) === 1) child.lifetime.after(0, () => void refresh(client, experience));
        }
      }
    },
  };
}
