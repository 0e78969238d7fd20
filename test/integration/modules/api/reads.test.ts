/** Complete responses for services, health, events and the node itself. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Readiness } from '../../../../src/api/route-context.ts';
import { formatTime } from '../../../../src/base/format-time.ts';
import type { Event } from '../../../../src/events/event.ts';
import { a, a6, app, b, checked, configurationOf, oneDomain, order, registered, settingOverride, times } from '../../../support/given.ts';
import { assertError, type RunningApi, runApi, start, startText } from '../../../support/running-api.ts';
import { until } from '../../../support/until.ts';

const minuteLater = '2026-11-21T03:13:00.000Z';
const strict = { health_check: { failure_threshold: 1 } };
const mixed = oneDomain([{ address: a, ...strict }, { address: b, port: 81, region: 'us', weight: 5, ...strict }, a6], {
  ttl: 30,
  routing_algorithm: 'weighted',
});
/** The positions at which the servers of `mixed` were registered, in the order of the configuration. */
const [registeredA, registeredB, registeredA6] = [2, 4, 3];

/** `a` is healthy, `b` is unhealthy after one check, `a6` is not checked; a minute passes between the checks of `a`. */
async function withChecks(test: Parameters<typeof runApi>[0]) {
  const running = await runApi(test, { configuration: mixed });
  const { engine, clock, log } = running;
  engine.observe(checked(a, 'failed', { error: 'connection refused', status: null, firstByteUs: null, totalUs: 200 }));
  await until(() => engine.state.position === 5, { pause: 0 });
  await clock.moveTo(start + 60_000);
  for (const fact of times(2, checked(a, 'ok', { dnsUs: 50, tlsUs: 1_500, totalUs: 2_650 }))) engine.observe(fact);
  engine.observe(checked(b, 'failed', { port: 81 }));
  await until(() => engine.state.position === 8, { pause: 0 });
  await clock.moveTo(start + 61_000);
  await until(() => log.synced.position === 8, { pause: 0 });
  return running;
}

describe('GET /services', () => {
  it('finds a name in upper case and with a final dot, and leaves out what is no name', async (test) => {
    const { ask } = await runApi(test, { configuration: oneDomain([a]) });
    const { services } = (await ask<{ services: { name: string }[] }>('GET', '/services?names=APP.example.com.,no..name')).body;
    assert.deepEqual(
      services.map(({ name }) => name),
      [app],
    );
  });

  it('summarizes every service', async (test) => {
    const { ask } = await withChecks(test);
    const { status, body } = await ask('GET', '/services');
    assert.deepEqual(
      [status, body],
      [
        200,
        {
          services: [
            {
              name: app,
              algorithm: 'weighted',
              ttl: 30,
              regions: ['eu', 'us'],
              inactive_regions: [],
              unavailable_regions: [],
              tiers: { A: 'healthy', AAAA: 'unknown' },
              candidates: { healthy: 1, draining: 0, unknown: 1, unhealthy: 0, excluded: 1 },
              servers: 3,
            },
          ],
          generated_at: '2026-11-21T03:13:01.000Z',
        },
      ],
    );
  });

  it('distinguishes an address family without servers from one without healthy servers', async (test) => {
    const { ask, engine } = await runApi(test, { configuration: oneDomain([a]) });
    await engine.execute(order(settingOverride(a, 'down', { force: true })));
    const { services } = (await ask<{ services: { tiers: unknown }[] }>('GET', '/services')).body;
    assert.deepEqual(
      services.map(({ tiers }) => tiers),
      [{ A: null }],
    );
  });

  it('shows a service without an available server as down, also with NODATA', async (test) => {
    const { ask, engine } = await runApi(test, { configuration: oneDomain([a], { when_all_unhealthy: 'nodata' }) });
    await engine.execute(order(settingOverride(a, 'down', { force: true })));
    const { services } = (await ask<{ services: { tiers: unknown; nodata: unknown }[] }>('GET', '/services')).body;
    assert.deepEqual(
      services.map(({ tiers, nodata }) => [tiers, nodata]),
      [[{ A: null }, true]],
    );
    const { families } = (await ask<{ families: unknown }>('GET', `/services/${app}/answers`)).body;
    assert.deepEqual(families, { A: { tier: null, nodata: true, variants: [] } });
  });
});

