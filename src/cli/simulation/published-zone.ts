/**
 * A DNS zone of another provider, and the store of the lease that allows one overwatch at a time to write it. Like a nameserver with dynamic
 * updates, the zone executes an update only if its writer record and the changed records are as the writer has read them
 * (`outputs/publishers/dns-update/writer-record.ts`). So an update that arrives late is rejected after another overwatch has written.
 */

import type { LeaseStore } from '../../cluster/leases/lease-store.ts';
import { createLocalLeases } from '../../cluster/leases/local-leases.ts';
import { DnsUpdateError } from '../../outputs/publishers/dns-update/dns-update-error.ts';
import type { FoundRecordSet, RecordChange, RecordTarget } from '../../outputs/publishers/records/record-target.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Network, Party } from './network.ts';

const zoneParty: Party = ['zone'];
const leaseStoreParty: Party = ['lease-store'];
export const publishingParties = [zoneParty[0], leaseStoreParty[0]] as const;

const latencyMs = 5;
const timeoutMs = 5_000;

interface Writer {
  readonly token: number | null;
  readonly write: number;
}

export interface PublishedZone {
  /**
   *     the overwatch reaches the lease store, and its updates the zone    result
   *     both                                                               writer
   *     the lease store only                                               blocked: it may have the lease, and write nothing
   *     any other                                                          standby
   */
  roleOf(overwatch: Party): 'writer' | 'blocked' | 'standby';
  /** Addresses of each name. */
  readonly records: ReadonlyMap<string, readonly string[]>;
  targetFor(overwatch: Party): RecordTarget;
  leasesFor(overwatch: Party): Pick<LeaseStore, 'acquire' | 'release' | 'list'>;
  /** Updates of this overwatch arrive when the returned function is called. */
  delayUpdates(overwatch: string): () => void;
}

export interface PublishedZoneOptions {
  readonly clock: Pick<Clock, 'now' | 'schedule'>;
  readonly network: Network;
  /** Whether the zone rejects updates that are based on outdated records. */
  readonly isConditional: boolean;
}

export function createPublishedZone({ clock, network, isConditional }: PublishedZoneOptions): PublishedZone {
  const sets = new Map<string, FoundRecordSet>();
  const delayed = new Map<string, Promise<void>>();
  const leases = createLocalLeases(clock);
  let writer: Writer = { token: null, write: 0 };

  const unreachable = () => new DnsUpdateError('dns-update-unreachable', 'the nameserver does not answer', 'repair the connection');
  const superseded = () => new DnsUpdateError('dns-update-superseded', 'another node has written the zone', 'none is needed');
  const after = (delayMs: number) => new Promise<void>((resolve) => clock.schedule(clock.now() + delayMs, resolve));
  /** One request and its response. */
  async function reach(from: Party, to: Party): Promise<void> {
    const isConnected = network.isConnected(from, to);
    await after(isConnected ? latencyMs : timeoutMs);
    if (!isConnected) throw unreachable();
  }
  const keyOf = ({ name, type }: Pick<RecordChange, 'name' | 'type'>) => `${name} ${type}`;

  function execute(changes: readonly RecordChange[], token: number | null, read: Writer): void {
    if (isConditional) {
      if (read.write !== writer.write) throw superseded();
      const changed = changes.find((change) => sets.get(keyOf(change)) !== change.before);
      if (changed !== undefined)
        throw new DnsUpdateError('dns-update-records-changed', `${changed.name} has changed`, 'none is needed', true);
    }
    for (const { name, type, after: next } of changes) {
      if (next === undefined) sets.delete(keyOf({ name, type }));
      else sets.set(keyOf({ name, type }), { ...next, owner: 'opengslb' });
    }
    writer = { token, write: writer.write + 1 };
  }

  return {
    roleOf(overwatch) {
      if (!network.isConnected(overwatch, leaseStoreParty)) return 'standby';
      return network.isConnected(overwatch, zoneParty) && !delayed.has(overwatch[0]) ? 'writer' : 'blocked';
    },
    get records() {
      return new Map(Array.from(sets.values(), ({ name, values }) => [name, values]));
    },
    targetFor: (overwatch) => ({
      name: 'simulated zone',
      ttlSeconds: { min: 0, max: 604_800 },
      requests: () => 0,
      async read() {
        await reach(overwatch, zoneParty);
        return { sets: [...sets.values()], aliases: new Set() };
      },
      async write(changes, { token }) {
        await reach(overwatch, zoneParty);
        const read = writer;
        if (isConditional && (read.token ?? 0) > (token ?? 0)) throw superseded();
        await (delayed.get(overwatch[0]) ?? reach(overwatch, zoneParty));
        execute(changes, token, read);
      },
      close: async () => {},
    }),
    leasesFor: (overwatch) => ({
      async acquire(request) {
        await reach(overwatch, leaseStoreParty);
        return leases.acquire(request);
      },
      async release(term) {
        await reach(overwatch, leaseStoreParty);
        return leases.release(term);
      },
      async list(prefix) {
        await reach(overwatch, leaseStoreParty);
        return leases.list(prefix);
      },
    }),
    delayUpdates(overwatch) {
      let arrive = () => {};
      delayed.set(overwatch, new Promise((resolve) => (arrive = resolve)));
      return () => {
        delayed.delete(overwatch);
        arrive();
      };
    },
  };
}
