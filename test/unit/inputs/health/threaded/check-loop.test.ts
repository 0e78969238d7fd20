import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCheckLoop, type Outcome } from '../../../../../src/inputs/health/threaded/check-loop.ts';

/** One connection that never changes, on a clock that each wait advances by `roundMs`. */
function timeOut(context, roundMs: number, isComplete = () => true): readonly Outcome[] {
  let now = 0;
  const { mock } = context.mock.method(performance, 'now', () => now);
  const outcomes: Outcome[] = [];
  const wait = () => {
    now += roundMs;
    return isComplete();
  };
  const loop = createCheckLoop({ connect: () => 3, close() {}, wait } as never, (outcome) => outcomes.push(outcome));
  loop.start([1, 'address', '', 1_000]);
  for (let round = 0; round < 100 && loop.running() > 0; round++) loop.poll(20);
  // A second mock would otherwise restore this one, for all later tests.
  mock.restore();
  return outcomes;
}

test('reports whether the thread stalled during a timeout', (context) => {
  assert.deepEqual(timeOut(context, 20), [[1, 'timeout', null, 1_020_000, null, false]]);
  assert.deepEqual(timeOut(context, 400), [[1, 'timeout', null, 1_600_000, null, true]]);
});

test('lets no check expire while events of sockets are unread', (context) => {
  assert.deepEqual(
    timeOut(context, 20, () => false),
    [],
  );
});
