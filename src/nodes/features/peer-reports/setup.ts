/** Lets the checks of peers inform the fallback of names whose servers this overwatch cannot see. */
import { createPeerReports } from '../../../cluster/peers/peer-reports.ts';
import type { Node } from '../../node.ts';
import type { NodePeers } from '../peers/setup.ts';

export function setupPeerReports(node: Node, { channel, exchange }: NodePeers): void {
  const reports = createPeerReports({ engine: node.engine, clock: node.world.clock, channel, exchange });
  node.onChange(reports.listener);
  node.onStart(reports.start, reports.stop);
}
