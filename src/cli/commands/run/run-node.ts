/** Runs a node in the mode given by the subcommand, `--mode`, or `mode:` in its configuration. */

import { assertNever } from '../../../base/assert-never.ts';
import { hostPath } from '../../../platform/host-path.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { catchNodeSignals } from '../../terminal/node-signals.ts';

export const defaultConfiguration = hostPath('/etc/opengslb/config.yaml');

export interface RunOptions {
  readonly config: string;
  readonly mode?: string | undefined;
}

/** For a command that becomes a node only after its other work. */
export function runInForeground(options: RunOptions): Promise<void> {
  catchNodeSignals();
  return runConfiguredNode(options);
}

export async function runConfiguredNode({ config, mode }: RunOptions): Promise<void> {
  if (mode !== undefined && mode !== 'overwatch' && mode !== 'agent' && mode !== 'monitor')
    throw new CommandFailure(`unknown mode ${mode}`, exitCodes.usage, 'use --mode overwatch, --mode agent or --mode monitor');
  // Queries to a running node do not need the schema, so it is loaded only here.
  const { readConfiguration } = await import('../../../inputs/configuration/read.ts');
  const read = readConfiguration({ path: config, ...(mode !== undefined && { mode }), environment: process.env });
  // Modules of the other node type are not loaded.
  switch (read.configuration.mode) {
    case 'overwatch':
      return (await import('./run-overwatch.ts')).runOverwatch(read, config);
    case 'agent':
      return (await import('./run-agent.ts')).runAgent(read, config);
    case 'monitor':
      return (await import('./run-monitor.ts')).runMonitor(read, config);
    default:
      return assertNever(read.configuration.mode);
  }
}
