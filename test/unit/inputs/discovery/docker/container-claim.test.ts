import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Container } from '../../../../../src/inputs/discovery/docker/container.ts';
import { claimOf, unhealthyReason } from '../../../../../src/inputs/discovery/docker/container-claim.ts';

test('claims what the health check in the container finds, or the agent without one', () => {
  const [reachable, unreachable] = [true, false];
  const [http, tcp] = [true, false];
  const lastCheck = { exitCode: 1, output: 'no database\n' };
  const reason = 'health check of the container failed: no database';
  const failed = 'request to the container failed: status 500, expected 200-299';
  const cases: readonly (readonly [Container['health'], boolean, boolean, boolean | null, boolean | null, string | null])[] = [
    // health, engine, own check, its result, claimed health, drain
    ['starting', reachable, tcp, true, false, 'the container is starting'],
    ['unhealthy', reachable, tcp, true, false, reason],
    ['unhealthy', unreachable, http, true, false, reason],
    ['healthy', reachable, tcp, false, true, null],
    ['healthy', reachable, http, false, false, failed],
    ['healthy', unreachable, http, false, false, failed],
    ['healthy', reachable, http, true, true, null],
    ['healthy', unreachable, tcp, false, false, null],
    ['healthy', unreachable, tcp, true, true, null],
    [null, reachable, http, false, false, failed],
    [null, reachable, http, null, null, null],
    [null, reachable, tcp, null, null, null],
    [null, reachable, tcp, true, true, null],
    [null, unreachable, tcp, false, false, null],
  ];
  for (const [health, isEngineReachable, isHttp, healthy, claimed, draining] of cases) {
    const error = healthy === false ? 'status 500, expected 200-299' : null;
    const claim = claimOf({ health, lastCheck, name: 'web', labels: {} }, { healthy, isHttp, error, isEngineReachable });
    assert.deepEqual(claim, { healthy: claimed, draining }, JSON.stringify([health, isEngineReachable, isHttp, healthy]));
  }
});

test('drains a container whose connections are closed at once, because the checks of overwatches pass', () => {
  const own = { healthy: false, isHttp: false, error: 'connection closed at once', isEngineReachable: true };
  for (const health of [null, 'healthy'] as const) {
    const container = { health, lastCheck: null, name: 'web', labels: {} };
    assert.deepEqual(claimOf(container, own), { healthy: false, draining: 'the container does not listen: connection closed at once' });
    assert.deepEqual(claimOf(container, { ...own, healthy: true }), { healthy: true, draining: null });
  }
});

test('drains a container that a deployment replaced, and still claims it healthy', () => {
  const own = { healthy: true, isHttp: false, error: null, isEngineReachable: true };
  const container = { health: null, lastCheck: null, name: 'web.previous', labels: { 'opengslb-deployment-service': 'web' } };
  assert.deepEqual(claimOf(container, own), { healthy: true, draining: 'a deployment replaced the container' });
  assert.equal(claimOf({ ...container, name: 'web' }, own).draining, null);
  assert.equal(claimOf({ ...container, labels: {} }, own).draining, null);
});

test('gives the output of the health check as one line, else its exit code', () => {
  const reasonOf = (output: string) => unhealthyReason({ lastCheck: { exitCode: 7, output } });
  assert.equal(reasonOf(' HTTP\t500\r\n\u001b[31mretry later\n'), 'health check of the container failed: HTTP 500 [31mretry later');
  assert.equal(reasonOf('\n'), 'health check of the container failed: exit code 7');
  assert.equal(unhealthyReason({ lastCheck: null }), 'the container is unhealthy');
});
