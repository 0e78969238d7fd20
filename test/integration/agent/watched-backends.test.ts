/** Backends with real health checks over real sockets. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { z } from 'zod';
import type { configuration as configurationSchema } from '../../../src/events/settings/configuration.ts';
import { createChecks } from '../../../src/inputs/health/checks/check-kinds.ts';
import { type WatchedBackend, watchBackends } from '../../../src/nodes/agent/backends/watched-backends.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { configurationOf } from '../../support/given.ts';
import { until } from '../../support/until.ts';
import { answerWith, closedPort, ok, tcpServer } from '../check-servers.ts';

type BackendInput = NonNullable<NonNullable<z.input<typeof configurationSchema>['agent']>['backends']>[number];

const failing = 'HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n';

/** A configured timeout cannot exceed the interval, and a busy machine would turn a scripted success into a failure. */
function patientChecks() {
  const checks = createChecks();
  return (target, signal) => checks({ ...target, timeoutMs: 60_000 }, signal);
}

/** Checks these backends ten times per second. `afterChange` waits for a condition of the agent's view. */
function watch(context: TestContext, backends: readonly (Omit<BackendInput, 'address' | 'service'> & { service?: string })[]) {
  const failures: number[] = [];
  let changes = 0;
  let onChange = () => {};
  const watched = watchBackends(machine.env, {
    configuration: configurationOf({
      mode: 'agent',
      // An overwatch region has no effect on an agent, although it has the default name of an agent region.
      regions: [{ name: 'eu', health_check: { type: 'tcp', failure_threshold: 9 } }],
      agent: {
        identity: { service_token: 'a token of enough length' },
        backends: backends.map(({ service = 'app.example.com', health_check: own, ...rest }) => {
          return { service, address: '127.0.0.1', ...rest, health_check: { interval: '100ms', timeout: '100ms', ...own } };
        }),
        gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64'), overwatch_nodes: ['127.0.0.1:7946'] },
      },
    }),
    clock: systemClock(machine.time),
    random: Math.random,
    checks: patientChecks(),
    changed: () => {
      changes += 1;
      onChange();
    },
    failed: (at) => {
      failures.push(at);
      onChange();
    },
  });
  context.after(() => watched.stop());
  const afterChange = async (isSo: (list: readonly WatchedBackend[]) => boolean) => {
    while (!isSo(watched.list())) await new Promise<void>((resolve) => (onChange = resolve));
    return watched.list();
  };
  return { watched, afterChange, failures, changes: () => changes };
}

test('each backend has its own health check: http, tcp, and a closed port', async (context) => {
  const asked: string[] = [];
  const web = await tcpServer(
    context,
    answerWith(ok, (request) => asked.push(request)),
  );
  const mute = await tcpServer(context, () => {});
  const closed = await closedPort();
  const { afterChange, changes } = watch(context, [
    { port: web.port, weight: 7, health_check: { path: '/ready', host: 'inner.example.com', headers: { 'x-check': 'secret' } } },
    { port: mute.port, service: 'other.example.com', health_check: { type: 'tcp' } },
    { port: closed },
  ]);
  const list = await afterChange((backends) => backends.every(({ healthy }) => healthy !== null));
  assert.deepEqual(
    list.map(({ service, port, weight, healthy, error }) => ({ service, port, weight, healthy, error })),
    [
      { service: 'app.example.com', port: web.port, weight: 7, healthy: true, error: null },
      { service: 'other.example.com', port: mute.port, weight: 100, healthy: true, error: null },
      { service: 'app.example.com', port: closed, weight: 100, healthy: false, error: 'connection refused' },
    ],
  );
  assert.equal(changes(), 3);
  assert.match(asked[0] as string, /^GET \/ready HTTP\/1\.1\r\n/);
  assert.match(asked[0] as string, /host: inner\.example\.com\r\n/i);
  assert.match(asked[0] as string, /x-check: secret\r\n/i);
});

test('a backend has no health status before its first check', async (context) => {
  const web = await tcpServer(context, answerWith(ok));
  const { watched } = watch(context, [{ port: web.port }]);
  assert.deepEqual(
    watched.list().map(({ healthy, since }) => [healthy, since]),
    [[null, null]],
  );
});

test('a backend has its own thresholds: unhealthy after three failures, healthy after four successes in a row', async (context) => {
  let answers = 0;
  // One success, two failures, two successes, one failure: three failures in total, because two successes clear nothing.
  const script = [ok, failing, failing, ok, ok, failing];
  const web = await tcpServer(context, (socket) => {
    const answer = script[answers] ?? ok;
    answers += 1;
    answerWith(answer)(socket);
  });
  const statuses: { readonly healthy: boolean | null; readonly answers: number }[] = [];
  const { afterChange, failures } = watch(context, [{ port: web.port, health_check: { failure_threshold: 3, success_threshold: 4 } }]);
  for (const healthy of [true, false, true]) {
    await afterChange(([backend]) => backend?.healthy === healthy);
    statuses.push({ healthy, answers });
  }
  assert.deepEqual(statuses, [
    { healthy: true, answers: 1 },
    { healthy: false, answers: 6 },
    { healthy: true, answers: 10 },
  ]);
  assert.equal(failures.length, 1, 'one failure is reported');
});

test('an unhealthy backend is reported once, and one that was never healthy is not reported', async (context) => {
  let isOpen = true;
  let refusals = 0;
  const dying = await tcpServer(context, (socket) => {
    if (!isOpen) refusals += 1;
    answerWith(isOpen ? ok : failing)(socket);
  });
  const neverWell = await tcpServer(context, answerWith(failing));
  const { afterChange, failures, changes } = watch(context, [
    { port: dying.port, health_check: { failure_threshold: 3 } },
    { port: neverWell.port },
  ]);
  await afterChange((backends) => backends.every(({ healthy }) => healthy !== null));
  isOpen = false;
  await afterChange(([backend]) => backend?.healthy === false);
  await until('it was checked on', () => refusals > 8);
  assert.deepEqual([failures.length, changes()], [1, 3]);
});

test('a stop cancels running checks, and no change is reported afterwards', async (context) => {
  const silent = await tcpServer(context, () => {});
  const { watched, changes } = watch(context, [{ port: silent.port, health_check: { interval: '60s', timeout: '60s' } }]);
  await watched.stop();
  await silent.allClosed();
  assert.deepEqual([changes(), watched.list()[0]?.healthy], [0, null]);
});

test('a backend recovers by the default retries, long before its next interval', async (context) => {
  let requests = 0;
  const web = await tcpServer(context, (socket) => answerWith(++requests <= 2 ? failing : ok)(socket));
  const check = { interval: '1h', timeout: '5s' };
  const { watched } = watch(context, [{ port: web.port, health_check: check }]);
  await until('the backend is healthy', () => watched.list()[0]?.healthy === true);
  assert.equal(requests, 3);
});
