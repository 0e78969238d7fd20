/**
 * `opengslb demo agents`: shows the benefit of agents in less than a minute, without configuration. One web server
 * crashes; another is drained by its agent before it stops. A client with a DNS cache measures the failed requests of
 * both.
 */

import { Command } from 'commander';
import { runAgentDemo } from '../../../demo/agents/demo.ts';
import { chooseAgentPorts } from '../../../demo/agents/environment.ts';
import { loopbackMachines } from '../../../demo/agents/machines.ts';
import { service } from '../../../demo/servers.ts';
import { systemClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { agentSummaryText } from './demo-agents-summary.ts';
import { chooseScreen, interruptibly, noScreen, thisProgram } from './demo-run.ts';

const introduction = `The demo runs three web servers with an agent each, an overwatch that answers DNS for ${service}, and a client that sends
a request every 50 ms. First web2 crashes. Then web3 is drained by its agent and stopped afterwards. Starting ...
`;

export function demoAgentsCommand(): Command {
  return new Command('agents')
    .description('Compare a crash with a drain')
    .option('--json', 'summary as JSON')
    .addHelpText('after', '\nExample:\n  opengslb demo agents\n  opengslb demo agents --json | jq .proactive\n')
    .action(run);
}

async function run({ json }: { readonly json?: true }): Promise<void> {
  const clock = systemClock(machine.time);
  const screen = json ? noScreen : chooseScreen(clock.now, loopbackMachines.webs);
  screen.note(introduction);
  const summary = await interruptibly(screen, async (signal) => {
    const ports = await chooseAgentPorts(loopbackMachines);
    return runAgentDemo({ program: thisProgram, clock, signal, report: screen.show, machines: loopbackMachines, ports });
  });
  process.exitCode = summary.ok ? exitCodes.done : exitCodes.failed;
  process.stdout.write(json ? `${JSON.stringify(summary)}\n` : `\n${agentSummaryText(summary)}`);
}
