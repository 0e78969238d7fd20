/** Records outages and the availability of services in memory, for the API. */
import { followAvailability, type LiveAvailability } from '../../../history/availability/live-availability.ts';
import type { Causes } from '../../../projections/causes/causes.ts';
import type { Node } from '../../node.ts';

export function setupAvailability(node: Node, causes: () => Promise<Causes>): LiveAvailability {
  const { engine, world, logger } = node;
  const availability = followAvailability(node.host.time, {
    state: engine.state,
    clock: world.clock,
    causes,
    // The stored changes may reach further back than a log whose beginning was deleted.
    oldestAt: () => (world.log.oldest.position > 1 ? 0 : world.log.oldest.at),
    onError: (error) => logger.error({ err: error }, 'outages cannot be recorded'),
  });
  node.onChange(availability.listener);
  node.onStop(availability.stop);
  return availability;
}
