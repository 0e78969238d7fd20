/** `opengslb remove`: the reverse of `add`. It removes a name, a host, or one server. */

import type { Command } from 'commander';
import { removeHost } from '../../../api/operations/configuration/hosts.ts';
import { parseTarget } from '../../../api/operations/targets.ts';
import { changeQuery, type NodeClient, nodeCommand } from '../../client/client.ts';
import { itemCommand } from '../../client/domains.ts';
import { fetchHosts } from '../../client/hosts.ts';
import { fetchHostOf } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type Change, type ChangeFlags, sending, withGuardFlags } from '../../terminal/change.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { answersReport, settledAnswers } from './add.ts';
import { applyServerChange } from './servers.ts';

export function removeCommand(io: Io): Command {
  const examples = ['opengslb remove www.example.com 203.0.113.10', 'opengslb remove www.example.com --force --reason "site closed"'];
  return withGuardFlags(commandWith('remove', 'Remove a server, or a whole name', ...examples))
    .argument('<name>', 'DNS name', serviceName)
    .argument('[server]', 'HOST, or ADDRESS or DNS_NAME with or without :PORT (default: the name with all its servers)')
    .action(async (name: string, server: string | undefined, flags: ChangeFlags) => {
      if (server === undefined) return removeName(io, name, flags);
      const report = async (client: NodeClient) =>
        answersReport(name, await settledAnswers(io, client, name), await fetchHostOf(flags, client));
      if (await isHost(io, server, flags)) return removeFromName(io, { service: name, host: server }, flags, report);
      return applyServerChange(io, 'remove', name, server, flags, {
        report,
        affected: () => [name],
      });
    });
}

async function isHost(io: Io, word: string, flags: ChangeFlags): Promise<boolean> {
  if (parseTarget(word) !== undefined || /[,:]/.test(word)) return false;
  return (await requestOne(io, flags, fetchHosts)).some(({ name, agents }) => name === word || agents.includes(word));
}

function removeFromName(
  io: Io,
  params: Record<'service' | 'host', string>,
  flags: ChangeFlags,
  report: NonNullable<Change['report']>,
): Promise<void> {
  const request = { params, query: changeQuery(flags) };
  return applyToNodes(io, flags, {
    ...sending('removed', nodeCommand(removeHost, request)),
    report,
    affected: () => [params.service],
  });
}

function removeName(io: Io, name: string, flags: ChangeFlags): Promise<void> {
  const command = itemCommand('domain', { action: 'remove', name, settings: {} }, flags);
  return applyToNodes(io, flags, { ...sending('removed', command), affected: () => [name] });
}
