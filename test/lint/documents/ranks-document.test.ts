/** Users look up the field `rule` of an explanation in docs/reference/ranks.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { rankRules } from '../../../src/projections/decision/ranks.ts';

it('documents exactly the rules of the ranks, in their order', () => {
  const page = readFileSync(new URL('../../../docs/reference/ranks.md', import.meta.url), 'utf8');
  assert.deepEqual(page.match(/(?<=^\| `)[a-z-]+/gm), rankRules);
});
