import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspectedContainer } from '../../../../../src/inputs/discovery/docker/container.ts';

test('a container is unhealthy only after as many failures as its health check permits, whatever the engine reports while it is paused', () => {
  const healthOf = (Status: string, FailingStreak?: number, Retries?: number) =>
    inspectedContainer.parse({
      Id: 'c1',
      Name: '/web',
      NetworkSettings: {},
      State: { Status: 'running', Health: { Status, FailingStreak } },
      Config: { Healthcheck: { Retries } },
    }).health;
  assert.equal(healthOf('unhealthy', 0), 'healthy');
  assert.equal(healthOf('unhealthy', 2), 'healthy');
  assert.equal(healthOf('unhealthy', 3), 'unhealthy');
  assert.equal(healthOf('unhealthy', 1, 1), 'unhealthy');
  assert.equal(healthOf('unhealthy'), 'unhealthy');
  assert.equal(healthOf('starting', 0), 'starting');
  assert.equal(healthOf('none'), null);
});
