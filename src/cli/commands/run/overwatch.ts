/** `opengslb overwatch --config FILE`: checks servers and serves DNS until it is stopped. */
import { Command } from 'commander';
import { defaultConfiguration, runConfiguredNode } from './run-node.ts';

export function overwatchCommand(): Command {
  return new Command('overwatch')
    .description('Run an overwatch')
    .requiredOption('--config <file>', 'configuration file', defaultConfiguration)
    .addHelpText('after', '\nExample:\n  opengslb overwatch --config config/minimal.yaml\n')
    .action(({ config }: { readonly config: string }) => runConfiguredNode({ config, mode: 'overwatch' }));
}
