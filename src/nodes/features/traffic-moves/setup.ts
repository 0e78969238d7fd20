/** Rolls back shifts whose target fails, and exposes the metrics of drains and shifts. Their steps are timers of the projection. */
import type { Origin } from '../../../commands/command.ts';
import { createShiftAborts } from '../../../engine/shift-aborts.ts';
import type { Node } from '../../node.ts';
import { trafficMoveMetrics } from './metrics.ts';

export function setupTrafficMoves(node: Node, origin: Origin): void {
  const aborts = createShiftAborts(node.engine, node.world.clock, origin, node.logger);
  node.onChange(aborts.listener);
  node.onStart(aborts.start, aborts.stop);
  node.metrics((exposition) => trafficMoveMetrics(exposition, node.engine.state));
}
