/** What a node shows of a lease that it holds or could hold, in its API and metrics. */
import type { LeaseKeeper, LeaseStatus } from './lease-keeper.ts';

export interface LeaseView {
  readonly lease: string;
  readonly state: LeaseStatus['state'];
  /** Name of the active node; undefined: unknown. */
  readonly holder: string | undefined;
  /** Whether it is this node. */
  readonly isOwn: boolean;
  /** Why this node cannot do the work of a holder. */
  readonly problem: string | undefined;
}

export function viewLease(lease: string, keeper: Pick<LeaseKeeper, 'status'> | undefined, problem?: string): LeaseView {
  const status = keeper?.status() ?? { state: 'unknown' };
  return { lease, holder: holderOf(status), problem, state: status.state, isOwn: 'term' in status };
}

function holderOf(status: LeaseStatus): string | undefined {
  if ('term' in status) return status.term.holder;
  return 'holder' in status ? status.holder : undefined;
}