describe('GET /services/{service}/answers', () => {
  it('explains every address', async (test) => {
    const { ask, engine } = await withChecks(test);
    const { status, body } = await ask('GET', `/services/${app}/answers`);
    const healthy = { status: 'healthy', decided_by: 'validation', since: minuteLater, reason: 'passing', causes: [6, 7] };
    const unhealthy = { status: 'unhealthy', decided_by: 'validation', since: minuteLater, reason: 'status 500', causes: [8] };
    const unchecked = { status: 'unknown', decided_by: 'nothing', since: startText, reason: 'not checked yet', causes: [registeredA6] };
    const source = 'static';
    assert.deepEqual(
      [status, body],
      [
        200,
        {
          name: app,
          algorithm: 'weighted',
          ttl: 30,
          cached_seconds: 30,
          stages: [
            { stage: 'available', explanation: 'eu; not us' },
            { stage: 'selected', explanation: 'eu (weighted)' },
          ],
          regions: ['eu', 'us'],
          inactive_regions: [],
          unavailable_regions: [],
          generated_at: '2026-11-21T03:13:01.000Z',
          position: 8,
          at: formatTime(engine.state.at),
          families: {
            A: { tier: 'healthy', variants: [{ addresses: [a], share: 1 }] },
            AAAA: { tier: 'unknown', variants: [{ addresses: [a6], share: 1 }] },
          },
          records: [`${app}. 30 IN A ${a}`, `${app}. 30 IN AAAA ${a6}`],
          events: [registeredA6, 6, 7, 8],
          candidates: [
            {
              address: a,
              family: 'A',
              tier: 'healthy',
              rule: 'healthy',
              answers: true,
              standby: false,
              weight: 100,
              explanation: 'active: healthy by health checks',
              servers: [{ address: a, port: 80, region: 'eu', source, weight: 100, health: healthy }],
            },
            {
              address: b,
              family: 'A',
              tier: null,
              rule: 'failed',
              answers: false,
              standby: false,
              weight: 5,
              explanation: 'excluded: unhealthy by health checks: status 500',
              servers: [{ address: b, port: 81, region: 'us', source, weight: 5, health: unhealthy }],
            },
            {
              address: a6,
              family: 'AAAA',
              tier: 'unknown',
              rule: 'unknown',
              answers: true,
              standby: false,
              weight: 100,
              explanation: 'active: unknown, not checked yet; no better server is available',
              servers: [{ address: a6, port: 80, region: 'eu', source, weight: 100, health: unchecked }],
            },
          ],
        },
      ],
    );
  });

  it('returns 404 for an unknown service', async (test) => {
    const { ask } = await withChecks(test);
    assertError(
      await ask('GET', '/services/other.example.com/answers'),
      ...([404, 'unknown-service', 'there is no name other.example.com', 'GET /api/v1/services lists the names'] as const),
    );
  });
});

describe('GET /health', () => {
  it('shows every server with its effective status and the phases of the newest check', async (test) => {
    const { ask, engine } = await withChecks(test);
    await engine.execute(order(settingOverride(b, 'drain', { reason: 'upgrade' })));
    const { status, body } = await ask('GET', '/health/servers');
    const health = { status: 'healthy', decided_by: 'validation', since: minuteLater, reason: 'passing', causes: [6, 7] };
    assert.deepEqual(
      [status, body],
      [
        200,
        {
          servers: [
            {
              service: app,
              address: a,
              port: 80,
              region: 'eu',
              healthy: true,
              status: 'healthy',
              decided_by: 'validation',
              health,
              last_check: minuteLater,
              last_healthy: minuteLater,
              consecutive_failures: 0,
              consecutive_successes: 2,
              last_error: 'connection refused',
              latency_ms: 2.65,
              timings: { dns: 0.05, connect: 0.2, tls: 1.5, first_byte: 0.9, total: 2.65 },
            },
            {
              service: app,
              address: a6,
              port: 80,
              region: 'eu',
              healthy: false,
              status: 'unknown',
              decided_by: 'nothing',
              health: { status: 'unknown', decided_by: 'nothing', since: startText, reason: 'not checked yet', causes: [registeredA6] },
              consecutive_failures: 0,
              consecutive_successes: 0,
              timings: null,
            },
            {
              service: app,
              address: b,
              port: 81,
              region: 'us',
              healthy: false,
              status: 'unhealthy',
              decided_by: 'human-override',
              health: {
                status: 'draining',
                decided_by: 'human-override',
                since: '2026-11-21T03:13:01.000Z',
                reason: 'upgrade',
                causes: [9],
              },
              last_check: minuteLater,
              consecutive_failures: 1,
              consecutive_successes: 0,
              last_error: 'status 500',
              latency_ms: 1.1,
              timings: { dns: null, connect: 0.2, tls: null, first_byte: 0.9, total: 1.1 },
            },
          ],
          generated_at: '2026-11-21T03:13:01.000Z',
        },
      ],
    );
  });

  it('counts servers by region, including regions outside the configuration', async (test) => {
    const { ask, engine, clock } = await withChecks(test);
    engine.observe(registered('192.0.2.9', { region: 'moon' }));
    await until(() => engine.state.position === 9, { pause: 0 });
    await clock.moveTo(start + 62_000);
    const regions = [
      { name: 'eu', total_servers: 2, healthy_count: 1, unhealthy_count: 0, health_percent: 50 },
      { name: 'us', total_servers: 1, healthy_count: 0, unhealthy_count: 1, health_percent: 0 },
      { name: 'moon', total_servers: 1, healthy_count: 0, unhealthy_count: 0, health_percent: 0 },
    ];
    assert.deepEqual((await ask('GET', '/health/regions')).body, { regions, generated_at: '2026-11-21T03:13:02.000Z' });
  });
});

