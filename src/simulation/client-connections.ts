/** The step `connections`. It takes the place of the kernel of each agent. */
import { networkBits, wordsOf } from '../base/network-bits.ts';
import type { TcpSamples } from '../native/tcp-info.ts';
import type { End } from './node-process.ts';
import { latencyMsAt } from './people/latency-requests.ts';
import type { Scenario, Step } from './scenario.ts';
import type { Stage } from './stage.ts';

type Connections = NonNullable<Step['connections']>;

/** Returns the function that begins a step. */
export function watchConnections({ scenario, agents }: Stage): (step: Connections) => End {
  /** With the agents that have had the connections of a step with `once`. */
  const running = new Map<Connections, Set<string>>();

  /** Of two steps with the same network, the later one applies. */
  function takeLatencies({ name, region }: Scenario['agents'][number]): ReadonlyMap<string, number> {
    const team = scenario.agents.filter((agent) => agent.region === region);
    const latencies = new Map<string, number>();
    for (const [{ networks, nearest, once }, served] of running) {
      if (!nearest.includes(region) || (once && served.has(name))) continue;
      served.add(name);
      const own = networks.filter((_, index) => !once || team[index % team.length]?.name === name);
      for (const network of own) latencies.set(network, latencyMsAt(nearest.indexOf(region)));
    }
    return latencies;
  }

  for (const agent of scenario.agents)
    agents.find(({ name }) => name === agent.name)?.useKernel(() => samplesOf(takeLatencies(agent), agent.backends[0]?.port ?? 0));

  return (step) => {
    running.set(step, new Set());
    return () => void running.delete(step);
  };
}

/** Each network has one connection. */
function samplesOf(latencies: ReadonlyMap<string, number>, port: number): TcpSamples {
  const networks = Array.from(latencies.keys(), networkBits);
  const words = networks.flatMap(({ bits, first }) => [...(bits === 32 ? [0, 0, 0xffff] : []), ...wordsOf(bits, first + 1n)]);
  return closedConnections(port, words, [...latencies.values()]);
}

/** Each connection has closed after ten segments without loss. `remoteWords`: four for each connection. */
export function closedConnections(port: number, remoteWords: readonly number[], rttsMs: readonly number[]): TcpSamples {
  const count = rttsMs.length;
  return {
    count,
    localPort: new Uint16Array(count).fill(port),
    remoteAddress: new Uint32Array(remoteWords),
    rttUs: new Uint32Array(rttsMs.map((ms) => 1_000 * ms)),
    sentSegments: new Uint32Array(count).fill(10),
    retransmittedSegments: new Uint32Array(count),
    acknowledgedSegments: new Uint32Array(count).fill(10),
  };
}
