/** An agent of a scenario: the real one on a simulated machine, with what the steps do to it. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { startAgent } from '../../nodes/agent/agent.ts';
import type { AgentSettings } from '../../nodes/agent/agent-settings.ts';
import type { ControlRequest } from '../../nodes/agent/control/control-messages.ts';
import { controlPath, requestAgentStatus } from '../../nodes/agent/control/control-socket.ts';
import { silentLogger } from '../../platform/logger.ts';
import { createNodeProcess } from './node-process.ts';
import { version } from './scenario-overwatch.ts';
import type { Machine } from './world/machine.ts';

export interface ScenarioAgent {
  readonly name: string;
  readonly isRunning: boolean;
  /** Whether it runs, and drains the servers on its host. */
  readonly isDraining: boolean;
  start(): Promise<void>;
  crash(): void;
  /** As `opengslb drain on`. Returns a function that ends the drain. Neither reaches an agent that does not run. */
  drain(reason: string): Promise<() => Promise<void>>;
}

export function createScenarioAgent(machine: Machine, configuration: Configuration): ScenarioAgent {
  const options = { configuration, path: '/etc/opengslb/config.yaml', version, logger: silentLogger, environment: {} };
  const child = createNodeProcess(machine, async (io) => startAgent(options, await io.nodeHost()));
  const socket = controlPath(configuration.agent as AgentSettings);
  const request = async (message: ControlRequest): Promise<void> =>
    void (await child.run((_agent, io) => requestAgentStatus(io, socket, message)));
  const isDraining = (): boolean => (child.running()?.status().drains.length ?? 0) > 0;
  return {
    name: machine.name,
    get isRunning() {
      return child.running() !== undefined;
    },
    get isDraining() {
      return isDraining();
    },
    start: child.start,
    crash: child.kill,
    async drain(reason) {
      await request({ command: 'drain-on', service: null, reason });
      // An overlapping step may have ended it, or the agent did not run at the beginning.
      return async () => (isDraining() ? request({ command: 'drain-off', service: null }) : undefined);
    },
  };
}
