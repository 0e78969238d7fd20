import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containerHealthOf, type InspectedContainer } from '../../../../src/cli/deployment/wait-until-healthy.ts';

const second = 1_000_000_000;
const healthcheck = { Interval: second, Timeout: second, Retries: 2, StartPeriod: 4 * second };

function container(status: string | undefined, changes: Partial<InspectedContainer['State']> = {}, restarts = 0): InspectedContainer {
  const health = status === undefined ? {} : { Health: { Status: status } };
  return { RestartCount: restarts, State: { Running: true, ...health, ...changes }, Config: { Healthcheck: healthcheck } };
}

test('decides whether a started container is healthy', () => {
  const rows = [
    [container('starting', { Running: false, ExitCode: 7 }), 0, 'ended with exit code 7'],
    [container('healthy', { Restarting: true, ExitCode: 1 }), 0, 'ended with exit code 1'],
    // The engine resets the exit code when the container runs again.
    [container('healthy', { ExitCode: 0 }, 1), 4_999, 'wait'],
    [container('healthy', { ExitCode: 0 }, 1), 5_000, 'ended, and was restarted'],
    [container('unhealthy'), 0, 'is unhealthy'],
    [container('healthy'), 0, 'healthy'],
    // The start period, three attempts of two seconds, and a margin.
    [container('starting'), 39_999, 'wait'],
    [container('starting'), 40_000, 'did not become healthy in time'],
    [container(undefined), 4_999, 'wait'],
    [container(undefined), 5_000, 'healthy'],
    // Podman 4, without a health check.
    [container(''), 4_999, 'wait'],
    [container(''), 5_000, 'healthy'],
  ] as const;
  for (const [state, waitedMs, expected] of rows) assert.equal(containerHealthOf(state, waitedMs), expected);
  // The engine replaces zeros by its defaults: 30 s, 30 s and three.
  const withDefaults = { ...container('starting'), Config: { Healthcheck: { Interval: 0, Timeout: 0, Retries: 0, StartPeriod: 0 } } };
  assert.deepEqual(
    [containerHealthOf(withDefaults, 269_999), containerHealthOf(withDefaults, 270_000)],
    ['wait', 'did not become healthy in time'],
  );
});
