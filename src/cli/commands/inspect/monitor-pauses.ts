/** `opengslb monitors pause` and `resume`. Any node takes them, and the others read them from the store of the lease. */
import type { Command } from 'commander';
import { pauseMonitor, resumeMonitor } from '../../../api/operations/monitors/pauses.ts';
import type { RequestOf } from '../../../api/operations/operation.ts';
import { activeMonitors, idOf } from '../../client/monitors.ts';
import type { Io } from '../../io.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { momentOf, plain } from '../../terminal/table.ts';

interface PauseFlags extends NodeFlags {
  readonly for: string;
  readonly reason: string;
}

export function pauseCommand(io: Io): Command {
  const example = 'opengslb monitors pause shop --for 10m --reason deployment';
  return withNodeFlags(commandWith('pause', 'Pause notifications of a monitor', example))
    .argument('<monitor>', 'monitor id, or its name')
    .requiredOption('--for <duration>', 'time until the pause expires, such as 10m')
    .requiredOption('--reason <text>', 'reason')
    .action((word: string, flags: PauseFlags) => send(io, word, flags, { reason: flags.reason, duration: flags.for }));
}

export function resumeCommand(io: Io): Command {
  return withNodeFlags(commandWith('resume', 'End the pause of a monitor', 'opengslb monitors resume shop'))
    .argument('<monitor>', 'monitor id, or its name')
    .action((word: string, flags: NodeFlags) => send(io, word, flags));
}

/** Without a body: resumes the monitor. */
async function send(io: Io, word: string, flags: NodeFlags, body?: RequestOf<typeof pauseMonitor>['body']): Promise<void> {
  const { client, shown } = await activeMonitors(await nodesOf(io, flags));
  const params = { id: idOf(word, shown) };
  const answer = await (body === undefined ? client.call(resumeMonitor, { params }) : client.call(pauseMonitor, { params, body }));
  if (flags.json) return printJson(io, answer);
  const resumed = shown.monitors.some(({ id, pause }) => id === answer.id && pause) ? 'is no longer paused' : 'was not paused';
  io.stdout.write(`${plain(answer.id)} ${answer.pause === null ? resumed : `is paused until ${momentOf(answer.pause.until)}`}\n`);
}
