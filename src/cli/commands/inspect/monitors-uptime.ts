/** `opengslb monitors uptime` and `incidents`: the history of monitors in a period. */

import type { Command } from 'commander';
import { getUptime, listIncidents, listUptime } from '../../../api/operations/monitors/uptime.ts';
import { durationText } from '../../../base/values/duration.ts';
import type { Time } from '../../../platform/host/time.ts';
import { activeMonitors, idOf } from '../../client/monitors.ts';
import type { PeriodQuery, ShownUptime } from '../../client/uptime.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, type NodeFlags, printJson, reportIncomplete, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf } from '../../terminal/node-selection.ts';
import { columns, minuteOf, momentOf, plain } from '../../terminal/table.ts';

interface PeriodFlags extends NodeFlags {
  readonly since: string;
  readonly until?: string;
}

function withPeriod(command: Command): Command {
  return withNodeFlags(command)
    .option('--since <moment>', 'beginning of the period', momentArgument, '30d')
    .option('--until <moment>', 'end of the period (default: now)', momentArgument);
}

const periodOf = (time: Time, { since, until }: PeriodFlags): PeriodQuery => ({
  from: nodeMoment(time, since),
  to: nodeMoment(time, until, 'end'),
});

async function nodeWithHistory(io: Io, flags: NodeFlags): ReturnType<typeof activeMonitors> {
  const found = await activeMonitors(await nodesOf(io, flags));
  const { state, holder = 'another node' } = found.shown.lease;
  if (state === 'standby' && !found.shown.shared_history) {
    reportIncomplete(io, `this node is a standby, and without PostgreSQL it knows only its own checks; ${plain(holder)} is active`);
  }
  return found;
}

/** Rounded down, so that any time down shows. */
export function percent(share: number | null): string {
  return share === null ? 'no data' : `${Math.floor(share * 100_000 + 1e-7) / 1_000}%`;
}

const lengthText = (seconds: number): string => durationText(Math.round(seconds) * 1_000);

export function uptimeLines({ from, to, uptime, seconds, response_ms: response }: ShownUptime): string[] {
  const states = (['up', 'degraded', 'down', 'maintenance', 'no_data'] as const).filter((state) => seconds[state] >= 0.5);
  const percentiles = response && (['p50', 'p95', 'p99'] as const).map((name) => `${name} ${Number(response[name].toPrecision(3))} ms`);
  return [
    `uptime from ${minuteOf(from)} to ${minuteOf(to)}: ${style.strong(percent(uptime))}`,
    states.map((state) => `${state.replace('_', ' ')} ${lengthText(seconds[state])}`).join(', '),
    ...(percentiles === null ? [] : [`response time ${percentiles.join(', ')}`]),
  ];
}

const stripSteps = 30;
const legend = '. up   s degraded   X down   m maintenance   - no data';

export function uptimeCommand(io: Io): Command {
  const examples = ['opengslb monitors uptime', 'opengslb monitors uptime shop --since 365d'];
  return withPeriod(commandWith('uptime', 'Show uptime and response times', ...examples))
    .argument('[monitor]', 'monitor id, or its name')
    .action(async (word: string | undefined, flags: PeriodFlags) => {
      const { client, shown } = await nodeWithHistory(io, flags);
      if (word !== undefined) {
        const one = await client.call(getUptime, { params: { id: idOf(word, shown) }, query: periodOf(io.time, flags) });
        return flags.json ? printJson(io, one) : void io.stdout.write(`${uptimeLines(one).join('\n')}\n`);
      }
      const all = await client.call(listUptime, { query: { ...periodOf(io.time, flags), steps: stripSteps } });
      if (flags.json) return printJson(io, all);
      const rows = all.monitors.map(({ id, uptime, strip }) => {
        return [plain(id), percent(uptime), plain(strip).replaceAll('u', '.').replaceAll('d', style.bad('X'))];
      });
      const table = rows.length === 0 ? 'no monitors' : `${columns(['id', 'uptime', 'history'], rows)}\n\n${legend}`;
      io.stdout.write(`from ${minuteOf(all.from)} to ${minuteOf(all.to)}\n${table}\n`);
    });
}

export function incidentsCommand(io: Io): Command {
  return withPeriod(commandWith('incidents', 'List the incidents of a monitor', 'opengslb monitors incidents shop --since 7d'))
    .argument('<monitor>', 'monitor id, or its name')
    .action(async (word: string, flags: PeriodFlags) => {
      const { client, shown } = await nodeWithHistory(io, flags);
      const found = await client.call(listIncidents, { params: { id: idOf(word, shown) }, query: periodOf(io.time, flags) });
      if (flags.json) return printJson(io, found);
      const rows = found.incidents.map(({ start, end, status, cause }) => [
        momentOf(start),
        ...(end === null ? ['continues', ''] : [momentOf(end), lengthText((Date.parse(end) - Date.parse(start)) / 1_000)]),
        status === 'down' ? style.bad(status) : style.odd(plain(status)),
        plain(cause),
      ]);
      const table = rows.length === 0 ? 'no incidents' : columns(['start', 'end', 'duration', 'status', 'cause'], rows);
      const more = found.total > rows.length ? `\n${found.total - rows.length} earlier incidents are not shown: pass --until` : '';
      io.stdout.write(`${table}${more}\n`);
    });
}
