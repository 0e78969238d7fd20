/**
 * The step `connections`. It takes the place of the kernel of each agent, and tells the judge which latencies the agent has measured.
 * A measurement is first uncertain, because the average of a network needs some polls to follow another path.
 */
import { networkBits, wordsOf } from '../base/network-bits.ts';
import type { TcpSamples } from '../native/tcp-info.ts';
import { edit } from './judge/subjects.ts';
import type { End } from './node-process.ts';
import { latencyMsAt } from './people/latency-requests.ts';
import type { Scenario, Step } from './scenario.ts';
import type { JudgedStage } from './stage.ts';

type Connections = NonNullable<Step['connections']>;

/** The latency of a network, and the number of polls that have found it. */
interface Measured {
  readonly ms: number;
  polls: number;
}

/** After so many polls, the average is within 3 % of the way to the new value. */
const settledPolls = 10;

/** Returns the function that begins a step. */
export function watchConnections({ scenario, agents, judge: { ledger } }: JudgedStage): (step: Connections) => End {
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

  for (const agent of scenario.agents) {
    const measured = new Map<string, Measured>();
    const editOf = (network: string, ...values: (number | undefined)[]) => edit('measurement', '', `${network} ${agent.name}`, ...values);
    const record = (network: string, ...values: (number | undefined)[]): void =>
      ledger.acknowledge(ledger.begin(agent.name, [editOf(network, ...values)]));

    const note = (network: string, ms: number): void => {
      const isFirst = ledger.entriesOf(editOf(network)).length === 0;
      if (measured.get(network)?.ms !== ms) measured.set(network, { ms, polls: isFirst ? settledPolls - 1 : 0 });
      const polls = ++(measured.get(network) as Measured).polls;
      if (polls === 1) record(network, ms, undefined);
      if (polls === settledPolls) record(network, ms);
    };

    agents
      .find(({ name }) => name === agent.name)
      ?.useKernel({
        open() {
          // The previous process may have ended before it reported a measurement.
          for (const [network, { ms }] of measured) record(network, ms, undefined);
          measured.clear();
        },
        poll() {
          const latencies = takeLatencies(agent);
          for (const [network, ms] of latencies) note(network, ms);
          return samplesOf(latencies, agent.backends[0]?.port ?? 0);
        },
      });
  }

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
