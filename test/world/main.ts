/**
 * Runs scenarios in a simulated internet with three sites, real resolvers and clients, and prints the clients' results.
 * See README.md. Progress is written to standard error.
 *
 *     npm run world -- SCENARIO|all|what-if|peers|idle-drain|readiness|traffic-moves [--json] [--seed N] [--keep]
 *     npm run world -- hosts [--dashboard] [--json] [--keep]
 *     npm run world -- small-host|memory [--seconds N] [--json] [--keep]
 *     npm run world -- two-hosts [--seconds N] [--incidents A,B] [--contenders A,B] [--parallel N] [--json] [--keep]
 *
 *     0   all expectations are met
 *     1   an expectation is not met
 *     2   wrong usage
 *     69  this machine lacks a program, or does not allow network namespaces
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { withBrowser } from '../e2e/browser.ts';
import { ownNetwork } from '../e2e/network-namespaces.ts';
import { missing } from '../support/programs.ts';
import type { Figures } from './figures.ts';
import type { HostsResult } from './hosts/play.ts';
import { scenarios } from './scenarios.ts';
import { buildDisk } from './small-host/machine.ts';
import { summaryOf, tableOf } from './tables.ts';
import { whyNoSmallHost, whyNoWorld } from './tools.ts';
import { compare } from './two-hosts/compare.ts';
import { contenders } from './two-hosts/contenders.ts';
import { incidents } from './two-hosts/incidents.ts';
import { predict, predictionText, type Run } from './what-if.ts';

const exitCodes = { violations: 1, usage: 2, noWorld: 69 } as const;

function fail(code: number, ...lines: readonly string[]): never {
  for (const line of lines) console.error(`world: ${line}`);
  process.exit(code);
}

const { values, positionals } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    dashboard: { type: 'boolean', default: false },
    seed: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '600' },
    parallel: { type: 'string', default: '20' },
    incidents: { type: 'string' },
    contenders: { type: 'string' },
  },
  allowPositionals: true,
});
const isWhatIf = positionals.join() === 'what-if';
const isHosts = positionals.join() === 'hosts';
const isTwoHosts = positionals.join() === 'two-hosts';
const isMemory = positionals.join() === 'memory';
const isSmallHost = positionals.join() === 'small-host';
/** Programs of this folder that assert and measure by themselves. */
const measurement = ['peers', 'idle-drain', 'readiness', 'traffic-moves'].find((name) => name === positionals.join());
const chosen = positionals.includes('all') ? Object.keys(scenarios) : positionals;
const unknown = chosen.find((name) => !Object.hasOwn(scenarios, name));
const isScenario = !isWhatIf && !isHosts && !isTwoHosts && !isSmallHost && !isMemory && measurement === undefined;
if (isScenario && (unknown !== undefined || chosen.length === 0)) {
  const names = Object.entries(scenarios).map(([name, { about }]) => `  ${name.padEnd(20)} ${about}`);
  fail(
    exitCodes.usage,
    unknown === undefined
      ? 'name a scenario, all, what-if, peers, idle-drain, readiness, traffic-moves, hosts, small-host, memory, or two-hosts:'
      : `there is no scenario ${unknown}, only:`,
    ...names,
  );
}
if (!/^\d{1,9}$/.test(values.seed)) fail(exitCodes.usage, `--seed requires a whole number, not ${values.seed}`);
for (const option of ['seconds', 'parallel'] as const)
  if (!/^[1-9]\d{0,4}$/.test(values[option])) fail(exitCodes.usage, `--${option} requires a number from 1 to 99999, not ${values[option]}`);
const reasons = isSmallHost ? whyNoSmallHost() : whyNoWorld(chosen.some((name) => scenarios[name]?.clocks));
if (reasons.length > 0) fail(exitCodes.noWorld, ...reasons);

/** Deleted at the end, unless `--keep` is set. */
function folderOnDisk(scenario: string): string {
  const folder = mkdtempSync(join(tmpdir(), `opengslb-${scenario}-`));
  if (!values.keep) process.on('exit', () => rmSync(folder, { recursive: true }));
  return folder;
}

/** Exists only during a run. */
const folderInMemory = '/run/world';

