/**
 * `opengslb demo agents`: shows the benefit of agents in less than a minute, without configuration. One web server
 * crashes; another is drained by its agent before it stops. A client with a DNS cache measures the failed requests of
 * both.
 */

import type { Command } from 'commander';
import { runAgentDemo } from '../../../demo/agents/demo.ts';
import type { AgentSummary } from '../../../demo/agents/summary.ts';
import { loopbackMachines, service } from '../../../demo/machines.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { agentSummaryText } from './demo-agents-summary.ts';
import { eventPrinter } from './demo-lines.ts';
import { type DemoRun, withDemo } from './demo-run.ts';

const introduction = `The demo runs three web servers with an agent each, an overwatch that answers DNS for ${service}, and a client that sends
a request every 50 ms. First web2 crashes. Then web3 is drained by its agent and stopped afterwards. Starting ...
`;

export function demoAgentsCommand(): Command {
  const examples = ['opengslb demo agents', 'opengslb demo agents --json | jq .proactive'];
  return withDemo(commandWith('agents', 'Compare a crash with a drain', ...examples), introduction, play);
}

async function play(run: DemoRun): Promise<AgentSummary> {
  const summary = await runAgentDemo({ ...run, report: eventPrinter(run, loopbackMachines.webs), machines: loopbackMachines });
  run.print(`\n${agentSummaryText(summary).trimEnd()}`);
  return summary;
}
