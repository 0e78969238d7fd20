/** `opengslb uptime`: the share of a period in which the visitors of each name were served, and its incidents. */

import type { Command } from 'commander';
import { getServedTime } from '../../../api/operations/history/availability.ts';
import { minuteMs } from '../../../base/values/duration.ts';
import { estimateNote, lengthText, priceText, servedText } from '../../../history/availability/price-text.ts';
import { firstOf } from '../../../projections/problems/words.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { secondOf } from '../../terminal/move-rows.ts';
import { commandWith, printJson, reportIncomplete } from '../../terminal/node-flags.ts';
import { askPast, type PastFlags, unlessFile, withPastFlags } from '../../terminal/past.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { columns, minuteOf, plain } from '../../terminal/table.ts';

type ServedTime = Omit<Answer<typeof getServedTime>, 'generated_at'>;

interface UptimeFlags extends PastFlags {
  readonly since?: string;
  readonly until?: string;
}

export function uptimeCommand(io: Io): Command {
  const examples = ['opengslb uptime', 'opengslb uptime app.example.com --since 365d'];
  return withPastFlags(commandWith('uptime', 'Show the uptime and incidents of names', ...examples))
    .argument('[name]', 'DNS name (default: all)', unlessFile(io, 'uptime', serviceName))
    .option('--since <moment>', 'beginning of the period (default: 30 days before its end, or that of --log)', momentArgument)
    .option('--until <moment>', 'end of the period (default: now)', momentArgument)
    .action(async (services: string | undefined, flags: UptimeFlags) => {
      const query = () => ({ services, from: nodeMoment(io.time, flags.since), to: nodeMoment(io.time, flags.until, 'end') });
      const { found: served } = await askPast<ServedTime>(
        io,
        flags,
        (client) => client.call(getServedTime, { query: query() }),
        (log) => log.servedTime(flags, services),
      );
      for (const name of served.missing_overwatches)
        reportIncomplete(io, `${plain(name)} has not responded with its whole record. If it has just started, try again`);
      if (services !== undefined && served.services[0]?.known_seconds === 0)
        throw new CommandFailure(`there is no record of ${services} in this period`, exitCodes.failed, 'list names with "opengslb status"');
      if (flags.json) printJson(io, served);
      else io.stdout.write(uptimeText(served, flags.until === undefined ? 'continues' : 'later'));
    });
}

/** `openEnd`: the word for an incident that lasts beyond the period. */
export function uptimeText({ from, to, services }: ServedTime, openEnd: string): string {
  const rows = services.map((each) => {
    const unknown = (Date.parse(to) - Date.parse(from)) / 1_000 - each.known_seconds;
    return [plain(each.service), servedText(each), unknown < 1 ? '-' : lengthText(unknown)];
  });
  const all = services.flatMap(({ service, incidents: own }) => own.map((each) => ({ ...each, service })));
  // The incidents of one outage begin and end within a minute. The worst name gives the times and the price.
  const isNear = (a: string | null, b: string | null) => a === b || Math.abs(Date.parse(a ?? '') - Date.parse(b ?? '')) <= minuteMs;
  const outages = new Map<(typeof all)[number], string[]>();
  for (const each of all.sort((a, b) => b.error_seconds - a.error_seconds || b.uncertain_seconds - a.uncertain_seconds)) {
    const worst = [...outages.keys()].find((other) => isNear(other.from, each.from) && isNear(other.to, each.to));
    outages.getOrInsertComputed(worst ?? each, () => []).push(plain(each.service));
  }
  const endOf = (time: string | null) => (time === null ? openEnd : secondOf(time));
  const incidents = Array.from(outages, ([each, names]) => [secondOf(each.from), endOf(each.to), firstOf(names, 2), priceText(each)]);
  return [
    `from ${minuteOf(from)} to ${minuteOf(to)}\n${columns(['name', 'visitors served', 'unknown'], rows)}`,
    incidents.length === 0 ? 'no incidents' : columns(['start', 'end', 'name', 'incident'], incidents.sort()),
    `${estimateNote}\nIn unknown time, the name did not exist, or no overwatch has a record of it.\n`,
  ].join('\n\n');
}