it('GET /health/regions shows a region without servers', async (test) => {
  const configuration = configurationOf({ regions: [{ name: 'eu' }], domains: [{ name: app, regions: ['eu'] }] });
  const { ask } = await runApi(test, { configuration });
  const regions = [{ name: 'eu', total_servers: 0, healthy_count: 0, unhealthy_count: 0, health_percent: 0 }];
  assert.deepEqual((await ask('GET', '/health/regions')).body, { regions, generated_at: startText });
});

describe('GET /ready, /live and /version', () => {
  const table: readonly (readonly [Readiness, status: number, body: object])[] = [
    [{ dns: true, health: true }, 200, { ready: true, dns_ready: true, health_ready: true, log_ready: true }],
    [
      { dns: false, health: true },
      503,
      { ready: false, message: 'DNS does not answer, or its zones have no key yet', dns_ready: false, health_ready: true, log_ready: true },
    ],
    [
      { dns: true, health: false },
      503,
      { ready: false, message: 'health checks are not complete, or outdated', dns_ready: true, health_ready: false, log_ready: true },
    ],
  ];
  for (const [readiness, status, body] of table) {
    it(`returns ${status} when dns is ${readiness.dns} and health is ${readiness.health}`, async (test) => {
      const { ask } = await runApi(test, { configuration: mixed, readiness: () => readiness });
      const answer = await ask('GET', '/ready');
      assert.deepEqual([answer.status, answer.body], [status, body]);
    });
  }

  it('report liveness, version and platform', async (test) => {
    const { ask } = await runApi(test, { configuration: mixed });
    assert.deepEqual((await ask('GET', '/live')).body, { alive: true });
    const platform = `${process.platform}/${process.arch}`;
    const mode = 'overwatch';
    const expected = {
      version: '1.2.3',
      mode,
      node_version: process.version,
      platform,
      event_time_offset_seconds: 0,
      generated_at: startText,
    };
    assert.deepEqual((await ask('GET', '/version')).body, expected);
    const head = await ask('HEAD', '/version');
    assert.deepEqual([head.status, head.body], [200, undefined]);
  });
});

interface Page {
  readonly events: readonly Event[];
  readonly next: number;
  readonly oldest: number | null;
  readonly last: number;
}

