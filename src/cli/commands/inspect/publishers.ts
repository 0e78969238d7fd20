/** `opengslb publishers`: shows the publishers of an overwatch, and the records that they would change. */

import type { Command } from 'commander';
import { comparePublishedRecords, listPublishers } from '../../../api/operations/publishers.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { columns, plain } from '../../terminal/table.ts';
import { setTokenCommand } from '../set-up/provider-token.ts';

type ShownPublishers = Answer<typeof listPublishers>;

export function publishersCommand(io: Io): Command {
  return commandWith('publishers', 'Show publishers and their differences', 'opengslb publishers list')
    .addCommand(
      withNodeFlags(commandWith('list', 'List publishers', 'opengslb publishers list')).action(async (flags: NodeFlags) => {
        const shown = await requestOne(io, flags, (client) => client.call(listPublishers));
        if (flags.json) printJson(io, shown);
        else io.stdout.write(`${publisherRows(shown)}\n`);
      }),
    )
    .addCommand(
      withNodeFlags(commandWith('diff', 'Show records that would change', 'opengslb publishers diff')).action((flags: NodeFlags) =>
        showChanges(io, flags),
      ),
    )
    .addCommand(setTokenCommand(io));
}

function publisherRows({ publishers }: ShownPublishers): string {
  if (publishers.length === 0) return 'no publishers';
  const paint = { active: style.good, failing: style.bad } as const;
  const rows = publishers.map(({ name, state, summary }) => {
    const text = plain(state);
    return [plain(name), Object.hasOwn(paint, state) ? paint[state as keyof typeof paint](text) : style.odd(text), plain(summary)];
  });
  return [columns(['publisher', 'state', 'details'], rows), ...publishers.flatMap(({ problems }) => problemLines(problems))].join('\n');
}

function problemLines(problems: ShownPublishers['publishers'][number]['problems']): readonly string[] {
  return problems.map(({ message, remedy }) => `${style.odd(plain(message))}\n  ${plain(remedy)}`);
}

/** The exit code tells scripts whether there is a difference. */
async function showChanges(io: Io, flags: NodeFlags): Promise<void> {
  const shown = await requestOne(io, flags, (client) => client.call(comparePublishedRecords));
  const changes = shown.publishers.flatMap(({ name, changes: ofZone }) => ofZone.map((change) => ({ publisher: name, ...change })));
  const failed = shown.publishers.filter(({ error }) => error !== null);
  if (failed.length > 0) io.setExitCode(exitCodes.failed);
  else if (changes.length > 0) io.setExitCode(exitCodes.difference);
  if (flags.json) return printJson(io, shown);
  const text = (addresses: readonly string[]) => plain(addresses.join(' ')) || 'none';
  const rows = changes.map(({ publisher, name, type, before, after }) => [plain(publisher), plain(name), type, text(before), text(after)]);
  // A zone that cannot be read may have differences.
  const none = failed.length === 0 ? ['no changes'] : [];
  const lines = [
    ...(rows.length === 0 ? none : [columns(['publisher', 'name', 'type', 'now', 'then'], rows)]),
    ...shown.publishers.flatMap(({ problems }) => problemLines(problems)),
    ...failed.map(({ name, error }) => style.bad(`${plain(name)}: ${plain(error ?? '')}`)),
  ];
  io.stdout.write(`${lines.join('\n')}\n`);
}
