/** The disks and dependencies of a search that hang or are slow. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Stall, Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, randomSpans, scenesOf } from './random-steps.ts';
import { anyAddress, anyOverwatch, type GroupStep, type RandomScene, second, twoOverwatches } from './scene.ts';
import { allKinds } from './themes.ts';

const stallOf = ({ oneOf, perhaps }: RandomScene, target: Stall): GroupStep => ({
  stall: { ...target, ...perhaps(0.35, { by: oneOf([200, second, 2_500, 8 * second]) }) },
});

function diskStall(scene: RandomScene): readonly GroupStep[] {
  const { oneOf, upTo, agents, forMs } = scene;
  const overwatch = anyOverwatch(scene);
  const node = agents.length > 0 && scene.chance(0.3) ? oneOf(agents) : overwatch;
  const of = oneOf([node, node, node === overwatch ? 'overwatches' : 'agents']);
  const request = allKinds[node === overwatch ? oneOf(['drain', 'override'] as const) : 'drain on a host'](scene);
  const meanwhile = oneOf<readonly GroupStep[]>([[], request, request, [{ crash: node, for: second }], [{ power_cut: node, for: second }]]);
  const at = second * oneOf([0, 1, upTo(forMs / second)]);
  return [stallOf(scene, { part: 'disk', of }), ...meanwhile.map((step) => ({ ...step, at: at + (step.at ?? 0) }))];
}

/** Few installations have an engine, a cluster or a lease store, so those are preferred. */
function dependencyStall(scene: RandomScene): readonly GroupStep[] {
  const { scenario, oneOf, chance } = scene;
  const rare: Stall[] = [
    ...scenario.agents.flatMap(({ name, containers }): Stall[] => (containers ? [{ part: 'engine', of: name }] : [])),
    ...scenario.clusters.map(({ name }): Stall => ({ part: 'api-server', of: name })),
    ...(scenario.publish === undefined ? [] : [{ part: 'lease-store' } as const]),
  ];
  if (rare.length > 0 && chance(0.8)) return [stallOf(scene, oneOf(rare))];
  const [peer] = twoOverwatches(scene) ?? [];
  if (peer === undefined || chance(0.5)) return [stallOf(scene, { part: 'webhook' })];
  return [oneOf<GroupStep>([{ pause: peer }, { slow_link: { from: peer, only: 'peers', by: 5 * second } }])];
}

/** Returns the stall of a disk and that of a dependency. A server dies during each. */
export function randomStalls(choices: Choices, scenario: Scenario, configuration: Configuration): readonly Step[] {
  const sceneOf = scenesOf(scenario, configuration, choices);
  if (sceneOf === undefined) return [];
  return [diskStall, dependencyStall].flatMap((kind) => {
    const span = randomSpans(choices, scenario)();
    const scene = sceneOf(span.forMs);
    const at = second * choices.oneOf([0, choices.upTo(span.forMs / second / 2)]);
    return placed([...kind(scene), { at, for: Math.min(span.forMs - at, 60 * second), down: anyAddress(scene) }], span);
  });
}
