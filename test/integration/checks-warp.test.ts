/** WARP checks with a real container engine. The trace page is served in the gateway container, so that nothing leaves the machine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { configuration } from '../../src/events/settings/configuration.ts';
import { healthCheck } from '../../src/events/settings/health-check.ts';
import { createChecks } from '../../src/inputs/health/checks/check-kinds.ts';
import { watchBackends } from '../../src/nodes/agent/backends/watched-backends.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { type DockerEngine, engineMissing, startDockerEngine } from '../support/docker-engine.ts';
import { until } from '../support/until.ts';

const warp = createChecks();
const target = { type: 'warp', address: '127.0.0.1', port: 80, timeoutMs: 20_000 } as const;
const unused = { path: '/', method: 'GET', headers: {}, expectedStatus: [], verifyTls: true };

describe('WARP check', { skip: engineMissing }, () => {
  let engine: DockerEngine;
  const serve = 'mkdir /www; printf "ip=198.51.100.7\\ncolo=FRA\\nwarp=$1\\n" > /www/trace; echo no > /www/other; exec httpd -f -h /www';
  const run = (name: string, state: string) =>
    engine.docker('run', '-d', '--init', '--network', 'none', '--name', name, 'busybox', 'sh', '-c', serve, 'sh', state);
  const check = (container: string, traceUrl = 'http://127.0.0.1/trace', timeoutMs: number = target.timeoutMs) =>
    warp({ ...target, ...unused, timeoutMs, warp: { container, traceUrl, socket: engine.socket } }, new AbortController().signal);

  before(async () => {
    engine = await startDockerEngine('shared');
    await Promise.all([run('gateway-on', 'on'), run('gateway-plus', 'plus'), run('gateway-off', 'off'), run('stopped', 'on')]);
    await engine.docker('kill', 'stopped');
  });
  after(() => engine?.remove());

  test('succeeds if the request of the container arrived through WARP', async () => {
    assert.deepEqual([(await check('gateway-on')).error, (await check('gateway-plus')).error], [null, null]);
  });

  test('decides whether a backend of an agent is healthy', async () => {
    const backend = (port: number, container: string) => ({
      service: 'warp.example.com',
      address: '127.0.0.1',
      port,
      health_check: { type: 'warp' as const, warp_container: container, trace_url: 'http://127.0.0.1/trace', timeout: '5s' },
    });
    const parsed = configuration.parse({
      mode: 'agent',
      agent: {
        identity: {},
        docker: { socket: engine.socket },
        gossip: { encryption_key: '' },
        backends: [backend(1, 'gateway-on'), backend(2, 'gateway-off')],
      },
    });
    const watched = watchBackends(machine.env, {
      configuration: parsed,
      clock: systemClock(machine.time),
      random: Math.random,
      checks: createChecks(),
      changed: () => {},
      failed: () => {},
    });
    try {
      await until('both are checked', () => watched.list().every(({ healthy }) => healthy !== null));
      assert.deepEqual(
        watched.list().map(({ healthy }) => healthy),
        [true, false],
      );
    } finally {
      await watched.stop();
    }
    // Otherwise a client of the API could run requests in the containers of an overwatch.
    assert.equal(healthCheck.safeParse({ type: 'warp' }).success, false);
  });

  test('names the reason of each failure', async () => {
    const rows = [
      [await check('gateway-off'), /^egress without WARP: address 198\.51\.100\.7, data center FRA$/],
      [await check('gateway-on', 'http://127.0.0.1/other'), /not a trace page/],
      [await check('gateway-on', 'http://127.0.0.1/missing'), /request in the container failed: .*404/],
      [await check('stopped'), /is not running/],
      [await check('missing'), /No such container/],
      [await check('gateway-on', 'http://127.0.0.1/trace', 1), /^no answer within 1ms/],
    ] as const;
    for (const [{ ok, error }, expected] of rows) {
      assert.equal(ok, false);
      assert.match(error ?? '', expected);
    }
  });
});
