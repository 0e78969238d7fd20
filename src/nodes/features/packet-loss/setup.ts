/** The packet loss of clients, as the agents of each region measure it: metrics, and the fact of a warning. No DNS answer depends on it. */
import type { Agents } from '../../../inputs/agents/agents.ts';
import { createLossWindow } from '../../../inputs/latency/loss-window.ts';
import { trusted } from '../../../projections/agents/trust.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { packetLossMetrics } from './metrics.ts';

/** `agents` undefined: gossip is disabled. */
export function setupPacketLoss(
  node: Pick<Node, 'engine' | 'world' | 'metrics' | 'onStop'>,
  agents: Pick<Agents, 'loss'> | undefined,
): FactSources<'lossyRegions'> {
  const { state } = node.engine;
  const window = createLossWindow(node.world.clock);
  agents?.loss.onReport(({ agent, networks }) => {
    const region = trusted(state.trust, agent)?.region;
    // An agent names its region itself, so only the configuration limits their number.
    if (region !== undefined && state.configuration?.regions.has(region)) window.add(region, networks);
  });
  node.onStop(() => {
    agents?.loss.onReport(() => {});
    window.stop();
  });
  node.metrics((exposition) => packetLossMetrics(exposition, window));
  return { lossyRegions: window.affected };
}
