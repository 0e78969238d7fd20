/** `opengslb config export`: the domains, regions and records of a node, to move them into its configuration file, or to restore a moment. */

import type { Command } from 'commander';
import { exportConfiguration } from '../../../api/operations/configuration/domains-and-regions.ts';
import { yes } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, hint, type NodeFlags, printJson, reportIncomplete, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';

interface ExportFlags extends NodeFlags {
  readonly changed?: true;
  readonly at?: string;
}

export function configExportCommand(io: Io): Command {
  return withNodeFlags(commandWith('export', 'Print the active names and regions', 'opengslb config export --changed'))
    .option('--changed', 'only what the configuration file does not contain')
    .option('--at <moment>', 'time, duration before now, or position; default: now', momentArgument)
    .action(async ({ changed, at, ...flags }: ExportFlags) => {
      const moment = nodeMoment(io.time, at);
      // A search in a long log takes longer than other requests.
      const timed = at === undefined ? flags : { timeout: '2m', ...flags };
      const { regions, domains, dns, omitted } = await requestOne(io, timed, (client) =>
        client.call(exportConfiguration, { query: { changed: yes(changed === true), at: moment } }),
      );
      for (const setting of omitted) reportIncomplete(io, `secret not exported: ${setting}`);
      if (at !== undefined && !changed) hint(io, 'to restore that moment, run "opengslb apply FILE --prune", first with --dry-run');
      if (flags.json) return printJson(io, { regions, domains, dns, omitted });
      const { yamlText } = await io.time.waitFor(import('../../../inputs/configuration/yaml/yaml-text.ts'));
      io.stdout.write(yamlText({ regions, domains, ...(dns && { dns }) }));
    });
}
