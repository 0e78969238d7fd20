/** `opengslb monitors`: shows the monitors of a datacenter and their results, and runs a check on request. */

import type { Command } from 'commander';
import { getMonitor, listMonitors, runMonitor } from '../../../api/operations/monitors/monitors.ts';
import { getUptime, listUptime } from '../../../api/operations/monitors/uptime.ts';
import { certificateRemedy } from '../../../events/health/certificate-remedy.ts';
import { activeMonitors, fetchResults, idOf, type ShownMonitor, type ShownMonitors, type ShownResult } from '../../client/monitors.ts';
import { unlessRejected } from '../../client/uptime.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { canonicalTime, momentArgument } from '../../terminal/moment-flag.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf, requestOne } from '../../terminal/node-selection.ts';
import { columns, minuteOf, momentOf, plain, styledStatus } from '../../terminal/table.ts';
import { pauseCommand, resumeCommand } from './monitor-pauses.ts';
import { incidentsCommand, percent, uptimeCommand, uptimeLines } from './monitors-uptime.ts';
import { notifyCommand } from './notify.ts';

export function monitorsCommand(io: Io): Command {
  return commandWith('monitors', 'Show monitors and run checks', 'opengslb monitors list')
    .addCommand(listCommand(io))
    .addCommand(showCommand(io))
    .addCommand(uptimeCommand(io))
    .addCommand(incidentsCommand(io))
    .addCommand(runCommand(io))
    .addCommand(pauseCommand(io))
    .addCommand(resumeCommand(io))
    .addCommand(notifyCommand(io, 'opengslb monitors notify chat'));
}

function listCommand(io: Io): Command {
  return withNodeFlags(commandWith('list', 'List monitors', 'opengslb monitors list')).action(async (flags: NodeFlags) => {
    const { client, shown } = await activeMonitors(await nodesOf(io, flags));
    const day = await unlessRejected(client.call(listUptime, { query: { from: '-24h', steps: 1 } }));
    const shares = day && new Map(day.monitors.map(({ id, uptime }) => [id, uptime]));
    if (flags.json)
      printJson(io, { ...shown, monitors: shown.monitors.map((monitor) => ({ ...monitor, uptime: shares?.get(monitor.id) })) });
    else io.stdout.write(`${monitorRows(shown, shares)}\n`);
  });
}

/** Empty: this node runs the monitors. */
function leaseNote(lease: ShownMonitors['lease']): string[] {
  const others = {
    standby: `standby: ${plain(lease.holder ?? 'another node')} runs the monitors`,
    unknown: 'the store of the lease fails: see "lease store failed" in the log of the node',
  };
  return Object.hasOwn(others, lease.state) ? [style.odd(others[lease.state as keyof typeof others])] : [];
}

/** Also shown by `opengslb status`. `shares`: the uptime in the last 24 hours by id. */
export function monitorRows({ monitors, lease, webhooks }: ShownMonitors, shares?: ReadonlyMap<string, number | null>): string {
  const failing = webhooks.flatMap(({ name, waiting, error }) => {
    return error === null ? [] : [style.bad(`webhook ${plain(name)} fails, ${waiting} changes wait: ${plain(error)}`)];
  });
  const note = [...leaseNote(lease), ...failing];
  if (monitors.length === 0) return [...note, 'no monitors'].join('\n');
  const rows = monitors.map((monitor) => [
    plain(monitor.id),
    plain(monitor.name),
    statusText(monitor),
    minuteOf(monitor.since),
    ...(shares ? [percent(shares.get(monitor.id) ?? null)] : []),
    monitor.last === null ? '' : `${monitor.last.timings.total.toFixed(1)} ms`,
    monitor.status === 'up' && !monitor.failing ? '' : plain(monitor.reason),
  ]);
  return [...note, columns(['id', 'name', 'status', 'since', ...(shares ? ['uptime 24h'] : []), 'last check', 'details'], rows)].join('\n');
}

function statusText({ status, failing, maintenance, pause }: ShownMonitor): string {
  const word = failing ? `${status}, failing` : status;
  const text = styledStatus(word, 'up', 'down');
  if (pause) return `${text}, paused until ${minuteOf(pause.until)} (${plain(pause.reason)})`;
  return maintenance ? `${text}, maintenance` : text;
}

interface ShowFlags extends NodeFlags {
  readonly since?: string;
}

function showCommand(io: Io): Command {
  const examples = ['opengslb monitors show shop', 'opengslb monitors show shop --since 24h'];
  return withNodeFlags(commandWith('show', 'Show a monitor and its results', ...examples))
    .argument('<monitor>', 'monitor id, or its name')
    .option('--since <moment>', 'time or age of the oldest result, such as 1h', momentArgument)
    .action(async (word: string, flags: ShowFlags) => {
      const { client, shown } = await activeMonitors(await nodesOf(io, flags));
      const id = idOf(word, shown);
      const monitor = await client.call(getMonitor, { params: { id } });
      const from = flags.since && canonicalTime(io.time, flags.since);
      const recorded = from === undefined ? undefined : await fetchResults(client, id, from);
      const history = await unlessRejected(client.call(getUptime, { params: { id }, query: { from: from ?? '-24h' } }));
      if (flags.json) return printJson(io, { ...monitor, uptime: history?.uptime, ...recorded });
      const head = `${style.strong(plain(monitor.name))} ${statusText(monitor)} since ${minuteOf(monitor.since)}: ${plain(monitor.reason)}`;
      const results = recorded?.results ?? (monitor.last === null ? [] : [monitor.last]);
      const missed =
        recorded?.missed.map(({ from: first, checks, reason }) => `${momentOf(first)}: ${checks} missed, ${plain(reason)}`) ?? [];
      const rows = results.map((result) => [momentOf(result.scheduled_at), ...resultCells(result)]);
      const table = rows.length === 0 ? 'no results' : columns(['scheduled', ...resultHeads], rows);
      const uptime = history ? uptimeLines(history) : [];
      const lines = [...leaseNote(shown.lease), head, plain(monitor.url), ...uptime, '', table, ...missed];
      io.stdout.write(`${lines.join('\n')}\n`);
    });
}

function runCommand(io: Io): Command {
  const description = 'Run a check now';
  return withNodeFlags(commandWith('run', description, 'opengslb monitors run shop'))
    .argument('<monitor>', 'monitor id, or its name')
    .action(async (word: string, flags: NodeFlags) => {
      const result = await requestOne(io, flags, async (client) =>
        client.call(runMonitor, { params: { id: idOf(word, await client.call(listMonitors)) } }),
      );
      if (flags.json) printJson(io, result);
      else io.stdout.write(`${columns(resultHeads, [resultCells(result)])}\n`);
      const remedy = certificateRemedy(result.error) ?? 'compare the timings of the phases';
      if (!result.ok) throw new CommandFailure(`the check failed: ${result.error}`, exitCodes.failed, remedy);
    });
}

const phases = ['dns', 'connect', 'tls', 'first_byte', 'transfer', 'total'] as const;
const resultHeads = ['result', ...phases.map((phase) => phase.replace('_', ' ')), 'address'];

function resultCells({ ok, error, warning, http_status: status, address, timings }: ShownResult): string[] {
  const words = [status === null ? '' : String(status), plain(error ?? warning ?? '')].filter((word) => word !== '');
  const text = words.join(' ');
  const success = warning === null ? style.good(text || 'ok') : style.odd(text);
  const result = ok ? success : style.bad(text);
  const times = phases.map((phase) => (timings[phase] === null ? '-' : `${timings[phase].toFixed(1)} ms`));
  return [result, ...times, plain(address ?? '')];
}
