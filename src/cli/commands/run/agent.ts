/**
 * `opengslb agent --config FILE` runs the agent of this host. `agent status` queries the running agent over its
 * control socket.
 */
import type { Command } from 'commander';
import { type AgentFlags, sendAndShow, withAgentFlags } from '../../terminal/agent-socket.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { defaultConfiguration, runConfiguredNode } from './run-node.ts';

export function agentCommand(): Command {
  const examples = ['opengslb agent --config config/agent.yaml', 'opengslb agent status'];
  return commandWith('agent', 'Run an agent', ...examples)
    .enablePositionalOptions()
    .option('--config <file>', 'configuration file', defaultConfiguration)
    .addCommand(agentStatusCommand())
    .action(({ config }: { readonly config: string }) => runConfiguredNode({ config, mode: 'agent' }));
}

function agentStatusCommand(): Command {
  const examples = ['opengslb agent status', 'opengslb agent status --socket /run/opengslb/agent.sock --json'];
  const description = 'Show agent status';
  return withAgentFlags(commandWith('status', description, ...examples)).action(async (flags: AgentFlags) => {
    await sendAndShow(flags, { command: 'status' });
  });
}
