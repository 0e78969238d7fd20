/**
 * Runs the whole demo: starts the environment, runs the scenario, stops the overwatch and replays its log.
 * It prints nothing; the caller receives all progress through callbacks.
 */
import { basename } from 'node:path';
import { pause } from '../platform/clock.ts';
import type { ClientEntry } from './client-log.ts';
import { DemoError } from './demo-error.ts';
import { type DemoEnvironment, type EnvironmentOptions, openEnvironment } from './environment.ts';
import { listedMachines, service } from './machines.ts';
import type { OverwatchApi, ServerStatus } from './overwatch-api.ts';
import { runDemoSteps, type StepOutcome, type StepRun } from './run-steps.ts';
import { failures, type Step, warmUp } from './scenario.ts';
import { type DemoSummary, readReplay, summarizeDemo } from './summary.ts';

export type DemoEvent =
  | { readonly kind: 'environment-ready'; readonly environment: DemoEnvironment }
  | { readonly kind: 'step-began'; readonly step: Pick<Step, 'name' | 'action'> }
  | { readonly kind: 'step-ended'; readonly outcome: StepOutcome }
  /** The client added an entry to its log. */
  | { readonly kind: 'observed'; readonly entry: ClientEntry }
  /** The health status of the servers, according to the overwatch. */
  | { readonly kind: 'statuses'; readonly statuses: readonly ServerStatus[] }
  /** The client has stopped; the overwatch is being stopped and its log replayed. */
  | { readonly kind: 'stopping' }
  /** The text output of `opengslb replay`. */
  | { readonly kind: 'replayed'; readonly output: string };

export interface DemoOptions extends Pick<EnvironmentOptions, 'program' | 'clock' | 'signal'> {
  readonly report: (event: DemoEvent) => void;
}

/** Runs the scenario. Rejects with a `DemoError` if it cannot run. Removes all processes and files in any case. */
export async function runDemo(options: DemoOptions): Promise<DemoSummary> {
  return withEnvironment({ ...options, ...basicOptions }, async (environment, run) => {
    const outcomes = await runDemoSteps([warmUp, ...failures], run);
    await environment.client.stop();
    if (!outcomes.every(({ ok }) => ok)) return summarizeDemo(environment.log.entries, outcomes, null);
    options.report({ kind: 'stopping' });
    await environment.stopOverwatch();
    const dataFolder = basename(environment.dataFolder);
    const [output, json] = await Promise.all([environment.run('replay', dataFolder), environment.run('replay', dataFolder, '--json')]);
    options.report({ kind: 'replayed', output });
    return summarizeDemo(environment.log.entries, outcomes, readReplay(json));
  });
}

/** Runs only the environment until the signal. `onReady` is called when all three servers respond. */
export async function keepDemo(options: DemoOptions, onReady: (environment: DemoEnvironment) => void): Promise<void> {
  await withEnvironment({ ...options, ...basicOptions }, async (environment, run) => {
    const [outcome] = await runDemoSteps([warmUp], run);
    if (outcome?.missing) throw new DemoError('child-failed', outcome.missing, 'run the demo again');
    onReady(environment);
    if (!options.signal.aborted) await new Promise((resolve) => options.signal.addEventListener('abort', resolve));
  });
}

const basicOptions = { machines: listedMachines, witness: false };

/** Opens the environment, reports what the client and the overwatch observe during the action, and closes the environment after it. */
export async function withEnvironment<T>(
  options: DemoOptions & EnvironmentOptions,
  action: (environment: DemoEnvironment, run: StepRun) => Promise<T>,
): Promise<T> {
  const { clock, signal, report } = options;
  const environment = await openEnvironment(options);
  report({ kind: 'environment-ready', environment });
  environment.log.follow((entry) => report({ kind: 'observed', entry }));
  const polling = new AbortController();
  void pollStatuses(environment.api, options, polling.signal);
  try {
    return await action(environment, {
      environment,
      clock,
      signal,
      onBegin: (step) => report({ kind: 'step-began', step }),
      onEnd: (outcome) => report({ kind: 'step-ended', outcome }),
    });
  } finally {
    polling.abort();
    await environment.close();
  }
}

const pollIntervalMs = 250;

/** Reports the health status of the servers, for display, until the signal. */
async function pollStatuses(api: OverwatchApi, { clock, report }: DemoOptions, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const statuses = await api.serverStatuses(service);
    if (statuses !== undefined && !signal.aborted) report({ kind: 'statuses', statuses });
    await pause(clock, pollIntervalMs, signal);
  }
}
