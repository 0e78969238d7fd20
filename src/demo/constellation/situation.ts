/** What the running hosts answer at a time: who leads, and which hosts get requests. Read from outside, as clients and Traefik read it. */
import { z } from 'zod';
import { listLeases } from '../../api/operations/leases.ts';
import type { ServerAddress } from '../../dns/resolution/query-server.ts';
import type { Clock } from '../../platform/clock.ts';
import { machine } from '../../platform/host/machine.ts';
import { requestJson } from '../../platform/http-request.ts';
import { createResolver } from '../resolver.ts';
import { type Host, type HostName, type Site, services } from './hosts.ts';

export interface Situation {
  readonly leader: HostName | null;
  /** The hosts to which the proxies send requests, according to the document for Traefik. null: the documents of the hosts differ. */
  readonly routes: readonly HostName[] | null;
  /** The hosts in the DNS answers. null: the overwatches differ. */
  readonly answers: readonly HostName[] | null;
  /** The hosts whose addresses are published at the nameserver. null: there is no nameserver. */
  readonly records: readonly HostName[] | null;
}

export interface SituationOptions {
  readonly site: Site;
  /** The hosts that were not killed. */
  readonly running: () => readonly Host[];
  readonly nameserver: ServerAddress | undefined;
  readonly clock: Clock;
}

const requestTimeoutMs = 1_000;
const documentBody = z.object({
  http: z
    .object({
      services: z.record(z.string(), z.object({ loadBalancer: z.object({ servers: z.array(z.object({ url: z.string() })).default([]) }) })),
    })
    .optional(),
});

/** Undefined: a host did not respond. */
export async function readSituation({ site, running, nameserver, clock }: SituationOptions): Promise<Situation | undefined> {
  const { hosts, ports } = site;
  const named = (addresses: readonly string[]) =>
    hosts.filter(({ address }) => addresses.includes(address)).map(({ name }) => name) as readonly HostName[];
  const query = async (server: ServerAddress) => {
    const [{ name }] = services as [(typeof services)[0]];
    const result = await createResolver({ server, name, clock, by: 'witness', onResult: () => {} }).query();
    return result.kind === 'answer' ? named(result.addresses) : [];
  };
  const current = running();
  try {
    const [leading, routes, answers, records] = await Promise.all([
      Promise.all(current.map((host) => isLeader(host, site))),
      Promise.all(current.map(async (host) => named(await routedAddresses(host, site)))),
      Promise.all(current.map(({ address }) => query({ address, port: ports.dns }))),
      nameserver && query(nameserver),
    ]);
    return {
      leader: current[leading.indexOf(true)]?.name ?? null,
      routes: common(routes),
      answers: common(answers),
      records: records ?? null,
    };
  } catch {
    return undefined;
  }
}

async function fetchBody<T>(url: string, schema: z.ZodType<T>): Promise<T> {
  const response = await requestJson(machine, url, { timeoutMs: requestTimeoutMs, bytesMax: 1_048_576 });
  return schema.parse(response.json());
}

async function isLeader({ address }: Host, { ports }: Site): Promise<boolean> {
  const { leases } = await fetchBody(`http://${address}:${ports.api}/api/v1${listLeases.path}`, listLeases.responses[200]);
  return leases.some(({ name, state, own }) => name === 'lb-leader' && state === 'holder' && own);
}

async function routedAddresses({ address }: Host, { ports }: Site): Promise<readonly string[]> {
  const { http } = await fetchBody(`http://${address}:${ports.traefik}/api/providers/http`, documentBody);
  return Object.values(http?.services ?? {}).flatMap(({ loadBalancer }) => loadBalancer.servers.map(({ url }) => new URL(url).hostname));
}

function common(sets: readonly (readonly HostName[])[]): readonly HostName[] | null {
  return sets.every((set) => set.join() === sets[0]?.join()) ? (sets[0] ?? null) : null;
}
