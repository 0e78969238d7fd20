/** `opengslb zones export`: prints a zone as a file for other nameservers. */

import type { Command } from 'commander';
import { listZoneRecords } from '../../../api/operations/zones.ts';
import { destinationNameOf } from '../../../dns/delegation/findings.ts';
import { setsUsingHosts } from '../../../dns/export/host-uses.ts';
import { zoneFileText } from '../../../dns/export/zone-file-text.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { commandWith, hint, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';

export const incompleteZone =
  'the node may lack names of this zone: it is recovering, or a cluster has not reported; see "opengslb status"';

export function zonesExportCommand(io: Io, parseZone: (text: string) => string): Command {
  return withNodeFlags(commandWith('export', 'Print a zone as a zone file', 'opengslb zones export example.com'))
    .argument('<zone>', 'zone name', parseZone)
    .addHelpText('after', 'Exit codes: 0 success, 6 the file may lack names of the zone.\n')
    .action(async (zone: string, flags: NodeFlags) => {
      const served = await fetchZoneRecords(io, flags, zone);
      const { record_sets: sets, generated_at: at, complete } = served;
      if (flags.json) printJson(io, served);
      else io.stdout.write(zoneFileText(zone, sets, at));
      const changing = sets.filter(({ source }) => source === 'load-balanced' || source === 'alias');
      const namesIn = (some: readonly { readonly name: string }[]): string =>
        firstOf([...new Set(some.map(({ name }) => name.slice(0, -1)))]);
      const [fixed, empty] = [changing.filter(({ data }) => data.length > 0), changing.filter(({ data }) => data.length === 0)];
      if (fixed.length > 0) hint(io, `exported with the present addresses, which a zone file does not keep current: ${namesIn(fixed)}`);
      if (empty.length > 0) warn(io, `not exported, because there is no address at present: ${namesIn(empty)}`);
      const partial = sets.filter(({ others }) => others !== undefined);
      if (partial.length > 0) hint(io, `exported without the answers that only some clients receive: ${namesIn(partial)}`);
      const uses = setsUsingHosts(zone, sets, new Set(served.nameservers.map(({ name }) => name)));
      if (uses.length > 0) warn(io, `keep the addresses of the nameservers, because records of these names lead there: ${namesIn(uses)}`);
      if (!complete) warn(io, incompleteZone);
      if (!complete || empty.length > 0) io.setExitCode(exitCodes.unknown);
    });
}

export async function fetchZoneRecords(io: Io, flags: NodeFlags, zone: string): Promise<Answer<typeof listZoneRecords>> {
  const served = await requestOne(io, { timeout: '2m', ...flags }, (client) => client.call(listZoneRecords, { params: { zone } }));
  return { ...served, record_sets: served.record_sets.filter(({ name }) => name !== `${destinationNameOf(zone)}.`) };
}
