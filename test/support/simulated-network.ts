/** A simulated network with bare processes on it, for tests of the network itself. */
import assert from 'node:assert/strict';
import { createLifetime } from '../../src/simulation/world/lifetime.ts';
import { createNetwork } from '../../src/simulation/world/network/network.ts';
import { createScheduler } from '../../src/simulation/world/scheduler.ts';
import { simulatedTime } from '../../src/simulation/world/simulated-time.ts';

export function bareNetwork({ seed = 1, beginning = Date.UTC(2026, 0, 1) } = {}) {
  const scheduler = createScheduler(beginning);
  const network = createNetwork({ scheduler, seed });
  return {
    ...network,
    now: scheduler.now,
    pass: (ms: number) => scheduler.runUntil(scheduler.now() + ms),
    addMachine(name: string, ...addresses: string[]) {
      const { networkFor, setPower } = network.attach({ name, addresses });
      function start(clockOffsetMs = 0) {
        const lifetime = createLifetime(scheduler);
        const time = simulatedTime(scheduler, lifetime, () => clockOffsetMs);
        return { lifetime, time, network: networkFor(lifetime, time) };
      }
      return { start, setPower };
    },
    /** Moves the time until the work has ended. */
    async finish<T>(work: Promise<T>): Promise<T> {
      let isDone = false;
      void Promise.allSettled([work]).then(() => (isDone = true));
      assert(await scheduler.runUntil(scheduler.now() + 3_600_000, () => isDone), 'the work ends');
      return work;
    },
  };
}
