/**
 * Runs the agent demo: starts the environment, takes a server out of service by a crash and by a drain, and summarizes what the client observed.
 * It prints nothing; the caller receives all progress through callbacks.
 */

import type { DemoOptions } from '../demo.ts';
import { pollStatuses } from '../poll-statuses.ts';
import { runSteps } from '../run-steps.ts';
import { service } from '../servers.ts';
import { openAgentEnvironment } from './environment.ts';
import type { AgentMachines, AgentPorts } from './machines.ts';
import { agentSteps } from './scenario.ts';
import { type AgentSummary, summarizeScenarios } from './summary.ts';

export interface AgentDemoOptions extends DemoOptions {
  readonly machines: AgentMachines;
  readonly ports: AgentPorts;
}

/** Rejects with a `DemoError` if it cannot run. Removes all processes and files in any case. */
export async function runAgentDemo(options: AgentDemoOptions): Promise<AgentSummary> {
  const { clock, signal, report, machines } = options;
  const environment = await openAgentEnvironment(options);
  environment.log.follow((entry) => report({ kind: 'observed', entry }));
  const stopPolling = pollStatuses({
    clock,
    fetchStatuses: () => environment.api.serverStatuses(service),
    onStatuses: (statuses) => report({ kind: 'statuses', statuses }),
  });
  try {
    const steps = agentSteps(machines);
    const outcomes = await runSteps(steps, {
      environment,
      clock,
      signal,
      onBegin: (step) => report({ kind: 'step-began', step, at: clock.now() }),
      onEnd: (outcome) => report({ kind: 'step-ended', outcome }),
    });
    await environment.client.stop();
    return summarizeScenarios(environment.log.entries, steps, outcomes);
  } finally {
    stopPolling();
    await environment.close();
  }
}
