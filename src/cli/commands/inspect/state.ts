/** `opengslb state`: shows services, servers, agents and overrides of a node at any moment. */

import type { Command } from 'commander';
import { overviewSchema } from '../../../history/shapes/overview.ts';
import { type HostOf, withHosts } from '../../../projections/hosts/host-labels.ts';
import { endpointText, targetText } from '../../../projections/servers/endpoint.ts';
import { answerLine } from '../../client/answer-text.ts';
import { entriesMax, type ShownState, stateOf } from '../../client/history.ts';
import { readResponse } from '../../client/read-response.ts';
import { fetchHostOf, noHosts } from '../../hosts/named-hosts.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, printJson } from '../../terminal/node-flags.ts';
import { askPast, notRunningText, type PastFlags, recomputedText, withPastFlags } from '../../terminal/past.ts';
import { severityStyles } from '../../terminal/problem-lines.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { columns, momentOf, plain } from '../../terminal/table.ts';

interface StateFlags extends PastFlags {
  readonly at?: string;
  readonly service?: string;
}

export function stateCommand(io: Io): Command {
  const examples = ['opengslb state', 'opengslb state --at 03:12 --name app.example.com'];
  return withPastFlags(commandWith('state', 'Show the whole state at any moment', ...examples))
    .option('--at <moment>', 'time, duration before now, or position; default: now', momentArgument)
    .option('--service <name>', 'only this name, with its servers', serviceName)
    .action(async (flags: StateFlags) => {
      const { at, service } = flags;
      let hostOf = noHosts;
      const { origin, found } = await askPast(
        io,
        flags,
        async (client) => {
          const state = await stateOf(client, { at: nodeMoment(io.time, at), service });
          hostOf = await fetchHostOf(flags, client);
          return state;
        },
        async (log) => readResponse(overviewSchema, await log.overview(await log.moment(at), { service, servicesMax: entriesMax })),
      );
      if (service !== undefined && found.services.length === 0)
        throw new CommandFailure(
          `there was no name ${service} at that moment`,
          exitCodes.failed,
          'run the command without --name to see all',
        );
      if (flags.json) printJson(io, { source: origin, ...found });
      else io.stdout.write(`${stateText(origin, found, service !== undefined, hostOf)}\n`);
    });
}

function stateText(origin: string, state: ShownState, withServers: boolean, hostOf: HostOf): string {
  const { totals, services, agents, overrides, position, at, not_running: notRunning } = state;
  const label = (text: string) => plain(withHosts(text, hostOf, Date.parse(at)));
  const severities = (['critical', 'warning', 'notice'] as const).filter((severity) => totals[severity] > 0);
  const counts = [
    totals.services === 1 ? '1 name' : `${totals.services} names`,
    ...severities.map((severity) => severityStyles[severity](`${totals[severity]} ${severity}`)),
  ];
  const place = position === 0 ? 'before the first event' : `after event #${position}`;
  const parts = [`${style.strong(momentOf(at))} ${place} (${plain(origin)}): ${counts.join(', ')}`];
  if (notRunning !== undefined) parts.push(style.bad(`${notRunningText(notRunning)}: this would have been its state`));
  if (state.recomputed !== undefined) parts.push(style.odd(recomputedText(state.recomputed)));
  const rows = services.map(({ name, families, problems }) => [plain(name), label(answerLine(families)), problemsText(problems)]);
  if (rows.length > 0) parts.push(columns(['name', 'answer', 'problems'], rows));
  if (services.length < totals.services) parts.push(`${totals.services - services.length} more names without worse problems`);
  if (withServers) parts.push(...services.map((each) => serverRows(each, label)));
  if (overrides.length > 0) parts.push(overrideRows(overrides, label));
  const unusual = agents.filter(({ status, cordon }) => status !== 'healthy' || cordon !== null);
  if (unusual.length > 0) parts.push(agentRows(unusual));
  return parts.join('\n\n');
}

function problemsText(problems: ShownState['services'][number]['problems']): string {
  const texts = problems.map(({ severity, text }) =>
    Object.hasOwn(severityStyles, severity) ? severityStyles[severity as keyof typeof severityStyles](plain(text)) : plain(text),
  );
  return texts.length === 0 ? style.good('none') : texts.join('; ');
}

function serverRows({ servers }: ShownState['services'][number], label: (server: string) => string): string {
  const rows = servers.map(({ address, port, region, answers, health }) => [
    label(endpointText(address, port)),
    plain(region),
    answers ? style.good('yes') : style.odd('no'),
    plain(health.status),
    momentOf(health.since),
    plain(health.reason),
  ]);
  return columns(['server', 'region', 'answered', 'status', 'since', 'reason'], rows);
}

function overrideRows(overrides: ShownState['overrides'], label: (server: string) => string): string {
  const rows = overrides.map(({ service, address, port, action, by, since, until, reason, only_this_node: isLocal }) => [
    plain(service),
    label(targetText(address, port)),
    `${plain(action)}${isLocal === true ? style.odd(', only on this node') : ''}`,
    plain(by),
    momentOf(since),
    until === null ? 'never' : momentOf(until),
    plain(reason),
  ]);
  return columns(['overridden', 'server', 'override', 'set by', 'since', 'expires', 'reason'], rows);
}

function agentRows(agents: ShownState['agents']): string {
  const rows = agents.map(({ agent, region, status, cordon }) => [plain(agent), plain(region), plain(status), plain(cordon ?? '')]);
  return columns(['agent', 'region', 'status', 'cordoned'], rows);
}
