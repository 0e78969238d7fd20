/** Divides the steps of a seed into those of the storm, and the clear faults that are held after it. */
import { type ActionName, actionOf, isFault, overwatchNames, type Scenario, type Step } from '../scenario.ts';
import type { Choices } from './choices.ts';
import { second } from './scene.ts';

/** With these faults, no answer is certainly right or wrong, or the world never comes to rest. */
const unclearActions: readonly ActionName[] = [
  ...(['slow', 'flapping', 'too_small', 'rate_limit', 'scanner', 'crawler', 'lossy_link', 'slow_link', 'clock_step'] as const),
  ...(['late_updates', 'container_replaced', 'log_lost', 'wrong_token', 'secret_copied'] as const),
];

function isClear(step: Step): boolean {
  const { failing, pages_fail: pages, stall } = step;
  const isPartial = (failing ?? pages)?.share !== undefined && ((failing ?? pages)?.share !== 1 || (pages && !pages.seen_by));
  return !isPartial && stall?.by === undefined && !unclearActions.includes(actionOf(step));
}

/** For the random steps of a scenario that states no phases. */
const usualMs = { hold: 60 * second, heal: 30 * second } as const;
/** One seed in so many holds its faults for longer, because some faults of the product need time to show. */
const longHold = { chance: 1 / 30, ms: 420 * second } as const;
/** A step that is not held ends this long after the last one has begun. */
const lastStepMs = 50 * second;
/** An incident may make the storm this much longer. */
const overrunMs = 60 * second;

/** A node that restarts long after the other steps must restore what these have left. */
function lateRestart(scenario: Scenario, at: number, { oneOf }: Choices): Step {
  const overwatches = overwatchNames(scenario);
  const node = oneOf([...overwatches, ...overwatches, ...scenario.agents.map(({ name }) => name)]);
  const losesLog = overwatches.length > 1 && node === overwatches.at(-1) ? [{ log_lost: node }] : [];
  return { at, for: 3 * second, ...oneOf<Partial<Step>>([{ crash: node }, { stop: node }, { power_cut: node }, ...losesLog]) };
}

/** The storm ends when the last step has begun, and all have ended that are not held. `random`: the steps that the seed has selected. */
export function withPhases(scenario: Scenario, random: readonly Step[], choices: Choices, isCalm: boolean): Scenario {
  const { chance } = choices;
  const limit = scenario.duration + overrunMs;
  const begun = random.filter(({ at }) => at >= 0 && at < limit).toSorted((one, other) => one.at - other.at);
  const lastBegin = Math.max(0, ...begun.map(({ at }) => at));
  const latest = lastBegin + lastStepMs;
  const holds = chance(0.85);
  const steps = begun.map((step): Step => {
    const { at, for: forMs = Infinity } = step;
    const lasts = step.for !== undefined || isFault(step);
    if (!lasts || at + forMs <= lastBegin) return step;
    const isHeld = isClear(step) && (step.for === undefined || (holds && forMs >= 45 * second && (isCalm || chance(0.7))));
    return {
      ...step,
      for: isHeld ? Math.max(forMs === Infinity ? 0 : forMs, 2 * (limit + lastStepMs) - at) : Math.min(forMs, latest - at),
    };
  });
  const ends = steps.map(({ at, for: forMs = 0 }) => (at + forMs > latest ? at : at + forMs));
  const late = steps.length > 0 && chance(0.3) ? [lateRestart(scenario, latest, choices)] : [];
  return {
    ...scenario,
    duration:
      Math.max(...ends, ...late.map(({ at, for: forMs = 0 }) => at + forMs), scenario.steps.length > 0 ? scenario.duration : 0) + second,
    hold: Math.max(scenario.hold || usualMs.hold, chance(longHold.chance) ? longHold.ms : 0),
    heal: scenario.heal ?? usualMs.heal,
    steps: [...scenario.steps, ...steps, ...late],
    random_steps: 0,
  };
}
