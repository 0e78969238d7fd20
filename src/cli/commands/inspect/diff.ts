/** `opengslb diff`: shows what differs between two moments: answers, servers, overrides, agents and settings. */
import { type Command, Option } from 'commander';
import { differencesSchema } from '../../../history/shapes/differences.ts';
import type { ShownAnswer } from '../../../projections/explain/timeline.ts';
import { differencesOf, entriesMax, type ShownDifferences } from '../../client/history.ts';
import { readResponse } from '../../client/read-response.ts';
import type { Io } from '../../io.ts';
import { shownAnswerText } from '../../terminal/answer-text.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, printJson } from '../../terminal/node-flags.ts';
import { askPast, notRunningText, type PastFlags, recomputedText, withPastFlags } from '../../terminal/past.ts';
import { beforeLog, commonMoment, failIfIncomplete, nodeFailureOf, overwatchesOf } from '../../terminal/side-by-side.ts';
import { columns, momentOf, plain } from '../../terminal/table.ts';

interface DiffFlags extends PastFlags {
  readonly all?: true;
  readonly from: string;
  readonly to?: string;
}

export function diffCommand(io: Io): Command {
  const examples = ['opengslb diff --since 03:00 --until 03:15', 'opengslb diff --since -1h --all'];
  return withPastFlags(commandWith('diff', 'Show what differs between two moments', ...examples))
    .requiredOption('--from <moment>', 'time, duration before now, or position', momentArgument)
    .option('--to <moment>', 'later moment; default: now', momentArgument)
    .addOption(new Option('--all', 'all nodes and their peers side by side').conflicts('log'))
    .action(async (flags: DiffFlags) => {
      if (flags.all) return diffOfAll(io, flags);
      const { from, to } = flags;
      const { origin, found } = await askPast(
        io,
        flags,
        (client) => differencesOf(client, { from: nodeMoment(io.time, from), to: nodeMoment(io.time, to, 'end') }),
        async (log) =>
          readResponse(differencesSchema, await log.differences(await log.moment(from), await log.moment(to, 'end'), entriesMax)),
      );
      const rows = rowsOf(found);
      if (rows.length > 0) io.setExitCode(exitCodes.difference);
      if (flags.json) return printJson(io, { source: origin, ...found });
      const table = rows.length === 0 ? 'no differences' : columns(['', 'subject', 'before', 'after'], rows);
      const omitted = found.omitted === 0 ? '' : `\n\n${found.omitted} more differences`;
      io.stdout.write(`${headLines(origin, found).join('\n')}\n\n${table}${omitted}\n`);
    });
}

function headLines(origin: string, found: ShownDifferences): readonly string[] {
  const head = `${style.strong(momentOf(found.from.at))} to ${style.strong(momentOf(found.to.at))} (${plain(origin)})`;
  const down = [found.from, found.to].flatMap(({ at, position, not_running: notRunning, recomputed }) => [
    ...(position === 0 ? [style.bad(`${momentOf(at)} is before the first event`)] : []),
    ...(notRunning === undefined ? [] : [style.bad(`at ${momentOf(at)}, ${notRunningText(notRunning)}`)]),
    ...(recomputed === undefined ? [] : [style.odd(`at ${momentOf(at)}, ${recomputedText(recomputed)}`)]),
  ]);
  return [head, ...down];
}

/** Nodes with the same change share a row. */
async function diffOfAll(io: Io, flags: DiffFlags): Promise<void> {
  const period = { from: commonMoment(io.time, flags.from), to: commonMoment(io.time, flags.to, 'end') };
  const outcomes = await overwatchesOf(io, flags, async (client) => {
    const found = await differencesOf(client, period);
    if (found.from.position === 0) throw beforeLog(client);
    return found;
  });
  const nodes = outcomes.flatMap((outcome) => (outcome.ok ? [outcome] : []));
  const subjects = new Map<string, Map<string, readonly string[]>>();
  for (const { endpoint, value } of nodes) {
    for (const [kind, subject, ...change] of rowsOf(value))
      subjects.getOrInsertComputed(`${kind} ${subject}`, () => new Map()).set(endpoint, change);
  }
  if (flags.json)
    printJson(io, { nodes: outcomes.map((each) => (each.ok ? { endpoint: each.endpoint, ...each.value } : nodeFailureOf(each.error))) });
  else {
    const rows = [...subjects].flatMap(([subject, changes]) => {
      const groups = new Map<string, string[]>();
      for (const { endpoint, value } of nodes) {
        const change = changes.get(endpoint) ?? [style.odd(value.omitted === 0 ? 'unchanged' : 'not listed'), ''];
        groups.getOrInsertComputed(JSON.stringify(change), () => [...change]).push(endpoint);
      }
      return [...groups.values()].map(([before = '', after = '', ...endpoints], index) => [
        index === 0 ? subject : '',
        endpoints.join(' '),
        before,
        after,
      ]);
    });
    const heads = outcomes.flatMap((each) => {
      if (!each.ok) return [style.bad(plain(`${each.endpoint}: ${each.error.message}`))];
      return [...headLines(each.endpoint, each.value), ...(each.value.omitted === 0 ? [] : [`${each.value.omitted} more differences`])];
    });
    const table =
      rows.length === 0
        ? `no differences on ${nodes.length} of ${outcomes.length} nodes`
        : columns(['subject', 'nodes', 'before', 'after'], rows);
    io.stdout.write(`${heads.join('\n')}\n\n${table}\n`);
  }
  if (subjects.size > 0) io.setExitCode(exitCodes.difference);
  else failIfIncomplete(outcomes);
}

function rowsOf({ services, servers, overrides, agents, settings }: ShownDifferences): readonly string[][] {
  const row = <T>(kind: string, subject: string, { before, after }: { before: T | null; after: T | null }, text: (value: T) => string) => {
    const shown = (value: T | null) => (value === null ? style.dim('none') : plain(text(value)));
    return [style.dim(kind), plain(subject), shown(before), shown(after)];
  };
  return [
    ...services.map((change) =>
      row(change.behind === undefined ? 'answer' : 'for proxies', change.service, change, (answer) =>
        shownAnswerText(answer as ShownAnswer, change.behind),
      ),
    ),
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
