/** `opengslb freeze`: stops health checks from changing answers for some time; ends and lists freezes. */

import { type Command, Option } from 'commander';
import { endFreeze, startFreeze } from '../../../api/operations/freezes/freeze-changes.ts';
import { listFreezes } from '../../../api/operations/freezes/freezes.ts';
import { yes } from '../../client/client.ts';
import { isFrozenBy, type ShownFreeze } from '../../client/moves.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, requireReason, withChangeFlags } from '../../terminal/change.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { freezeLines, heldBackLines, secondOf } from '../../terminal/move-rows.ts';
import { commandWith, durationFlag, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceNames } from '../../terminal/setting-arguments.ts';

interface FreezeFlags extends ChangeFlags {
  readonly service?: string[];
  readonly for?: string;
  readonly end?: true;
}

export function freezeCommand(io: Io): Command {
  const examples = [
    'opengslb freeze --for 30m --reason "new firewall rules"',
    'opengslb freeze --name api.example.com --for 10m',
    'opengslb freeze list',
    'opengslb freeze --end',
  ];
  return withChangeFlags(commandWith('freeze', 'Keep health checks from changing answers', ...examples))
    .usage('[options]\n       opengslb freeze list [options]')
    .enablePositionalOptions()
    .addCommand(listCommand(io))
    .option('--service <name>', 'only this name (repeatable, or with commas); default: all', serviceNames)
    .option('--for <duration>', 'duration, such as 30m; at most 24h', durationFlag)
    .option('--reason <text>', 'reason, required with --force')
    .addOption(new Option('--end', 'end of the freezes; without --name, of all').conflicts('for'))
    .action((flags: FreezeFlags) => (flags.end ? end(io, flags) : start(io, flags)));
}

function listCommand(io: Io): Command {
  const command = commandWith('list', 'List freezes and what they hold back', 'opengslb freeze list --json');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const { endpoint, freezes } = await requestOne(io, flags, async (client) => ({
      endpoint: client.endpoint,
      ...(await client.call(listFreezes)),
    }));
    if (flags.json) return printJson(io, { endpoint, freezes });
    const lines = [...freezeLines(freezes, freezes.length), ...heldBackLines(freezes, endpoint)].slice(1);
    io.stdout.write(`${lines.join('\n') || 'no freezes'}\n`);
  });
}

function start(io: Io, flags: FreezeFlags): Promise<void> {
  const { service: services, for: duration, reason } = flags;
  if (duration === undefined) throw new CommandFailure('missing duration', exitCodes.usage, 'add --for 30m, or --end');
  const body = { services, expires_in: duration, reason };
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const { freezes, repeated } = await client.call(startFreeze, { query: {}, body, key });
      const freeze = freezes.find(({ service }) => service === (services?.[0] ?? null));
      return freeze === undefined ? 'no freeze any more' : `${repeated ? 'already ' : ''}frozen until ${secondOf(freeze.expires_at)}`;
    },
    preview: (client) => client.preview(startFreeze, { query: {}, body }),
  });
}

function end(io: Io, flags: FreezeFlags): Promise<void> {
  const { service: services, force = false, reason } = flags;
  requireReason(force, reason);
  const query = { services: services?.join(), force: yes(force), reason };
  const remains = (freeze: ShownFreeze) => services === undefined || services.some((service) => isFrozenBy(freeze, service));
  return applyToNodes(io, flags, {
    apply: async (client, key) => {
      const freeze = (await client.call(endFreeze, { query, key })).freezes.find(remains);
      if (freeze === undefined) return 'no freeze any more';
      return `still frozen until ${secondOf(freeze.expires_at)}, by the freeze of ${freeze.service ?? 'all names'}`;
    },
    preview: (client) => client.preview(endFreeze, { query }),
  });
}
