/** Detects differences between overwatches in everything that decides their answers. */

import { createDrift, type DriftParts, type PeerDrift } from '../../../cluster/peers/drift.ts';
import { compareInTime, isJoining, peerFactsOf } from '../../../cluster/peers/peer-facts.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { driftMetrics } from './metrics.ts';
import { driftRoutes } from './routes.ts';

interface NodeDrift {
  readonly facts: FactSources<'peers' | 'suspensions' | 'identityProblem'>;
  /** Renews the facts about connected peers, within two seconds. */
  comparePeers(): Promise<void>;
  /** Returns the connected peers that differ in no section. */
  equalPeers(): readonly PeerDrift[];
}

export function setupDrift(
  node: Node,
  { channel, exchange, identityProblem }: Pick<DriftParts, 'channel' | 'exchange'> & { readonly identityProblem: () => string | null },
): NodeDrift {
  const drift = createDrift(node.host.time, { state: node.engine.state, clock: node.world.clock, channel, exchange });
  node.onChange(drift.listener);
  node.onStart(drift.start, drift.stop);
  node.routes((api, context) => driftRoutes(api, context, drift, identityProblem));
  node.metrics((exposition) => driftMetrics(exposition, drift));
  const settledPeers = () => drift.peers().filter((peer) => !isJoining(peer, node.engine.state.intent, node.world.clock.now()));
  const facts = { peers: () => settledPeers().map(peerFactsOf), suspensions: drift.suspended, identityProblem };
  const equalPeers = () => drift.peers().filter((peer) => peer.connection === 'connected' && peerFactsOf(peer).differing?.length === 0);
  return { facts, equalPeers, comparePeers: () => compareInTime(node.host.time, drift) };
}
