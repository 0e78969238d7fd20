/** A process of the search for broken laws. It simulates each seed that it receives with the built program, and sends the result. */
import { runCommandLine } from '../../../dist/cli/command-line.js';
import { readScenario } from '../../../dist/cli/simulation/read-scenario.js';
import { violationText } from '../../../dist/cli/simulation/report-text.js';
import { randomScenario } from '../../../dist/cli/simulation/search/random-scenario.js';
import { simulate } from '../../../dist/cli/simulation/simulation.js';

const { scenario } = readScenario('random');

process.on('message', async (seed: number) => {
  const { violations, from, reached } = await simulate({ ...randomScenario(scenario, undefined, seed), commandLine: runCommandLine });
  process.send?.({ violations: violations.map((violation) => violationText(violation, from)), reached: [...reached] });
});
process.send?.('ready');
