/** People who leave, and the identity provider that may have given them their tokens. */
import { issuerParty } from '../parties.ts';
import { overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { second } from './scene.ts';

const turnSeconds = 90;

/** Two people have one name in turn. The inviter is often away when a person leaves. */
export function randomLeavers({ oneOf, upTo, chance, perhaps }: Choices, scenario: Scenario): readonly Step[] {
  const overwatches = overwatchNames(scenario);
  return [0, turnSeconds].flatMap((begin) => {
    const [on, endedOn] = [oneOf(overwatches), oneOf(overwatches)];
    const at = second * (begin + 5 + upTo(15));
    const forMs = second * (40 + upTo(10));
    const leaving = { at, for: forMs, leave: { name: 'carol', on, ended_on: endedOn, ...perhaps(0.3, { cancel: true }) } };
    if (on === endedOn || chance(0.2)) return [leaving];
    const absence = oneOf<Partial<Step>>([
      { stop: on },
      { power_cut: on },
      { disk_full: on },
      { block: { from: on, to: overwatches.filter((name) => name !== on) } },
    ]);
    return [leaving, { ...absence, at: at + forMs - 5 * second, for: second * oneOf([10, 25]) }];
  });
}

/** Teams and the people who leave get the tokens of an identity provider. */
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