describe('GET /events', () => {
  let running: RunningApi;
  before(async () => {
    running = await withChecks(undefined);
  });
  after(() => running.close());

  it('returns the stored events from the beginning', async () => {
    const { ask, log } = running;
    const { status, body } = await ask<Page>('GET', '/events');
    const stored: Event[] = [];
    for await (const batch of log.read()) stored.push(...batch.events);
    assert.equal(stored.length, 8);
    assert.deepEqual(
      [status, body],
      [200, { events: JSON.parse(JSON.stringify(stored)), next: 9, oldest: 1, last: 8, cursor: Object(body).cursor }],
    );
    assert.deepEqual(Object.keys(body.events[0] ?? {}), ['position', 'at', 'node', 'type', 'v', 'actor', 'data']);
  });

  const table: readonly (readonly [query: string, positions: readonly number[], next: number])[] = [
    ['from=7', [7, 8], 9],
    ['from=3&limit=2', [3, 4], 5],
    ['from=-3', [6, 7, 8], 9],
    ['from=-3&limit=1', [6], 7],
    ['from=-1000', [1, 2, 3, 4, 5, 6, 7, 8], 9],
    ['from=9', [], 9],
    ['type=server.registered', [registeredA, registeredA6, registeredB], 9],
    ['type=server.registered&limit=2', [2, 3], 4],
    ['type=server.deregistered', [], 9],
    [`service=${app.toUpperCase()}&from=4`, [4, 5, 6, 7, 8], 9],
    ['service=other.example.com', [], 9],
    [`type=validation.recorded&service=${app}&from=6&limit=1000`, [6, 7, 8], 9],
  ];
  for (const [query, positions, next] of table) {
    it(`returns positions ${positions.join(' ') || 'none'} for ?${query}`, async () => {
      const { body } = await running.ask<Page>('GET', `/events?${query}`);
      assert.deepEqual([body.events.map(({ position }) => position), body.next, body.last], [positions, next, 8]);
    });
  }

  it('rejects a position beyond the last plus one', async () => {
    const { status, body } = await running.ask('GET', '/events?from=10');
    assert.deepEqual([status, Object(body).reason], [409, 'history-differs']);
  });

  it('omits events that are not synced', async (test) => {
    const { ask, engine, log, clock } = await runApi(test, { configuration: mixed });
    engine.observe(checked(a, 'ok'));
    await until(() => log.end.position === 5, { pause: 0 });
    assert.equal(log.synced.position, 4);
    const early = (await ask<Page>('GET', '/events?from=5')).body;
    assert.deepEqual(early, { events: [], next: 5, oldest: 1, last: 4, cursor: Object(early).cursor });
    assert.equal((await ask('GET', '/events?from=6')).status, 200);
    await clock.moveTo(start + 50);
    await until(() => log.synced.position === 5, { pause: 0 });
    assert.equal((await ask<Page>('GET', '/events?from=5')).body.events.length, 1);
  });

  const from = 'query.from: expected a position from 1 on, or a negative number, which counts from the end';
  const limit = 'query.limit: expected a number from 1 to 1000';
  const response: readonly (readonly [query: string, error: string])[] = [
    ['from=0', from],
    ['from=1.5', from],
    ['from=99999999999999999999', from],
    ['from=1&from=2', from],
    ['limit=0', limit],
    ['limit=1001', limit],
    ['limit=', limit],
    ['service=a..b', 'query.service: expected a DNS name such as app.example.com or *.example.com'],
    [
      'service=a%C2%A0.example.com',
      'query.service: expected a DNS name such as app.example.com or *.example.com, without the character U+00A0',
    ],
    ['types=x', 'query: unknown key types'],
  ];
  for (const [query, error] of response) {
    it(`rejects ?${query}`, async () => {
      assertError(await running.ask('GET', `/events?${query}`), 400, 'request-invalid', error, 'correct the listed fields');
    });
  }

  it('starts at the oldest event, and reports deleted positions with the oldest one available', async (test) => {
    const { ask, engine, log } = await runApi(test, { configuration: mixed });
    await engine.execute(order({ kind: 'takeCheckpoint' }));
    await log.deleteBefore(5);
    const { body } = await ask<Page>('GET', '/events');
    assert.deepEqual([body.events.map(({ type }) => type), body.oldest, body.last], [['log.checkpoint'], 5, 5]);
    assert.equal((await ask<Page>('GET', '/events?from=-1000')).body.events.length, 1);
    assertError(
      await ask('GET', '/events?from=4'),
      410,
      'log-dropped',
      `The log no longer contains position 4: it begins at position 5, ${new Date(start).toISOString()}.`,
      'Request a later position or time. log.retention and log.max_bytes set how long events are kept.',
    );
  });

  it('rejects an unknown event type and lists the known ones', async () => {
    const { status, body } = await running.ask<{ error: string }>('GET', '/events?type=server.exploded');
    assert.equal(status, 400);
    assert.match(body.error, /^query\.type: .*node\.started/);
  });
});
