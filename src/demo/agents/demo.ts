/**
 * Runs the agent demo: starts the environment, takes a server out of service by a crash and by a drain, and summarizes what the client observed.
 * It prints nothing; the caller receives all progress through callbacks.
 */

import { type DemoOptions, whileReporting } from '../demo.ts';
import { runDemoSteps } from '../run-steps.ts';
import { chooseAgentPorts, openAgentEnvironment } from './environment.ts';
import type { AgentMachines, AgentPorts } from './machines.ts';
import { agentSteps } from './scenario.ts';
import { type AgentSummary, summarizeScenarios } from './summary.ts';

export interface AgentDemoOptions extends DemoOptions {
  readonly machines: AgentMachines;
  /** Default: free ones. */
  readonly ports?: AgentPorts;
}

/** Rejects with a `DemoError` if it cannot run. Removes all processes and files in any case. */
export async function runAgentDemo(options: AgentDemoOptions): Promise<AgentSummary> {
  const steps = agentSteps(options.machines);
  const environment = await openAgentEnvironment({ ports: options.ports ?? (await chooseAgentPorts(options.machines)), ...options });
  return whileReporting(environment, options, async (run) => {
    const outcomes = await runDemoSteps(steps, run);
    await environment.client.stop();
    return summarizeScenarios(environment.log.entries, steps, outcomes);
  });
}
