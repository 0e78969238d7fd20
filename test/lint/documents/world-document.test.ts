/** The example of test/world/README.md is a scenario, and the results in test/bench/README.md cover every scenario. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { scenarios } from '../../world/scenarios.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

describe('the documentation of test/world', () => {
  test('has results of exactly the existing scenarios', () => {
    const rows = [...read('test/bench/README.md').matchAll(/^\| `([a-z0-9-]+)` \| \d+ \|/gm)].map(([, name]) => name);
    assert.deepEqual(rows.sort(), Object.keys(scenarios).sort());
  });

  test('contains the current source of a scenario', () => {
    const [, example = ''] = /^```ts\n(.*?)^```$/ms.exec(read('test/world/README.md')) ?? [];
    const unindented = read('test/world/scenarios.ts').replaceAll(/^ {2}/gm, '');
    assert.ok(example !== '' && unindented.includes(example));
  });
});
