/** The containers of a search. */
import type { Scenario } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { anyOverwatch, type GroupStep, type RandomScene, type StepKind, second } from './scene.ts';

/** Of the installations with agents and without providers. */
const containersChance = 0.3;

export function withRandomContainers({ chance, oneOf }: Choices, agents: Scenario['agents']): Scenario['agents'] {
  if (!chance(containersChance)) return agents;
  const share = oneOf([0.5, 1]);
  return agents.map((agent, index) => (index === 0 || chance(share) ? { ...agent, containers: true } : agent));
}

function onHost(steps: (scene: RandomScene, agent: string, address: string) => readonly GroupStep[]): StepKind {
  return (scene) => {
    const { name, backends } = scene.oneOf(scene.scenario.agents.filter(({ containers }) => containers));
    return steps(scene, name, scene.oneOf(backends).address);
  };
}

/** Only for installations with containers. */
export const containerKinds = {
  'a container stops or is replaced': onHost(({ oneOf }, _agent, address) => [
    oneOf([{ container_stopped: address }, { container_replaced: address, for: oneOf([2, 8, 40]) * second }]),
  ]),
  'an engine is unreachable': onHost(({ oneOf }, agent, address) => {
    const meanwhile = oneOf([[], [], [{ container_stopped: address }], [{ crash: agent }]]);
    return [{ engine_down: agent }, ...meanwhile.map((step) => ({ ...step, at: 2 * second, for: oneOf([2, 30]) * second }))];
  }),
  'a container is unconfirmed': onHost((scene, agent, address) => {
    const overwatch = anyOverwatch(scene);
    const silence = scene.oneOf([{ crash: agent }, { block: { from: overwatch, to: [agent] } }]);
    const doubt = scene.oneOf([{ container_stopped: address }, { block: { from: overwatch, to: [address] } }, { crash: overwatch }]);
    return [silence, { ...doubt, at: 2 * second, for: scene.oneOf([5, 40]) * second }];
  }),
} satisfies Record<string, StepKind>;
