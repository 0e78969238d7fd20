/** When the checks of peers count for a server on the own host, and what their reports do to the answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { cutOffReportsOf, failureReportFor } from '../../../../src/projections/health/host-reports.ts';
import { outsideResultsOf } from '../../../../src/projections/health/own-host.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import { frozen } from '../../../support/freezes.ts';
import {
  a,
  a6,
  app,
  at,
  b,
  checked,
  configured,
  failing,
  oneDomain,
  overridden,
  restated,
  stateOf,
  times,
} from '../../../support/given.ts';
import { resultOf } from '../../../support/ill-servers.ts';

const now = 600_000;
const own = new Set([a]);
const settings = {
  overwatch: { validation: { check_interval: '5s', outlier_detection: true } },
  dns: { return_last_healthy: true },
};
const servers = [a, { address: b, region: 'us' }];
const failover = (domain = {}, rest = settings) => oneDomain(servers, { routing_algorithm: 'failover', ...domain }, rest);
const installed = (configuration = failover()) => at(1_000, ...configured(configuration), checked(a, 'ok'), checked(b, 'ok'));
const bothPass = at(now, checked(a, 'ok'), checked(b, 'ok'));
const reported = (address, kind, ...peers) => ({ type: 'outside.reported', data: { service: app, address, port: 80, kind, peers } });
const finding = (result, more = {}) => ({ peer: 'web2', result, checkedAt: now - 4_000, passedAt: now - 20_000, ...more });
const timeout = { status: null, error: 'no answer within 4s (connecting)', firstByteUs: null, totalUs: 4_000_000 };
const refused = { status: null, error: 'connection refused', firstByteUs: null };

function reportOf(moments, findings, { address = a, renewedAt = now, startedAt = 0, ofOthers = [], wasReported = false } = {}) {
  const state = stateOf(...moments);
  const findingsOf = (server) => (server.address === address ? findings : ofOthers);
  return failureReportFor(state, serverOf(state.registry, app, address, 80), renewedAt, { now, startedAt, own, findingsOf, wasReported })
    ?.kind;
}

const variantsOf = (...moments) =>
  answerOf(stateOf(...moments), app).families.A.answerSet.variants.map((each) => each.addresses.toSorted());

const small = {
  ...failover(),
  regions: failover().regions.map((region) => ({ ...region, weight: 100, capacity: region.name === 'us' ? 10 : 100 })),
};
const fails = [finding('failing')];
const twoEpisodes = [checked(a, 'failed'), ...times(2, checked(a, 'ok')), checked(a, 'failed'), checked(a, 'ok')].map((result, second) =>
  at(now - 15_000 + 1_000 * second, result),
);

for (const [what, moments, findings, kind] of [
  ['fails for the only peer', [installed(), bothPass], fails, 'outside'],
  ['passes for one of two peers', [installed(), bothPass], [...fails, finding('passing')], undefined],
  ['is undecided for one of two peers', [installed(), bothPass], [...fails, finding('undecided')], undefined],
  ['has no peer that counts', [installed(), bothPass], [], undefined],
  ['failed for a peer two minutes ago', [installed(), bothPass], [finding('failing', { checkedAt: now - 121_000 })], undefined],
  ['failed for a peer while that peer was silent', [installed(), bothPass], [finding('failing', { returnedAt: now - 1_000 })], undefined],
  ['still fails for a peer that has returned', [installed(), bothPass], [finding('failing', { returnedAt: now - 5_000 })], 'outside'],
  ['fails here too', [installed(), bothPass, at(now, checked(a, 'failed'))], fails, undefined],
  ['has recovered here since the check of the peer', [installed(), at(now - 3_000, checked(a, 'failed')), bothPass], fails, undefined],
  ['has trouble here too', [installed(), ...twoEpisodes, bothPass], fails, undefined],
  ['has only a failed alternative', [installed(), bothPass, at(now, ...failing(b))], fails, undefined],
  ['has only a drained alternative', [installed(), bothPass, at(now, overridden(b, 'drain'))], fails, undefined],
  ['has an alternative that failed lately', [installed(), at(now - 20_000, checked(b, 'failed')), bothPass], fails, undefined],
  ['has an alternative that was not checked since', [installed(), at(now, checked(a, 'ok'))], fails, undefined],
  ['has an alternative without the capacity', [installed(small), bothPass], fails, undefined],
  ['is frozen', [installed(), bothPass, at(now, frozen({ service: app }))], fails, undefined],
])
  test(`the own host ${kind === undefined ? 'gets no report' : 'gets a report'} if it ${what}`, () =>
    assert.equal(reportOf(moments, findings), kind));

test('a report lasts through silence and trouble, and ends with a success, with its alternative, or after two minutes', () => {
  const moments = [installed(), at(now - 60_000, reported(a, 'outside', 'web2')), bothPass];
  assert.equal(reportOf(moments, []), 'outside');
  assert.equal(reportOf([...moments, at(now, checked(b, 'failed'))], [finding('undecided')]), 'outside');
  assert.equal(reportOf(moments, [finding('passing')]), undefined);
  assert.equal(reportOf([...moments, at(now, ...failing(b))], fails), undefined);
  assert.equal(reportOf(moments, [], { renewedAt: now - 120_000 }), undefined);
});

test('a starting overwatch takes a failure once, until its own check passes or reaches the threshold', () => {
  const starting = { address: b, startedAt: now - 1_000 };
  const taken = [installed(), at(now, reported(b, 'start', 'web2'))];
  assert.equal(reportOf([installed()], fails, starting), 'start');
  assert.equal(reportOf([installed(), at(now, checked(b, 'failed'))], fails, starting), 'start');
  assert.equal(reportOf([...taken, at(now, checked(b, 'failed'))], [], starting), 'start');
  assert.equal(reportOf([...taken, at(now, checked(b, 'ok'))], fails, starting), undefined);
  assert.equal(reportOf([...taken, at(now, ...failing(b))], fails, starting), undefined);
  assert.equal(reportOf([...taken, at(now, reported(b, 'start'))], fails, starting), undefined);
  assert.equal(reportOf([installed()], fails, { address: b, startedAt: now - 11_000 }), undefined);
});

test('a starting overwatch takes no failure of one address family alone, until an alternative has passed', () => {
  const dualStack = [installed(oneDomain([...servers, a6], {}, settings))];
  assert.equal(reportOf(dualStack, fails, { startedAt: now - 1_000, ofOthers: fails }), 'start');
  assert.equal(reportOf(dualStack, fails, { startedAt: now - 1_000 }), undefined);
  assert.equal(reportOf([...dualStack, at(now, checked(b, 'ok'))], fails, { startedAt: now - 1_000 }), 'start');
});

test('an interrupted report resumes as soon as its alternative is healthy', () => {
  const moments = [installed(), at(now - 5_000, ...failing(b)), at(now - 2_000, checked(b, 'ok'))];
  assert.equal(reportOf(moments, fails, { wasReported: true }), undefined);
  assert.equal(reportOf([...moments, bothPass], fails, { wasReported: true }), 'outside');
  assert.equal(reportOf([...moments, bothPass], fails), undefined);
});

test('a report ends when its alternative is overloaded', () => {
  const slow = Array.from({ length: 20 }, (_, second) => at(now - 20_000 + 1_000 * second, resultOf(b, 's', true)));
  assert.equal(reportOf([installed(), at(now - 60_000, reported(a, 'outside', 'web2')), ...slow, bothPass], fails), undefined);
});

test('the report of a start about the own host lasts until the checks of the alternatives confirm it', () => {
  const taken = [installed(), at(now, reported(a, 'start', 'web2'), checked(a, 'ok'))];
  assert.equal(reportOf(taken, fails, { startedAt: now - 1_000 }), 'start');
  assert.equal(reportOf([...taken, bothPass], fails, { startedAt: now - 1_000 }), 'outside');
});

test('a report moves clients to a working server, and never removes the last address', () => {
  const moments = [installed(), at(now, reported(a, 'outside', 'web2'))];
  assert.deepEqual(variantsOf(...moments), [[b]]);
  assert.deepEqual(variantsOf(...moments, at(now, ...failing(b))), [[a]]);
  assert.deepEqual(variantsOf(...moments, at(now, reported(a, 'outside'))), [[a]]);
  const restored = stateOf(...moments, at(now, restated(stateOf(...moments))));
  assert.equal(digest(restored), digest({ ...stateOf(...moments), position: restored.position }));
});

test('a report has no effect on a name with manual failback', () => {
  assert.deepEqual(variantsOf(installed(failover({ failback: 'manual' })), at(now, reported(a, 'outside', 'web2'))), [[a]]);
});

test('a peer shows nothing of a server that has never passed there', () => {
  const resultsOf = (...results) => outsideResultsOf(stateOf(at(1_000, ...configured(failover()), ...results)), own, false, 3_000);
  assert.deepEqual(resultsOf(...failing(a), checked(b, 'ok')), []);
  assert.deepEqual(resultsOf(checked(a, 'ok'), ...failing(a, { totalUs: 500_000 }), checked(b, 'ok')), [
    { service: app, address: a, port: 80, result: 'failing', error: 'status 500', checkAgeMs: 2_500, passedAgeMs: 2_000 },
  ]);
});

const partition = (silence = timeout) => [at(20_000, ...failing(b, silence)), at(now - 5_000, checked(a, 'ok'))];
const silent = new Map([[b, 'web2']]);

for (const [what, moments, addresses] of [
  ['refuses connections', [installed(), ...partition(), at(now, ...failing(a, refused))], [a, b]],
  ['responds with 500', [installed(), ...partition(), at(now, ...failing(a))], [a, b]],
  ['works', [installed(), ...partition()], []],
  ['responds with 404', [installed(), ...partition(), at(now, ...failing(a, { status: 404, error: 'status 404' }))], []],
  ['fails, and the other refuses', [installed(), ...partition(refused), at(now, ...failing(a))], []],
  ['fails, and the other fell silent long before', [installed(), ...partition(), at(now + 300_000, ...failing(a))], [a, b]],
  ['fails, and the other is drained', [installed(), ...partition(), at(now, overridden(b, 'drain'), ...failing(a))], []],
  ['failed first', [installed(), at(2_000, ...failing(a)), at(20_000, checked(b, 'ok')), at(now, ...failing(b, timeout))], []],
  ['fails with the fallback all', [installed(failover({ when_all_unhealthy: 'all' })), ...partition(), at(now, ...failing(a))], [a, b]],
  [
    'fails with the fallback all, and the other is drained',
    [installed(failover({ when_all_unhealthy: 'all' })), ...partition(), at(now, overridden(b, 'drain'), ...failing(a))],
    [],
  ],
  ['fails without a fallback', [installed(failover({ when_all_unhealthy: 'nodata' })), ...partition(), at(now, ...failing(a))], []],
])
  test(`a silent host is ${addresses.length === 0 ? 'not ' : ''}added if the own host ${what}`, () => {
    const reports = cutOffReportsOf(stateOf(...moments), app, silent, own);
    assert.deepEqual(
      reports.map(([server]) => server.address),
      addresses,
    );
  });

test('one answer has the broken own host and the silent one, until a server works', () => {
  const moments = [installed(), ...partition(), at(now, ...failing(a), reported(a, 'cut-off', 'web2'), reported(b, 'cut-off', 'web2'))];
  assert.deepEqual(variantsOf(...moments), [
    [a, b],
    [a, b],
  ]);
  assert.deepEqual(variantsOf(...moments, at(now, ...times(2, checked(a, 'ok')))), [[a]]);
  assert.equal(cutOffReportsOf(stateOf(...moments, at(now, checked(b, 'ok'))), app, silent, own).length, 2);
});
