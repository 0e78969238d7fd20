/** The lease that allows one node of a datacenter at a time to run the monitors. While its store fails, every node runs them. */

import type { LeaseKeeper, LeaseSource } from '../../cluster/leases/lease-keeper.ts';
import { datacenterLease, type LeaseAnswer, provisionalToken } from '../../cluster/leases/lease-store.ts';
import { openNodeLeases } from '../../cluster/leases/node-leases.ts';
import { leaseStoreOf } from '../../cluster/leases/open-lease-store.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { isOutdated } from '../../projections/monitors/monitors.ts';
import type { RunnerTerm } from './runner.ts';

export interface DatacenterLease extends LeaseKeeper {
  /** The note of a holder for its successors: see `LeaseStore`. */
  readonly readNote: () => Promise<string | undefined>;
  readonly writeNote: (text: string) => Promise<boolean>;
}

/**
 * Since the own term with `lastToken`. Only PostgreSQL counts its tokens, which shows a term that this node did not see. The results of a
 * provisional term are newer than any such term.
 */
export function hadOtherHolder({ isHolder, term }: LeaseAnswer, lastToken: number | undefined, store: string): boolean {
  if (!isHolder) return true;
  return store === 'postgres' && lastToken !== undefined && lastToken !== provisionalToken && term.token > lastToken + 1;
}

/** Resolves after the first answer of the store, or when it is unreachable. `onTerm` is called when a term begins or ends. */
export async function holdDatacenterLease(
  node: Runtime,
  settings: NonNullable<Configuration['monitor']>,
  startedAt: number,
  onTerm: (term: RunnerTerm | undefined) => void,
): Promise<DatacenterLease> {
  const lease = datacenterLease(settings.datacenter);
  const leaseSettings = { ...node.configuration, ...settings.lease };
  const leases = openNodeLeases(node.host, node, leaseSettings);
  let othersUntil = leaseStoreOf(leaseSettings) === 'local' ? 0 : startedAt;
  let lastToken = node.engine.state.leases.get(lease)?.token;
  const store: LeaseSource = {
    release: (term) => leases.store.release(term),
    async acquire(request) {
      const answer = await leases.store.acquire(request);
      if (!answer.isHolder) othersUntil = node.world.clock.now();
      if (hadOtherHolder(answer, lastToken, leaseStoreOf(leaseSettings))) {
        for (const [monitor, state] of node.engine.state.monitors) {
          if (state.last !== null && !isOutdated(state)) node.engine.observe({ type: 'monitor.outdated', data: { monitor } });
        }
      }
      return answer;
    },
  };
  function onGained(term: RunnerTerm): void {
    lastToken = term.token;
    onTerm({ ...term, othersUntil });
  }
  const keeper = await leases.hold(lease, { store, worksWithoutStore: true, onGained, onLost: () => onTerm(undefined) });
  node.onStop(() => keeper.stop());
  const status = keeper.status();
  if ('term' in status) onGained(status.term);
  return {
    ...keeper,
    readNote: () => leases.store.readNote(lease),
    async writeNote(text) {
      const now = keeper.status();
      return now.state === 'holder' && (await leases.store.writeNote(now.term, text));
    },
  };
}
