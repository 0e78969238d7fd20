import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createRoundTrips } from '../../../../../src/cluster/gossip/host/round-trips.ts';

const to = { address: '192.0.2.1', port: 7946 };

it('measures the time from a ping to the acknowledgement of the same member, once', () => {
  const trips = createRoundTrips();
  trips.pinged(1, to, 100);
  trips.acknowledged(1, { ...to, port: 1 }, 101);
  trips.acknowledged(2, to, 101);
  assert.equal(trips.counts().count, 0, 'different address or sequence number');
  trips.acknowledged(1, to, 110);
  trips.acknowledged(1, to, 111);
  const { count, sumMs, buckets } = trips.counts();
  assert.deepEqual([count, sumMs], [1, 10]);
  assert.deepEqual(
    buckets.filter(({ upperBoundMs }) => upperBoundMs >= 5 && upperBoundMs <= 25),
    [
      { upperBoundMs: 5, count: 0 },
      { upperBoundMs: 10, count: 1 },
      { upperBoundMs: 25, count: 1 },
    ],
  );
});

it('drops the oldest pings without an acknowledgement', () => {
  const trips = createRoundTrips();
  for (let seqNo = 0; seqNo < 1_000; seqNo += 1) trips.pinged(seqNo, to, 0);
  trips.acknowledged(0, to, 1);
  trips.acknowledged(999, to, 1);
  assert.equal(trips.counts().count, 1);
});
