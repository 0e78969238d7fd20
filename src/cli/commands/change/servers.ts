/**
 * `opengslb servers`: lists the servers of services with their status, and adds, changes or removes them on every
 * node.
 */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { listAllServers } from '../../../api/operations/servers.ts';
import { parseServer } from '../../../api/operations/targets.ts';
import { type HostOf, withHosts } from '../../../projections/hosts/host-labels.ts';
import { verdictTexts } from '../../../projections/problems/words.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { NodeClient } from '../../client/client.ts';
import { fetchServers, type ServerAttributes, type ServerChangeKind, type ShownServer, serverCommand } from '../../client/servers.ts';
import { fetchHostOf } from '../../hosts/named-hosts.ts';
import { knownEndpoint, newEndpoint } from '../../hosts/server-ports.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type Change, type ChangeFlags, sending, withGuardFlags } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { filledColumns, plain } from '../../terminal/table.ts';

interface ListFlags extends NodeFlags {
  readonly service?: string;
  readonly region?: string;
  readonly status?: string;
}

type ServerFlags = ChangeFlags & ServerAttributes;

export function serversCommand(io: Io): Command {
  const example = 'opengslb servers set app.example.com 192.0.2.7:80 --weight 20';
  return commandWith('servers', 'Manage servers', 'opengslb servers list', example)
    .addCommand(listCommand(io))
    .addCommand(addCommand(io))
    .addCommand(setCommand(io))
    .addCommand(removeCommand(io));
}

function listCommand(io: Io): Command {
  const examples = ['opengslb servers list', 'opengslb servers list --name app.example.com --status unhealthy'];
  return withNodeFlags(commandWith('list', 'List servers and their status', ...examples))
    .option('--service <name>', 'only servers of this name', serviceName)
    .option('--region <name>', 'only servers of this region')
    .addOption(new Option('--status <status>', 'only servers with this status').choices(Object.keys(statuses)))
    .action(async (flags: ListFlags) => {
      const { service } = flags;
      const read = async (client: NodeClient) =>
        service === undefined ? (await client.call(listAllServers)).servers : fetchServers(client, service);
      const [all, hostOf] = await requestOne(io, flags, (client) => Promise.all([read(client), fetchHostOf(flags, client)]));
      const servers = all.filter(
        ({ region, health }) => (flags.region ?? region) === region && (flags.status ?? health.status) === health.status,
      );
      if (flags.json) printJson(io, { servers });
      else io.stdout.write(servers.length === 0 ? 'no servers\n' : `${serverRows(servers, hostOf)}\n`);
    });
}

function serverRows(servers: readonly ShownServer[], hostOf: HostOf): string {
  const rows = servers.map(
    ({ service, address, port, dns_name: dnsName = '', region, weight, limited_weight: limited, source, health, compared }) => [
      plain(service),
      plain(withHosts(endpointText(address, port), hostOf)),
      plain(dnsName),
      plain(region),
      statusCell(health.status),
      limited === undefined ? String(weight) : `${limited} (limited, claims ${weight})`,
      plain(source),
      plain(health.decided_by),
      plain(compared === undefined ? health.reason : `${verdictTexts[compared] ?? compared}; ${health.reason}`),
    ],
  );
  return filledColumns(['name', 'server', 'DNS name', 'region', 'status', 'weight', 'source', 'decided by', 'reason'], rows);
}

/** Overwatches of a newer version may have others. */
const statuses: Readonly<Record<string, (text: string) => string>> = {
  healthy: style.good,
  unhealthy: style.bad,
  draining: style.odd,
  stale: style.odd,
  unknown: style.odd,
};

function statusCell(status: string): string {
  return (statuses[status] ?? style.odd)(plain(status));
}

function addCommand(io: Io): Command {
  const example = 'opengslb servers add app.example.com 10.0.0.9:80 --region eu --weight 50';
  return withServerFlags(commandWith('add', 'Add a server', example))
    .requiredOption('--region <name>', 'region of the name')
    .option('--weight <number>', 'weight for the weighted algorithm; default: 100', weight)
    .option('--host <name>', 'Host header and TLS server name for health checks')
    .action((service: string, server: string, flags: ServerFlags) => {
      return applyServerChange(io, 'add', service, server, flags);
    });
}

function setCommand(io: Io): Command {
  const example = 'opengslb servers set app.example.com 192.0.2.7:80 --weight 20';
  return withServerFlags(commandWith('set', 'Change a server', example))
    .option('--region <name>', 'region name')
    .option('--weight <number>', 'weight for the weighted algorithm', weight)
    .option('--host <name>', 'Host header and TLS server name for health checks')
    .action((service: string, server: string, flags: ServerFlags) => {
      if ((flags.region ?? flags.weight ?? flags.host) === undefined) {
        throw new CommandFailure('no change given', exitCodes.usage, 'use --weight, --region or --host');
      }
      return applyServerChange(io, 'set', service, server, flags);
    });
}

function removeCommand(io: Io): Command {
  const example = 'opengslb servers remove app.example.com 10.0.0.9:80';
  const command = withServerFlags(commandWith('remove', 'Remove a server', example));
  return command.action((service: string, server: string, flags: ServerFlags) => {
    return applyServerChange(io, 'remove', service, server, flags);
  });
}

function withServerFlags(command: Command): Command {
  return withGuardFlags(command)
    .argument('<name>', 'DNS name', serviceName)
    .argument('<server>', 'ADDRESS or DNS_NAME, with :PORT if the name has several ports', serverWord);
}

const done: Readonly<Record<ServerChangeKind, string>> = { add: 'added', set: 'changed', remove: 'removed' };

export async function applyServerChange(
  io: Io,
  kind: ServerChangeKind,
  service: string,
  server: string,
  flags: ServerFlags,
  output: Pick<Change, 'report' | 'affected'> = {},
): Promise<void> {
  const endpoint = await (kind === 'add' ? newEndpoint : knownEndpoint)(io, service, server, flags);
  return applyToNodes(io, flags, { ...sending(done[kind], serverCommand(kind, { service, ...endpoint }, flags)), ...output });
}

function serverWord(text: string): string {
  if (parseServer(text) !== undefined) return text;
  throw new InvalidArgumentError('Expected ADDRESS or DNS_NAME, with or without :PORT, and with a port an IPv6 address in brackets.');
}

function weight(text: string): number {
  if (/^\d{1,7}$/.test(text) && Number(text) <= 1_000_000) return Number(text);
  throw new InvalidArgumentError('Expected a whole number from 0 to 1000000.');
}
