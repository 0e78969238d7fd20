/** The trial of new checks, in a real engine whose checks are a function of the test. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { checkSettingsOf } from '../../../../src/projections/health/check-settings.ts';
import { allServers } from '../../../../src/projections/servers/registry.ts';
import { freeze } from '../../../support/freezes.ts';
import {
  a,
  app,
  applying,
  b,
  c,
  changing,
  checked,
  configurationOf,
  failing,
  order,
  server_networks,
  settingOverride,
} from '../../../support/given.ts';
import { until } from '../../../support/until.ts';

/** `servers`: of the region eu, and of `app` unless they name a service. */
function file(servers, health_check = {}, guards = {}) {
  const listed = servers.map((server) => ({ service: app, ...(typeof server === 'string' ? { address: server } : server) }));
  return configurationOf({
    overwatch: { server_networks },
    guards,
    dns: { zones: ['example.com'] },
    regions: [{ name: 'eu', health_check, servers: listed }],
    domains: [...new Set(listed.map(({ service }) => service))].map((name) => ({ name, regions: ['eu'] })),
  });
}

const onlyHealth = ({ path }) => (path === '/health' ? null : `status 404 for ${path}`);

/** All servers of the configuration are healthy. `errorOf`: the result of a check; undefined: none. */
async function node(test, configuration, errorOf = onlyHealth) {
  const samples = [];
  const gate = { opened: Promise.resolve() };
  async function tryChecks(active, sample, signal) {
    samples.push(sample.map(({ server }) => server));
    await Promise.race([gate.opened, new Promise((resolve) => signal.addEventListener('abort', resolve))]);
    const results = sample.map(({ server, request }) => [request, errorOf({ ...server, ...checkSettingsOf(active, server) })]);
    return new Map(results.filter(([, error]) => error !== undefined));
  }
  let decisions = 0;
  const recentQueries = () => ++decisions && { seconds: 0, queries: 0, names: new Map() };
  const world = { recentQueries, clock: virtualClock(0), random: () => 0, log: openMemoryLog({ node: 'test' }) };
  const engine = createEngine(machine.time, world, [], assert.fail, { tryChecks });
  engine.start();
  test.after(engine.stop);
  const execute = (command) => engine.execute(order(command));
  async function observe(events) {
    engine.observe(...events);
    await execute({ kind: 'attestAnswers' });
  }
  await execute(applying(configuration, { force: true }));
  await observe(allServers(engine.state.registry).map(({ service, address, port }) => checked(address, 'ok', { service, port })));
  function hold() {
    let open = () => {};
    gate.opened = new Promise((resolve) => (open = resolve));
    return open;
  }
  return { engine, execute, observe, samples, hold, decisions: () => decisions };
}

const typo = changing('region', 'eu', { health_check: { path: '/helth' } });
const summaries = ({ trial, error }) => trial?.map(({ summary }) => summary) ?? error;

it('rejects a mistyped check in a command, a reload and a dry run, and appends nothing', async (test) => {
  const { engine, execute } = await node(test, file([a, b, c]));
  const { position } = engine.state;
  const error = `${app} would have 0 healthy servers. eu: 0 of 3 servers pass the new check: status 404 for /helth (${a}:80 of ${app} and 2 more)`;
  for (const outcome of [
    await execute(typo),
    await execute(applying(file([a, b, c], { path: '/helth' }))),
    await engine.dryRun(order(typo)),
  ])
    assert.deepEqual([outcome.rejected, outcome.error], ['check-fails', error]);
  assert.equal(engine.state.position, position);
});

it('tries a server whose host is all that changes', async (test) => {
  const errorOf = ({ host }) => (host === 'www.example.com' ? null : `status 421 for ${host}`);
  const withHost = (host) => file([{ address: a, host }]);
  const { execute } = await node(test, withHost('www.example.com'), errorOf);
  const { rejected, error } = await execute(applying(withHost('ww.example.com')));
  assert.equal(rejected, 'check-fails');
  assert.match(error, /status 421 for ww\.example\.com/);
});

