/**
 * The time until the command line has printed its help, beside that of the last release. The help of a command loads what the command
 * needs, and requires no node. Prints a Markdown table with the medians of alternating runs.
 */
import { execFileSync } from 'node:child_process';
import { buildCommit, checkout, moduleOf, newestRelease, type Program } from '../releases/programs.ts';
import { median } from './dns/results.ts';

const rounds = 9;
const programs = [checkout, await buildCommit(newestRelease)];

function elapsedMs(program: Program, line: string): number {
  const startedAt = performance.now();
  execFileSync(process.execPath, [moduleOf(program, 'cli/main'), ...line.split(' ')], { env: {} });
  return performance.now() - startedAt;
}

console.log(`| command | checkout, ms | ${newestRelease}, ms |\n|---|---|---|`);
for (const line of ['--version', '--help', 'status --help', 'explain --help']) {
  const runs = Array.from({ length: rounds }, () => programs.map((program) => elapsedMs(program, line)));
  const medians = programs.map((_, index) => Math.round(median(runs.map((run) => run[index]))));
  console.log(`| \`${line}\` | ${medians.join(' | ')} |`);
}
