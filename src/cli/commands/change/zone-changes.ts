/** `opengslb zones add` and `remove`: change the zones of all overwatches. */

import type { Command } from 'commander';
import type { RequestOf } from '../../../api/operations/operation.ts';
import { addZone, removeZone } from '../../../api/operations/zones.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { dsLines, importFirstLines } from '../../../nodes/install/import-first.ts';
import { yes } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withGuardFlags } from '../../terminal/change.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { commandWith, warn } from '../../terminal/node-flags.ts';
import { plain } from '../../terminal/table.ts';

type ZoneFlags = ChangeFlags & { readonly reason?: string; readonly sharedNameservers?: true };

export function zoneChangeCommand(io: Io, name: 'add' | 'remove', parseZone: (text: string) => string): Command {
  const description = name === 'add' ? 'Add a zone' : 'Remove an added zone';
  const command = commandWith(name, description, shellCommand`opengslb zones ${name} gslb.example.org`);
  if (name === 'add') command.option('--shared-nameservers', 'nameservers of the first zone, without new glue');
  // The node may wait for a DNS provider.
  const patient = (flags: ZoneFlags) => ({ ...flags, timeoutMsMin: 30_000 });
  return withGuardFlags(command)
    .argument('<zone>', 'zone name', parseZone)
    .action((zone: string, flags: ZoneFlags) => (name === 'add' ? add : remove)(io, zone, patient(flags)));
}

function requestOf(zone: string, { force, reason, sharedNameservers }: ZoneFlags): RequestOf<typeof addZone> {
  return { params: { zone }, query: { reason, force: yes(force === true), shared_nameservers: yes(sharedNameservers === true) } };
}

async function add(io: Io, zone: string, flags: ZoneFlags): Promise<void> {
  const request = requestOf(zone, flags);
  let lines: readonly string[] = [];
  let hasKey = false;
  let hasDoubt = false;
  const fields = {};
  await applyToNodes(io, flags, {
    async apply(client, key) {
      const {
        repeated,
        change,
        signed,
        waits_for_key: waitsForKey,
        parent_records: records,
        warnings = [],
      } = await client.call(addZone, { ...request, key });
      for (const warning of warnings) warn(io, warning);
      hasDoubt ||= warnings.length > 0;
      hasKey ||= !waitsForKey;
      Object.assign(fields, { signed, parent_records: records });
      const ds = signed ? dsLines(zone) : [];
      if (records.length > 0)
        lines = [
          '',
          ...importFirstLines(zone),
          'Only if the zone is new, add these records to the parent zone:',
          ...records.map((record) => `  ${plain(record)}`),
          ...ds,
        ];
      return repeated || change === undefined ? 'already added' : 'added';
    },
    preview: (client) => client.preview(addZone, request),
    summary: { fields },
    affected: () => [zone],
  });
  // The trial at a provider has found a limit of the key, which may or may not concern the names that will be added.
  if (hasDoubt) io.setExitCode(exitCodes.unknown);
  // A wait ends only with the key.
  if (!hasKey && !flags.wait && !flags.dryRun)
    warn(
      io,
      `${zone} gets SERVFAIL until the overwatch that creates keys has sent one. Delegate it when "opengslb zones list" shows it as signed`,
    );
  if (!flags.json && lines.length > 0) io.stdout.write(`${lines.join('\n')}\n`);
}

function remove(io: Io, zone: string, flags: ZoneFlags): Promise<void> {
  const request = requestOf(zone, flags);
  return applyToNodes(io, flags, {
    async apply(client, key) {
      const { repeated, warnings } = await client.call(removeZone, { ...request, key });
      for (const warning of warnings) warn(io, warning);
      return repeated ? 'already removed' : 'removed';
    },
    preview: (client) => client.preview(removeZone, request),
  });
}
