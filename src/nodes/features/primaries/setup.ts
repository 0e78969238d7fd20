/** Finds failover services whose primary differs between overwatches. */
import { createPrimaryComparison } from '../../../cluster/health/primary-comparison.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import type { NodePeers } from '../peers/setup.ts';

export function setupPrimaries(node: Node, { channel, exchange, origin, joining }: NodePeers): FactSources<'primaryDifferences'> {
  const { engine, world } = node;
  const parts = { engine, clock: world.clock, channel, exchange, node: origin.node, isJoining: joining.isJoining };
  const comparison = createPrimaryComparison(parts);
  node.onStart(comparison.start, comparison.stop);
  return { primaryDifferences: comparison.differences };
}
