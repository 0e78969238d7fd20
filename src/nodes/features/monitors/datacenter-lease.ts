/** The lease that allows one node of a datacenter at a time to run the monitors. */
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { LeaseKeeper } from '../../../leases/lease-keeper.ts';
import { datacenterLease } from '../../../leases/lease-store.ts';
import type { Node } from '../../node.ts';
import { openNodeLeases } from '../leases/node-leases.ts';
import type { RunnerTerm } from './runner.ts';

export interface DatacenterLease extends LeaseKeeper {
  /** The note of a holder for its successors: see `LeaseStore`. */
  readonly readNote: () => Promise<string | undefined>;
  readonly writeNote: (text: string) => Promise<boolean>;
}

/** Resolves after the first answer of the store, or when it is unreachable. `onTerm` is called when a term begins or ends. */
export async function holdDatacenterLease(
  node: Node,
  settings: NonNullable<Configuration['monitor']>,
  onTerm: (term: RunnerTerm | undefined) => void,
): Promise<DatacenterLease> {
  const lease = datacenterLease(settings.datacenter);
  const leases = openNodeLeases(node, { ...node.configuration, ...settings.lease });
  const keeper = await leases.hold(lease, { onGained: onTerm, onLost: () => onTerm(undefined) });
  node.onStop(() => keeper.stop());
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
