/** The lossy and slow links of a search. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Scenario, Step, StepLink } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { placed, randomSpans, scenesOf } from './random-steps.ts';
import { anyAddress, anyOverwatch, type GroupStep, type RandomScene, type StepKind, second, twoOverwatches } from './scene.ts';
import type { Theme } from './themes.ts';

function degraded({ chance, oneOf, perhaps }: RandomScene, path: StepLink): GroupStep {
  const link = { ...path, ...perhaps(0.3, { one_way: true }) };
  if (chance(0.7)) return { lossy_link: { ...link, share: oneOf([0.1, 0.4, 0.4, 0.7]) } };
  return { slow_link: { ...link, by: oneOf([100, 400, 3 * second]) } };
}

const toServer: StepKind = (scene) => [degraded(scene, { from: anyOverwatch(scene), to: [anyAddress(scene)] })];
const uplink: StepKind = (scene) => [degraded(scene, { from: anyOverwatch(scene) })];

const toPeer: StepKind = (scene) => {
  const pair = twoOverwatches(scene);
  return pair === undefined ? uplink(scene) : [degraded(scene, { from: pair[0], to: [pair[1]] })];
};

const serverFailsMeanwhile: StepKind = (scene) => [
  ...scene.oneOf([uplink, toPeer])(scene),
  { at: scene.forMs / 2, for: scene.forMs / 2, down: anyAddress(scene) },
];

const linkKinds: readonly StepKind[] = [toServer, uplink, toPeer, serverFailsMeanwhile];

/** Returns the steps of up to two incidents. A wrong takeover cannot be taken back, so most concern a name with `failback: manual`. */
export function randomLinks(choices: Choices, scenario: Scenario, configuration: Configuration, theme: Theme): readonly Step[] {
  const sceneOf = scenesOf(scenario, configuration, choices, { ...theme, hasDatabase: true });
  if (sceneOf === undefined) return [];
  const spans = Array.from({ length: 1 + choices.upTo(2) }, randomSpans(choices, scenario));
  return spans.flatMap((span) => placed(choices.oneOf(linkKinds)(sceneOf(span.forMs)), span));
}
