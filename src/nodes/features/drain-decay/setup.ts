/** Measures how long clients take to leave drained servers, records that as events, and serves the figures. */

import { createDrainMeasurements } from '../../../history/drain-decay/drain-measurements.ts';
import type { Connections } from '../../../inputs/connections/server-connections.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import type { Node } from '../../node.ts';
import { drainDecayRoutes } from './routes.ts';

const collectEveryMs = 2_000;

export function setupDrainDecay(node: Node, connections: Connections): void {
  const { engine, world } = node;
  const measurements = createDrainMeasurements(engine.state);
  let cancel: (() => void) | undefined;
  const schedule = () => {
    cancel = world.clock.schedule(world.clock.now() + collectEveryMs, () => void collect());
  };
  async function collect(): Promise<void> {
    const results = await runInSlices(node.host.time, measurements.collect(world.clock.now()));
    if (cancel === undefined) return;
    for (const data of results) engine.observe({ type: 'drain.measured', data });
    schedule();
  }
  connections.onReport(measurements.onReport);
  node.onStart(schedule, () => {
    cancel?.();
    cancel = undefined;
  });
  node.routes(drainDecayRoutes);
}
