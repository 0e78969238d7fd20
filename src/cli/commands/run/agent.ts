/**
 * `opengslb agent --config FILE` runs the agent of this host. `agent status` queries the running agent over its
 * control socket.
 */
import type { Command } from 'commander';
import { agentFolder, hostPath, sharedFolder } from '../../../platform/host-path.ts';
import type { Io } from '../../io.ts';
import { type AgentFlags, sendAndShow, withAgentFlags } from '../../terminal/agent-socket.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { kubernetesAgentCommand } from './kubernetes-agent.ts';
import { defaultConfiguration, runConfiguredNode } from './run-node.ts';

export function agentCommand(io: Io): Command {
  const examples = ['opengslb agent --config config/agent.yaml', 'opengslb agent status'];
  return commandWith('agent', 'Run an agent', ...examples)
    .enablePositionalOptions()
    .option('--config <file>', 'configuration file', defaultConfiguration(io.env))
    .addCommand(agentStatusCommand(io))
    .addCommand(kubernetesAgentCommand(io))
    .addCommand(moveStateCommand(io), { hidden: true })
    .action(({ config }: { readonly config: string }) => runConfiguredNode(io, { config, mode: 'agent' }));
}

/** For `ExecStartPre=`. A unit with a dynamic user sees no folder of another one, even as root, but the first process does. */
function moveStateCommand(io: Io): Command {
  return commandWith('move-state', 'Move files to the folder of the unit', 'opengslb agent move-state --config agent.yaml')
    .requiredOption('--config <file>', 'configuration file')
    .action(async ({ config }: { readonly config: string }) => {
      // A drop-in may select another folder.
      if (hostPath(sharedFolder, io.env) !== agentFolder) return;
      const { moveAgentState } = await io.time.waitFor(import('../../../migrations/move-agent-state.ts'));
      const { readAgentFile } = await io.time.waitFor(import('../../../nodes/install/read-agent-file.ts'));
      const readFile = () => readAgentFile(io, config, io.env);
      for (const line of moveAgentState({ readFile, root: '/proc/1/root' })) io.stdout.write(`${line}\n`);
    });
}

function agentStatusCommand(io: Io): Command {
  const examples = ['opengslb agent status', 'opengslb agent status --socket /run/opengslb/agent.sock --json'];
  const description = 'Show agent status';
  return withAgentFlags(commandWith('status', description, ...examples)).action(async (flags: AgentFlags) => {
    await sendAndShow(io, flags, { command: 'status' });
  });
}
