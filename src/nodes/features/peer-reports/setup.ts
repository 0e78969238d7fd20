/** Lets the checks of peers inform the fallback of names whose servers this overwatch cannot reach, and shares its own results with them. */
import { serveCheckResults } from '../../../cluster/health/check-results.ts';
import { createPeerReports } from '../../../cluster/health/peer-reports.ts';
import type { Node } from '../../node.ts';
import type { NodePeers } from '../peers/setup.ts';

export function setupPeerReports(node: Node, { channel, exchange }: NodePeers): void {
  serveCheckResults(node.engine.state, node.world.clock, channel);
  const reports = createPeerReports({ engine: node.engine, clock: node.world.clock, exchange });
  node.onChange(reports.listener);
  node.onStart(reports.start, reports.stop);
}
