/** `opengslb overwatch --config FILE`: checks servers and serves DNS until it is stopped. */

import { Command } from 'commander';
import type { Io } from '../../io.ts';
import { defaultConfiguration, runConfiguredNode } from './run-node.ts';

export function overwatchCommand(io: Io): Command {
  return new Command('overwatch')
    .description('Run an overwatch')
    .requiredOption('--config <file>', 'configuration file', defaultConfiguration(io.env))
    .addHelpText('after', '\nExample:\n  opengslb overwatch --config config/minimal.yaml\n')
    .action(({ config }: { readonly config: string }) => runConfiguredNode(io, { config, mode: 'overwatch' }));
}
