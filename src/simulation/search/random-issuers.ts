/** In half of the seeds with teams or with people who leave, these have the tokens of an identity provider. */
import { issuerParty } from '../parties.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { second } from './scene.ts';

export function withProviderTokens(choices: Choices, scenario: Scenario, steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => {
    if (step.team !== undefined) return [{ ...step, team: { ...step.team, jwt: true } }];
    if (step.leave === undefined) return [step];
    const leave = { ...step.leave, jwt: choices.oneOf(['block', 'block', 'distrust'] as const) };
    return [{ ...step, leave }, ...(choices.chance(0.7) ? outageDuring(step, choices, scenario) : [])];
  });
}

/** The provider is unreachable until the person leaves. Meanwhile, an overwatch that has accepted the token restarts. */
function outageDuring({ at, for: forMs = 0 }: Step, { oneOf }: Choices, scenario: Scenario): readonly Step[] {
  const node = oneOf(overwatchNames(scenario));
  const restart = oneOf<Partial<Step>>([{ stop: node }, { crash: node }, { power_cut: node }]);
  return [
    { at: at + 20 * second, for: forMs - 20 * second, partition: [issuerParty, 'overwatches'] },
    { ...restart, at: at + 22 * second, for: 3 * second },
  ];
}
