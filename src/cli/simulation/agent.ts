/** An agent of a simulation. Its checks, claims, enrollment and heartbeats are those of a real one; files, gossip and servers are simulated. */

import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import { restoreSecrets } from '../../inputs/configuration/secrets.ts';
import { type AgentCore, createAgentCore } from '../../nodes/agent/agent-core.ts';
import type { AgentSettings } from '../../nodes/agent/agent-settings.ts';
import { startAgentGossip } from '../../nodes/agent/links/agent-gossip.ts';
import type { StateFolder } from '../../nodes/agent/state-folder.ts';
import { type Closer, closeAll } from '../../platform/close-all.ts';
import { silentLogger } from '../../platform/logger.ts';
import { simulatedChecks } from './checks.ts';
import { overwatchAddress, storedKeysOf } from './gossip.ts';
import { simulatedIdentity } from './identity.ts';
import type { Party } from './network.ts';
import { createNodeClock } from './node-clock.ts';
import type { SimulatedWorld } from './overwatch.ts';
import type { Scenario } from './scenario.ts';
import { seededRandom } from './seeded-random.ts';

export interface SimulatedAgent {
  readonly name: string;
  readonly party: Party;
  readonly isRunning: boolean;
  /** Whether it drains the servers on its host. */
  readonly isDraining: boolean;
  start(): Promise<void>;
  /** Kills the process. */
  crash(): void;
  /** As `opengslb drain on`; returns a function that ends the drain. */
  drain(reason: string): () => void;
}

export function createAgent(spec: Scenario['agents'][number], overwatchCount: number, world: SimulatedWorld): SimulatedAgent {
  const { clock: trueClock, seed, network, servers, gossip } = world;
  const { name } = spec;
  const party: Party = [name, 'agents'];
  const configuration = configurationOf(spec, overwatchCount, world);
  const settings = configuration.agent as AgentSettings;
  const address = spec.backends[0]?.address ?? '';
  const identity = simulatedIdentity('agent', name, seed, trueClock.now());
  const folder = createFolder();
  let boot = 0;
  let current: { readonly core: AgentCore; isKilled: boolean; readonly closers: Closer[] } | undefined;

  async function start(): Promise<void> {
    boot = Math.max(boot + 1, Math.floor(trueClock.now() / 1_000));
    const own = { isKilled: false };
    const clock = createNodeClock({ trueClock, isKilled: () => own.isKilled });
    const closers: Closer[] = [];
    const nodes = settings.gossip.overwatch_nodes ?? [];
    const core = createAgentCore({
      configuration,
      version: 'simulated',
      logger: silentLogger,
      supervisor: { reportProblem() {} },
      clock,
      closers,
      overwatches: { current: () => nodes, hostAddress: () => undefined, status: () => undefined, onChange() {}, stop() {} },
      memory: { name, folder, boot, openIdentity: () => ({ current: () => identity, stop() {} }) },
      random: seededRandom(seed, `${name} start ${boot}`),
      checks: simulatedChecks({ observer: party, clock, servers, network, now: trueClock.now }),
    });
    current = Object.assign(own, { core, closers });
    const started = await startAgentGossip({
      settings,
      keys: storedKeysOf(settings.gossip.encryption_key),
      agent: name,
      version: 'simulated',
      now: clock.now(),
      peers: nodes,
      links: core.links,
      failed() {},
      start: gossip.starterFor(party, address),
    });
    // Without waiting: the first checks take simulated time.
    void core
      .report()
      .complete()
      .then(() => own.isKilled || core.begin(started));
  }

  return {
    name,
    party,
    start,
    get isDraining() {
      return current !== undefined && current.core.drains.list().length > 0;
    },
    get isRunning() {
      return current !== undefined;
    },
    crash() {
      if (current === undefined) return;
      current.isKilled = true;
      gossip.kill(party);
      // Frees what a killed process would free. It sends nothing more.
      void closeAll(current.closers, silentLogger);
      current = undefined;
    },
    drain(reason) {
      current?.core.drains.begin({ by: 'socket', service: null, reason });
      return () => void current?.core.drains.end('socket');
    },
  };
}

/** The configuration that an operator would write: with the tokens of the overwatches. */
function configurationOf(
  { name, region, backends }: Scenario['agents'][number],
  overwatchCount: number,
  { configuration: { configuration, secrets } }: SimulatedWorld,
): Configuration {
  const tokens = Object.entries(configuration.overwatch.agent_tokens ?? {}).map(([service, token]) => {
    return [service, restoreSecrets(typeof token === 'string' ? token : token.token, secrets)] as const;
  });
  const services = new Set(backends.map(({ service }) => service));
  return configurationSchema.parse({
    mode: 'agent',
    agent: {
      identity: { agent_id: name, region, tokens: Object.fromEntries(tokens.filter(([service]) => services.has(service))) },
      backends,
      gossip: {
        encryption_key: Buffer.alloc(32, 1).toString('base64'),
        overwatch_nodes: Array.from({ length: overwatchCount }, (_, index) => `${overwatchAddress(index)}:7946`),
      },
    },
  });
}

/** A state folder in memory, which survives a crash. */
function createFolder(): StateFolder {
  const files = new Map<string, string>();
  return {
    path: 'simulated',
    read(name, schema) {
      const text = files.get(name);
      return text === undefined ? undefined : schema.parse(JSON.parse(text));
    },
    write: (name, value) => void files.set(name, JSON.stringify(value)),
  };
}
