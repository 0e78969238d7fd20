/** Where the leases of a test are: in memory, or in a real server of their own that can fail. */

import { openEtcdLeases } from '../../../src/cluster/leases/etcd-leases.ts';
import type { LeaseStore } from '../../../src/cluster/leases/lease-store.ts';
import { createLocalLeases } from '../../../src/cluster/leases/local-leases.ts';
import { openPostgresLeases } from '../../../src/cluster/leases/postgres-leases.ts';
import { type Clock, systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { etcdMissing, startEtcd } from '../../support/etcd-server.ts';
import { postgresMissing, startPostgres } from '../../support/postgres-server.ts';

export interface StoreServer {
  readonly url: string;
  /** Ends the server as a crash does. */
  kill(): Promise<void>;
  start(): Promise<void>;
  /** Stops its processes: connections stay open, and nothing answers. */
  freeze(): void;
  thaw(): void;
  remove(): Promise<void>;
}

/** The client of a node. */
export const openers: Readonly<Record<'postgres' | 'etcd', (url: string, clock: Clock, timeoutMs: number) => LeaseStore>> = {
  postgres: (url, _clock, timeoutMs) => openPostgresLeases(machine, { url, timeoutMs }),
  etcd: (url, clock, timeoutMs) => openEtcdLeases(machine, { endpoints: [url], timeoutMs, clock }),
};

export const servers = {
  postgres: { skip: postgresMissing, start: (): Promise<StoreServer> => startPostgres() },
  etcd: { skip: etcdMissing, start: (): Promise<StoreServer> => startEtcd() },
} as const;

interface Place {
  /** The store as another node opens it. */
  open(): LeaseStore;
  remove(): Promise<void>;
}

async function serverPlace(kind: keyof typeof servers): Promise<Place> {
  const server = await servers[kind].start();
  return { open: () => openers[kind](server.url, systemClock(machine.time), 30_000), remove: server.remove };
}

/** Every store, with the reason to skip it or false. */
export const places: readonly (readonly [name: string, skip: string | false, open: () => Promise<Place>])[] = [
  [
    'in memory',
    false,
    async () => {
      const store = createLocalLeases(machine, systemClock(machine.time));
      return { open: () => store, remove: async () => {} };
    },
  ],
  ['in PostgreSQL', servers.postgres.skip, () => serverPlace('postgres')],
  ['in etcd', servers.etcd.skip, () => serverPlace('etcd')],
];
