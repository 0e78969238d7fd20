/** An agent reads real files, and reports to two overwatches. */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { type TestContext, test } from 'node:test';
import { encodeAuthenticated } from '../../../../../src/cluster/identity/agent-messages.ts';
import { type AgentReadings, createAgentMetrics } from '../../../../../src/nodes/agent/agent-metrics.ts';
import type { AgentSettings } from '../../../../../src/nodes/agent/agent-settings.ts';
import type { RequestReport } from '../../../../../src/nodes/agent/links/outgoing-messages.ts';
import { startRequestReports } from '../../../../../src/nodes/agent/reports/request-reports.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { logFolder } from '../../../../support/followed-logs.ts';
import { logLines, type Request, traefikCommonLine } from '../../../../support/log-lines.ts';

const [www, shop] = ['www.example.com', '*.shop.example.com'];
const check = { client: '192.0.2.53', userAgent: 'opengslb-check/0.6.0' };

async function start(context: TestContext, names?: readonly string[], folder = logFolder(context)) {
  const { files, clock, path, write, pass } = folder;
  const settingsWith = (logs: unknown) => ({ heartbeat: { interval: '10s' }, backends: [], access_logs: logs }) as unknown as AgentSettings;
  const sent = { ns1: [] as RequestReport[], ns2: [] as RequestReport[] };
  const logged: unknown[][] = [];
  write();
  const reports = startRequestReports(files, {
    settings: settingsWith([{ path, names }]),
    clock,
    folder: dirname(path),
    logger: { info: (...args: unknown[]) => logged.push(args), warn: (...args: unknown[]) => logged.push(args) },
    links: {
      enrolled: () => [{ overwatch: 'ns1', address: check.client }],
      reportRequests(reportFor) {
        for (const [overwatch, own] of Object.entries(sent)) own.push(reportFor(overwatch));
        encodeAuthenticated({ type: 'requests', agent: 'web', boot: 1, sequence: 1, ...reportFor('ns1') }, new Uint8Array(32));
      },
    },
  });
  context.after(reports.stop);
  reports.send();
  const served = [www, shop].map((name) => ({ name, hostNames: [name], checkMarks: ['/healthz', 'our monitor'] }));
  reports.receiveNames({ overwatch: 'ns1', digest: '0123456789abcdef', names: served });
  await pass(0);
  const last = () => sent.ns1.at(-1) as RequestReport;
  return {
    path,
    clock,
    pass,
    sent,
    logged,
    reports,
    last,
    reload: (logs: unknown = [{ path, names }]) => reports.apply(settingsWith(logs)),
    totals: () => last().names.map(({ name, requestsTotal, errorsTotal }) => [name, requestsTotal, errorsTotal]),
    state: () => last().logs[0]?.state,
    /** Writes the requests every ten seconds. */
    async serve(times: number, format: (request: Request) => string, ...requests: Request[]) {
      for (let time = 0; time < times; time++) {
        write(...requests.map((request) => format({ at: clock.now(), ...request })));
        await pass(10);
      }
    },
  };
}

const clients = (request: Request) => Array.from({ length: 20 }, (_, index) => ({ client: `10.1.${index}.7`, ...request }));

test('counts by the host names of each overwatch', async (context) => {
  const { serve, totals, sent, reports, last } = await start(context);
  await serve(1, logLines.caddy, {}, { status: 502 }, { status: 503 }, { host: 'a.b.shop.example.com' }, { host: 'shop.example.com' });
  await serve(1, logLines.nginx, {});
  assert.deepEqual(totals(), [
    [www, 3, 1],
    [shop, 1, 0],
    [null, 1, 0],
  ]);
  assert.deepEqual([last().namesDigest, sent.ns2.at(-1)?.namesDigest, sent.ns2.at(-1)?.names.length], ['0123456789abcdef', '', 1]);
  assert.deepEqual(reports.status().access_logs?.[0]?.lines, { counted: 5, checks: 0, unmatched: 1, ignored: 0 });
});

test('reports passed requests, and counts them as no errors of clients', async (context) => {
  const { serve, totals, sent, reports } = await start(context);
  reports.receiveNames({ overwatch: 'ns1', digest: '0123456789abcdef', names: [] });
  for (const mark of ['passed', 'received']) await serve(1, (request) => `${logLines.nginx(request)} ${mark}`, {}, { status: 502 });
  const found = sent.ns2.at(-1)?.names[0];
  assert.deepEqual([found?.passed, found?.servesPassed], [{ served: 1, lost: 2, agoMs: found?.passed?.agoMs }, true]);
  assert.deepEqual(totals(), [[null, 4, 2]]);
});

test('reports a log without requests as empty', async (context) => {
  const { sent, reports } = await start(context);
  reports.send();
  assert.equal(sent.ns2.at(-1)?.logs[0]?.sign, 'empty');
});

