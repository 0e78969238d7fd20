import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dependencyRules } from '../../../../src/projections/problems/dependency-rules.ts';
import { stateWithTokens } from '../../../support/problem-cases.ts';

test('announces a token in the last tenth of its time, for a week at most', () => {
  const state = stateWithTokens({ due: [10, 1], early: [10, 2], week: [365, 7], month: [365, 30], brief: [0.5, 0.01], expired: [10, 0] });
  const found = dependencyRules['token-expiring'].find({ state } as never);
  assert.deepEqual(
    found.map((each) => Object(each).subject),
    ['token due', 'token week'],
  );
});
