/** The shapes that sections of a checkpoint share, and the entries whose form differs from that in the state. `checkpoint.ts` has the table. */

import { nestedValues } from '../base/maps.ts';
import { defined } from '../base/plain-data.ts';
import type { DataOf } from '../events/event.ts';
import type { Liveness } from './agents/agent-status.ts';
import { type AgentClaimState, backendKey } from './agents/claims.ts';
import type { BackendHealth } from './health/health.ts';
import type { Server } from './servers/registry.ts';

type Data = DataOf<'log.checkpoint'>;

/** A value that is only replaced. `missing`: that of a checkpoint without the section. */
export function whole<V>(missing: NoInfer<V>) {
  return { restate: (value: V): NoInfer<V> => value, restore: (value: NoInfer<V> | undefined): NoInfer<V> => value ?? missing };
}

/** A map whose values contain their keys. */
export function keyed<V>(keyOf: (value: NoInfer<V>) => string) {
  return {
    restate: (map: ReadonlyMap<string, V>): NoInfer<V>[] => [...map.values()],
    restore: (values: readonly NoInfer<V>[] = []) => new Map<string, NoInfer<V>>(values.map((value) => [keyOf(value), value])),
  };
}

/** The same for a map of lists. */
export function groupedBy<V>(keyOf: (value: NoInfer<V>) => string) {
  return {
    restate: (map: ReadonlyMap<string, readonly V[]>): NoInfer<V>[] => [...map.values()].flat(),
    restore: (values: readonly NoInfer<V>[] = []): Map<string, NoInfer<V>[]> => Map.groupBy(values, keyOf),
  };
}

export type Keys = readonly [outer: string, inner: string];

/** The same for a map of maps. */
export function nested<V>(keysOf: (value: NoInfer<V>) => Keys) {
  return { restate: nestedValues<V>, restore: (values: readonly NoInfer<V>[] = []) => nestedMaps(values, keysOf, (value) => value) };
}

/** A map whose key becomes this field of each entry. */
export function withKeyAs<Field extends string, V extends object>(field: Field) {
  type Row = NoInfer<V & Record<Field, string>>;
  return {
    restate: (map: ReadonlyMap<string, V>) => Array.from(map, ([key, value]) => ({ [field]: key, ...value }) as Row),
    restore: (rows: readonly Row[] = []) => new Map(rows.map(({ [field]: key, ...value }) => [key as string, value as NoInfer<V>])),
  };
}

/** Nested maps, filled in the order of the list. */
export function nestedMaps<E, V>(
  entries: readonly E[],
  keysOf: (entry: E) => Keys,
  restored: (entry: E) => V,
): Map<string, Map<string, V>> {
  const maps = new Map<string, Map<string, V>>();
  for (const entry of entries) {
    const [outer, inner] = keysOf(entry);
    maps.getOrInsertComputed(outer, () => new Map<string, V>()).set(inner, restored(entry));
  }
  return maps;
}

export function restatedOfServers<V>(services: ReadonlyMap<string, ReadonlyMap<string, V>>) {
  return [...services].flatMap(([service, servers]) => Array.from(servers, ([endpoint, value]) => ({ service, endpoint, ...value })));
}

/** If the history before the agent became stale is unknown, a check since its last heartbeat counts. */
export function restoredLiveness({ stalePosition, ...liveness }: Omit<NonNullable<Data['liveness']>[number], 'agent'>): Liveness {
  return { stalePosition: liveness.staleSince === null ? null : (stalePosition ?? liveness.position), ...liveness };
}

export function restoredClaims({
  predictive,
  host,
  restartedAt,
  backends,
  ...rest
}: Omit<NonNullable<Data['claims']>[number], 'agent'>): AgentClaimState {
  return { predictive, host, restartedAt, backends: new Map(backends.map((backend) => [backendKey(backend), backend])), ...rest };
}

export function restatedServer({ healthCheck, dnsName, ...server }: Server): Data['registry'][number] {
  return defined({ ...server, health_check: healthCheck, dns_name: dnsName });
}

export function restoredServer({ host, health_check: healthCheck, agent, dns_name: dnsName, ...server }: Data['registry'][number]): Server {
  return { host, healthCheck, agent, dnsName, ...server };
}

export function restatedHealth({ lastFailedAt, lastOkPosition, ...health }: BackendHealth) {
  return {
    ...health,
    against: [...health.against],
    ...(lastFailedAt !== null && { lastFailedAt }),
    ...(lastOkPosition > 0 && { lastOkPosition }),
  };
}

export function restoredHealth(restated: Data['health'][number]): BackendHealth {
  const {
    lastFailedAt = null,
    lastOkPosition = 0,
    confirmed = false,
    repeated,
    votedChecks,
    notFound,
    brief,
    respondedAgo,
    ...health
  } = restated;
  const lists = { decidedBy: [...health.decidedBy], against: [...health.against] };
  const ofVotes = { ...(repeated !== undefined && { repeated }), ...(votedChecks !== undefined && { votedChecks }) };
  return { lastFailedAt, lastOkPosition, confirmed, ...health, ...lists, ...ofVotes, ...defined({ notFound, brief, respondedAgo }) };
}
