/** `opengslb overrides`: lists active overrides, and sets or clears them. */

import { Argument, type Command } from 'commander';
import { clearOverride, setOverride } from '../../../api/operations/override-changes.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { NodeClient } from '../../client/client.ts';
import { changeQuery, nodeCommand, yes } from '../../client/client.ts';
import { fetchHosts } from '../../client/hosts.ts';
import { fetchOverrides, type OverrideTarget, type ShownOverride } from '../../client/node-api.ts';
import { fetchServers } from '../../client/servers.ts';
import { selectedCommand } from '../../contexts/selected-advice.ts';
import { hostCalled, mayBeHost } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import {
  applyToNodes,
  type ChangeFlags,
  sending,
  serverScope,
  serverTarget,
  withChangeFlags,
  withGuardFlags,
  withLocalFlag,
  withWaitFlag,
} from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { drainOf } from '../../terminal/follow-move.ts';
import { commandWith, durationFlag, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { overrideNotes } from '../../terminal/override-notes.ts';
import { overrideRows } from '../../terminal/override-rows.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';

export interface SetFlags extends ChangeFlags {
  readonly reason: string;
  readonly expiresIn?: string;
}

type Action = 'up' | 'down' | 'drain';

const untilApplied = 'wait for all overwatches; with drain, until the server is safe to stop';

export function overridesCommand(io: Io): Command {
  const example = 'opengslb overrides set app.example.com 192.0.2.7 down --reason "disk failure"';
  return commandWith('overrides', 'Manage overrides', 'opengslb overrides list', example)
    .addCommand(listCommand(io))
    .addCommand(setCommand(io))
    .addCommand(clearCommand(io));
}

function listCommand(io: Io): Command {
  return withNodeFlags(commandWith('list', 'List active overrides', 'opengslb overrides list --json')).action(async (flags: NodeFlags) => {
    const overrides = await requestOne(io, flags, fetchOverrides);
    if (flags.json) printJson(io, { overrides });
    else io.stdout.write(overrides.length === 0 ? 'no overrides\n' : `${overrideRows(overrides)}\n`);
  });
}

function setCommand(io: Io): Command {
  const example = 'opengslb overrides set app.example.com 192.0.2.7 down --reason "disk failure" --for 2h';
  return withLocalFlag(withWaitFlag(withChangeFlags(commandWith('set', 'Set an override', example)), untilApplied))
    .argument('<name>', 'DNS name', serviceName)
    .argument('<server>', 'HOST or ADDRESS, for all of its ports, or ADDRESS:PORT', serverTarget)
    .addArgument(new Argument('<action>', 'status to set').choices(['up', 'down', 'drain']))
    .requiredOption('--reason <text>', 'reason, stored in the log')
    .option('--expires-in <duration>', 'lifetime, such as 2h; default: until cleared', durationFlag)
    .action((service: string, target: string, action: Action, flags: SetFlags) => setOnEach(io, { service, target }, action, flags));
}

/** Replaces a host by its address. An override has one address, so a host with two is rejected before anything changes. */
export async function withAddress(
  io: Io,
  { service, target }: OverrideTarget,
  action: Action | 'clear',
  flags: ChangeFlags & Partial<SetFlags>,
): Promise<OverrideTarget> {
  if (!mayBeHost(target)) return { service, target };
  const readUsed = async (client: NodeClient) =>
    action === 'clear' ? (await fetchOverrides(client)).filter((each) => each.service === service) : fetchServers(client, service);
  const [hosts, used] = await requestOne(io, flags, (client) => Promise.all([fetchHosts(client), readUsed(client)]));
  const host = hostCalled(hosts, target);
  const list = 'list the hosts and their addresses with "opengslb hosts list"';
  if (host === undefined) throw new CommandFailure(plain(`${target} is no address or host`), exitCodes.usage, list);
  const [first, ...others] = host.addresses.filter((address) => used.some((each) => each.address === address));
  const kind = action === 'clear' ? 'override' : 'server';
  if (first === undefined) throw new CommandFailure(plain(`${service} has no ${kind} on ${target}`), exitCodes.failed, list);
  if (others.length === 0) return { service, target: first };
  const { reason, expiresIn, onlyThisNode, force, dryRun } = flags;
  const options = { reason, 'expires-in': expiresIn, 'only-this-node': onlyThisNode, force, 'dry-run': dryRun };
  const commandFor = (address: string) =>
    action === 'clear'
      ? shellCommand`opengslb overrides clear ${service} ${address} ${options}`
      : shellCommand`opengslb overrides set ${service} ${address} ${action} ${options}`;
  const commands =
    action === 'drain' && !onlyThisNode
      ? [shellCommand`opengslb drain ${service} ${target} ${options}`]
      : [first, ...others].map(commandFor);
  const remedy = `run ${commands.map((command) => `"${selectedCommand(command, flags)}"`).join(' and then ')}`;
  throw new CommandFailure(plain(`an override has one address, and ${target} has several`), exitCodes.usage, plain(remedy));
}

/** `drain` is this command with a fixed action. */
export async function setOnEach(io: Io, given: OverrideTarget, action: Action, flags: SetFlags): Promise<void> {
  const target = await withAddress(io, given, action, flags);
  const query = { force: yes(flags.force), only_this_node: yes(flags.onlyThisNode) };
  const { send, preview } = nodeCommand(setOverride, {
    params: target,
    query,
    body: { action, reason: flags.reason, expires_in: flags.expiresIn },
  });
  const { service, target: server } = target;
  const endWith = shellCommand`opengslb drain ${service} ${server} --end ${{ 'only-this-node': flags.onlyThisNode }}`;
  const fields: Pick<ShownOverride, 'applies' | 'overruled_by'> = {};
  return applyToNodes(io, flags, {
    summary: { fields },
    apply: async (client, key) => {
      const { repeated, applies, overruled_by } = await send(client, key);
      if (fields.overruled_by === undefined) Object.assign(fields, { applies, overruled_by });
      const result = `${repeated ? 'already ' : ''}set: ${action}`;
      if (overruled_by === undefined || overruled_by.action === action) return result;
      io.setExitCode(exitCodes.unknown);
      return `${result}, but overruled by the override ${overruled_by.action} of ${overruled_by.source}`;
    },
    preview,
    notes: overrideNotes,
    follow: action === 'drain' ? async () => drainOf(serverScope(target), endWith) : undefined,
  });
}

function clearCommand(io: Io): Command {
  const example = 'opengslb overrides clear app.example.com 192.0.2.7 --reason "disk replaced"';
  return withLocalFlag(withGuardFlags(commandWith('clear', 'Clear overrides', example)))
    .argument('<name>', 'DNS name', serviceName)
    .argument('<server>', 'HOST or ADDRESS, including all of its ports, or ADDRESS:PORT', serverTarget)
    .action(async (service: string, server: string, flags: ChangeFlags) => {
      const target = await withAddress(io, { service, target: server }, 'clear', flags);
      return applyToNodes(io, flags, { ...sending('cleared', clearing(target, flags)), notes: overrideNotes });
    });
}

export const clearing = (params: OverrideTarget, flags: ChangeFlags) =>
  nodeCommand(clearOverride, { params, query: { ...changeQuery(flags), only_this_node: yes(flags.onlyThisNode) } });