test('has the counts in its metrics', async (context) => {
  const { serve, reports, path } = await start(context);
  await serve(1, logLines.caddy, {}, { status: 502 }, check);
  const metrics = createAgentMetrics(machine, {
    status: () => ({ backends: [], overwatches: [], ...reports.status() }),
    ...Object.fromEntries(['discardedResults', 'containerRestarts'].map((name) => [name, () => 0])),
    delays: () => [],
    signals: () => null,
    badSignals: () => new Set(),
    gossipCounters: () => Promise.reject(new Error('not started')),
    version: '0.6.0',
    agent: 'web',
    region: 'eu',
  } as unknown as AgentReadings);
  const text = (await metrics.render()).join('');
  for (const sample of [
    `access_log_ok{path="${path}"} 1`,
    `access_log_lines_total{path="${path}",result="checks"} 1`,
    `requests_total{service="${www}"} 2`,
    `request_errors_total{service="${www}"} 1`,
  ])
    assert(text.includes(`opengslb_agent_${sample}\n`), sample);
});

test('keeps its counts through a reload, unless the log or its names change', async (context) => {
  const { serve, totals, reload, path, pass, last, reports } = await start(context, [www]);
  await serve(1, logLines.nginx, {});
  reload();
  await serve(1, logLines.nginx, {});
  assert.deepEqual(totals(), [[www, 2, 0]]);
  reload([{ path }]);
  await serve(1, logLines.nginx, {});
  assert.deepEqual(totals(), [[null, 1, 0]]);
  reload([]);
  await pass(10);
  assert.deepEqual([last().logs, last().names, reports.status()], [[], [], {}]);
});

test('reports every two seconds while many networks get errors', async (context) => {
  const { serve, sent, last } = await start(context);
  await serve(3, logLines.nginx, ...clients({}));
  assert.equal(sent.ns1.length, 1 + 3);
  await serve(3, logLines.nginx, ...clients({ status: 500 }));
  assert.equal(sent.ns1.length, 4 + 15);
  assert.equal(last().names[0]?.counts.failingNetworks, 20);
});

test('counts a request at its time, but not in the future', async (context) => {
  const { serve, last, clock, state } = await start(context);
  await serve(1, logLines.nginx, ...clients({ at: clock.now() - 3_600_000 }));
  assert.deepEqual([state(), last().names], ['not-understood', []]);
  await serve(1, logLines.nginx, ...clients({ at: clock.now() - 100_000, status: 500 }));
  assert((last().names[0]?.counts.spanMs ?? 0) > 100_000);
  await serve(1, logLines.caddy, { at: clock.now() + 3_600_000 });
  assert.deepEqual([state(), last().names[1]?.counts.requests], ['read', 1]);
});

for (const [name, olderLines, errors] of [
  [
    'a timeout of Apache at its end',
    [
      [60, 502],
      [900, 504],
    ],
    40,
  ],
  [
    'the errors in an old buffer of nginx at their time',
    [
      [101, 200],
      [100, 502],
    ],
    0,
  ],
] as const)
  test(`counts ${name}`, async (context) => {
    const { serve, last, clock } = await start(context);
    const older = olderLines.flatMap(([seconds, status]) => clients({ at: clock.now() - 1_000 * seconds, status }));
    await serve(1, logLines.apache, ...clients({}), ...clients({}), ...older);
    assert.equal(last().names[0]?.counts.errors, errors);
  });

test('reports a log with 1,000 pages for other host names, until it has one for ours', async (context) => {
  const { serve, state, last } = await start(context);
  const others = (status: number) => clients({ host: 'other.example', status });
  await serve(
    1,
    logLines.caddy,
    ...Array.from({ length: 50 }, () => [...others(200), ...others(404)])
      .flat()
      .slice(1),
  );
  assert.equal(state(), 'read');
  await serve(1, logLines.caddy, { host: 'other.example' });
  assert.deepEqual([state(), last().logs[0]?.reason], ['not-understood', 'none of its requests is for a name of this host']);
  await serve(1, logLines.caddy, {});
  assert.equal(state(), 'read');
});

test('counts no check as a request', async (context) => {
  const { serve, totals } = await start(context);
  const { client } = check;
  await serve(1, logLines.nginx, check, { client, userAgent: 'our monitor' }, { client, path: '/healthz' }, { userAgent: 'our monitor' });
  await serve(1, logLines.traefik, { client, path: '/healthz?token=1' }, { client }, { path: '/healthz' });
  assert.deepEqual(totals(), [
    [null, 2, 0],
    [www, 2, 0],
  ]);
});

test('reports only a log that has stopped showing the checks of a known address', async (context) => {
  const { serve, pass, state, reload, logged } = await start(context);
  await serve(5, logLines.nginx, { userAgent: check.userAgent });
  await pass(400);
  assert.equal(state(), 'read');
  await serve(5, logLines.nginx, check);
  await pass(25);
  assert.equal(state(), 'read');
  await pass(30);
  assert.equal(state(), 'no-checks');
  reload();
  await pass(10);
  assert.deepEqual(
    logged.map(([, message]) => message),
    ['access log has a problem', 'access log problem ended'],
  );
});

