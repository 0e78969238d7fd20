import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../../src/base/steps.ts';
import { encodeProblems, problemListSchema } from '../../../../../src/history/problems/problem-shapes.ts';
import { problemCodes, problemRules } from '../../../../../src/projections/problems/problems.ts';
import { problemsOf } from '../../../../../src/projections/situation/problem-list.ts';
import { a, app, at, b, checked, configurationOf, configured, failing, stateOf } from '../../../../support/given.ts';
import { healthyState, peer, problemCases } from '../../../../support/problem-cases.ts';

const judged = (state = healthyState(), facts = {}, limit = 20) => runSteps(problemsOf(state, { node: 'test', ...facts }, limit));
const found = (facts: object, state = healthyState()) => judged(state, facts).problems.map(({ severity, code }) => `${severity} ${code}`);

test('a healthy node has no problem, with its facts and without', () => {
  assert.deepEqual(found({}), []);
  const attempts = [
    { name: 'one', error: null },
    { name: 'two', error: undefined },
  ];
  const leases = ['holder', 'standby'].map((state) => ({ lease: state, state }));
  const publishers = [{ name: 'traefik', problems: [] }];
  const own = { unready: [], isLogWritable: true, clockOffsetSeconds: 1, identityProblem: null, zonesWithoutKey: [], rejectedAgents: [] };
  assert.deepEqual(found({ ...own, vantagePoints: attempts, webhooks: attempts, leases, publishers, peers: [peer('a'), peer('b')] }), []);
});

for (const code of problemCodes) {
  test(`finds ${code}`, () => {
    const { state, facts, severity = 'warning' } = problemCases[code] ?? assert.fail('add a case to test/support/problem-cases.ts');
    const { problems } = problemListSchema.parse(encodeProblems(judged(state?.(), facts)));
    assert.equal(problems.find((problem) => problem.code === code)?.severity, severity, JSON.stringify(problems));
    // The metric has series for these only.
    for (const problem of problems) assert.ok(problemRules[problem.code].severities.includes(problem.severity), problem.code);
  });
}

test('states the risk of the former addresses of an alias after an hour', () => {
  const state = problemCases['alias-unresolved'].state();
  const inherited = [{ owner: `shop.${app}`, addresses: ['198.51.100.7'] }];
  const after = (ms: number) => {
    const target = { addresses: [], inherited, problem: { reason: 'NXDOMAIN', since: state.at - ms }, position: 1 };
    const [{ severity, title, text }] = judged({ ...state, aliasTargets: new Map([['cdn.example.net', target]]) }).problems;
    return `${severity} ${title}: ${text}`;
  };
  assert.match(after(3_599_000), /^warning .*cannot be resolved: .*are not updated$/);
  assert.match(after(3_600_000), /^warning .*still has its former addresses: .*another customer/);
});

test('lists each thing that makes a node unready or degraded for itself', () => {
  const { problems } = judged(healthyState(), { unready: ['no DNS'], isLogWritable: false, databaseErrors: ['no database'] });
  assert.deepEqual(
    problems.map(({ code, text }) => `${code}: ${text}`),
    [
      'node-not-ready: not ready: no DNS',
      'log-not-writable: log is not writable, commands are rejected',
      'geo-database-unusable: no database',
    ],
  );
});

test('a node is cut off only from all of several peers, and critically only beside a critical service', () => {
  const lost = (name: string) => peer(name, { connection: 'unreachable' });
  assert.deepEqual(found({ peers: [lost('a')] }), ['warning peer-unreachable']);
  assert.deepEqual(found({ peers: [lost('a'), peer('b')] }), ['warning peer-unreachable']);
  assert.ok(found({ peers: [lost('a'), lost('b')] }, problemCases['service-affected'].state()).includes('critical node-cut-off'));
  assert.deepEqual(found({ peers: [lost('a'), { ...lost('b'), hasRemovedThisNode: true }] }), ['critical node-removed']);
});

test('lists a suspended change and a zone with a damaged key as one warning each', () => {
  const suspensions = [{ section: 'domain', name: 'new.example.com', reason: 'no region' }];
  assert.deepEqual(found({ suspensions }, problemCases['change-suspended'].state()), ['critical change-suspended']);
  assert.deepEqual(found(problemCases['zone-key-unusable'].facts), ['warning zone-key-unusable', 'notice zone-without-key']);
});

test('tells since when servers fail', () => {
  const [cause, service] = judged(healthyState(...failing(a))).problems;
  assert.deepEqual([cause.code, cause.since, service.subject, service.service?.causes], ['servers-failed', 600_000, app, [`name:${app}`]]);
});

test('counts all services of a lost region, and lists only the first', () => {
  const names = Array.from({ length: 3_000 }, (_, index) => `n${1_000 + index}.example.com`).reverse();
  const region = (name: string, address: string) => ({ name, servers: names.map((service) => ({ service, address })) });
  const file = configurationOf({
    regions: [region('eu', a), region('us', b)],
    domains: names.map((name) => ({ name, regions: ['eu', 'us'] })),
  });
  const state = stateOf(
    at(1_000, ...configured(file)),
    at(2_000, ...names.map((service) => checked(b, 'ok', { service }))),
    at(3_000, ...names.flatMap((service) => failing(a, { service }))),
  );
  const { problems, counts, services } = judged(state, {}, 2);
  assert.deepEqual(
    problems.map(({ subject }) => subject),
    ['region eu', 'n1000.example.com', 'n1001.example.com'],
  );
  assert.deepEqual(
    [services, ...counts.map(({ code, count }) => `${code} ${count}`)],
    [3_000, 'servers-failed 1', 'service-affected 3000'],
  );
  const { unusual, ...bare } = judged(state, {}, 0);
  assert.deepEqual([unusual.length, bare], [3_000, { problems: [], counts, services, visitors: undefined, faults: [] }]);
});
