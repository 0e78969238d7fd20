/**
 * The CPU time of `opengslb simulate`, beside that of the last release. `npm run bench -- simulate [SCENARIO ...]` runs each scenario with
 * one seed, and then with three: the difference is the cost of seeds in a warm process. The seeds of `random` differ between releases.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { buildCommit, checkout, moduleOf, newestRelease, type Program } from '../releases/programs.ts';

const seeds = 3;
const printUsage = `data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.cpuUsage())))`;

function cpuSeconds(program: Program, scenario: string, count: number): number {
  const command = [moduleOf(program, 'cli/main'), 'simulate', '--scenario', scenario, '--seeds', String(count)];
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', printUsage, ...command], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
  const { user, system } = JSON.parse(stderr.slice(stderr.lastIndexOf('{')));
  return (user + system) / 1e6;
}

const programs = { [newestRelease]: await buildCommit(newestRelease), checkout };
for (const scenario of process.argv.length > 2 ? process.argv.slice(2) : ['failing-server', 'random']) {
  for (const [name, program] of Object.entries(programs)) {
    const first = cpuSeconds(program, scenario, 1);
    const further = (cpuSeconds(program, scenario, seeds) - first) / (seeds - 1);
    console.log(`${scenario}, ${name}: ${first.toFixed(1)} s of CPU for the first seed, ${further.toFixed(1)} s for each further one`);
  }
}
