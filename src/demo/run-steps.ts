/** Runs the steps in sequence, each until the client has observed its result or a timeout expires. */
import type { Clock } from '../platform/clock.ts';
import { throwIfInterrupted } from './demo-error.ts';
import type { DemoEnvironment } from './environment.ts';
import type { Step } from './scenario.ts';

/** Timeout until the client observes the result of a step. */
const stepTimeoutMs = 20_000;

export interface StepOutcome {
  readonly name: string;
  readonly action: string;
  readonly answer: readonly string[] | null;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly ok: boolean;
  /** The result that was not observed; null if the step succeeded. */
  readonly missing: string | null;
}

export interface StepRun {
  readonly environment: DemoEnvironment;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onBegin: (step: Step) => void;
  readonly onEnd: (outcome: StepOutcome) => void;
}

/** Stops after the first failed step. Rejects if an action fails or the signal is sent. */
export async function runDemoSteps(steps: readonly Step[], run: StepRun): Promise<readonly StepOutcome[]> {
  const outcomes: StepOutcome[] = [];
  for (const step of steps) {
    throwIfInterrupted(run.signal);
    const outcome = await runStep(step, run);
    run.onEnd(outcome);
    outcomes.push(outcome);
    if (!outcome.ok) break;
  }
  return outcomes;
}

async function runStep(step: Step, run: StepRun): Promise<StepOutcome> {
  const { environment, clock, signal, onBegin } = run;
  onBegin(step);
  const { name, action, answer } = step;
  const startedAt = clock.now();
  await step.run(environment);
  const ok = await waitForResult(step, startedAt, run);
  throwIfInterrupted(signal);
  const missing = ok ? null : `expected ${step.expected}: ${failureReason(environment)}`;
  return { name, action, answer, startedAt, endedAt: clock.now(), ok, missing };
}

/** False: timeout, or the overwatch ended. */
function waitForResult(step: Step, since: number, { environment, clock, signal }: StepRun): Promise<boolean> {
  const { log, overwatchEnded } = environment;
  return new Promise((resolve) => {
    const settle = (observed: boolean) => {
      cancelTimeout();
      stopFollowing();
      signal.removeEventListener('abort', giveUp);
      resolve(observed);
    };
    const giveUp = () => settle(false);
    const check = () => {
      if (step.isObserved(log.entries.filter((entry) => entry.at >= since))) settle(true);
    };
    const cancelTimeout = clock.schedule(since + stepTimeoutMs, giveUp);
    const stopFollowing = log.follow(check);
    signal.addEventListener('abort', giveUp);
    void overwatchEnded.then(giveUp);
    if (signal.aborted) giveUp();
    else check();
  });
}

function failureReason({ overwatchEnd: end }: DemoEnvironment): string {
  if (end !== undefined) return `the overwatch ended with ${end.signal ?? `code ${end.code}`}`;
  return `not observed within ${stepTimeoutMs / 1000} s`;
}
