import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createReconnect } from '../../../../../src/nodes/agent/links/reconnect.ts';

const middle = () => 0.5;
const of = (...addresses: string[]) => createReconnect({ addresses, firstMs: 1_000, longestMs: 6_000, attemptMs: 15_000 });

test('tries a new node immediately, and only once at a time', () => {
  const reconnect = of('a', 'b');
  assert.deepEqual(reconnect.take(5, middle), ['a', 'b']);
  assert.deepEqual(reconnect.take(5, middle), []);
});

test('waits 50 to 100 % of a delay that doubles up to the maximum', () => {
  const waits = [0, 0.5, 0.999_999].map((random) => {
    const reconnect = of('a');
    let now = 0;
    return Array.from({ length: 5 }, () => {
      reconnect.take(now, middle);
      reconnect.failed('a', now, random);
      const waited = (reconnect.nextDeadline() as number) - now;
      now += waited;
      return waited;
    });
  });
  assert.deepEqual(waits, [
    [500, 1_000, 2_000, 3_000, 3_000],
    [750, 1_500, 3_000, 4_500, 4_500],
    [1_000, 2_000, 4_000, 6_000, 6_000],
  ]);
});

test('never gives up, and never exceeds the maximum delay', () => {
  const reconnect = of('a');
  let now = 0;
  for (let attempts = 0; attempts < 1_000; attempts++) {
    assert.deepEqual(reconnect.take(now, middle), ['a']);
    reconnect.failed('a', now, 0.5);
    now = reconnect.nextDeadline() as number;
  }
  assert.deepEqual(reconnect.nodes(), [{ address: 'a', isReached: false, failures: 1_000 }]);
});

test('counts an attempt without result as a failure after its timeout', () => {
  const reconnect = of('a');
  reconnect.take(0, middle);
  assert.equal(reconnect.nextDeadline(), 15_000);
  assert.deepEqual(reconnect.take(15_000, middle), []);
  assert.equal(reconnect.nextDeadline(), 15_750);
  assert.deepEqual(reconnect.take(15_750, middle), ['a']);
});

test('reconnects to a lost node after a short random delay', () => {
  const reconnect = of('a', 'b');
  reconnect.take(0, middle);
  reconnect.failed('a', 0, 0.5);
  reconnect.take(1_000, middle);
  reconnect.reached('a');
  reconnect.reached('b');
  assert.equal(reconnect.nextDeadline(), undefined);
  reconnect.lost('a', 9_000, 0.3);
  assert.equal(reconnect.nextDeadline(), 9_300);
  assert.deepEqual(reconnect.nodes(), [
    { address: 'a', isReached: false, failures: 0 },
    { address: 'b', isReached: true, failures: 0 },
  ]);
});

test('ignores events that do not match the state of the node', () => {
  const reconnect = of('a');
  reconnect.failed('a', 0, 0.5);
  reconnect.lost('a', 0, 0.5);
  reconnect.reached('elsewhere');
  assert.deepEqual([reconnect.nextDeadline(), reconnect.nodes()], [0, [{ address: 'a', isReached: false, failures: 0 }]]);
});
