/** Property of repeated check results: without them, all answers are the same at every time. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import fc from 'fast-check';
import { answersDigest } from '../../src/projections/answers/answer-text.ts';
import { advance, evolve } from '../../src/projections/evolve.ts';
import { isRepetition } from '../../src/projections/health/repetition.ts';
import { initialState } from '../../src/projections/state.ts';
import { a, at, checked, configured, oneDomain, stateOf, times } from '../support/given.ts';
import { triesAtLeast } from '../support/tries.ts';
import { scenario } from './projections-scenario.ts';

it('omitting repeated check results changes no answer', () => {
  let dropped = 0;
  fc.assert(
    fc.property(scenario, ({ events }) => {
      const all = initialState();
      const thinned = initialState();
      let isThinned = false;
      for (const event of events) {
        evolve(all, event);
        if (isRepetition(thinned, event)) {
          dropped += 1;
          isThinned = true;
          advance(thinned, event.at);
        } else evolve(thinned, event);
        // Until a result is omitted, both have the same events.
        if (isThinned && all.configuration !== undefined) assert.equal(answersDigest(thinned), answersDigest(all));
      }
    }),
    triesAtLeast(500),
  );
  assert.ok(dropped > 20, `only ${dropped} results were omitted`);
});

it('a check result is a repetition only if it changes neither status nor counters', () => {
  const given = (...results: ('ok' | 'failed')[]) =>
    stateOf(at(1, ...configured(oneDomain([a]))), ...results.map((is) => at(2, checked(a, is))));
  const rows: readonly [before: ('ok' | 'failed')[], result: 'ok' | 'failed', isOne: boolean][] = [
    [[], 'ok', false],
    [['ok'], 'ok', true],
    [['ok'], 'failed', false],
    [['ok', 'failed'], 'failed', false],
    [['ok', 'failed'], 'ok', false],
    [['ok', 'failed', 'ok'], 'ok', false],
    [['ok', 'failed', 'ok', 'ok'], 'ok', true],
    [['failed'], 'failed', false],
    [times(3, 'failed' as const).concat([]), 'failed', true],
  ];
  for (const [before, result, isOne] of rows) {
    assert.equal(isRepetition(given(...before), checked(a, result)), isOne, `${before} and then ${result}`);
  }
});
