/** `explain --at` reproduces what DNS clients received: a short run of `npm run torture -- explain`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seed } from '../support/tries.ts';
import { explainAnswers, figuresTable } from '../torture/explain/campaign.ts';

test('explains every recorded answer of a node whose answers change', { timeout: 300_000 }, async (t) => {
  t.diagnostic(`npm run torture -- explain --queries 30000 --seed ${seed}`);
  const figures = await explainAnswers({ queries: 30_000, seed });
  t.diagnostic(figuresTable(figures));
  assert.ok(figures.explained > 29_000 && figures.distinctAnswers > 100 && figures.repeated > 0, 'too few answers for a result');
});
