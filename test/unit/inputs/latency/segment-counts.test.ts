import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { networkKeys } from '../../../../src/inputs/latency/client-network.ts';
import { countSegments, createSegmentCounts } from '../../../../src/inputs/latency/segment-counts.ts';
import { type Measured, samplesOf } from '../../../support/tcp-samples.ts';

function counted(...connections: readonly Omit<Measured, 'rttUs'>[]) {
  const counts = createSegmentCounts();
  countSegments(counts, samplesOf(connections.map((each) => ({ ...each, rttUs: 1 }))), networkKeys({ ipv4: 24, ipv6: 48 }));
  return counts.list();
}

describe('segment counts', () => {
  test('sum the connections of a network, under a hash that agents of all releases share', () => {
    const networks = counted(
      { from: '192.0.2.1', sent: 10, retransmitted: 1 },
      { from: '2001:db8::1', sent: 7 },
      { from: '192.0.2.200', sent: 5, retransmitted: 2 },
    );
    assert.deepEqual(networks, [
      { hash: 3_269_063_373, sent: 15, retransmitted: 3 },
      { hash: 436_009_294, sent: 7, retransmitted: 0 },
    ]);
  });

  test('leave out local clients and connections without data', () => {
    assert.deepEqual(counted({ from: '127.0.0.1', sent: 10 }, { from: '192.0.2.1', retransmitted: 3 }), []);
  });

  test('keep all segments of the hundred lowest hashes, in any order', () => {
    const counts = createSegmentCounts();
    for (let step = 0; step < 3_000; step++) counts.add((step * 377) % 1_000, 10, 1);
    assert.deepEqual(
      [...counts.list()].sort((a, b) => a.hash - b.hash),
      Array.from({ length: 100 }, (_, hash) => ({ hash, sent: 30, retransmitted: 3 })),
    );
  });
});
