/** What happens to the host of a server. Depending on the set-up, an overwatch, an agent or no node runs there. */
import type { ScenarioNode } from '../../src/simulation/node-process.ts';
import { commandResult } from '../../src/simulation/people/people.ts';
import type { Stage } from '../../src/simulation/stage.ts';

function nodeAt({ overwatches, agents, scenario }: Stage, address: string): ScenarioNode | undefined {
  const agent = agents.find((_, index) => scenario.agents[index].backends.some((backend) => backend.address === address));
  return agent ?? overwatches.find(({ machine }) => machine.addresses.includes(address));
}

export function switchOff(stage: Stage, address: string): void {
  stage.note(`the host of ${address} is switched off`);
  nodeAt(stage, address)?.end('power-cut');
  stage.world.network.cut({ from: [address] });
}

/** Resolves to whether the command has printed "safe to stop". */
export async function drainAndStop(stage: Stage, address: string): Promise<boolean> {
  const args = ['drain', nodeAt(stage, address)?.name ?? address, '--reason', 'maintenance', '--wait'];
  stage.note(`a person runs "opengslb ${args.join(' ')}"`);
  const { stdout, stderr } = await commandResult(stage.overwatches.at(-1)!.machine, args);
  stage.note(`the command prints "${`${stderr}${stdout}`.trim().split('\n').at(-1)}"`);
  const isSafe = /^safe to stop/m.test(stdout);
  if (isSafe) switchOff(stage, address);
  return isSafe;
}
