/**
 * Compares how far two overwatches have followed the agent of a cluster. The agent numbers its messages to all overwatches in one sequence,
 * and a later message never has older content, so no clock is needed while the same cluster reports.
 *
 *     the peer                            this node                       the peer is ahead
 *     never had all names                 any                             no
 *     had all names                       has no report                   yes
 *     followed another holder             any                             if its last message arrived later
 *     had all names as of some message    any other                       if that is later than the last message here
 */
import type { ReportProgress } from '../../events/kubernetes/clusters.ts';
import { isNewer, type Trust } from '../agents/trust.ts';
import type { ClusterStatuses } from './cluster-names.ts';

interface ProgressState {
  readonly clusterStatuses: ClusterStatuses;
  readonly trust: Trust;
}

export function isAheadOf(theirs: ReportProgress, own: ReportProgress | undefined): boolean {
  if (theirs.complete === null) return false;
  if (own === undefined) return true;
  if (theirs.holder !== null && own.holder !== null && theirs.holder !== own.holder) return theirs.at > own.at;
  return isNewer(theirs.complete, own.latest);
}

/** Stored reports may lack their progress, and then count as of the last heartbeat. */
export function ownProgressOf({ clusterStatuses, trust }: ProgressState, cluster: string): ReportProgress | undefined {
  const [status, pin] = [clusterStatuses.get(cluster), trust.get(cluster)];
  if (status?.progress !== undefined || status === undefined || pin === undefined) return status?.progress;
  return { holder: null, at: 0, latest: { boot: pin.boot, sequence: pin.sequence }, complete: null };
}
