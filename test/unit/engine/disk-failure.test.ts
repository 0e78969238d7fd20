/** Counts of dropped events, kept until an event records them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createGap } from '../../../src/engine/disk-failure.ts';
import { a, checked, started } from '../../support/given.ts';

it('counts dropped events by type and reason', () => {
  const gap = createGap();
  assert.equal(gap.event(), undefined);
  gap.count(checked(a, 'ok'), 5, 'repetitions');
  gap.count(checked(a, 'failed'), 7, 'lost');
  gap.count(started(), 9, 'lost');
  assert.deepEqual(gap.event()?.data, {
    since: 5,
    until: 9,
    dropped: [
      { type: 'validation.recorded', repetitions: 1, lost: 1 },
      { type: 'node.started', repetitions: 0, lost: 1 },
    ],
  });
});

it('keeps the counts of events dropped while the event is written', () => {
  const gap = createGap();
  gap.count(checked(a, 'ok'), 5, 'lost');
  const fact = gap.event();
  gap.count(checked(a, 'ok'), 6, 'lost');
  gap.count(started(), 8, 'lost');
  assert.ok(fact !== undefined);
  gap.recorded(fact);
  const rest = gap.event();
  assert.deepEqual(rest?.data, {
    since: 5,
    until: 8,
    dropped: [
      { type: 'validation.recorded', repetitions: 0, lost: 1 },
      { type: 'node.started', repetitions: 0, lost: 1 },
    ],
  });
  assert.ok(rest !== undefined);
  gap.recorded(rest);
  assert.equal(gap.event(), undefined);
});
