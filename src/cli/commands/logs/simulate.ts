/** `opengslb simulate`: runs a scenario on virtual time, shows what happened, and checks the guarantees. */

import { type Command, InvalidArgumentError } from 'commander';
import { durationText } from '../../../base/values/duration.ts';
import { exportLines } from '../../../engine/log/export.ts';
import type { EventLog } from '../../../engine/log/log.ts';
import { writeChecked } from '../../../engine/log/read-back.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { readConfiguration } from '../../../inputs/configuration/read.ts';
import type { Io } from '../../io.ts';
import type { ClientExperience } from '../../simulation/clients.ts';
import { guarantees, type Violation } from '../../simulation/guarantees.ts';
import { unsimulatedSettings } from '../../simulation/node-configurations.ts';
import { type ReadScenario, readScenario, shippedScenarios } from '../../simulation/read-scenario.ts';
import { type SimulationReport, type StepEntry, simulate } from '../../simulation/simulation.ts';
import { type MergedChange, mergeTimeline } from '../../simulation/timeline.ts';
import { changedAnswerText, shownAnswerText } from '../../terminal/answer-text.ts';
import { style } from '../../terminal/colours.ts';
import { restores } from '../../terminal/compatibility.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { withNewFile } from '../../terminal/new-file.ts';
import { commandWith, printJson, warn } from '../../terminal/node-flags.ts';
import { progress } from '../../terminal/progress.ts';
import { columns, plain, seconds } from '../../terminal/table.ts';

interface SimulateOptions {
  readonly scenario?: string;
  readonly config?: string;
  readonly seed: number;
  readonly seeds?: number;
  readonly output?: string;
  readonly overwatch: string;
  readonly list?: true;
  readonly json?: true;
}

export function simulateCommand(io: Io): Command {
  return commandWith(
    'simulate',
    'Simulate failures on virtual time',
    'opengslb simulate --list',
    'opengslb simulate --scenario failing-server --seed 7',
    'opengslb simulate --config config/minimal.yaml --scenario all-unhealthy',
  )
    .option('--scenario <file or name>', 'scenario file, or a scenario of --list')
    .option('--config <file>', 'configuration of the overwatches; default: that of the scenario')
    .option('--seed <number>', 'seed of all random numbers', wholeNumber, 1)
    .option('--seeds <count>', 'run this many seeds, from --seed on, and print only violated guarantees', wholeNumber)
    .option('--output <file>', 'new file for the log, which opengslb replay reads')
    .option('--overwatch <name>', 'overwatch whose log is written', 'ow-1')
    .option('--list', 'list the scenarios of this package')
    .option('--json', 'output as JSON')
    .action((options: SimulateOptions) => run(io, options));
}

function wholeNumber(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('expected a whole number');
  return Number(text);
}

async function run(io: Io, options: SimulateOptions): Promise<void> {
  if (options.list) return listScenarios(io, options.json);
  if (options.scenario === undefined)
    throw new CommandFailure('--scenario is missing', exitCodes.usage, 'name a file, or a scenario of opengslb simulate --list');
  const read = readScenario(options.scenario);
  const configuration = configurationOf(io, read, options);
  if (options.seeds !== undefined) return runSeeds(io, read, configuration, options, options.seeds);
  const { seed } = options;
  const line = progress(io);
  const { duration } = read.scenario;
  const report = await simulate({
    scenario: read.scenario,
    configuration,
    seed,
    onSecond: (at) => line.show(() => `simulating: ${durationText(at)} of ${durationText(duration)}`),
  }).finally(line.clear);
  if (options.output !== undefined) await writeLog(io, options.output, logOf(report, options.overwatch));
  const repeat = repeatingCommand(options);
  if (options.json) printJson(io, asJson(report, options, repeat));
  else io.stdout.write(reportText(report, repeat));
  if (report.violations.length > 0) io.setExitCode(exitCodes.failed);
}

async function runSeeds(
  io: Io,
  { scenario }: ReadScenario,
  configuration: Configuration,
  options: SimulateOptions,
  count: number,
): Promise<void> {
  const line = progress(io);
  const failed: { readonly seed: number; readonly violations: readonly Violation[]; readonly repeat: string }[] = [];
  for (let seed = options.seed; seed < options.seed + count; seed += 1) {
    line.show(() => `simulating: seed ${seed}, ${failed.length} of ${seed - options.seed} with a violated guarantee`);
    const { violations, from } = await simulate({ scenario, configuration, seed });
    if (violations.length === 0) continue;
    const repeat = repeatingCommand({ ...options, seed });
    failed.push({ seed, violations, repeat });
    line.clear();
    if (!options.json) io.stdout.write(`${violations.map((each) => violationText(each, from)).join('\n')}\n${repeatText(repeat)}\n\n`);
  }
  line.clear();
  if (options.json) printJson(io, { seeds: count, failed });
  else io.stdout.write(`${count - failed.length} of ${count} seeds keep all ${guarantees.length} guarantees\n`);
  if (failed.length > 0) io.setExitCode(exitCodes.failed);
}

const repeatText = (repeat: string) => `${style.dim('to repeat:')} ${plain(repeat)}`;

