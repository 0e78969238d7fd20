/**
 * Runs the agent demo: starts the environment, takes a server out of service by a crash and by a drain, and summarizes what the client observed.
 * It prints nothing; the caller receives all progress through callbacks.
 */

import { type DemoOptions, withEnvironment } from '../demo.ts';
import type { EnvironmentOptions } from '../environment.ts';
import { runDemoSteps } from '../run-steps.ts';
import { agentSteps } from './scenario.ts';
import { type AgentSummary, summarizeScenarios } from './summary.ts';

/** Rejects with a `DemoError` if it cannot run. Removes all processes and files in any case. */
export function runAgentDemo(options: DemoOptions & EnvironmentOptions): Promise<AgentSummary> {
  const steps = agentSteps(options.machines);
  return withEnvironment(options, async (environment, run) => {
    const outcomes = await runDemoSteps(steps, run);
    await environment.client.stop();
    return summarizeScenarios(environment.log.entries, steps, outcomes);
  });
}