test("counts no line that a client has written into Traefik's common format", async (context) => {
  const { serve, totals, state } = await start(context);
  const user = `\n${clients({ status: 500 }).map(logLines.caddy).join('\n')}\n`;
  await serve(3, traefikCommonLine, { user });
  assert.deepEqual([state(), totals()], ['not-understood', []]);
  await serve(7, logLines.traefik, {});
  assert.equal(state(), 'read');
});

test('puts nothing of a client into a message, its own log or its status', async (context) => {
  const { serve, sent, logged, reports, state, last } = await start(context);
  const secrets = { client: '172.70.99.77', user: 'secret', path: '/secret', referer: 'secret', userAgent: 'secret' };
  for (const format of Object.values(logLines))
    await serve(
      1,
      format,
      secrets,
      { ...secrets, status: 500 },
      { ...secrets, host: 'secret.shop.example.com' },
      { ...secrets, host: 'secret' },
    );
  assert.deepEqual([state(), last().names.map(({ isProxied }) => isProxied)], ['proxy', [true, true, true]]);
  await serve(5, () => '172.70.99.77 secret', ...clients({}));
  assert.equal(state(), 'not-understood');
  assert.doesNotMatch(JSON.stringify([sent, logged, reports.status()]), /secret|172\.70|11290211/);
});

test('takes a log for filtered until it has shown a success, and remembers that across a restart', async (context) => {
  const folder = logFolder(context);
  const first = await start(context, [www], folder);
  await first.serve(3, logLines.nginx, ...clients({ status: 500 }));
  assert.equal(first.last().names[0]?.finding, 'filtered');
  await first.serve(2, logLines.nginx, check, ...clients({ status: 500 }));
  assert.equal(first.last().names[0]?.finding, undefined);
  first.reports.stop();
  const second = await start(context, [www], folder);
  await second.serve(3, logLines.nginx, ...clients({ status: 500 }));
  assert.deepEqual([second.last().names[0]?.finding, second.last().names[0]?.counts.failedPercent], [undefined, 100]);
});

test('lists a name whose checks and requests appear under another host name', async (context) => {
  const { serve, last } = await start(context);
  await serve(8, logLines.apacheWithHost, check);
  assert.deepEqual(last().unlogged, []);
  await serve(4, logLines.apacheWithHost, check);
  assert.deepEqual(last().unlogged, [shop]);
  await serve(1, logLines.apacheWithHost, { ...check, host: 'a.shop.example.com' });
  assert.deepEqual(last().unlogged, []);
});

test('takes the lines of one name for filtered beside the successes of another', async (context) => {
  const { serve, last } = await start(context);
  await serve(3, logLines.nginxWithHost, { host: 'a.shop.example.com' }, ...clients({ status: 500 }));
  assert.deepEqual(Object.fromEntries(last().names.map(({ name, finding }) => [name, finding])), { [www]: 'filtered', [shop]: undefined });
});

for (const [what, path, finding] of [
  ['a page that was prompt', '/items/8?page=3', 'hanging'],
  ['a poll that has never been served', '/events', undefined],
  ['a poll that has been served after a long wait', '/poll', undefined],
])
  test(`visitors who give up ${what} have ${finding ?? 'no'} pages`, async (context) => {
    const { serve, last } = await start(context);
    await serve(1, logLines.caddy, ...clients({ path: '/items/7' }), { path: '/poll', durationMs: 25_000 }, { path: '/poll' });
    await serve(4, logLines.caddy, ...clients({ path, status: 0, durationMs: 10_000 }));
    assert.equal(last().names[0]?.finding, finding);
  });

test('visitors who only follow links have no hanging pages in a log with milliseconds', async (context) => {
  const { serve, last } = await start(context);
  const inMilliseconds = (request: Request) => JSON.stringify({ ...JSON.parse(logLines.caddy(request)), duration: request.durationMs });
  await serve(1, inMilliseconds, ...clients({ durationMs: 20 }));
  await serve(4, inMilliseconds, ...clients({ status: 0, durationMs: 300 }));
  assert.equal(last().names[0]?.finding, undefined);
  await serve(4, inMilliseconds, ...clients({ status: 0, durationMs: 10_002 }));
  assert.equal(last().names[0]?.finding, 'hanging');
});

test('trusts the log of a standby whose checks have its address as their host', async (context) => {
  const { serve, last } = await start(context);
  await serve(3, logLines.caddy, { ...check, host: '192.0.2.2' }, ...clients({ status: 500 }));
  assert.deepEqual([last().names[0]?.name, last().names[0]?.finding], [www, undefined]);
});
