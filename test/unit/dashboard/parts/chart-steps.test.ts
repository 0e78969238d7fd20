import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checksByServer, rateText, stackedPoints, trafficSteps } from '../../../../src/dashboard/parts/chart-steps.ts';

test('stacks layers, and leaves a gap where a step is missing or has no values', () => {
  const { times, edges } = stackedPoints(
    [
      { from: 0, to: 10, values: [1, 2] },
      { from: 10, to: 20, values: [3, 0] },
      { from: 20, to: 30, values: undefined },
      { from: 40, to: 50, values: [0, 5] },
    ],
    2,
  );
  assert.deepEqual(times.map(Math.ceil), [0, 5, 15, 20, 20, 40, 45, 50, 50]);
  assert.deepEqual(edges, [
    [1, 1, 3, 3, null, 0, 0, 0, null],
    [3, 3, 3, 3, null, 5, 5, 5, null],
  ]);
});

test('divides queries by the recorded time, and tells no data from no queries', () => {
  const step = (seconds: number, recorded: number, regions = {}, failed = 0, unrecorded: string[] = []) => ({
    from: new Date(seconds * 1_000).toISOString(),
    recorded_seconds: recorded,
    unrecorded,
    regions,
    failed,
    other: 7,
  });
  const steps = [step(0, 10, { fra: 50 }, 10), step(10, 0), step(20, 10), step(30, 2, { sin: 50 }, 0, ['ns-iad'])];
  const traffic = { from: '', to: '', step_seconds: 10, overwatches: { included: [], missing: [] }, steps };
  assert.deepEqual(trafficSteps(traffic, ['fra', 'sin']), [
    { from: 0, to: 10_000, values: [5, 0, 1] },
    { from: 20_000, to: 30_000, values: [0, 0, 0] },
    { from: 30_000, to: 40_000, values: [0, 25, 0], warning: 'no record of ns-iad' },
  ]);
});

test('shows rates with three digits, and never a small one as 0', () => {
  assert.deepEqual([0, 0.001, 0.254, 12.34, 999.9, 12_345, 2_500_000].map(rateText), ['0', '<0.01', '0.25', '12.3', '1k', '12.3k', '2.5M']);
});

const check = (server: string, at: number, totalMs: number, error: string | null = null) => {
  return { server, at, error, connectMs: totalMs, tlsMs: null, firstByteMs: null, totalMs };
};

test('a failed check is no response time, and its server comes first', () => {
  const servers = checksByServer([
    check('slow', 0, 90),
    check('recovered', 0, 900, 'timeout'),
    check('dead', 0, 7.3, 'connection refused'),
    check('recovered', 1_000, 4),
  ]);
  assert.deepEqual(
    servers.map(({ server, meanMs, failed, error, steps }) => [
      server,
      meanMs,
      failed,
      error,
      steps.map((step) => step.failure ?? step.values),
    ]),
    [
      ['dead', undefined, 1, 'connection refused', ['connection refused']],
      ['recovered', 4, 1, undefined, ['timeout', [4, 0, 0]]],
      ['slow', 90, 0, undefined, [[90, 0, 0]]],
    ],
  );
});

test('a result does not cover a time without checks', () => {
  const [server] = checksByServer([0, 5, 10, 100, 105].map((at) => check('a', at, 1)));
  assert.deepEqual(
    server?.steps.map(({ to }) => to),
    [5, 10, 15, 105, 110],
  );
});
