/**
 * Which Kubernetes cluster holds the identity of an agent. A copied Secret has the same certificate, so the holder is known by the UID of
 * its namespace `kube-system`. An agent that cannot read the UID sends none, and the identity is then not bound.
 */
import type { DataOf } from '../../events/event.ts';
import type { Livenesses } from '../agents/agent-status.ts';
import { type Holder, type MutableTrust, type Trust, trusted } from '../agents/trust.ts';
import type { ClusterNames } from './cluster-names.ts';

interface HolderState {
  readonly at: number;
  readonly trust: Trust;
  readonly liveness: Livenesses;
}

const displacedMax = 8;
/** A new holder has not sent a heartbeat yet. */
const firstHeartbeatMs = 30_000;

export function evolveHolder(trust: MutableTrust, { agent, uid, displaced, overruled }: DataOf<'cluster.bound'>, at: number): void {
  const known = trust.get(agent);
  if (known === undefined) return;
  const { holder: before, ...pin } = known;
  const isOther = (fingerprint: string): boolean => fingerprint !== pin.fingerprint;
  const all = [...(before?.displaced ?? []), ...(displaced === null ? [] : [displaced])].filter(isOther).slice(-displacedMax);
  // Each cluster counts its own starts, so one that returns may have a lower boot number.
  const restarted = displaced !== null && { boot: 0, sequence: 0, past: pin.past.filter(isOther) };
  trust.set(agent, {
    ...pin,
    ...restarted,
    ...(uid !== null && { holder: { uid, since: at, displaced: all, ...(overruled !== undefined && { overruled }) } }),
  });
}

/** The holder, if it is another cluster than this one. */
export function otherHolderOf({ trust }: Pick<HolderState, 'trust'>, agent: string, uid: string | undefined): Holder | undefined {
  const holder = trusted(trust, agent)?.holder;
  return uid === undefined || holder?.uid === uid ? undefined : holder;
}

/** The displaced cluster that still has names; see `kept-names.ts`. */
export function keptForOf({ clusterNames }: { readonly clusterNames: ClusterNames }, agent: string): string | undefined {
  for (const { keptFor } of clusterNames.get(agent)?.values() ?? []) if (keptFor !== undefined) return keptFor;
  return undefined;
}

/** `presumed`: this node has started since the last heartbeat, and the agent is not stale yet. */
export function lifeOfHolder({ at, trust, liveness }: HolderState, agent: string): 'heard' | 'presumed' | 'gone' {
  const [holder, known] = [trusted(trust, agent)?.holder, liveness.get(agent)];
  if (holder === undefined) return 'gone';
  if (at - holder.since < firstHeartbeatMs) return 'heard';
  if (known === undefined || known.staleSince !== null) return 'gone';
  return known.graced ? 'presumed' : 'heard';
}