it('accepts a stricter check that fails one of three servers, unless the minimum is three', async (test) => {
  const errorOf = ({ address }) => (address === b ? 'status 503' : null);
  const { engine, execute } = await node(test, file([a, b, c]), errorOf);
  const summary = `eu: 2 of 3 servers pass the new check: status 503 (${b}:80 of ${app})`;
  const failures = [{ service: app, address: b, port: 80, error: 'status 503' }];
  assert.deepEqual((await engine.dryRun(order(typo))).trial, [{ region: 'eu', servers: 3, tried: 3, passed: 2, failures, summary }]);
  assert.deepEqual(summaries(await execute(typo)), [summary]);
  const strict = await node(test, file([a, b, c], {}, { min_healthy_servers: 3 }), errorOf);
  assert.match((await strict.execute(typo)).error, /would have 2 healthy servers\. eu: 2 of 3/);
});

it('protects the last server also without a minimum', async (test) => {
  const { execute } = await node(test, file([a], {}, { min_healthy_servers: 0 }));
  assert.equal((await execute(typo)).rejected, 'check-fails');
});

it('counts a new server by its result, so the only one can be replaced by one that works', async (test) => {
  const { execute } = await node(test, file([a]), ({ address, port }) => (address === b && port === 80 ? null : 'connection refused'));
  for (const wrong of [c, { address: a, port: 81 }]) assert.equal((await execute(applying(file([wrong])))).rejected, 'check-fails');
  assert.equal((await execute(applying(file([{ address: b, weight: 0 }])))).rejected, 'would-empty-service');
  assert.deepEqual(summaries(await execute(applying(file([b])))), ['eu: 1 of 1 server passes the new check']);
});

it('accepts failures of a new name, and of one that has no healthy server', async (test) => {
  const { execute, observe } = await node(test, file([a]), () => 'connection refused');
  assert.deepEqual(summaries(await execute(applying(file([a, { service: 'new.example.com', address: b }])))), [
    `eu: 0 of 1 server passes the new check: connection refused (${b}:80 of new.example.com)`,
  ]);
  await observe(failing(a));
  assert.equal((await execute(typo)).trial[0].passed, 0);
});

it('does not count a passing server that an override keeps out', async (test) => {
  const { execute } = await node(test, file([a, b]), ({ address }) => (address === b ? null : 'status 404'));
  await execute(settingOverride(b, 'down'));
  assert.equal((await execute(typo)).rejected, 'check-fails');
});

it('does not count a passing server that a freeze keeps out', async (test) => {
  const { execute, observe } = await node(test, file([a, b]), ({ address }) => (address === b ? null : 'status 404'));
  await observe(failing(b));
  await execute(freeze());
  assert.equal((await execute(typo)).rejected, 'check-fails');
});

it('tries nothing without new checks, with force, or for a change that is rejected anyway', async (test) => {
  const { execute, samples } = await node(test, file([a, b]));
  const register = { kind: 'registerServer', service: app, address: '127.0.0.9', port: 80, region: null, weight: 100, force: false };
  assert.equal((await execute(register)).rejected, 'server-network');
  assert.equal((await execute(applying(file([{ address: c, weight: 0 }])))).rejected, 'would-empty-service');
  const unaltered = applying(file([{ address: a, weight: 5 }, b], { path: '/health', interval: '1m', failure_threshold: 5 }));
  for (const command of [unaltered, settingOverride(a, 'drain'), { ...typo, force: true }])
    assert.deepEqual(Object.keys(await execute(command)), ['events', 'repeated']);
  assert.deepEqual(samples, []);
});

it('executes other commands during a trial, and judges by the state after it', async (test) => {
  const { execute, samples, hold } = await node(test, file([a, b]), ({ address }) => (address === b ? null : 'status 404'));
  const open = hold();
  const tried = execute(typo);
  await until('the trial', () => samples.length === 1);
  assert.equal((await execute(settingOverride(b, 'drain'))).events[0].type, 'override.set');
  open();
  assert.equal((await tried).rejected, 'check-fails');
});

it('does not use the results of a check that another change has altered meanwhile', async (test) => {
  const { execute, samples, hold } = await node(test, file([a]), () => null);
  const open = hold();
  const tried = execute(typo);
  await until('the trial', () => samples.length === 1);
  await execute(applying(file([{ address: a, host: 'other' }]), { force: true }));
  open();
  assert.match((await tried).error, /another change altered its servers or checks during the trial/);
});

