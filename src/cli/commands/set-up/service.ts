/** `opengslb service`: installs and removes the agent as a service of Windows. `service run` is what the service manager starts. */
import { spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import {
  installCommands,
  logPath,
  removeCommands,
  type SystemCommand,
  serviceFolder,
  serviceName,
} from '../../../nodes/service/installation.ts';
import { openLogFile } from '../../../nodes/service/log-file.ts';
import { runService } from '../../../nodes/service/run-service.ts';
import { machine } from '../../../platform/host/machine.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { defaultConfiguration } from '../run/run-node.ts';

interface ServiceFlags {
  readonly config: string;
}

export function serviceCommand(): Command {
  const withConfig = (command: Command) => command.option('--config <file>', 'agent configuration file', defaultConfiguration(process.env));
  const script = process.argv[1] as string;
  const install = commandWith('install', 'Install the agent as a Windows service', 'opengslb service install');
  const remove = commandWith('remove', 'Remove the Windows service', 'opengslb service remove');
  const run = commandWith('run', 'Run the agent for the service manager', 'opengslb service run');
  return commandWith('service', 'Manage the Windows service of the agent', 'opengslb service install')
    .addCommand(withConfig(install).action(({ config }: ServiceFlags) => installService(script, resolve(config))))
    .addCommand(remove.action(() => runAll(removeCommands)))
    .addCommand(
      withConfig(run).action(({ config }: ServiceFlags) => runAgentService([script, 'agent', '--config', config])),
      { hidden: true },
    );
}

async function installService(script: string, config: string): Promise<void> {
  requireWindows();
  const { readConfiguration } = await import('../../../inputs/configuration/read.ts');
  // The service does not have the variables of this terminal.
  readConfiguration(machine, { path: config, mode: 'agent', environment: {} });
  const folder = serviceFolder();
  mkdirSync(folder, { recursive: true });
  const [create, ...configure] = installCommands({ node: process.execPath, script, config, folder });
  runAll([create]);
  try {
    runAll(configure);
  } catch (error) {
    // The next try creates it again.
    runAll(removeCommands);
    throw error;
  }
  process.stdout.write(`installed; start it with: sc.exe start ${serviceName}\nlog: ${logPath(folder)}\n`);
}

const remedy = 'run this command as administrator; to install again, stop and remove the service first';

function runAll(commands: readonly SystemCommand[]): void {
  requireWindows();
  for (const [program, ...words] of commands) {
    const { status, stdout, stderr, error } = spawnSync(program, words, { encoding: 'utf8', windowsHide: true });
    if (status === 0) continue;
    const reason = error?.message ?? (`${stdout}${stderr}`.trim() || `code ${status}`);
    throw new CommandFailure(`${program} ${words[0]} failed: ${reason}`, exitCodes.failed, remedy);
  }
}

async function runAgentService(program: readonly string[]): Promise<void> {
  requireWindows();
  process.exit(await runService({ program, log: openLogFile(logPath(serviceFolder())) }));
}

function requireWindows(): void {
  if (process.platform === 'win32') return;
  throw new CommandFailure('this command requires Windows', exitCodes.usage, 'on Linux, use the unit in config/systemd');
}
