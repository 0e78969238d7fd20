import assert from 'node:assert/strict';
import { it } from 'node:test';

/** Declares one test for each row of a truth table. A row has the behaviour, the expected result, and the arguments. */
export function itFollows<Given extends unknown[]>(
  decide: (...given: Given) => unknown,
  rows: readonly (readonly [behaviour: string, expected: unknown, ...given: Given])[],
): void {
  for (const [behaviour, expected, ...given] of rows) it(behaviour, () => assert.deepEqual(decide(...given), expected));
}