/** Runs a program of this folder in its own network, and returns the JSON that it prints. */
async function resultOf<Result>(scenario: string, folder: string, file: string, parameters: readonly string[]): Promise<Result> {
  const program = fileURLToPath(new URL(file, import.meta.url));
  const [command = '', ...words] = [...ownNetwork, process.execPath, program];
  const child = spawn(command, [...words, ...parameters], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')]);
  if (values.keep) console.error(`configurations and logs are in ${folder}`);
  if (output === '') fail(exitCodes.violations, `${scenario} did not complete`);
  return JSON.parse(output) as Result;
}

function play(scenario: string, folder: string, failureThreshold?: number): Promise<Figures> {
  console.error(`${scenario}: ${scenarios[scenario]?.about}`);
  const policy = failureThreshold === undefined ? [] : [String(failureThreshold)];
  return resultOf(scenario, folder, 'play.ts', [scenario, values.seed, folder, ...policy]);
}

/** On disk, because a change waits for its sync. */
async function measure(name: string): Promise<void> {
  const folder = folderOnDisk(name);
  const figures = await resultOf<Record<string, number>>(name, folder, `${name}.ts`, [folder, values.seed]);
  console.log(values.json ? JSON.stringify(figures, undefined, 2) : linesOf(figures).join('\n'));
}

const linesOf = (figures: Readonly<Record<string, number>>) =>
  Object.entries(figures).map(([what, figure]) => `${figure.toFixed(1).padStart(8)}  ${what}`);

async function playHosts(): Promise<void> {
  if (values.dashboard && withBrowser.skip !== undefined) fail(exitCodes.noWorld, withBrowser.skip);
  const folder = folderOnDisk('hosts');
  printResult(await resultOf('hosts', folder, 'hosts/play.ts', [folder, values.dashboard ? 'dashboard' : 'command']));
}

async function playSmallHost(): Promise<void> {
  const folder = folderOnDisk('small-host');
  console.error('building the deb and the disk of the host');
  await buildDisk(folder);
  printResult(await resultOf('small-host', folder, 'small-host/play.ts', [folder, values.seconds]));
}

async function playMemory(): Promise<void> {
  const folder = folderOnDisk('memory');
  printResult(await resultOf('memory', folder, 'two-hosts/memory.ts', [folder, values.seconds]));
}

function printResult(result: HostsResult): void {
  console.log(values.json ? JSON.stringify(result, undefined, 2) : [...linesOf(result.figures), ...result.violations].join('\n'));
  if (result.violations.length > 0) process.exitCode = exitCodes.violations;
}

async function playScenarios(): Promise<void> {
  const played: Record<string, Figures> = {};
  for (const scenario of chosen) {
    const figures = await play(scenario, values.keep ? folderOnDisk(scenario) : folderInMemory);
    played[scenario] = figures;
    if (!values.json) console.log(tableOf(scenario, figures));
    if (figures.violations.length > 0) process.exitCode = exitCodes.violations;
  }
  if (values.json) console.log(JSON.stringify(played, undefined, 2));
  else if (chosen.length > 1) console.log(summaryOf(played));
}

async function playWhatIf(): Promise<void> {
  const playWith = async (failureThreshold: number): Promise<Run> => {
    const folder = folderOnDisk('what-if');
    return { failureThreshold, folder, figures: await play('server-dies', folder, failureThreshold) };
  };
  // So far apart that no result meets both predictions.
  const [early, late] = [await playWith(2), await playWith(9)];
  const predictions = [await predict(early, late), await predict(late, early)];
  console.log(values.json ? JSON.stringify(predictions, undefined, 2) : predictions.map(predictionText).join('\n'));
  if (predictions.some(({ isMet }) => !isMet)) process.exitCode = exitCodes.violations;
}

/** Returns the entries that the option lists, or all entries without the option. */
function selected<Name extends string>(option: 'incidents' | 'contenders', all: readonly Name[]): readonly Name[] {
  const listed = values[option]?.split(',') ?? all;
  const stranger = listed.find((name) => !all.includes(name as Name));
  if (stranger !== undefined) fail(exitCodes.usage, `--${option} has no ${stranger}, only ${all.join(', ')}`);
  return all.filter((name) => listed.includes(name));
}

async function playTwoHosts(): Promise<void> {
  const selection = { incidents: selected('incidents', Object.keys(incidents)), contenders: selected('contenders', contenders) };
  const reason = selection.contenders.some((name) => name.startsWith('gdnsd')) && missing('gdnsd');
  if (reason) fail(exitCodes.noWorld, reason);
  const folder = folderOnDisk('two-hosts');
  if (values.keep) console.error(`configurations and logs are in ${folder}`);
  const isMet = await compare({
    ...selection,
    seconds: Number(values.seconds),
    parallel: Number(values.parallel),
    folder,
    json: values.json,
  });
  if (!isMet) process.exitCode = exitCodes.violations;
}

if (isWhatIf) await playWhatIf();
else if (isHosts) await playHosts();
else if (isSmallHost) await playSmallHost();
else if (isMemory) await playMemory();
else if (isTwoHosts) await playTwoHosts();
else await (measurement === undefined ? playScenarios() : measure(measurement));
