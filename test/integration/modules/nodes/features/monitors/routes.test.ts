/** The routes of a monitor node: their data, their pages, and which exist. */

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { NewEvent } from '../../../../../../src/events/event.ts';
import type { MonitorAccess } from '../../../../../../src/nodes/features/monitors/routes.ts';
import { configurationOf } from '../../../../../support/given.ts';
import { monitor, monitorChecked, monitorMissed, shop } from '../../../../../support/given-monitors.ts';
import { type RunningApi, runApi, start, startText } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

const { monitor: _monitor, scheduledAt: _scheduled, startedAt: _started, token: _token, ...result } = monitorChecked('ok').data;
const standby: MonitorAccess = {
  lease: () => ({ state: 'standby', holder: 'va-2' }),
  isInMaintenance: () => true,
  hasSharedHistory: false,
  runNow: async ({ settings }) => (settings.id === shop ? result : undefined),
  webhooks: () => [{ name: 'chat', template: 'slack', accepted: 1, failed: 2, error: 'no answer', retryAt: 0, waiting: 3 }],
  testWebhook: async (name) => (name === 'chat' ? { kind: 'rejected', reason: 'the receiver answered 404' } : undefined),
};

interface Results {
  readonly results: readonly { readonly scheduled_at: string }[];
  readonly missed: readonly { readonly checks: number }[];
  readonly next: number | null;
}

async function run(test: TestContext, access = standby): Promise<RunningApi> {
  const monitors = [monitor(), monitor({ id: 'secret', headers: { Authorization: 'Bearer x' } })];
  return runApi(test, { configuration: configurationOf({ mode: 'monitor', monitor: { monitors } }), monitors: access });
}

async function record(running: RunningApi, ...events: readonly [NewEvent, ...NewEvent[]]): Promise<void> {
  const { position } = running.log.synced;
  running.engine.observe(...events);
  await until(() => running.engine.waiting.observations === 0, { pause: 0 });
  // Only synced events are returned.
  await running.clock.moveTo(running.clock.now() + 1_000);
  await until(() => running.log.synced.position === position + events.length, { pause: 0 });
}

