/**
 * `opengslb demo latency`: clients that the configuration assigns to the wrong region get the nearest one after some seconds, because agents
 * measure their latency.
 */
import { Command } from 'commander';
import { runLatencyDemo } from '../../demo/latency/demo.ts';
import { learningLimitMs, type Observation, type PlaceRow } from '../../demo/latency/place-table.ts';
import { regionNames } from '../../demo/latency/places.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { columns } from '../../terminal/table.ts';
import { interruptibly, noScreen, thisProgram } from './demo-run.ts';
import { timeText } from './demo-screen.ts';

const introduction = `The demo runs clients in three places, a server with an agent in each of three regions, and a router that delays packets between them. The
configuration assigns the clients of each place to the region that is farthest away. Agents measure the latency of the clients that connect.
`;

export function demoLatencyCommand(): Command {
  return new Command('latency')
    .description('Assign clients to the nearest region')
    .option('--json', 'summary as JSON')
    .addHelpText('after', '\nExample:\n  opengslb demo latency\n  opengslb demo latency --json | jq .places\n')
    .action(run);
}

async function run({ json }: { readonly json?: true }): Promise<void> {
  const print = (text: string) => void (json || process.stdout.write(`${text}\n`));
  /** Later measurements are in the table only. */
  const isMeasured = new Set<string>();
  const show = (observation: Observation) => {
    const { kind, place, region } = observation;
    if (kind === 'measured' && isMeasured.has(`${place} ${region}`)) return;
    if (kind === 'measured') isMeasured.add(`${place} ${region}`);
    print(observationText(observation));
  };
  print(introduction);
  const { ok, ...summary } = await interruptibly(noScreen, (signal) =>
    runLatencyDemo({
      program: thisProgram,
      signal,
      onStart: (missing) => print(missing === undefined ? 'Starting ...' : `This machine lacks ${missing}, so this is a recorded run:`),
      onStep: ({ step, afterMs }) => print(`${timeText(afterMs)}  ${style.dim(step)}`),
      onObservation: show,
    }),
  );
  process.exitCode = ok ? exitCodes.done : exitCodes.failed;
  if (json) process.stdout.write(`${JSON.stringify({ ok, ...summary })}\n`);
  print(`\n${tableText(summary.places)}\n`);
  print(ok ? style.good('all clients get their nearest region') : style.bad('some clients do not get their nearest region'));
  if (summary.missing.length > 0) print(style.odd(`stopped after ${learningLimitMs / 1_000} s: ${summary.missing.join(', ')}`));
}

function observationText({ afterMs, place, region, ...observed }: Observation): string {
  const text =
    observed.kind === 'assigned'
      ? style.strong(`clients in ${place} get ${region}`)
      : `${region} measures ${observed.rttMs.toFixed(1)} ms to ${place}`;
  return `${timeText(afterMs)}  ${text}`;
}

function tableText(rows: readonly PlaceRow[]): string {
  const regionText = ({ rttMs }: PlaceRow, region: (typeof regionNames)[number] | undefined) =>
    region === undefined ? '-' : `${region}${rttMs[region] === undefined ? '' : `, ${rttMs[region].toFixed(0)} ms`}`;
  return columns(
    ['clients in', 'network', ...regionNames.map((region) => `to ${region}`), 'answer before', 'answer after'],
    rows.map((row) => [
      row.place.name,
      `${row.place.network4}.0/24`,
      ...regionNames.map((region) => (row.rttMs[region] === undefined ? '-' : `${row.rttMs[region].toFixed(1)} ms`)),
      regionText(row, row.assigned[0]),
      style.good(regionText(row, row.assigned.at(-1))),
    ]),
  );
}
