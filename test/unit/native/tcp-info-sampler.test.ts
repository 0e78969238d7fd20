/** Which connections are sampled, and what is new since their previous sample. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Connection, createSampler, emptyConnection } from '../../../src/native/tcp-info-sampler.ts';

const connection = (fields: Partial<Connection> = {}): Connection => ({
  ...emptyConnection(),
  idLow: 1,
  localPort: 443,
  rttUs: 10_000,
  sentSegments: 8,
  retransmittedSegments: 1,
  acknowledgedSegments: 9,
  ...fields,
});

/** Sent, retransmitted and acknowledged segments of each sample. */
function polled(sampler: ReturnType<typeof createSampler>, nowMs: number, ...connections: readonly Connection[]) {
  sampler.begin(nowMs);
  for (const each of connections) sampler.add(each);
  sampler.removeMissing();
  const { count, sentSegments: sent, retransmittedSegments: retransmitted, acknowledgedSegments: acknowledged } = sampler.take();
  return Array.from({ length: count }, (_, index) => [sent[index], retransmitted[index], acknowledged[index]]);
}

const active = { sentSegments: 20, retransmittedSegments: 3, acknowledgedSegments: 19 };

describe('samples of connections', () => {
  test('contain what is new, and no idle connections', () => {
    const sampler = createSampler(0);
    assert.deepEqual(polled(sampler, 0, connection()), [[8, 1, 9]]);
    assert.deepEqual(polled(sampler, 1, connection()), []);
    // The kernel can list a connection twice in a dump.
    assert.deepEqual(polled(sampler, 2, connection(active), connection(active)), [[12, 2, 10]]);
    assert.equal(sampler.connections, 2);
  });

  test('need a round-trip time from 1 µs to 10 s', () => {
    for (const [rttUs, count] of [
      [0, 0],
      [1, 1],
      [10_000_000, 1],
      [10_000_001, 0],
      [0xffff_ffff, 0],
    ] as const)
      assert.equal(polled(createSampler(0), 0, connection({ rttUs })).length, count, `${rttUs} µs`);
  });

  test('wait until a connection has the minimum age, and then contain everything', () => {
    const sampler = createSampler(5_000);
    assert.deepEqual(polled(sampler, 0, connection()), []);
    assert.deepEqual(polled(sampler, 4_999, connection()), []);
    assert.deepEqual(polled(sampler, 5_000, connection()), [[8, 1, 9]]);
  });

  test('contain closed connections of any age, and only what is new', () => {
    const sampler = createSampler(5_000);
    assert.deepEqual(polled(sampler, 0, connection({ isClosed: true })), [[8, 1, 9]]);
    const other = { idLow: 2 };
    assert.deepEqual(polled(sampler, 0, connection(other)), []);
    assert.deepEqual(polled(sampler, 6_000, connection(other)), [[8, 1, 9]]);
    // A reset connection: the last acknowledgement that the reader subtracts was a real one.
    const reset = connection({ ...other, isClosed: true, acknowledgedSegments: 8 });
    assert.deepEqual(polled(sampler, 6_001, reset), []);
    assert.deepEqual(polled(sampler, 6_001, connection({ ...other, ...active, isClosed: true })), [[12, 2, 10]]);
  });

  test('continue after one poll without the connection, and after an overflow of its counters', () => {
    const sampler = createSampler(0);
    polled(sampler, 0, connection({ sentSegments: 2 ** 32 - 3, acknowledgedSegments: 2 ** 32 - 3 }));
    polled(sampler, 20_000);
    assert.deepEqual(polled(sampler, 40_000, connection({ sentSegments: 1, acknowledgedSegments: 1 })), [[4, 0, 4]]);
    polled(sampler, 60_000);
    polled(sampler, 80_000);
    assert.deepEqual(polled(sampler, 100_000, connection({ sentSegments: 1, acknowledgedSegments: 1 })), [[1, 1, 1]]);
  });

  test('do not repeat an old time when a connection is closed some polls after the client ended it', () => {
    const sampler = createSampler(0);
    polled(sampler, 0, connection());
    for (let nowMs = 200; nowMs < 9_000; nowMs += 200) polled(sampler, nowMs);
    assert.deepEqual(polled(sampler, 9_000, connection({ isClosed: true })), []);
  });
});
