/** `opengslb mute`: holds back messages for some time; ends and lists mutes. */

import { type Command, Option } from 'commander';
import { endMute, listMutes, startMute } from '../../../api/operations/webhooks/mutes.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, withDryRunFlags } from '../../terminal/change.ts';
import { secondOf } from '../../terminal/move-rows.ts';
import { commandWith, durationFlag, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { columns, plain } from '../../terminal/table.ts';

interface MuteFlags extends ChangeFlags {
  readonly for?: string;
  readonly end?: true;
}

export function muteCommand(io: Io): Command {
  const examples = ['opengslb mute --for 2h --reason "new disk"', 'opengslb mute list', 'opengslb mute --end'];
  return withDryRunFlags(commandWith('mute', 'Hold back messages for some time', ...examples))
    .usage('[options] [host|name]\n       opengslb mute list [options]')
    .enablePositionalOptions()
    .addCommand(listCommand(io))
    .argument('[host|name]', 'host, one of its addresses, or name; default: everything')
    .option('--for <duration>', 'duration, at most 24h; default: 1h', durationFlag)
    .option('--reason <text>', 'reason')
    .addOption(new Option('--end', 'end of the mute; without a host or name, of all').conflicts('for'))
    .action((target: string | undefined, flags: MuteFlags) => change(io, target, flags));
}

function listCommand(io: Io): Command {
  return withNodeFlags(commandWith('list', 'List mutes', 'opengslb mute list --json')).action(async (flags: NodeFlags) => {
    const { mutes } = await requestOne(io, flags, (client) => client.call(listMutes));
    if (flags.json) return printJson(io, { mutes });
    const rows = mutes.map(({ target, actor, expires_at: until, reason }) =>
      [target ?? 'everything', actor?.name ?? '', secondOf(until), reason].map((cell) => plain(cell)),
    );
    io.stdout.write(`${rows.length === 0 ? 'no mutes' : columns(['mute of', 'set by', 'expires', 'reason'], rows)}\n`);
  });
}

function change(io: Io, word: string | undefined, flags: MuteFlags): Promise<void> {
  const ending = { query: { target: word, reason: flags.reason } };
  const starting = { query: {}, body: { target: word, expires_in: flags.for, reason: flags.reason } };
  return applyToNodes(io, flags, {
    async apply(client, key) {
      const { target, mutes } = await (flags.end ? client.call(endMute, { ...ending, key }) : client.call(startMute, { ...starting, key }));
      const [own, ofAll] = [target, null].map((wanted) => mutes.find((mute) => mute.target === wanted));
      if (own !== undefined) return `muted until ${secondOf(own.expires_at)}`;
      return ofAll === undefined ? 'not muted' : `still muted until ${secondOf(ofAll.expires_at)}, by the mute of everything`;
    },
    preview: (client) => (flags.end ? client.preview(endMute, ending) : client.preview(startMute, starting)),
  });
}
