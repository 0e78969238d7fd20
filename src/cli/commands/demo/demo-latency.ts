/**
 * `opengslb demo latency`: clients whose country names the wrong region get the nearest one after some seconds, because agents measure
 * their latency, and follow when the paths change. Their resolvers send no client subnet.
 */

import type { Command } from 'commander';
import { assertNever } from '../../../base/assert-never.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { explorationPercent } from '../../../demo/latency/configurations.ts';
import { type LatencySummary, runLatencyDemo } from '../../../demo/latency/demo.ts';
import { learningLimitMs, type Observation, type Phase, type PlaceRow, phases } from '../../../demo/latency/place-table.ts';
import { type Place, places, regionNames, resolverOf } from '../../../demo/latency/places.ts';
import { service } from '../../../demo/machines.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { columns } from '../../terminal/table.ts';
import { adviceTable } from '../inspect/geo-advice.ts';
import { timeText } from './demo-lines.ts';
import { type DemoRun, withDemo } from './demo-run.ts';

const introduction = `The demo runs the clients of three providers, a server with an agent in each of three regions, and a router that delays packets
between them. The configuration assigns each country to the region that is farthest away. Agents measure the clients that connect, but
DNS sees only their resolvers, which are in other networks and send no client subnet. ${explorationPercent} % of the answers explore any region.
`;

const phaseNames: Readonly<Record<Phase, string>> = { configured: 'by country', learned: 'after learning', swapped: 'after the swap' };

export function demoLatencyCommand(): Command {
  const examples = ['opengslb demo latency', 'opengslb demo latency --json | jq .places'];
  const command = commandWith('latency', 'Assign clients to the nearest region', ...examples);
  return withDemo(command, introduction, play, 'nodes keep running afterwards, until Ctrl-C (default in a terminal)');
}

async function play({ program, signal, json, keep, print }: DemoRun): Promise<LatencySummary> {
  const keeps = keep ?? (!json && process.stdin.isTTY && process.stdout.isTTY);
  const onKept = (summary: LatencySummary, mapUrl: string) =>
    print(`${summaryText(summary)}\n\n${style.strong('Map of the clients')}: ${mapUrl}\nPress Ctrl-C to stop.`);
  const summary = await runLatencyDemo({
    program,
    signal,
    onStart: (missing) => print(missing === undefined ? 'Starting ...' : `This machine lacks ${missing}, so this is a recorded run:`),
    onStep: ({ step, afterMs }) => print(`${timeText(afterMs)}  ${style.dim(step)}`),
    onObservation: observationPrinter(print),
    onKept: keeps ? onKept : undefined,
  });
  const mapHint = summary.isLive
    ? 'Run "opengslb demo latency --keep" to see the map of the clients in the dashboard.'
    : 'A recorded run has no running node, so it has no dashboard with the map of the clients.';
  if (!(keeps && summary.isLive)) print(`${summaryText(summary)}\n\n${mapHint}`);
  return summary;
}

/** Prints only the first measurement of each path; later ones are in the tables. */
function observationPrinter(print: (text: string) => void): (observation: Observation) => void {
  const measured = new Set<string>();
  return (observation) => {
    if (observation.kind === 'measured') {
      const path = `${observation.place} ${observation.region}`;
      if (measured.has(path)) return;
      measured.add(path);
    }
    const text = observationText(observation);
    if (text !== undefined) print(`${timeText(observation.afterMs)}  ${text}`);
  };
}

/** Undefined: the summary has it. */
function observationText(observed: Observation): string | undefined {
  switch (observed.kind) {
    case 'assigned':
      return style.strong(`clients in ${observed.place} get ${observed.region}`);
    case 'measured':
      return `${observed.region} measures ${observed.rttMs.toFixed(1)} ms to ${observed.network} in ${observed.place}`;
    case 'explained': {
      const resolver = resolverOf(places.find(({ name }) => name === observed.place) as Place, 4);
      return `${style.dim(`${shellCommand`opengslb explain ${service} --client ${resolver}`}  # the resolver in ${observed.place}`)}\n${' '.repeat(9)}${observed.text}`;
    }
    case 'swapped':
      return style.odd('the two shorter paths of each place swap their delays');
    case 'counted':
    case 'advised':
      return undefined;
    default:
      return assertNever(observed);
  }
}

function summaryText({ ok, places: learned, swapped, shares, advice, missing }: LatencySummary): string {
  const sharesText = phases.flatMap((phase) =>
    shares[phase] === null ? [] : `${(100 * shares[phase]).toFixed(1)} % ${phaseNames[phase]}`,
  );
  const before = (row: PlaceRow, index: number) => ({ ...row, assigned: row.assigned.slice((learned[index]?.assigned.length ?? 1) - 1) });
  const result = [
    `Visits that reached the nearest region: ${sharesText.join(', ') || 'none counted'}`,
    ok ? style.good('all clients get their nearest region') : style.bad('some clients do not get their nearest region'),
    ...(missing.length > 0 ? [style.odd(`stopped after ${learningLimitMs / 1_000} s: ${missing.join(', ')}`)] : []),
  ];
  return [
    `\nAfter learning:\n${tableText(learned)}`,
    ...(swapped.length > 0 ? [`After the swap:\n${tableText(swapped.map(before))}`] : []),
    result.join('\n'),
    ...adviceTable('provider', advice, advice.length).map((table) => `${style.strong('$ opengslb geo advice')}\n${table}`),
  ].join('\n\n');
}

function tableText(rows: readonly PlaceRow[]): string {
  const regionText = ({ rttMs }: PlaceRow, region: (typeof regionNames)[number] | undefined) =>
    region === undefined ? '-' : `${region}${rttMs[region] === undefined ? '' : `, ${rttMs[region].toFixed(0)} ms`}`;
  return columns(
    ['clients in', 'provider', 'resolver', ...regionNames.map((region) => `to ${region}`), 'answer before', 'answer after'],
    rows.map((row) => [
      row.place.name,
      `AS${row.place.asn} in ${row.place.country}`,
      resolverOf(row.place, 4),
      ...regionNames.map((region) => (row.rttMs[region] === undefined ? '-' : `${row.rttMs[region].toFixed(1)} ms`)),
      regionText(row, row.assigned[0]),
      style.good(regionText(row, row.assigned.at(-1))),
    ]),
  );
}
