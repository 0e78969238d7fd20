/** The lease that allows one node of a datacenter at a time to run the monitors. */
import { resolve } from 'node:path';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { LeaseKeeper } from '../../../leases/lease-keeper.ts';
import { datacenterLease } from '../../../leases/lease-store.ts';
import { type NodeLeaseOptions, openNodeLeases } from '../leases/node-leases.ts';
import type { RunnerTerm } from './runner.ts';

export interface DatacenterLeaseOptions extends Pick<NodeLeaseOptions, 'node' | 'logger' | 'closers'> {
  readonly configuration: Configuration;
  /** The section of the configuration. */
  readonly settings: NonNullable<Configuration['monitor']>;
  /** Called when a term begins or ends. */
  readonly onTerm: (term: RunnerTerm | undefined) => void;
}

export interface DatacenterLease extends LeaseKeeper {
  /** The note of a holder for its successors: see `LeaseStore`. */
  readonly readNote: () => Promise<string | undefined>;
  readonly writeNote: (text: string) => Promise<boolean>;
}

/** Resolves after the first answer of the store, or when it is unreachable. */
export async function holdDatacenterLease(options: DatacenterLeaseOptions): Promise<DatacenterLease> {
  const { configuration, settings, onTerm, closers } = options;
  const lease = datacenterLease(settings.datacenter);
  const leases = openNodeLeases({ ...options, settings: { ...configuration, ...settings.lease }, folder: resolve(settings.data_dir) });
  const keeper = await leases.hold(lease, { onGained: onTerm, onLost: () => onTerm(undefined) });
  closers.push(() => keeper.stop());
  const status = keeper.status();
  if ('term' in status) onTerm(status.term);
  return {
    ...keeper,
    readNote: () => leases.store.readNote(lease),
    async writeNote(text) {
      const now = keeper.status();
      return now.state === 'holder' && (await leases.store.writeNote(now.term, text));
    },
  };
}
