/** The check by name: which requests run, which result counts, and what the log remembers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { singleTargetsOf } from '../../../../src/inputs/health/checks/combined-check.ts';
import { hostHeader } from '../../../../src/inputs/health/connection/connection.ts';
import { createHealthChecker } from '../../../../src/inputs/health/health-checker.ts';
import { nameCheckRunner } from '../../../../src/inputs/health/name-checks.ts';
import { createNameResults } from '../../../../src/inputs/health/servers/name-results.ts';
import { triedEvents } from '../../../../src/inputs/health/servers/old-checks.ts';
import { validationTargets } from '../../../../src/inputs/health/servers/scheduled-checks.ts';
import { createTrialChecks } from '../../../../src/inputs/health/servers/trial-checks.ts';
import { createVoter } from '../../../../src/inputs/health/servers/voter.ts';
import { watchBackends } from '../../../../src/nodes/agent/backends/watched-backends.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { checkpointOf } from '../../../../src/projections/checkpoint.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { healthOf } from '../../../../src/projections/health/health.ts';
import { failingNameChecks } from '../../../../src/projections/health/name-checks.ts';
import { effectiveStatusOf } from '../../../../src/projections/servers/effective-status.ts';
import { allServers, serverOf } from '../../../../src/projections/servers/registry.ts';
import { a, app, applied, at, b, c, configurationOf, configured, deregistered, registered, stateOf } from '../../../support/given.ts';

const noSecrets = new Map();

function file(check = {}, { names = [app], server = {} } = {}) {
  const serversAt = (...addresses) => names.flatMap((service) => addresses.map((address) => ({ service, address, ...server })));
  const health_check = { interval: '10s', timeout: '2s', retry_interval: '10s', ...check };
  return configurationOf({
    regions: [
      { name: 'eu', health_check, servers: serversAt(a, b) },
      { name: 'us', health_check, servers: serversAt(c) },
    ],
    domains: names.map((name) => ({ name, regions: ['eu', 'us'] })),
  });
}

const isByName = (target) => target.hostWithPort === true;
const unconnected = { status: null, dnsUs: null, connectUs: 1, tlsUs: null, firstByteUs: null, totalUs: 1 };

/** `respond` returns a status, `hangs` or an error. */
function serving(respond, clock = virtualClock(0)) {
  const requests = [];
  const checks = async (target) => {
    requests.push(target);
    const status = respond(target);
    if (status === 'hangs') await new Promise((resolve) => clock.schedule(clock.now() + target.timeoutMs, resolve));
    if (typeof status === 'string') return { ...unconnected, ok: false, error: status === 'hangs' ? 'no answer within 2s' : status };
    return { ...unconnected, status, firstByteUs: 1, ok: status === 200, error: status === 200 ? null : `status ${status}` };
  };
  async function wait(seconds) {
    for (let step = 0; step < 10 * seconds; step += 1) {
      await new Promise(setImmediate);
      await clock.moveTo(clock.now() + 100);
    }
  }
  return { requests, checks, wait, clock };
}

function checking(configuration, respond, state = stateOf(at(0, ...configured(configuration)))) {
  const { requests, checks, wait, clock } = serving(respond, virtualClock(state.at));
  const events = [];
  function observe(...observed) {
    events.push(...observed);
    for (const event of observed) evolve(state, { position: state.position + 1, at: clock.now(), node: 'fra', v: 1, ...event });
  }
  const targets = validationTargets(state, () => noSecrets);
  const checker = createHealthChecker({
    clock,
    checks,
    maxConcurrent: Infinity,
    run: nameCheckRunner(checks, clock, createNameResults({ state, observe }, clock)),
    record: (results) => observe(...results.map((data) => ({ type: 'validation.recorded', data }))),
    recordParts: (scheduled, measured) => observe(...triedEvents(state, scheduled, measured)),
  });
  return {
    state,
    requests,
    checks,
    targets,
    observe,
    tried: () => events.filter(({ type }) => type === 'name_check.tried'),
    statuses: (port = 80) => [a, b, c].map((address) => healthOf(state.health, app, address, port)?.status),
    answered: () => answerOf(state, app).candidates.flatMap(({ address, answers }) => (answers ? address : [])),
    failing: () => failingNameChecks(state).map(({ region, error }) => `${region}: ${error}`),
    wait(seconds) {
      checker.setChecks(targets());
      return wait(seconds);
    },
  };
}

