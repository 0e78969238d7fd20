/** An agent of a scenario: the real one on a simulated machine, with what the steps do to it. */
import type { Configuration } from '../events/settings/configuration.ts';
import type { TcpInfo, TcpSamples } from '../native/tcp-info.ts';
import { noSamples } from '../native/tcp-info-sampler.ts';
import { type Agent, startAgent } from '../nodes/agent/agent.ts';
import type { AgentSettings } from '../nodes/agent/agent-settings.ts';
import { controlPath, requestAgentStatus } from '../nodes/agent/control/control-socket.ts';
import { silentLogger } from '../platform/logger.ts';
import { withDiscovery } from './node-configurations.ts';
import { createNodeProcess, type ScenarioNode } from './node-process.ts';
import type { Scenario } from './scenario.ts';
import { version } from './scenario-overwatch.ts';
import { type ContainerEngine, createContainerEngine } from './world/container-engine.ts';
import type { Machine } from './world/machine.ts';
import type { World } from './world/world.ts';

export interface ScenarioAgent extends ScenarioNode {
  /** Undefined: its backends are no containers. */
  readonly engine: ContainerEngine | undefined;
  /** As `opengslb drain on` and `drain off`. Neither reaches an agent that does not run. */
  setDrained(isDrained: boolean): Promise<void>;
  /** For its next start. */
  useToken(service: string, token: string): void;
  /** Until then, an agent that measures latencies finds no connection. */
  useKernel(kernel: Kernel): void;
}

/** Returns the connections that have closed since the last call. */
type Kernel = () => TcpSamples;

const leaveMs = 2_000;

/** `written`: its configuration, which lists the backends. */
export function createScenarioAgent(
  world: World,
  machine: Machine,
  { backends, containers }: Scenario['agents'][number],
  written: Configuration,
): ScenarioAgent {
  const engine = containers ? createContainerEngine(world, machine, backends) : undefined;
  let configuration = containers ? withDiscovery(written, backends[0]?.address) : written;
  const options = { path: '/etc/opengslb/config.yaml', version, logger: silentLogger, environment: {} };
  let kernel: Kernel | undefined;
  async function tcpInfo(): Promise<TcpInfo> {
    const poll: TcpInfo['poll'] = async () => ({ status: { state: 'ok' }, samples: kernel?.() ?? noSamples, connections: 0 });
    return { kind: 'linux', poll, close: async () => {} };
  }
  const child = createNodeProcess<Agent>(machine, world.now, {
    start: (io) =>
      io.nodeHost().then((host) => startAgent({ ...options, configuration }, { ...host, probes: { ...host.probes, tcpInfo } })),
    stop: (agent) => agent.drain(new AbortController().signal).then(() => agent.stop(leaveMs)),
  });
  const socket = controlPath(configuration.agent as AgentSettings);
  const requests = {
    on: { command: 'drain-on', service: null, reason: 'drained by the scenario' },
    off: { command: 'drain-off', service: null },
  } as const;
  return {
    ...child,
    engine,
    useToken(service, token) {
      const agent = configuration.agent as AgentSettings;
      const identity = { ...agent.identity, tokens: { ...agent.identity.tokens, [service]: token } };
      configuration = { ...configuration, agent: { ...agent, identity } };
    },
    useKernel: (given) => void (kernel = given),
    start() {
      if (!machine.isOn()) machine.boot();
      engine?.start();
      return child.start();
    },
    async setDrained(isDrained) {
      // An overlapping step may have ended the drain.
      if (!isDrained && child.node()?.status().drains.length === 0) return;
      await child.run((_agent, io) => requestAgentStatus(io, socket, isDrained ? requests.on : requests.off));
    },
  };
}
