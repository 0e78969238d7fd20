/** `opengslb monitors pause` and `resume`. Any node takes them, and the others read them from the store of the lease. */
import type { Command } from 'commander';
import { activeMonitors, idOf, setPause } from '../../client/monitors.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { momentOf, plain } from '../../terminal/table.ts';

interface PauseFlags extends NodeFlags {
  readonly for: string;
  readonly reason: string;
}

export function pauseCommand(): Command {
  const example = 'opengslb monitors pause shop --for 10m --reason deployment';
  return withNodeFlags(commandWith('pause', 'Pause notifications of a monitor', example))
    .argument('<monitor>', 'monitor id, or its name')
    .requiredOption('--for <duration>', 'time until the pause expires, such as 10m')
    .requiredOption('--reason <text>', 'reason')
    .action((word: string, flags: PauseFlags) => send(word, flags, { reason: flags.reason, duration: flags.for }));
}

export function resumeCommand(): Command {
  return withNodeFlags(commandWith('resume', 'End the pause of a monitor', 'opengslb monitors resume shop'))
    .argument('<monitor>', 'monitor id, or its name')
    .action((word: string, flags: NodeFlags) => send(word, flags));
}

async function send(word: string, flags: NodeFlags, body?: Parameters<typeof setPause>[2]): Promise<void> {
  const { client, shown } = await activeMonitors(await nodesOf(flags));
  const answer = await setPause(client, idOf(word, shown), body);
  if (flags.json) return printJson(answer);
  const resumed = shown.monitors.some(({ id, pause }) => id === answer.id && pause) ? 'is no longer paused' : 'was not paused';
  process.stdout.write(`${plain(answer.id)} ${answer.pause === null ? resumed : `is paused until ${momentOf(answer.pause.until)}`}\n`);
}
