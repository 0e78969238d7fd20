/** Timelines of a log: their texts, what counts as an outage, and groups of changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changedAnswerText } from '../../../src/cli/terminal/answer-text.ts';
import { markOfEffect } from '../../../src/dashboard/parts/causes.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { NewEvent, Vote } from '../../../src/events/event.ts';
import { recordBetween } from '../../../src/history/availability/availability-record.ts';
import { timelineBetween } from '../../../src/history/past-timeline.ts';
import { timelineSchema } from '../../../src/history/shapes/timeline.ts';
import {
  a,
  app,
  at,
  b,
  checked,
  claimed,
  configurationOf,
  configured,
  deregistered,
  failing,
  heartbeat,
  joinedWithContainer,
  type Moment,
  oneDomain,
  received,
  registered,
  started,
} from '../../support/given.ts';

async function timelineOf(moments: readonly Moment[], entriesMax = 100, from = 0) {
  const log = openMemoryLog({ node: 'test' });
  for (const { at, facts } of moments) await log.append(facts, at, { sync: true });
  const timeline = timelineSchema.parse(await timelineBetween(log, { at: from }, { at: 100_000 }, { entriesMax }));
  return { ...timeline, entries: timeline.entries.filter((entry) => entry.kind === 'answer') };
}

test('a failure that vantage points confirm has the error of the check, and blames no vantage point', async () => {
  const points = ['sin', 'va'].map((name) => ({ name, url: `http://${name}.example`, token: 'x'.repeat(16) }));
  const domain = oneDomain(
    [{ address: a, health_check: { failure_threshold: 1 } }, b],
    {},
    { overwatch: { validation: { vantage_points: points } } },
  );
  const votes: Vote[] = [
    { site: 'sin', ok: false, error: 'status 500' },
    { site: 'va', ok: true, error: null },
  ];
  const voted: NewEvent = { type: 'vote.recorded', data: { service: app, address: a, port: 80, votes } };
  const { entries } = await timelineOf([
    at(1, ...configured(domain), checked(a, 'ok'), checked(b, 'ok')),
    at(5, checked(a, 'failed'), voted),
  ]);
  assert.equal(entries.at(-1)?.cause.text, `check of ${a}:80 failed: status 500; also fails from sin; works from va`);
  assert.equal(entries.at(-1)?.cause.check?.ok, false);
});

test('the time before the first check is no outage, but that after failed first checks is without a healthy server', async () => {
  const start = at(1_000, ...configured(oneDomain([a, b])));
  const passed = await timelineOf([start, at(9_000, checked(a, 'ok'))]);
  assert.deepEqual(passed.services, [{ service: app, changes: 2, outages: 0, without_healthy_ms: 0 }]);
  assert.deepEqual(
    passed.entries.map((entry) => markOfEffect(entry)[0]),
    ['notice', 'fine'],
  );
  const failed = await timelineOf([start, at(9_000, ...failing(a), ...failing(b)), at(12_000, ...failing(a))]);
  assert.equal(failed.services[0]?.without_healthy_ms, 3_000);
  assert.deepEqual(
    failed.entries.map((entry) => markOfEffect(entry)[0]),
    ['notice', 'critical'],
  );
});

test('a period that begins before the first server of a name has no outage, unlike one that begins after it lost the last', async () => {
  const withoutHealthyMs = async (...moments: Parameters<typeof timelineOf>[0]) =>
    (await timelineOf(moments, 100, 3_000)).services[0]?.without_healthy_ms;
  const [start, first] = [at(1_000, ...configured(oneDomain([]))), at(9_000, registered(a), checked(a, 'ok'))];
  assert.equal(await withoutHealthyMs(start, first), 0);
  assert.equal(await withoutHealthyMs(start, at(2_000, registered(b), checked(b, 'ok'), deregistered(b)), first), 6_000);
});

test('a name that has no server throughout a period is without a healthy one', async () => {
  const { services } = await timelineOf([at(1_000, ...configured(oneDomain([]))), at(9_000, started())], 100, 3_000);
  assert.deepEqual(services, [{ service: app, changes: 0, outages: 0, without_healthy_ms: 6_000 }]);
});

test('the wait for the agents of containers after a start is no outage, unless it ends without a healthy server', async () => {
  const running = [at(1_000, ...configured(oneDomain([])), ...joinedWithContainer(claimed(a)), checked(a, 'ok')), at(2_000, started())];
  const heard = [...running, at(5_000, received(heartbeat(2)))];
  const summaryOf = async (moments: readonly Moment[]) =>
    (await timelineOf(moments)).services.map((each) => [each.outages, each.without_healthy_ms]);
  assert.deepEqual(await summaryOf(heard), [[0, 0]]);
  assert.deepEqual(await summaryOf([...running, at(5_000, ...failing(a)), at(7_000, ...failing(a))]), [[1, 2_000]]);
  const log = openMemoryLog({ node: 'test' });
  for (const { at, facts } of heard) await log.append(facts, at, { sync: true });
  const { grades } = await recordBetween(log, 0, 6_000, {});
  assert.equal(
    grades
      .get(app)
      ?.map(({ grade }) => grade)
      .join(''),
    'u-u',
  );
});

test('a change behind a proxy names its servers, and no response of DNS', async () => {
  const servers = [
    { address: a, port: 80, service: app },
    { address: b, port: 80, service: '*.example.com' },
  ];
  const domains = [
    { name: '*.example.com', regions: ['eu'] },
    { name: app, regions: ['eu'], behind: '*.example.com' },
  ];
  const start = at(1, ...configured(configurationOf({ regions: [{ name: 'eu', servers }], domains })), checked(a, 'ok'));
  const { before: from, after: to, behind } = (await timelineOf([start, at(5, ...failing(a))])).entries.at(-1) ?? {};
  assert.equal(behind, '*.example.com');
  assert.equal(changedAnswerText({ from, to, behind }), `servers of its proxies: ${a} -> none`);
});

test('a lost region is one group, which also counts the omitted changes', async () => {
  const names = Array.from({ length: 40 }, (_, index) => `n${index}.example.com`);
  const servers = names.map((service, index) => ({ address: a, port: 1_000 + index, service }));
  const configuration = configurationOf({
    regions: [{ name: 'sin', servers }],
    domains: names.map((name) => ({ name, regions: ['sin'] })),
  });
  const { entries, groups = [] } = await timelineOf(
    [
      at(1, ...configured(configuration), ...servers.map(({ service, port }) => checked(a, 'ok', { service, port }))),
      ...servers.map(({ service, port }, index) => at(50_000 + 100 * index, ...failing(a, { service, port }))),
    ],
    10,
  );
  assert.equal(entries.length, 10);
  assert.deepEqual(
    groups.filter(({ check }) => check?.ok === false),
    [
      {
        key: 'failed sin',
        from: '1970-01-01T00:00:50.000Z',
        to: '1970-01-01T00:00:53.900Z',
        changes: 40,
        outages: 40,
        text: `check of ${a}:1000 failed: status 500`,
        mixed: true,
        check: { ok: false, region: 'sin' },
      },
    ],
  );
});