describe('the API of a monitor node', () => {
  it('lists monitors with status, last result and maintenance', async (test) => {
    const running = await run(test);
    await record(running, monitorChecked('ok', { scheduledAt: start, startedAt: start }));
    const { body } = await running.ask<{ monitors: (Record<string, unknown> & { last: { timings: unknown } | null })[]; lease: unknown }>(
      'GET',
      '/monitors',
    );
    const [first, second] = body.monitors;
    assert.deepEqual(
      [first?.id, first?.status, first?.maintenance, first?.last?.timings],
      [shop, 'up', true, { dns: 10, connect: 20, tls: 30, first_byte: 40, transfer: 10, total: 110 }],
    );
    assert.deepEqual([second?.status, second?.last, body.lease], ['unknown', null, { state: 'standby', holder: 'va-2' }]);
    const { body: down } = await running.ask<{ monitors: unknown[] }>('GET', '/monitors?status=down');
    assert.deepEqual(down.monitors, []);
  });

  it('shows a failed check before the threshold, and no old status as current', async (test) => {
    const running = await run(test);
    const times = { scheduledAt: start, startedAt: start };
    await record(running, monitorChecked('ok', times), monitorChecked('failed', times));
    const shown = async () => {
      const { body } = await running.ask<{ status: string; failing: boolean }>('GET', `/monitors/${shop}`);
      return [body.status, body.failing];
    };
    assert.deepEqual(await shown(), ['up', true]);
    await running.clock.moveTo(start + 600_000);
    assert.deepEqual(await shown(), ['unknown', false]);
  });

  it('returns the results of a period in pages, without those of other monitors', async (test) => {
    const running = await run(test);
    for (const minute of [0, 1, 2, 3]) {
      await running.clock.moveTo(start + minute * 60_000);
      const scheduledAt = running.clock.now();
      await record(running, monitorChecked('ok', { scheduledAt }), monitorChecked('ok', { monitor: 'secret', scheduledAt }));
    }
    await record(running, monitorMissed());
    const ask = async (query: string) => (await running.ask<Results>('GET', `/monitors/${shop}/results?${query}`)).body;
    const all = await ask('');
    assert.deepEqual([all.results.length, all.missed.map(({ checks }) => checks), all.next], [4, [3], null]);
    const page = await ask('limit=3');
    assert.deepEqual([page.results.length, (await ask(`limit=3&after=${page.next}`)).results.length], [3, 1]);
    const part = await ask('from=2026-11-21T03:13:00Z&to=2026-11-21T03:14:30Z');
    assert.deepEqual(
      part.results.map(({ scheduled_at: at }) => at),
      ['2026-11-21T03:13:00.000Z', '2026-11-21T03:14:00.000Z'],
    );
    assert.deepEqual(await ask('from=3:13&to=2026-11-21T04:14:30+01:00'), part);
  });

  it('runs a check on request, and records nothing', async (test) => {
    const running = await run(test);
    const { end } = running.log;
    const { status, body } = await running.ask<{ ok: boolean }>('POST', `/monitors/${shop}/run`);
    assert.deepEqual([status, body.ok, running.log.end], [200, true, end]);
    assert.equal((await running.ask('POST', '/monitors/secret/run')).status, 503);
  });

  it('shows failing webhooks, and sends test messages', async (test) => {
    const running = await run(test);
    const { body } = await running.ask<{ webhooks: unknown }>('GET', '/monitors');
    assert.deepEqual(body.webhooks, [{ name: 'chat', template: 'slack', waiting: 3, error: 'no answer' }]);
    const tested = await running.ask('POST', '/webhooks/chat/test');
    assert.deepEqual([tested.status, tested.body], [200, { accepted: false, error: 'the receiver answered 404' }]);
    assert.equal((await running.ask('POST', '/webhooks/mail/test')).status, 404);
  });

  it('rejects an unknown monitor', async (test) => {
    const running = await run(test);
    for (const [method, path] of [
      ['GET', ''],
      ['GET', '/results'],
      ['POST', '/run'],
    ] as const) {
      const { status, body } = await running.ask<{ reason: string }>(method, `/monitors/none${path}`);
      assert.deepEqual([status, body.reason], [404, 'unknown-monitor']);
    }
  });

  it('is ready if it knows which node is active', async (test) => {
    assert.deepEqual((await (await run(test)).ask('GET', '/ready')).body, { ready: true, lease: 'standby', log_ready: true });
    const unknown = await (await run(test, { ...standby, lease: () => ({ state: 'unknown' }) })).ask('GET', '/ready');
    assert.equal(unknown.status, 503);
  });

  it('describes its routes, and has none of an overwatch', async (test) => {
    const running = await run(test);
    const { body } = await running.ask<{ paths: Record<string, Record<string, { summary?: string }>> }>('GET', '/openapi.json');
    const routes = Object.entries(body.paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, { summary }]) => [`${method.toUpperCase()} ${path.replace('/api/v1', '')}`, summary] as const),
    );
    const shared = [
      'GET /ready',
      'GET /live',
      'GET /version',
      'GET /identity',
      'GET /events',
      'GET /events/start',
      'GET /events/stream',
      'POST /config/reload',
      'GET /openapi.json',
      'GET /problems',
      'POST /probes',
    ];
    assert.ok(routes.every(([, summary]) => summary !== undefined));
    const own = [
      'GET /monitors',
      'GET /monitors/{id}',
      'GET /monitors/{id}/results',
      'POST /monitors/{id}/pause',
      'POST /monitors/{id}/resume',
      'GET /push/{id}/{token}',
      'POST /push/{id}/{token}',
      'GET /push/{id}/{token}/{signal}',
      'POST /push/{id}/{token}/{signal}',
      'GET /monitors/{id}/uptime',
      'GET /monitors/{id}/incidents',
      'GET /uptime',
      'POST /monitors/{id}/run',
      'GET /webhooks',
      'POST /webhooks/{name}/test',
    ];
    assert.deepEqual(routes.map(([name]) => name).sort(), [...shared, ...own].sort());
    const { body: version } = await running.ask<{ mode: string; generated_at: string }>('GET', '/version');
    assert.deepEqual([version.mode, version.generated_at], ['monitor', startText]);
  });
});
