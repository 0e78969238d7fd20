/** The routes about the past of a node: answers, the whole state, differences, the timeline and events by time. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { apiLimits } from '../../../../../../src/api/http/limits.ts';
import type { Availability, Outages } from '../../../../../../src/history/availability/availability-shapes.ts';
import type { Differences } from '../../../../../../src/history/differences.ts';
import type { Explanation } from '../../../../../../src/history/explanation.ts';
import type { Overview } from '../../../../../../src/history/overview.ts';
import type { PastTimeline } from '../../../../../../src/history/past-timeline.ts';
import type { RegionSummaries } from '../../../../../../src/history/region-summaries.ts';
import type { WhatIfResult } from '../../../../../../src/history/what-if/what-if-result.ts';
import { a, app, b, checked, configurationOf, oneDomain, order, settingOverride } from '../../../../../support/given.ts';
import { assertError, type RunningApi, runApi, start } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

/**
 *     03:12:00   two healthy servers, position 5
 *     03:13:00   a fails its check and is unhealthy, position 6
 *     03:14:00   a person takes b out, position 7
 */
describe('routes about the past', () => {
  let running: RunningApi;
  const get = async <B>(path: string) => (await running.ask<B>('GET', path)).body;

  before(async () => {
    const strict = { health_check: { failure_threshold: 1, success_threshold: 1 } };
    running = await runApi(undefined, {
      configuration: oneDomain(
        [
          { address: a, ...strict },
          { address: b, ...strict },
        ],
        { aliases: ['www.example.com'] },
      ),
    });
    const { engine, clock, log } = running;
    engine.observe(checked(a, 'ok'), checked(b, 'ok'));
    await until(() => engine.state.position === 5, { pause: 0 });
    await clock.moveTo(start + 60_000);
    engine.observe(checked(a, 'failed', { error: 'connection refused' }));
    await until(() => engine.state.position === 6, { pause: 0 });
    await clock.moveTo(start + 120_000);
    await engine.execute(order(settingOverride(b, 'down', { force: true, reason: 'wrong server' })));
    await clock.moveTo(start + 180_000);
    await until(() => log.synced.position === 7, { pause: 0 });
  });
  after(() => running.close());

  it('returns outages, the availability of services, and a filtered list', async () => {
    const { outages } = await get<Outages>('/outages');
    assert.deepEqual(
      outages.map(({ from, to, severity }) => [from, to, severity]),
      [['2026-11-21T03:13:00.000Z', null, 'critical']],
    );
    const { services } = await get<Availability>(`/availability?services=${app},other.example.com&steps=3`);
    assert.deepEqual(
      services.map(({ strip, down_seconds }) => [strip, down_seconds]),
      [
        ['usd', 60],
        ['---', 0],
      ],
    );
    assert.equal((await get<Overview>('/state?status=critical&offset=1')).matching, 1);
    assert.equal((await get<Overview>('/state?status=critical&at=03:12:30')).matching, 0);
    for (const path of ['/availability', `/availability?services=${app}&steps=0`, '/outages?from=-1m&to=-2m', '/state?offset=-1'])
      assert.equal((await running.ask('GET', path)).status, 400, path);
  });

  it('explain an answer at a time, after a position, or before now', async () => {
    const answered = async (query: string) => {
      const { candidates, position } = await get<Explanation>(`/services/${app}/answers${query}`);
      return [position, candidates.filter(({ answers }) => answers).map(({ address }) => address)];
    };
    assert.deepEqual(await answered('?at=2026-11-21T03:12:59Z'), [5, [a, b]]);
    assert.deepEqual(await answered('?at=6'), [6, [b]]);
    assert.deepEqual(await answered('?at=-61s'), [6, [b]]);
    assert.deepEqual(await answered(''), [7, []]);
  });

  it('return the regions with their causes and hosts, now and earlier', async () => {
    const summary = async (query: string) => {
      const [{ status, causes, healthy_share: share, hosts }] = (await get<RegionSummaries>(`/state/regions?${query}`)).regions;
      return [
        status,
        causes.map(({ key }) => key),
        share,
        hosts.map((host) => `${host.address} ${host.status} ${host.since.slice(11, 16)}`),
      ];
    };
    assert.deepEqual(await summary('at=5'), ['healthy', [], 1, []]);
    assert.deepEqual(await summary('at=6&hosts=true'), ['degraded', [`name:${app}`], 0.5, [`${a} unhealthy 03:13`, `${b} healthy 03:12`]]);
    assert.deepEqual(await summary(''), ['down', [`name:${app}`], 0, []]);
  });

  it('report that no optional feature is in use', async () => {
    assert.deepEqual(await get('/features'), { regions: 1, agents: false, overwatches: false, publishers: false, clients: false });
  });

  it('return the whole state at a time', async () => {
    const { totals, overrides, at } = await get<Overview>('/state?at=03:13');
    assert.deepEqual([totals, overrides, at], [{ services: 1, critical: 0, warning: 1, notice: 0 }, [], '2026-11-21T03:13:00.000Z']);
    assert.deepEqual(
      (await get<Overview>('/state')).overrides.map(({ reason }) => reason),
      ['wrong server'],
    );
  });

  it('return what differs between two moments', async () => {
    const { services, servers, overrides, agents, settings, omitted } = await get<Differences>('/diff?from=5&to=7');
    const share = (address: string, share: number) => ({ address, share });
    assert.deepEqual(
      services.map(({ service, before, after }) => [service, before?.A?.addresses, after?.A]),
      [[app, [share(a, 0.5), share(b, 0.5)], { tier: null, addresses: [] }]],
    );
    assert.deepEqual(
      servers.map(({ server, before, after }) => [server, before?.status, after?.status, after?.decided_by]),
      [
        [`${a}:80`, 'healthy', 'unhealthy', 'validation'],
        [`${b}:80`, 'healthy', 'unhealthy', 'human-override'],
      ],
    );
    assert.deepEqual(overrides, [
      { service: app, target: `${b} (human)`, before: null, after: { action: 'down', reason: 'wrong server', by: 'kim', until: null } },
    ]);
    assert.deepEqual([agents, settings, omitted], [[], [], 0]);
    assert.equal((await get<Differences>('/diff?from=5&to=7&limit=1')).omitted, 1);
  });

  it('return the timeline and the availability of the service for its alias', async () => {
    const of = async (name: string) => [
      (await get<PastTimeline>(`/timeline?from=03:12:30&service=${name}`)).entries,
      (await get<Availability>(`/availability?services=${name}`)).services[0]?.down_seconds,
    ];
    assert.deepEqual(await of('www.example.com'), await of(app));
  });

  it('return the timeline of changed answers and of requests', async () => {
    const { entries, services } = await get<PastTimeline>('/timeline?from=03:12:30');
    assert.deepEqual(
      entries.map((entry) => [entry.kind, entry.at, entry.kind === 'answer' ? entry.cause.position : entry.position]),
      [
        ['answer', '2026-11-21T03:13:00.000Z', 6],
        ['answer', '2026-11-21T03:14:00.000Z', 7],
        ['request', '2026-11-21T03:14:00.000Z', 7],
      ],
    );
    assert.deepEqual(services, [{ service: app, changes: 2, outages: 1, without_healthy_ms: 60_000 }]);
    const last = await get<PastTimeline>('/timeline?from=03:12:30&limit=1');
    assert.deepEqual([last.entries.length, last.entries[0]?.kind, last.omitted], [1, 'request', 2]);
    assert.deepEqual((await get<PastTimeline>('/timeline?from=5&to=6')).entries.length, 1);
  });

  it('return routing decisions with the same identifier in every period, and count those that the limit omits', async () => {
    type Decisions = { readonly decisions: readonly { readonly id: string }[]; readonly total: number };
    const idsIn = async (query: string) => {
      const { decisions, total } = await get<Decisions>(`/routing/decisions?${query}`);
      return [decisions.map(({ id }) => id), total];
    };
    const [first, second] = [60_000, 120_000].map((after) => `${start + after}-${app}`);
    assert.deepEqual(await idsIn('start_time=5'), [[second, first], 2]);
    assert.deepEqual(await idsIn('start_time=5&limit=1'), [[second], 2]);
    assert.deepEqual(await idsIn('start_time=6'), [[second], 1]);
  });

  it('reject a body that is nested too deeply', async () => {
    const nested = (levels: number) => JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`);
    const errorAt = async (levels: number) =>
      (await running.ask('POST', '/what-if', { body: { set: { ttl: nested(levels) } } })).body.error;
    assert.equal(await errorAt(99), 'body: nested more than 100 levels deep');
    assert.doesNotMatch(await errorAt(98), /nested/);
  });

  it('return what would have happened with other settings', async () => {
    const ask = async (body: object) => running.ask<WhatIfResult>('POST', '/what-if', { body });
    const { policies } = (await ask({ from: '5', set: { failure_threshold: '2' }, limit: 10 })).body;
    assert.deepEqual(
      policies.map(({ policy, parting, services: [service] }) => [policy, parting?.at, service?.wrong_ms]),
      [
        ['recorded', undefined, 0],
        ['failure_threshold=2', '2026-11-21T03:13:00.000Z', 120_000],
      ],
    );
    const remedy = 'did you mean overwatch.validation.failure_threshold?';
    assertError(await ask({ set: { failure_treshold: 2 } }), 400, 'request-invalid', 'there is no setting failure_treshold', remedy);
  });

  it('return the events of a period', async () => {
    const positions = async (query: string) => {
      const { events, last } = await get<{ events: { position: number }[]; last: number }>(`/events${query}`);
      return [events.map(({ position }) => position), last];
    };
    assert.deepEqual(await positions('?since=03:12:01'), [[6, 7], 7]);
    assert.deepEqual(await positions('?since=-2m&until=03:13:30'), [[6], 6]);
    assert.deepEqual(await positions('?until=03:12&from=-1'), [[5], 5]);
    assert.deepEqual(await positions('?since=2026-11-21T04:12:01+01:00'), [[6, 7], 7]);
    assert.deepEqual(await positions('?since=now-2m/m&until=now-2m/m'), [[6], 6]);
  });

  it('reject moments that are none, or in the future', async () => {
    const expected = 'expected a time such as 2026-12-23T03:12Z or 03:12, a duration such as -10m, or a position';
    assertError(await running.ask('GET', '/state?at=soon'), 400, 'request-invalid', `query.at: ${expected}`, 'correct the listed fields');
    const weekday = 'cannot read the moment Fri Nov 21 03:12: 2026-11-21 is a Saturday, not Fri: correct the date, or omit the weekday';
    assertError(await running.ask('GET', '/state?at=Fri+Nov+21+03:12'), 400, 'request-invalid', weekday, 'correct the moment');
    const remedy = 'request an earlier moment, or omit it for the current state';
    assertError(await running.ask('GET', '/state?at=8'), 400, 'request-invalid', '8 is in the future: the last position is 7', remedy);
    const error = '2026-11-22 is in the future: it is 2026-11-21T03:15:00.000Z';
    assertError(await running.ask('GET', '/state?at=2026-11-22'), 400, 'request-invalid', error, remedy);
  });

  it('reject a service that did not exist', async () => {
    const answer = await running.ask('GET', '/services/other.example.com/answers?at=6');
    const error = 'there was no name other.example.com at position 6; the log begins at 2026-11-21T03:12:00.000Z';
    assertError(answer, 404, 'unknown-service', error, 'GET /api/v1/state?at= lists the names of a moment');
  });

  it('begin where the log begins', async () => {
    const { events } = (await running.ask('GET', '/events?limit=1')).body as { events: [{ node: string; position: number; at: number }] };
    const [{ node, position, at }] = events;
    assert.deepEqual((await running.ask('GET', '/events/start')).body, { node, position, at });
  });

  it('reject a period that ends before it begins, because an empty answer would look as if nothing had happened', async () => {
    const original = ['/audit-logs', '/audit-logs/export', '/routing/decisions', '/metrics/history'];
    const paths = [
      ...['/timeline?from=03:14&to=03:13', '/bundle?from=03:14&to=03:13', '/events?since=03:14&until=03:13'],
      ...original.map((path) => `${path}?start_time=03:14&end_time=03:13`),
    ];
    const message = (moments: string) => `the period ends before it begins: ${moments}`;
    const times = message('2026-11-21T03:14:00.000Z to 2026-11-21T03:13:00.000Z');
    const remedy = 'exchange the two moments';
    for (const path of paths) assertError(await running.ask('GET', path), 400, 'request-invalid', times, remedy);
    const body = { from: '6', to: '5', set: { failure_threshold: 2 } };
    assertError(await running.ask('POST', '/what-if', { body }), 400, 'request-invalid', message('position 6 to position 5'), remedy);
  });

  it('begin an hour before the end by default', async () => {
    await running.clock.moveTo(start + 7_200_000);
    assert.equal((await get<PastTimeline>('/timeline?to=03:13:30')).entries.length, 1);
  });
});

it('includes a change that is not synced yet in a timeline that ends now', async (t) => {
  const health_check = { failure_threshold: 1, success_threshold: 1 };
  const running = await runApi(t, { configuration: oneDomain([a, b].map((address) => ({ address, health_check }))) });
  const { engine, clock, log } = running;
  engine.observe(checked(a, 'ok'), checked(b, 'ok'));
  await until(() => engine.state.position === 5, { pause: 0 });
  await clock.moveTo(start + 60_000);
  engine.observe(checked(a, 'failed', { error: 'connection refused' }));
  await until(() => engine.state.position === 6, { pause: 0 });
  assert.equal(log.synced.position, 5);

  const { entries, to } = (await running.ask<PastTimeline>('GET', '/timeline?from=-30s')).body;
  assert.deepEqual(
    entries.map(({ kind, at }) => [kind, at]),
    [['answer', to]],
  );
});

it('names the wildcard above a name that was no service', async (test) => {
  const name = '*.w.example.com';
  const regions = [{ name: 'eu', servers: [{ address: a, port: 80, service: name }] }];
  const { ask } = await runApi(test, { configuration: configurationOf({ regions, domains: [{ name, regions: ['eu'] }] }) });
  const error = `there was no name x.w.example.com at position 2, but the wildcard ${name}`;
  assertError(
    await ask('GET', '/services/x.w.example.com/answers?at=2'),
    404,
    'unknown-service',
    error,
    'GET /api/v1/state?at= lists the names of a moment',
  );
});

it('a question about availability keeps its connection while it waits, also without a read of its own', async (test) => {
  const { api, ask } = await runApi(test, { configuration: oneDomain([a]) });
  const timeouts: number[] = [];
  api.server.on('connection', (socket) => {
    const setTimeout = socket.setTimeout.bind(socket);
    socket.setTimeout = (ms) => {
      timeouts.push(ms);
      return setTimeout(ms);
    };
  });
  assert.equal((await ask('GET', '/outages')).status, 200);
  assert.equal(timeouts.filter((ms) => ms === apiLimits.workIdleMs).length, 1, timeouts.join());
});
