/** Opens the store of leases that the configuration names. */
import { join } from 'node:path';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { tlsFilePathsOf } from '../../platform/tls-files.ts';
import { openEtcdLeases } from './etcd-leases.ts';
import { openEtcdValues } from './etcd-values.ts';
import type { LeaseStore, Term } from './lease-store.ts';
import { createLocalLeases, openLocalValues } from './local-leases.ts';
import { openPostgresLeases } from './postgres-leases.ts';
import { openPostgresValues } from './postgres-values.ts';
import type { ValueStore } from './value-store.ts';

/** `monitor.lease` or `overwatch.lease`, with the servers. */
export type LeaseSettings = Configuration['overwatch']['lease'] & Pick<Configuration, 'postgres' | 'etcd'>;

/**
 *     lease.store   postgres   etcd      store
 *     set           -          -         that one
 *     not set       set        -         PostgreSQL
 *     not set       not set    set       etcd
 *     not set       not set    not set   in memory: this node shares its work with no other
 */
export function leaseStoreOf({ store, postgres, etcd }: LeaseSettings): 'local' | 'postgres' | 'etcd' {
  if (store !== undefined) return store;
  if (postgres !== undefined) return 'postgres';
  return etcd !== undefined ? 'etcd' : 'local';
}

export interface LocalLeaseOptions {
  readonly clock: Clock;
  /** Data directory of the node, for the notes of leases in memory. */
  readonly folder: string;
  /** The last terms of this node, which continue in memory. */
  readonly last?: readonly Term[];
  readonly logger?: Pick<Logger, 'warn'>;
}

/** Throws a `PostgresError` if `postgres.url` is not valid. */
export function openLeaseStore(host: Host, settings: LeaseSettings, { clock, folder, last, logger }: LocalLeaseOptions): LeaseStore {
  const { ttl, postgres, etcd } = settings;
  const store = leaseStoreOf(settings);
  const timeoutMs = timeoutMsOf(ttl);
  if (store === 'postgres' && postgres !== undefined) return openPostgresLeases(host, { url: postgres.url, timeoutMs });
  if (store === 'etcd' && etcd !== undefined) return openEtcdLeases(host, { ...etcd, tls: tlsFilePathsOf(etcd), timeoutMs, clock });
  return createLocalLeases(host, clock, last, join(folder, 'lease-notes.json'), logger);
}

/** The shared values in the same store. */
export function openValueStore(host: Host, settings: LeaseSettings, folder: string): ValueStore {
  const { ttl, postgres, etcd } = settings;
  const store = leaseStoreOf(settings);
  const timeoutMs = timeoutMsOf(ttl);
  if (store === 'postgres' && postgres !== undefined) return openPostgresValues(host.network, { url: postgres.url, timeoutMs });
  if (store === 'etcd' && etcd !== undefined) return openEtcdValues(host, { ...etcd, tls: tlsFilePathsOf(etcd), timeoutMs });
  return openLocalValues(host, join(folder, 'lease-values.json'));
}

/** After a request without an answer, there is time for another one before the lease expires. */
function timeoutMsOf(ttl: string): number {
  return Math.floor(durationMs(ttl) / 4);
}
