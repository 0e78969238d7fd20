/** A node on the machine. */
import { machineLogs } from '../engine/log/machine/machine-logs.ts';
import { machineProbes } from '../inputs/probes.ts';
import { machine } from '../platform/host/machine.ts';
import type { NodeHost } from './node-host.ts';

export const machineNodeHost: NodeHost = {
  ...machine,
  logs: machineLogs,
  probes: machineProbes,
  addInvariant() {},
  async startDnsWorkers(configured) {
    // An agent does not load the DNS server.
    const { startThreadWorkers, threadsFor } = await import('../dns/server/thread-workers.ts');
    return startThreadWorkers(threadsFor(configured));
  },
};
