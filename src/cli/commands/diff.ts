/** `opengslb diff`: shows what differs between two moments: answers, servers, overrides, agents and settings. */
import type { Command } from 'commander';
import type { ShownAnswer } from '../../projections/explain/timeline.ts';
import { differencesOf, differencesShape, entriesMax, type ShownDifferences } from '../client/history.ts';
import { shownAnswerText } from '../terminal/answer-text.ts';
import { exitCodes } from '../terminal/failure.ts';
import { momentText, nodeMoment } from '../terminal/moment-flag.ts';
import { commandWith, printJson } from '../terminal/node-flags.ts';
import { askPast, notRunningText, type PastFlags, recomputedText, withPastFlags } from '../terminal/past.ts';
import { columns, momentOf, plain, style } from '../terminal/table.ts';

interface DiffFlags extends PastFlags {
  readonly from: string;
  readonly to?: string;
}

export function diffCommand(): Command {
  const examples = ['opengslb diff --from 03:00 --to 03:15'];
  return withPastFlags(commandWith('diff', 'Show what differs between two moments', ...examples))
    .requiredOption('--from <moment>', 'time, duration before now, or position', momentText)
    .option('--to <moment>', 'later moment; default: now', momentText)
    .action(async (flags: DiffFlags) => {
      const { from, to } = flags;
      const { origin, found } = await askPast(
        flags,
        (client) => differencesOf(client, { from: nodeMoment(from), to: nodeMoment(to, 'end') }),
        async (log) => differencesShape.parse(await log.differences(await log.moment(from), await log.moment(to, 'end'), entriesMax)),
      );
      const rows = rowsOf(found);
      if (rows.length > 0) process.exitCode = exitCodes.difference;
      if (flags.json) return printJson({ source: origin, ...found });
      const head = `${style.strong(momentOf(found.from.at))} to ${style.strong(momentOf(found.to.at))} (${plain(origin)})`;
      const down = [found.from, found.to].flatMap(({ at, position, not_running: notRunning, recomputed }) => [
        ...(position === 0 ? [style.bad(`${momentOf(at)} is before the first event`)] : []),
        ...(notRunning === undefined ? [] : [style.bad(`at ${momentOf(at)}, ${notRunningText(notRunning)}`)]),
        ...(recomputed === undefined ? [] : [style.odd(`at ${momentOf(at)}, ${recomputedText(recomputed)}`)]),
      ]);
      const table = rows.length === 0 ? 'no differences' : columns(['', 'subject', 'before', 'after'], rows);
      const omitted = found.omitted === 0 ? '' : `\n\n${found.omitted} more differences`;
      process.stdout.write(`${[head, ...down].join('\n')}\n\n${table}${omitted}\n`);
    });
}

function rowsOf({ services, servers, overrides, agents, settings }: ShownDifferences): readonly string[][] {
  const row = <T>(kind: string, subject: string, { before, after }: { before: T | null; after: T | null }, text: (value: T) => string) => {
    const shown = (value: T | null) => (value === null ? style.dim('none') : plain(text(value)));
    return [style.dim(kind), plain(subject), shown(before), shown(after)];
  };
  return [
    ...services.map((change) => row('answer', change.service, change, (answer) => shownAnswerText(answer as ShownAnswer))),
    ...servers.map((change) =>
      row(
        'server',
        `${change.service} ${change.server}`,
        change,
        ({ status, decided_by: by, region, weight }) => `${status} (${by}), ${region}, weight ${weight}`,
      ),
    ),
    ...overrides.map((change) =>
      row('override', `${change.service} ${change.target}`, change, ({ action, by, reason }) => `${action} by ${by}: ${reason}`),
    ),
    ...agents.map((change) =>
      row('agent', change.agent, change, ({ status, cordon }) => (cordon === null ? status : `${status}, cordoned: ${cordon}`)),
    ),
    ...settings.map((change) => row('setting', change.path, change, (value) => JSON.stringify(value))),
  ];
}
