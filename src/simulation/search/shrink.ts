/** Makes a trial that breaks a law as small as it can: it removes parts for as long as the same guarantee is still violated. */
import type { GuaranteeId, Violation } from '../judge/laws.ts';
import { overwatchNames, type Scenario } from '../scenario.ts';
import type { SimulationReport } from '../simulation.ts';
import type { Trial } from './scene.ts';

export interface Failure {
  readonly trial: Trial;
  readonly violation: Violation;
  /** The beginning of the simulation. */
  readonly from: number;
}

/** The simulated time of all attempts. An hour takes about half a minute. */
const budgetMs = 5 * 3_600_000;
/** A smaller trial may break the law a little later. */
const slackMs = 30_000;

export async function shrink(found: Failure, run: (trial: Trial) => Promise<SimulationReport>): Promise<Failure> {
  let smallest = found;
  let spentMs = 0;
  const stepsLeft = (): Scenario['steps'] => untilViolation(smallest).steps;

  async function stillFails(changes: Partial<Scenario>): Promise<boolean> {
    if (spentMs > budgetMs) return false;
    const trial = { ...smallest.trial, scenario: { ...untilViolation(smallest), ...changes } };
    const report = await run(trial);
    spentMs += report.to - report.from;
    const failure = firstFailureIn(trial, report, found.violation.guarantee);
    if (failure !== undefined) smallest = failure;
    return failure !== undefined;
  }

  /** As in delta debugging: first large parts, then single steps. */
  async function removeSteps(size: number): Promise<void> {
    for (let index = 0; index < stepsLeft().length && stepsLeft().length > 1;)
      if (!(await stillFails({ steps: stepsLeft().toSpliced(index, size) }))) index += size;
    if (size > 1) await removeSteps(Math.floor(size / 2));
  }

  // Most violations need only what is held, or only the storm. The steps after the violation must go even if every earlier one is needed.
  const { duration, steps } = untilViolation(found);
  const held = steps.filter(({ at, for: forMs = Infinity }) => at + forMs > duration);
  if (held.length === 0 || held.length === steps.length || !(await stillFails({ steps: held }))) await stillFails({});
  await removeSteps(Math.max(1, Math.floor(stepsLeft().length / 3)));
  const isNamed = (node: string): boolean => JSON.stringify(smallest.trial.scenario.steps).includes(node);
  for (const [count, last] of [...overwatchNames(found.trial.scenario).entries()].slice(1).reverse())
    if (isNamed(last) || count < found.trial.scenario.hosts.length || !(await stillFails({ overwatches: count }))) break;
  return smallest;
}

/** `guarantee`: undefined: any. */
export function firstFailureIn(trial: Trial, { violations, from }: SimulationReport, guarantee?: GuaranteeId): Failure | undefined {
  const violation = violations.find((each) => each.guarantee === (guarantee ?? each.guarantee));
  return violation && { trial, violation, from };
}

/** A violation during the storm needs no later step, and no further phase. */
function untilViolation({ trial: { scenario }, violation, from }: Failure): Scenario {
  const at = violation.at - from;
  if (at > scenario.duration) return scenario;
  const { heal: _heal, ...storm } = scenario;
  const duration = Math.min(scenario.duration, 1_000 * Math.ceil(at / 1_000) + slackMs);
  return { ...storm, duration, hold: 0, steps: scenario.steps.filter((step) => step.at <= at) };
}