it('ends a trial when the engine stops', async (test) => {
  const { engine, execute, samples, hold } = await node(test, file([a]), () => null);
  hold();
  const tried = execute(typo);
  await until('the trial', () => samples.length === 1);
  await engine.stop();
  assert.equal((await tried).rejected, 'log-unavailable');
});

it('sends one request for the servers of several names that share it', async (test) => {
  const { execute, samples } = await node(test, file([a, { service: 'www.example.com', address: a }]));
  const shared = changing('region', 'eu', { health_check: { path: '/helth', host: app } });
  assert.match((await execute(shared)).error, /0 healthy servers\. eu: 0 of 2 servers/);
  // Without a host, each request has its own name.
  await execute(typo);
  assert.deepEqual([samples[0].length, samples[1].length], [1, 2]);
});

it('keeps the status of a server without a result, and says that it was not tried', async (test) => {
  const { execute } = await node(test, file([a]), () => undefined);
  assert.deepEqual(summaries(await execute(typo)), ['eu: not tried because this overwatch was too busy: 1 server']);
  const { error, remedy } = await execute(applying(file([b], { path: '/helth' })));
  assert.match(error, /0 healthy servers, because its new servers are not among those that were tried\. eu: not tried/);
  assert.match(remedy, /^repeat the change when this overwatch is less busy/);
  const many = Array.from({ length: 129 }, (_, index) => `10.9.0.${index + 1}`);
  assert.match((await execute(applying(file(many)))).remedy, /^change fewer servers at a time/);
});

it('decides a command once if only check results came during its trial', async (test) => {
  const { engine, execute, samples, hold, decisions } = await node(test, file([a], {}, { max_shift: 0.5 }), () => null);
  const [open, before] = [hold(), decisions()];
  const tried = execute(typo);
  await until('the trial', () => samples.length === 1);
  engine.observe(checked(a, 'ok'));
  open();
  assert.equal((await tried).events[0].type, 'region.changed');
  assert.equal(decisions() - before, 1);
});

const onlyAtA = ({ address }) => (address === a ? null : 'connection refused');

it('rejects failing servers in place of a static address', async (test) => {
  const other = { name: 'other', type: 'A', address: a };
  const zones = [{ name: 'example.com', records: [{ name: 'app', type: 'A', address: a }, other] }];
  const { execute } = await node(test, configurationOf({ dns: { zones } }), onlyAtA);
  const { dns } = configurationOf({ dns: { zones: [{ name: 'example.com', records: [other] }] } });
  assert.equal((await execute(applying({ ...file([b]), dns }))).rejected, 'check-fails');
  assert.equal((await execute(applying({ ...file([a]), dns }))).rejected, undefined);
});

it('protects a name whose failing servers are still answered, and lets its check change', async (test) => {
  const keeping = (servers, check = {}) => {
    const { dns, ...others } = file(servers, check);
    return { ...others, dns: { ...dns, return_last_healthy: true } };
  };
  const { execute, observe } = await node(test, keeping([a]), () => 'status 503');
  await observe(failing(a));
  assert.match((await execute(changing('domain', app, 'remove'))).error, /is answered although its checks fail/);
  assert.equal((await execute(applying(keeping([b])))).rejected, 'check-fails');
  assert.equal((await execute(applying(keeping([a], { path: '/ready' })))).rejected, undefined);
});

it('shows the trial in a forced dry run, and rejects nothing', async (test) => {
  const { engine } = await node(test, file([a]));
  const [summary] = summaries(await engine.dryRun(order({ ...typo, force: true })));
  assert.match(summary, /^eu: 0 of 1 server passes the new check: status 404/);
});

it('tries one successor of each name before further ones', async (test) => {
  const onPort = (port) =>
    Array.from({ length: 1_200 }, (_, index) => ({
      service: `n${index >> 2}.example.com`,
      address: `10.0.${index >> 8}.${index & 255}`,
      port,
    }));
  const { execute } = await node(test, file(onPort(80)));
  assert.equal((await execute(applying(file(onPort(81))))).error, undefined);
});
