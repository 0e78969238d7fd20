/** People who leave. */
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