const allHealthy = ['healthy', 'healthy', 'healthy'];
const byName = (status) => (target) => (isByName(target) ? status : 200);

describe('the Host header of a check', () => {
  const rows = [
    ['the name', {}, {}, [app]],
    ['the name with its port', {}, { server: { port: 8080 } }, [`${app}:8080`]],
    ['the name for gRPC', { type: 'grpc' }, {}, [app]],
    ['the address with host: none', { host: 'none' }, {}, [a]],
    ['the address with host: none on the server', { host: 'www.test' }, { server: { host: 'none' } }, [a]],
    ['the address for a wildcard', {}, { names: ['*.example.com'] }, [a]],
    ['the host of the server', {}, { server: { host: 'own.test', port: 8080 } }, ['own.test']],
    ['left to a Host among the headers', { headers: { host: 'www.test' } }, {}, [a]],
    ['the name for parts at the own address only', { all: [{}, { address: c }, { type: 'tcp' }] }, {}, [app, c, a]],
  ];
  for (const [name, check, more, expected] of rows) {
    it(`is ${name}`, () => {
      const [first] = checking(file(check, more), () => 200).targets();
      assert.deepEqual(singleTargetsOf(first.check).map(hostHeader), expected);
    });
  }
});

describe('a site that passes by name', () => {
  it('gets one request in each interval, and fails behind a working default site', async () => {
    let isDead = false;
    const node = checking(file(), (target) => (isDead && isByName(target) && target.address !== b ? 502 : 200));
    await node.wait(0.5);
    assert.deepEqual(node.requests.map(hostHeader), [app, app, app]);
    isDead = true;
    await node.wait(31);
    assert.deepEqual([node.statuses(), node.failing()], [['unhealthy', 'healthy', 'unhealthy'], []]);
    assert.ok(node.requests.every(isByName));
  });

  it('is healthy from its first check although the address fails', async () => {
    const node = checking(file(), (target) => (isByName(target) ? 200 : 444));
    await node.wait(0.5);
    assert.deepEqual(node.statuses(), allHealthy);
  });

  it('makes 502 a failure on the servers of all its regions', async () => {
    const node = checking(file(), (target) => (isByName(target) && target.address !== a ? 502 : 200));
    await node.wait(31);
    assert.deepEqual([node.statuses(), node.failing()], [['healthy', 'unhealthy', 'unhealthy'], ['us: status 502']]);
  });

  it('is remembered by a checkpoint and for new servers, until the name is removed', async () => {
    const first = checking(file(), () => 200);
    await first.wait(1);
    first.observe(deregistered(c), registered(c, { region: 'us' }));
    const restored = stateOf(at(first.state.at, { type: 'log.checkpoint', data: checkpointOf(first.state) }));
    const node = checking(undefined, byName(502), restored);
    await node.wait(31);
    assert.deepEqual(node.statuses(), ['unhealthy', 'unhealthy', 'unhealthy']);
    node.observe(applied(file({}, { names: ['other.example.com'] })));
    assert.equal(node.state.nameChecks.size, 0);
  });

  it('shares few events with hundreds of other names', async () => {
    const names = Array.from({ length: 400 }, (_, index) => `n${index}.example.com`);
    const node = checking(file({}, { names }), () => 200);
    await node.wait(11);
    assert.equal([...node.state.nameChecks.values()].flat().length, 800);
    assert.ok(node.tried().length <= 50, `${node.tried().length} events`);
  });
});

