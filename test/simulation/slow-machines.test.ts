/** A seed with slow machines reaches the publication in slices, so the search finds a fault that is planted there. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));

test('I12 finds a publication that leaves out the names with queries', () => {
  const from = 'byLeadingZeros[Math.clz32';
  const fault = { file: 'dns/publication/sliced-publisher.ts', from, to: `if (queries === 0) ${from}` };
  const program = `
    import { register } from 'node:module';
    register(${urlOf('../torture/soak/edit-sources.mjs')}, { data: [${JSON.stringify(fault)}] });
    const { runCommandLine } = await import(${urlOf('../../src/cli/command-line.ts')});
    const { readScenario } = await import(${urlOf('../../src/simulation/read-scenario.ts')});
    const { randomScenario } = await import(${urlOf('../../src/simulation/search/random-scenario.ts')});
    const { simulate } = await import(${urlOf('../../src/simulation/simulation.ts')});
    const report = await simulate({ ...randomScenario(readScenario('random').scenario, undefined, 69), commandLine: runCommandLine });
    console.log(JSON.stringify(report.violations));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module'], { input: program, encoding: 'utf8' });
  assert.match(stdout, /the answer table equals one that is compiled from nothing, but: \S+ has another answer/);
});
