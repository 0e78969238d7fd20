/** `opengslb uptime`: the share of a period in which the visitors of each name were served, and its incidents. */

import type { Command } from 'commander';
import { getServedTime } from '../../../api/operations/history/availability.ts';
import { estimateNote, lengthText, priceText, servedText } from '../../../history/availability/price-text.ts';
import type { Answer } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, type NodeFlags, printJson, reportIncomplete, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { columns, minuteOf, momentOf, plain } from '../../terminal/table.ts';

interface UptimeFlags extends NodeFlags {
  readonly since?: string;
  readonly until?: string;
}

export function uptimeCommand(io: Io): Command {
  const examples = ['opengslb uptime', 'opengslb uptime www.example.com --since 365d'];
  return withNodeFlags(commandWith('uptime', 'Show the uptime and incidents of names', ...examples))
    .argument('[name]', 'DNS name (default: all)', serviceName)
    .option('--since <moment>', 'beginning of the period (default: 30 days before its end)', momentArgument)
    .option('--until <moment>', 'end of the period (default: now)', momentArgument)
    .action(async (services: string | undefined, flags: UptimeFlags) => {
      const query = { services, from: nodeMoment(io.time, flags.since), to: nodeMoment(io.time, flags.until, 'end') };
      const served = await requestOne(io, flags, (client) => client.call(getServedTime, { query }));
      for (const name of served.missing_overwatches) reportIncomplete(io, `${plain(name)} has not responded with its whole record`);
      if (flags.json) printJson(io, served);
      else io.stdout.write(uptimeText(served, flags.until === undefined ? 'continues' : 'later'));
    });
}

/** `openEnd`: the word for an incident that lasts beyond the period. */
function uptimeText({ from, to, services }: Answer<typeof getServedTime>, openEnd: string): string {
  const rows = services.map((each) => {
    const unknown = (Date.parse(to) - Date.parse(from)) / 1_000 - each.known_seconds;
    return [plain(each.service), servedText(each), unknown < 1 ? '-' : lengthText(unknown)];
  });
  const incidents = services.flatMap(({ service, incidents: own }) =>
    own.map((each) => [momentOf(each.from), each.to ? momentOf(each.to) : openEnd, plain(service), priceText(each)]),
  );
  return [
    `from ${minuteOf(from)} to ${minuteOf(to)}\n${columns(['name', 'visitors served', 'unknown'], rows)}`,
    incidents.length === 0 ? 'no incidents' : columns(['start', 'end', 'name', 'incident'], incidents.sort()),
    `${estimateNote}\nUnknown time does not count: the name did not exist, or no overwatch has a record of it.\n`,
  ].join('\n\n');
}
