/** Many files of simulations share a process, so the world of a test must not stay in memory. */
import * as tests from 'node:test';
import { createWorld, type World, type WorldOptions } from '../../src/simulation/world/world.ts';

/** The world is closed after the test or the suite in which it is created. */
export function createTestWorld(options: WorldOptions): World {
  const world = createWorld(options);
  // Node keeps the hooks of a test that has ended, so the hook must let go of the world.
  const open = [world];
  // One simulation also runs as a program on Node 26.0, which lacks this function.
  tests.getTestContext?.()?.after(() => open.pop()?.close());
  return world;
}
