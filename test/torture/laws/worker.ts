/** A process of the search for broken laws. It simulates each seed that it receives, and sends the result. */
import { putBack } from './mended-faults.ts';
import { countRows } from './rows.ts';

const [countsRows, ...faults] = process.argv.slice(2);
for (const fault of faults) putBack(fault);
const listRows = countsRows === 'true' ? await countRows() : () => ({});
const { readScenario } = await import('../../../src/simulation/read-scenario.ts');
const { violationText } = await import('../../../src/simulation/report-text.ts');
const { randomScenario } = await import('../../../src/simulation/search/random-scenario.ts');
const { simulateWithoutLeaks } = await import('../../simulation/visitor-leaks.ts');

const { scenario } = readScenario('random');

process.on('message', async (seed: number) => {
  const { violations, from, reached, judgements } = await simulateWithoutLeaks(randomScenario(scenario, undefined, seed));
  process.send?.({
    violations: violations.map((violation) => violationText(violation, from)),
    reached: [...reached],
    judgements,
    rows: listRows(),
  });
});
process.send?.('ready');
