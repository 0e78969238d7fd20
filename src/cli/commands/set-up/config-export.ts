/** `opengslb config export`: the active domains and regions of a node, to move changes at run time into its configuration file. */

import type { Command } from 'commander';
import { fetchExport } from '../../client/domains.ts';
import type { Io } from '../../io.ts';
import { restores } from '../../terminal/compatibility.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';

interface ExportFlags extends NodeFlags {
  readonly changed?: true;
}

export function configExportCommand(io: Io): Command {
  return withNodeFlags(commandWith('export', 'Print the active domains and regions', 'opengslb config export --changed'))
    .option('--changed', 'only what the configuration file does not contain')
    .action(async ({ changed = false, ...flags }: Omit<ExportFlags, 'changed'> & { readonly changed?: boolean }) => {
      const { regions, domains, dns, omitted } = await requestOne(io, flags, (client) => fetchExport(client, changed));
      for (const setting of omitted) warn(io, `secret not exported: ${setting}`);
      if (flags.json) return printJson(io, { regions, domains, dns, omitted });
      const { yamlText } = await io.time.waitFor(import('../../../inputs/configuration/yaml/yaml-text.ts'));
      io.stdout.write(yamlText({ regions, domains, ...(dns && !restores(io, 'short-output') && { dns }) }));
    });
}
