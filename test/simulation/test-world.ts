/** Many files of simulations share a process, so the world of a test must not stay in memory. */
import { getTestContext } from 'node:test';
import { createWorld, type World, type WorldOptions } from '../../src/simulation/world/world.ts';

/** The world is closed after the test or the suite in which it is created. */
export function createTestWorld(options: WorldOptions): World {
  const world = createWorld(options);
  // Node keeps the hooks of a test that has ended, so the hook must let go of the world.
  const open = [world];
  getTestContext()?.after(() => open.pop()?.close());
  return world;
}
