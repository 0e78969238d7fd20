/** Sets up the machines of a scenario in the simulated world, and starts their nodes. */
import { join } from 'node:path';
import { fingerprintOfOverwatch } from '../../cluster/identity/node-identity.ts';
import type { AnswerChange } from './followed-answers.ts';
import { agentConfiguration, dataFolder, hasPeers, overwatchConfiguration, type Setting } from './node-configurations.ts';
import { type PublishedZone, startPublishedZone } from './publishing/published-zone.ts';
import { overwatchNames } from './scenario.ts';
import { createScenarioAgent, type ScenarioAgent } from './scenario-agent.ts';
import { createScenarioOverwatch, type ScenarioOverwatch } from './scenario-overwatch.ts';
import type { Machine } from './world/machine.ts';
import type { World } from './world/world.ts';

export interface Installation {
  readonly overwatches: readonly ScenarioOverwatch[];
  readonly agents: readonly ScenarioAgent[];
  /** Undefined: nothing is published. */
  readonly zone: PublishedZone | undefined;
}

/** The first overwatch starts earlier by several requests, so that it is the first writer of a published zone with every seed. */
const headStartMs = 300;

/** Settles while the world runs. */
export async function startInstallation(world: World, setting: Setting, changed: (change: AnswerChange) => void): Promise<Installation> {
  const { scenario, parties } = setting;
  const addMachine = (name: string): Machine => world.addMachine({ name, addresses: [parties.addressOf(name)] });
  const zone = scenario.publish && startPublishedZone(world, parties, scenario.publish.conditional_updates);
  const machines = overwatchNames(scenario).map(addMachine);
  const fingerprints = new Map(hasPeers(scenario) ? await Promise.all(machines.map(createIdentity)) : []);
  const overwatches = machines.map((machine) =>
    createScenarioOverwatch({ world, machine, changed, configuration: overwatchConfiguration(machine.name, setting, fingerprints) }),
  );
  const agents = scenario.agents.map((agent) => createScenarioAgent(addMachine(agent.name), agentConfiguration(agent, setting)));
  await Promise.all(
    overwatches.map(async (overwatch, index) => {
      if (zone !== undefined && index > 0) await new Promise<void>((later) => world.scheduler.schedule(world.now() + headStartMs, later));
      await overwatch.start();
    }),
  );
  await Promise.all(agents.map((agent) => agent.start()));
  return { overwatches, agents, zone };
}

/** As `opengslb dnssec identity`. */
function createIdentity(machine: Machine): Promise<readonly [name: string, fingerprint: string]> {
  const { name } = machine;
  return new Promise((resolve) => {
    machine.start(async (io) => resolve([name, fingerprintOfOverwatch(io, join(dataFolder, 'secrets'), name, io.time.wall())]));
  });
}