function listScenarios(io: Io, json: true | undefined): void {
  const scenarios = shippedScenarios().map((name) => ({ name, description: readScenario(name).scenario.description }));
  if (json) printJson(io, scenarios);
  else
    io.stdout.write(
      `${columns(
        ['scenario', 'what happens'],
        scenarios.map(({ name, description }) => [name, description]),
      )}\n`,
    );
}

function configurationOf(io: Io, read: ReadScenario, { config = read.configurationPath }: SimulateOptions): Configuration {
  if (config === undefined)
    throw new CommandFailure(
      'the scenario brings no configuration',
      exitCodes.usage,
      'name one with --config, or with configuration: in the scenario',
    );
  const { configuration, warnings } = readConfiguration(io, {
    path: config,
    mode: 'overwatch',
    environment: io.env,
    hostProblems: () => [],
  });
  read.validate(configuration);
  for (const text of [...read.warnings, ...warnings]) warn(io, text);
  const leftOut = unsimulatedSettings(configuration);
  if (leftOut.length > 0) warn(io, `left out of the simulation: ${leftOut.join(', ')}`);
  return configuration;
}

function logOf({ logs }: SimulationReport, name: string): EventLog {
  const log = logs.find(({ node }) => node === name);
  if (log !== undefined) return log;
  throw new CommandFailure(`there is no overwatch ${name}`, exitCodes.usage, `select one of ${logs.map(({ node }) => node).join(', ')}`);
}

async function writeLog(io: Io, path: string, log: EventLog): Promise<void> {
  async function* text(): AsyncGenerator<string> {
    for await (const lines of exportLines(io.randomness, log, {}, { statesEnd: !restores(io, 'no-end-line') }))
      yield `${lines.join('\n')}\n`;
  }
  await withNewFile(io, path, (write) => writeChecked(io, text(), write, true));
}

function repeatingCommand({ scenario, config, seed }: SimulateOptions): string {
  const words = ['opengslb simulate', '--scenario', scenario, ...(config === undefined ? [] : ['--config', config]), '--seed', seed];
  return words.join(' ');
}

function asJson(report: SimulationReport, { seed }: SimulateOptions, repeat: string) {
  const { from, to, timeline, clients, violations, logs } = report;
  const events = Object.fromEntries(logs.map(({ node, end }) => [node, end.position]));
  return { seed, from, to, events, timeline: mergeTimeline(timeline), clients, violations, repeat };
}

const entriesMax = 200;

function reportText(report: SimulationReport, repeat: string): string {
  const { from, to, logs, clients, violations } = report;
  const events = logs.reduce((sum, { end }) => sum + end.position, 0);
  const timeline = mergeTimeline(report.timeline);
  const shown = timeline.slice(0, entriesMax).map((entry) => entryText(entry, from));
  const rest = timeline.length - shown.length;
  return [
    `${style.strong(`${durationText(to - from)} on ${logs.length} overwatch${logs.length === 1 ? '' : 'es'}`)}, ${events.toLocaleString('en')} events`,
    '',
    ...shown,
    ...(rest > 0 ? [style.dim(`and ${rest} more; --json prints all`)] : []),
    '',
    columns(
      ['clients of', 'requests', 'failed', 'without address', 'from', 'to'],
      clients.map((one) => clientRow(one, from)),
    ),
    '',
    ...violations.map((violation) => violationText(violation, from)),
    violations.length === 0 ? style.good(`all ${guarantees.length} guarantees hold`) : repeatText(repeat),
    '',
  ].join('\n');
}

/** Hours, minutes, seconds and milliseconds since the beginning. */
function clockText(ms: number): string {
  return new Date(ms).toISOString().slice(11, 23);
}

function entryText(entry: MergedChange | StepEntry, from: number): string {
  const time = clockText(entry.at - from);
  if ('step' in entry) return `${time}  ${style.odd(plain(entry.step))}`;
  const { service, cause, overwatches } = entry;
  const names = overwatches.map(({ name, afterMs }) => (afterMs === 0 ? name : `${name} +${seconds(afterMs)}`)).join(', ');
  const change = changedAnswerText(entry);
  return `${time}  ${plain(service)}: ${entry.from === null ? style.strong(shownAnswerText(entry.to)) : change}\n${' '.repeat(14)}${style.dim(`${plain(cause)}; ${names}`)}`;
}

function clientRow(
  { service, requests, failed, unresolved, firstFailure, lastFailure }: ClientExperience,
  from: number,
): readonly string[] {
  const share = (count: number) => (count === 0 ? '0' : `${count} (${((100 * count) / requests).toFixed(1)} %)`);
  const time = (at: number | null) => (at === null ? '' : clockText(at - from));
  return [plain(service), String(requests), share(failed), share(unresolved), time(firstFailure), time(lastFailure)];
}

function violationText({ at, guarantee, overwatch, service, reason }: Violation, from: number): string {
  const place = service === null ? overwatch : `${overwatch}, ${plain(service)}`;
  return `${clockText(at - from)}  ${style.bad(guarantee)}: ${plain(reason)} (${place})`;
}
