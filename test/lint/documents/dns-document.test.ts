/** The pages about DNS and routing have valid configurations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { configurationProblems } from '../../../src/commands/settings/validate.ts';
import { read } from '../../house/source.ts';
import { configurationOf } from '../../support/given.ts';

const examplesIn = (page: string) =>
  Array.from(read(`docs/${page}`).matchAll(/^```yaml\n(.*?)^```$/gms), ([, yaml = '']) => parse(yaml) as object);

for (const page of ['records.md', 'routing.md', 'routing-by-location.md', 'routing-by-latency.md', 'readiness.md', 'dns.md', 'dnssec.md']) {
  test(`docs/${page} has valid configurations`, () => {
    // An example with a single setting is merged into the first one of records.md.
    const [complete] = examplesIn('records.md');
    const examples = examplesIn(page);
    assert(examples.length > 0);
    for (const example of examples) {
      const problems = configurationProblems(configurationOf({ ...complete, ...example })).filter(({ severity }) => severity === 'error');
      assert.deepEqual(problems, [], JSON.stringify(example));
    }
  });
}
