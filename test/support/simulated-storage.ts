/** The logs of a simulated machine whose events run as soon as possible, so that a test awaits them as it awaits a real disk. */
import { createDisk } from '../../src/simulation/world/disk/disk.ts';
import { createLifetime } from '../../src/simulation/world/lifetime.ts';
import { createScheduler, type Scheduler } from '../../src/simulation/world/scheduler.ts';
import { type LogLocks, simulatedLogs } from '../../src/simulation/world/simulated-logs.ts';

export function simulatedStorage(seed = 1) {
  const scheduler: Scheduler = {
    ...createScheduler(0),
    schedule(_at, callback) {
      const immediate = setImmediate(callback);
      return () => clearImmediate(immediate);
    },
  };
  const disk = createDisk({ scheduler, seed, name: 'ow-1' });
  const locks: LogLocks = new Set();
  function startProcess() {
    const lifetime = createLifetime(scheduler);
    return { lifetime, logs: simulatedLogs(disk, locks, lifetime) };
  }
  return { disk, startProcess };
}

export const asNode = (node: string, nodeIsExplicit = false) => ({ node, nodeIsExplicit, logger: { warn() {} } });
