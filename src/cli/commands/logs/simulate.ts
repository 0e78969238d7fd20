/** `opengslb simulate`: runs a scenario on virtual time, shows what happened, and checks the laws. */

import { type Command, InvalidArgumentError } from 'commander';
import { durationText } from '../../../base/values/duration.ts';
import { exportLines } from '../../../engine/log/export.ts';
import type { EventLog } from '../../../engine/log/log.ts';
import { writeChecked } from '../../../engine/log/read-back.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { readConfiguration } from '../../../inputs/configuration/read.ts';
import { laws } from '../../../simulation/judge/laws.ts';
import { unsimulatedSettings } from '../../../simulation/node-configurations.ts';
import { type ReadScenario, readScenario, shippedScenarios } from '../../../simulation/read-scenario.ts';
import { repeatText, reportText, violationText } from '../../../simulation/report-text.ts';
import { descriptionLengthMax, scenarioText } from '../../../simulation/scenario.ts';
import { randomScenario } from '../../../simulation/search/random-scenario.ts';
import type { Trial } from '../../../simulation/search/scene.ts';
import { type Failure, firstFailureIn, shrink } from '../../../simulation/search/shrink.ts';
import { type SimulationReport, simulate } from '../../../simulation/simulation.ts';
import { mergeTimeline } from '../../../simulation/timeline.ts';
import type { WorldOptions } from '../../../simulation/world/world.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { withNewFile } from '../../terminal/new-file.ts';
import { commandWith, printJson, reportIncomplete, warn } from '../../terminal/node-flags.ts';
import { progress } from '../../terminal/progress.ts';
import { columns } from '../../terminal/table.ts';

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

export function simulateCommand(io: Io, commandLine: WorldOptions['commandLine']): Command {
  return commandWith(
    'simulate',
    'Simulate failures on virtual time',
    'opengslb simulate --list',
    'opengslb simulate --scenario failing-server --seed 7',
    'opengslb simulate --scenario random --seeds 3',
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
    .action((options: SimulateOptions) => run(io, options, commandLine));
}

function wholeNumber(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('expected a whole number');
  return Number(text);
}

async function run(io: Io, options: SimulateOptions, commandLine: WorldOptions['commandLine']): Promise<void> {
  if (options.list) return listScenarios(io, options.json);
  if (options.scenario === undefined)
    throw new CommandFailure('--scenario is missing', exitCodes.usage, 'name a file, or a scenario of opengslb simulate --list');
  const read = readScenario(options.scenario);
  const configuration = configurationOf(io, read, options);
  const search = { io, options, read, commandLine, trialOf: (seed: number) => randomScenario(read.scenario, configuration, seed) };
  if (options.seeds === 0) reportIncomplete(io, '--seeds 0 checks nothing; give 1 or more');
  if (options.seeds !== undefined) return runSeeds(search, options.seeds);
  const trial = search.trialOf(options.seed);
  const line = progress(io);
  const onSecond = (at: number): void => line.show(() => `simulating: ${durationText(at)} of ${durationText(trial.scenario.duration)}`);
  const report = await simulate({ ...trial, commandLine, onSecond }).finally(line.clear);
  if (options.output !== undefined) await writeLog(io, options.output, logOf(report, options.overwatch));
  const repeat = repeatingCommand(options);
  if (!options.json) io.stdout.write(reportText(report, repeat));
  const smallest = await smallestScenario(search, firstFailureIn(trial, report));
  if (options.json) printJson(io, { ...asJson(report, options, repeat), ...smallest });
  if (report.violations.length > 0) io.setExitCode(exitCodes.failed);
}

interface Search {
  readonly io: Io;
  readonly options: SimulateOptions;
  readonly read: ReadScenario;
  readonly commandLine: WorldOptions['commandLine'];
  trialOf(seed: number): Trial;
}

async function runSeeds(search: Search, count: number): Promise<void> {
  const { io, options, commandLine } = search;
  const line = progress(io);
  const failed: object[] = [];
  for (let seed = options.seed; seed < options.seed + count; seed += 1) {
    line.show(() => `simulating: seed ${seed}, ${failed.length} of ${seed - options.seed} with a violated guarantee`);
    const trial = search.trialOf(seed);
    const report = await simulate({ ...trial, commandLine });
    const { violations, from } = report;
    if (violations.length === 0) continue;
    const repeat = repeatingCommand({ ...options, seed });
    line.clear();
    if (!options.json) io.stdout.write(`${violations.map((each) => violationText(each, from)).join('\n')}\n${repeatText(repeat)}\n\n`);
    // Shrinking takes as long as dozens of seeds. The command that repeats a later failure shrinks that one.
    failed.push({ seed, violations, repeat, ...(failed.length === 0 && (await smallestScenario(search, firstFailureIn(trial, report)))) });
  }
  line.clear();
  if (options.json) printJson(io, { seeds: count, failed });
  else io.stdout.write(`${count - failed.length} of ${count} seeds break no guarantee\n`);
  if (failed.length > 0) io.setExitCode(exitCodes.failed);
}

/** Shrinks a failure of random steps, and prints the result. Returns the field for `--json`. */
async function smallestScenario({ io, options, read, commandLine }: Search, failure: Failure | undefined): Promise<{ smallest?: string }> {
  if (failure === undefined || read.scenario.random_steps === 0) return {};
  const line = progress(io);
  const { trial, violation, from } = await shrink(failure, (smaller) => {
    line.show(() => `shrinking: ${smaller.scenario.steps.length} steps`);
    return simulate({ ...smaller, commandLine });
  }).finally(line.clear);
  const { law, reason } = violation;
  const description = `Law ${law}, ${laws[law - 1]}: ${reason}`.slice(0, descriptionLengthMax);
  const configuration = typeof read.configuration === 'string' ? read.configuration : trial.scenario.configuration;
  const repeat = repeatingCommand({ ...options, scenario: 'FILE', seed: trial.seed });
  const smallest = `# ${repeat}\n${scenarioText({ ...trial.scenario, description, configuration })}`;
  if (!options.json) io.stdout.write(`${style.strong('the smallest scenario:')} ${violationText(violation, from)}\n\n${smallest}\n`);
  return { smallest };
}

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

/** Undefined: the seed selects one. */
function configurationOf(io: Io, read: ReadScenario, options: SimulateOptions): Configuration | undefined {
  const source = options.config ?? read.configuration;
  if (source === undefined && read.scenario.installation === 'random') return undefined;
  if (source === undefined)
    throw new CommandFailure(
      'the scenario brings no configuration',
      exitCodes.usage,
      'name one with --config, or with configuration: in the scenario',
    );
  const { configuration, warnings } =
    typeof source === 'string'
      ? readConfiguration(io, { path: source, mode: 'overwatch', environment: io.env, hostProblems: () => [] })
      : { configuration: source, warnings: [] };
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
    for await (const lines of exportLines(io.randomness, log, {})) yield `${lines.join('\n')}\n`;
  }
  await withNewFile(io, path, (write) => writeChecked(io, text(), write, true));
}

function repeatingCommand({ scenario, config, seed }: SimulateOptions): string {
  const words = ['opengslb simulate', '--scenario', scenario, ...(config === undefined ? [] : ['--config', config]), '--seed', seed];
  return words.join(' ');
}

function asJson(report: SimulationReport, { seed }: SimulateOptions, repeat: string) {
  const { from, to, timeline, clients, violations, judgements, logs } = report;
  const events = Object.fromEntries(logs.map(({ node, end }) => [node, end.position]));
  return { seed, from, to, events, timeline: mergeTimeline(timeline), clients, violations, judgements, repeat };
}