describe('a site that has passed by name, and then responds below 500', () => {
  /** `byName` has the status by name of each address, and `plain` that of the plain request. */
  async function passedSite(configuration = file()) {
    const site = { byName: {}, plain: 200 };
    const node = checking(configuration, (target) => (isByName(target) ? (site.byName[target.address] ?? 200) : site.plain));
    await node.wait(1);
    return Object.assign(site, node);
  }
  const everywhere = (status) => ({ [a]: status, [b]: status, [c]: status });

  for (const status of [301, 401, 404]) {
    it(`keeps all servers after ${status} on all, and still loses one to 502`, async () => {
      const site = await passedSite();
      site.byName = everywhere(status);
      await site.wait(41);
      assert.deepEqual(site.answered(), [a, b, c]);
      site.byName[b] = 502;
      await site.wait(31);
      assert.deepEqual(site.answered(), [a, c]);
    });
  }

  it('prefers the servers that still pass, until the site passes again', async () => {
    const site = await passedSite();
    site.byName = { [a]: 404 };
    await site.wait(41);
    const { status, reason } = effectiveStatusOf(site.state, serverOf(site.state.registry, app, a, 80));
    assert.deepEqual([site.answered(), status], [[b, c], 'healthy']);
    assert.match(reason, /^passing a plain request only; the check for app.example.com fails since .*: status 404$/);
    assert.equal(site.tried().filter(({ data }) => data.server).length, 1);
    site.byName = {};
    await site.wait(11);
    assert.deepEqual(site.answered(), [a, b, c]);
  });

  it('returns to such a server when the others fail, also after a checkpoint', async () => {
    const first = await passedSite();
    first.byName = { [a]: 301 };
    await first.wait(11);
    const restored = stateOf(at(first.state.at, { type: 'log.checkpoint', data: checkpointOf(first.state) }));
    const node = checking(undefined, (target) => (target.address === a ? byName(301)(target) : 503), restored);
    assert.deepEqual(node.answered(), [b, c]);
    await node.wait(31);
    assert.deepEqual(node.answered(), [a]);
  });

  it('ends that preference with host: none', async () => {
    const site = await passedSite();
    site.byName = { [a]: 301 };
    await site.wait(11);
    site.observe(applied(file({ host: 'none' })));
    assert.deepEqual(site.answered(), [a, b, c]);
  });

  it('ends that preference by the old check while a changed one fails', async () => {
    const site = await passedSite();
    site.byName = { [a]: 401 };
    await site.wait(11);
    const respond = (target) => (target.path === '/helth' ? 404 : 200);
    const restored = stateOf(at(site.state.at, { type: 'log.checkpoint', data: checkpointOf(site.state) }));
    const node = checking(undefined, respond, restored);
    node.observe(applied(file({ path: '/helth' })));
    assert.deepEqual(node.answered(), [b, c]);
    await node.wait(11);
    assert.deepEqual(node.answered(), [a, b, c]);
  });

  it('takes a rate limit for neither a failure nor a lapse', async () => {
    const site = await passedSite();
    site.byName = { [a]: 429 };
    await site.wait(41);
    assert.deepEqual(site.answered(), [a, b, c]);
  });

  it('fails if the plain request fails too', async () => {
    const site = await passedSite();
    Object.assign(site, { byName: everywhere(403), plain: 403 });
    await site.wait(31);
    assert.deepEqual(site.answered(), []);
  });

  it('gets the vote of a peer, and passes the trial of a new server', async () => {
    const site = await passedSite();
    site.byName = everywhere(301);
    const { state, checks, targets } = site;
    const [server] = allServers(state.registry);
    const trial = createTrialChecks(
      machine,
      { current: noSecrets },
      () => checks,
      () => state.nameChecks,
    );
    const results = await trial(state.configuration, [{ server, request: a }], new AbortController().signal);
    const [vote] = await createVoter({ interfaces: () => ({}) }, { state, checks, targets, isBypassed: () => false }).vote([server]);
    assert.deepEqual([results.get(a), vote.ok], [null, true]);
  });
});

