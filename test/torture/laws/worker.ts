/** A process of the search for broken laws. It simulates each seed that it receives with the built program, and sends the result. */
import { countRows } from './rows.ts';

const listRows = countRows();
const { runCommandLine } = await import('../../../dist/cli/command-line.js');
const { readScenario } = await import('../../../dist/simulation/read-scenario.js');
const { violationText } = await import('../../../dist/simulation/report-text.js');
const { randomScenario } = await import('../../../dist/simulation/search/random-scenario.js');
const { simulate } = await import('../../../dist/simulation/simulation.js');

const { scenario } = readScenario('random');

process.on('message', async (seed: number) => {
  const { violations, from, reached, judgements } = await simulate({
    ...randomScenario(scenario, undefined, seed),
    commandLine: runCommandLine,
  });
  process.send?.({
    violations: violations.map((violation) => violationText(violation, from)),
    reached: [...reached],
    judgements,
    rows: listRows(),
  });
});
process.send?.('ready');
