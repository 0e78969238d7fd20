/**
 * One nameserver with plain failover: it sends each check on its schedule, counts results in a row, and answers with the healthy servers.
 * It has no retries, no peers and no protections, and follows each file and drain at once.
 *
 *     healthy servers    fallback        the answer
 *     some               any             those, by the algorithm
 *     none               last healthy    the servers that were healthy last, by the algorithm
 *     none               SERVFAIL        none
 *
 * Servers that fail within one interval of the last one have failed together. Otherwise the order of the checks would choose the fallback.
 */
import { isIPv6 } from 'node:net';
import type { Lookup } from '../../src/simulation/world/dns-client.ts';
import type { Scheduler } from '../../src/simulation/world/scheduler.ts';
import type { Endpoint, Response } from '../../src/simulation/world/servers.ts';
import { failureThreshold, type PlainCheck, type PlainName, successThreshold } from './plain-names.ts';

export interface Surroundings extends Pick<Scheduler, 'now' | 'schedule'> {
  /** Undefined: no response arrives. */
  send(server: Endpoint, check: PlainCheck): Response | undefined;
  /** The time of any check of this address, from which its schedule follows. Undefined: the first check is sent at once. */
  phaseOf(address: string): number | undefined;
  onStatus(address: string, isHealthy: boolean): void;
}

export interface PlainFailover {
  /** A new server is healthy until its checks fail. */
  load(names: readonly PlainName[]): void;
  drain(address: string): void;
  /** Undefined: SERVFAIL. */
  answer(service: string, type: 'A' | 'AAAA'): Lookup | undefined;
}

interface Watched {
  readonly address: string;
  /** Infinity: the server is healthy. */
  healthyUntil: number;
  /** The number of results in a row that contradict the status. */
  contradictions: number;
}

interface Served {
  readonly name: PlainName;
  readonly servers: readonly Watched[];
}

export function createPlainFailover({ now, schedule, send, phaseOf, onStatus }: Surroundings): PlainFailover {
  const drained = new Set<string>();
  const turns = new Map<string, number>();
  const primaries = new Map<string, string>();
  let served = new Map<string, Served>();

  function count(server: Watched, hasPassed: boolean): void {
    const isHealthy = server.healthyUntil === Infinity;
    server.contradictions = hasPassed === isHealthy ? 0 : server.contradictions + 1;
    if (server.contradictions < (isHealthy ? failureThreshold : successThreshold)) return;
    Object.assign(server, { healthyUntil: hasPassed ? Infinity : now(), contradictions: 0 });
    onStatus(server.address, hasPassed);
    // A primary without failback is replaced when it fails, also if no query arrives until it works again.
    for (const each of served.values()) for (const type of ['A', 'AAAA'] as const) primaryOf(each, type);
  }

  function watch(endpoint: Endpoint, { service, check }: PlainName): Watched {
    const server = { address: endpoint.address, healthyUntil: Infinity, contradictions: 0 };
    function run(): void {
      if (!served.get(service)?.servers.includes(server)) return;
      const response = send(endpoint, check);
      const afterMs = Math.min(response?.afterMs ?? Infinity, check.timeoutMs);
      schedule(now() + afterMs, () => count(server, response?.error === null && afterMs < check.timeoutMs));
      schedule(now() + check.intervalMs, run);
    }
    const phase = phaseOf(endpoint.address) ?? now();
    schedule(phase - check.intervalMs * Math.floor((phase - now()) / check.intervalMs), run);
    return server;
  }

  function candidatesOf({ name, servers }: Served, type: 'A' | 'AAAA'): readonly string[] {
    const usable = servers.filter(({ address }) => isIPv6(address) === (type === 'AAAA') && !drained.has(address));
    const last = Math.max(...usable.map(({ healthyUntil }) => healthyUntil));
    const since = name.returnsLastHealthy ? last - name.check.intervalMs : Infinity;
    return usable.filter(({ healthyUntil }) => healthyUntil >= since).map(({ address }) => address);
  }

  function primaryOf(each: Served, type: 'A' | 'AAAA'): string | undefined {
    const [key, candidates] = [`${each.name.service} ${type}`, candidatesOf(each, type)];
    const kept = each.name.selects === 'first, without failback' ? candidates.find((address) => address === primaries.get(key)) : undefined;
    const primary = kept ?? candidates[0];
    if (primary !== undefined) primaries.set(key, primary);
    return primary;
  }

  function select(each: Served, type: 'A' | 'AAAA'): readonly string[] {
    const { service, selects } = each.name;
    if (selects.startsWith('first')) return [primaryOf(each, type) ?? []].flat();
    const candidates = candidatesOf(each, type);
    const turn = turns.get(service) ?? 0;
    turns.set(service, turn + 1);
    const rotated = candidates.map((_, index) => candidates[(turn + index) % candidates.length]);
    return selects === 'all' ? rotated : rotated.slice(0, 1);
  }

  return {
    load(names) {
      const known = ({ service }: PlainName, { address }: Endpoint) =>
        served.get(service)?.servers.find((each) => each.address === address);
      const serversOf = (name: PlainName) => name.servers.map((endpoint) => known(name, endpoint) ?? watch(endpoint, name));
      served = new Map(names.map((name) => [name.service, { name, servers: serversOf(name) }]));
    },
    drain: (address) => void drained.add(address),
    answer(service, type) {
      const each = served.get(service);
      const addresses = each === undefined ? [] : select(each, type);
      return each && addresses.length > 0 ? { rcode: 'NOERROR', addresses, ttlSeconds: each.name.ttlSeconds } : undefined;
    },
  };
}