describe('a site that fails by name', () => {
  for (const failure of [301, 404, 'hangs', 'certificate is for another name']) {
    it(`stays healthy by its address, and is asked less and less often: ${failure}`, async () => {
      const node = checking(file(), byName(failure));
      await node.wait(300);
      assert.deepEqual([node.statuses(), node.failing().length, node.tried().length], [allHealthy, 2, 2]);
      assert.equal(node.requests.filter((target) => isByName(target) && target.address === a).length, 5);
    });
  }

  it('has the error in its explanation, until the check by name passes', async () => {
    let status = 301;
    const node = checking(file(), (target) => byName(status)(target));
    const reason = () => effectiveStatusOf(node.state, serverOf(node.state.registry, app, c, 80)).reason;
    await node.wait(1);
    assert.equal(reason(), `passing a plain request, which counts until the check for ${app} passes; that fails: status 301`);
    status = 200;
    await node.wait(21);
    assert.deepEqual([reason(), node.failing()], ['passing', []]);
  });

  it('is no longer reported after host: none, or without servers', async () => {
    const node = checking(file(), byName(301));
    await node.wait(1);
    node.observe(deregistered(c));
    assert.deepEqual(node.failing(), ['eu: status 301']);
    node.observe(applied(file({ host: 'none' })));
    assert.deepEqual(node.failing(), []);
  });

  it('is not reported while its address fails too, and a closed port gets one request', async () => {
    const node = checking(file(), ({ address }) => (address === c ? 'connection refused' : 503));
    await node.wait(0.5);
    assert.deepEqual([node.failing(), node.requests.filter(({ address }) => address === c).length], [[], 1]);
  });

  it('keeps its answer behind a proxy that matches the host without the port', async () => {
    const node = checking(file({ host: 'www.test' }, { server: { port: 8080 } }), (target) =>
      hostHeader(target) === 'www.test' ? 200 : 503,
    );
    await node.wait(31);
    assert.deepEqual([node.statuses(8080), node.failing().length], [allHealthy, 2]);
  });

  it('keeps its answer if a proxy refuses the tunnel for the name', async () => {
    const node = checking(file({ proxy: 'http://192.0.2.9:3128' }), byName('connection refused'));
    await node.wait(1);
    assert.deepEqual(node.statuses(), allHealthy);
  });

  it('is not proved by another part of its check', async () => {
    const node = checking(file({ any: [{}, { type: 'tcp', port: 22 }] }), byName(301));
    await node.wait(1);
    assert.deepEqual([node.statuses(), node.failing().length], [allHealthy, 2]);
  });

  it('is not proved by its old check', async () => {
    const node = checking(file({ type: 'tcp' }), byName(301));
    await node.wait(1);
    node.observe(applied(file()));
    await node.wait(1);
    assert.equal(node.state.pendingChecks.size, 0);
    await node.wait(31);
    assert.deepEqual([node.statuses(), node.failing().length], [allHealthy, 2]);
  });
});

it('lets trials and votes ask for what counts', async () => {
  let status = 200;
  const node = checking(file(), (target) => byName(target.address === c ? 301 : status)(target));
  await node.wait(1);
  status = 502;
  const { state, checks, targets } = node;
  const servers = allServers(state.registry);
  const trial = createTrialChecks(
    machine,
    { current: noSecrets },
    () => checks,
    () => state.nameChecks,
  );
  const sample = servers.map((server) => ({ server, request: server.address }));
  const results = await trial(state.configuration, sample, new AbortController().signal);
  const votes = await createVoter({ interfaces: () => ({}) }, { state, checks, targets, isBypassed: () => false }).vote(servers);
  assert.deepEqual(
    [[a, b, c].map((address) => results.get(address) === null), votes.map(({ ok }) => ok)],
    [
      [false, false, true],
      [false, false, true],
    ],
  );
});

it('applies to the checks of an agent too', async () => {
  let status = 200;
  const { checks, clock, wait } = serving((target) => byName(target.address === b ? 301 : status)(target));
  const backends = [a, b].map((address) => ({ service: app, address, port: 80, weight: 1, health_check: { interval: '1s' } }));
  const configuration = { ...file(), agent: { backends } };
  const watched = watchBackends({}, { configuration, clock, checks, changed() {}, failed() {} });
  await wait(1);
  status = 502;
  await wait(4);
  assert.deepEqual(
    watched.list().map(({ healthy }) => healthy),
    [false, true],
  );
});
