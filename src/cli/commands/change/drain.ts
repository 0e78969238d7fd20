/**
 * `opengslb drain TARGET` and `undrain TARGET`: `target-drain.ts`. `drain NAME SERVER` sets a `drain` override, and `--end`
 * clears it. `drain on` and `drain off` run on the host itself, through its agent.
 */

import { type Command, Option } from 'commander';
import { parseTarget } from '../../../api/operations/targets.ts';
import { serviceName as serviceNameSchema } from '../../../base/values/scalars.ts';
import { targetText } from '../../../projections/servers/endpoint.ts';
import type { NodeClient } from '../../client/client.ts';
import { fetchOverrides } from '../../client/node-api.ts';
import { NodeError } from '../../client/node-error.ts';
import { mayBeHost, requireHosts } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import {
  applyToNodes,
  followedReturn,
  serverScope,
  serverTarget,
  untilReturned,
  withChangeFlags,
  withWaitFlag,
} from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { returnOf } from '../../terminal/follow-move.ts';
import { withIdleFlags } from '../../terminal/idle-wait.ts';
import { commandWith, durationFlag } from '../../terminal/node-flags.ts';
import { overrideNotes } from '../../terminal/override-notes.ts';
import { serviceNames } from '../../terminal/setting-arguments.ts';
import { plain } from '../../terminal/table.ts';
import { drainOffCommand, drainOnCommand } from './host-drain.ts';
import { clearing, setOnEach, withAddress } from './overrides.ts';
import type { MoveFlags } from './region-drain.ts';
import { moveTarget } from './target-drain.ts';

interface DrainFlags extends MoveFlags {
  readonly end?: true;
}

const targetHelp = 'name of a host, agent or region; ADDRESS, or ADDRESS:PORT';

const otherForms = `
"opengslb undrain TARGET" ends the drain. "drain on" and "drain off" run on a host
itself, and need no overwatch. "drain NAME SERVER [--end]" sets or clears an
override of one name.`;

function withScopeFlags(command: Command): Command {
  return command
    .option('--service <name>', 'only this name (repeatable, or with commas); default: all', serviceNames)
    .option('--over <duration>', 'for a region: duration of a move in steps, such as 10m', durationFlag);
}

export function drainCommand(io: Io): Command {
  const examples = [
    'opengslb drain 192.0.2.7 --reason "kernel update" --wait',
    'opengslb drain web-1 --reason "new disk" --idle',
    'opengslb drain us --reason "power work" --over 10m --dry-run',
    'opengslb drain 192.0.2.7 --name app.example.com --reason "deployment"',
  ];
  const command = withScopeFlags(commandWith('drain', 'Drain an address, host or region', ...examples))
    .option('--reason <text>', 'reason, required unless --dry-run is given')
    .option('--expires-in <duration>', 'lifetime, such as 4h; default: until undrained', durationFlag);
  return (
    withIdleFlags(withWaitFlag(withChangeFlags(command), 'follow the drain until the target is safe to stop'))
      .usage('[options] <target>\n       opengslb drain on|off [options] [name]')
      .addHelpText('after', otherForms)
      // An option after "on" or "off" belongs to that subcommand: both forms have a --reason.
      .enablePositionalOptions()
      .addCommand(drainOnCommand(io))
      .addCommand(drainOffCommand(io))
      .argument('<target>', targetHelp)
      .argument('[server]', 'if the first argument is a name: its HOST, ADDRESS or ADDRESS:PORT', serverTarget)
      .addOption(new Option('--end', 'end of the drain').hideHelp())
      .option('--only-this-node', 'with NAME SERVER: an override that peers do not receive')
      .action((target: string, server: string | undefined, flags: DrainFlags) => {
        if (flags.end && flags.expiresIn !== undefined)
          throw new CommandFailure('--end and --expires-in exclude each other', exitCodes.usage, 'use one of them');
        if (server !== undefined) return drainOfOneName(io, target, server, flags);
        if (flags.onlyThisNode)
          throw new CommandFailure(
            'a drain applies to all overwatches',
            exitCodes.usage,
            'for one, use "opengslb overrides set --only-this-node"',
          );
        return moveTarget(io, flags.end ? 'undrain' : 'drain', target, flags);
      })
  );
}

export function undrainCommand(io: Io): Command {
  const examples = ['opengslb undrain 192.0.2.7 --wait', 'opengslb undrain web-1', 'opengslb undrain us --over 10m'];
  const command = withScopeFlags(commandWith('undrain', 'End the drains of a target', ...examples));
  return withWaitFlag(withChangeFlags(command.option('--reason <text>', 'reason, required with --force')), untilReturned)
    .argument('<target>', targetHelp)
    .action((target: string, flags: MoveFlags) => moveTarget(io, 'undrain', target, flags));
}

async function drainOfOneName(io: Io, name: string, target: string, flags: DrainFlags): Promise<void> {
  const { reason, end, force } = flags;
  const service = serviceNameSchema.safeParse(name).data;
  const remedy = 'use "opengslb drain TARGET", and --service NAME to limit it';
  if (service === undefined) throw new CommandFailure(`${plain(name)} is no DNS name such as app.example.com`, exitCodes.usage, remedy);
  if (flags.service !== undefined || flags.over !== undefined)
    throw new CommandFailure('--service and --over require one target, not two arguments', exitCodes.usage, remedy);
  if (reason === undefined && (!end || force)) throw new CommandFailure('missing reason', exitCodes.usage, 'add --reason "..."');
  await requireHosts(io, flags, mayBeHost(target) ? [target] : []);
  // An override has one address, but a drain has all addresses of a host in one change.
  if (mayBeHost(target) && !flags.onlyThisNode) return moveTarget(io, end ? 'undrain' : 'drain', target, { ...flags, service: [service] });
  if (end) return endDrain(io, await withAddress(io, { service, target }, 'clear', flags), flags);
  return setOnEach(io, { service, target }, 'drain', { ...flags, reason: reason as string });
}

type Target = { readonly service: string; readonly target: string };

function endDrain(io: Io, target: Target, flags: DrainFlags): Promise<void> {
  const { send, preview } = clearing(target, flags);
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      await assertDrain(client, target);
      await send(client, key);
      return 'drain ended';
    },
    preview: async (client) => {
      await assertDrain(client, target);
      return preview(client);
    },
    notes: overrideNotes,
    ...followedReturn(async () => returnOf(serverScope(target))),
  });
}

/**
 * This command does not clear overrides of another kind. If there is none, the node decides, because it can recognize
 * a repeated command.
 */
async function assertDrain(client: NodeClient, { service, target }: Target): Promise<void> {
  const { address, port = null } = parseTarget(target) ?? {};
  const ofAddress = (await fetchOverrides(client)).filter((override) => override.service === service && override.address === address);
  const own = ofAddress.filter((override) => (port ?? override.port) === override.port);
  // The override of a former port may have followed to this one.
  const covered = own.length > 0 ? own : ofAddress.filter((override) => override.port !== null);
  const other = covered.find(({ action }) => action !== 'drain');
  if (other === undefined) return;
  const message = `the override on ${targetText(other.address, other.port)} of ${service} is ${other.action}, not drain`;
  throw new NodeError('rejected', client.endpoint, message, 'clear it with "opengslb overrides clear"', 'not-a-drain');
}
