/** The rows of the table in `service.ts`, in its order, and what `status` makes of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { problemListOf } from '../../../../src/projections/situation/problem-list.ts';
import { reasons } from '../../../../src/projections/situation/service.ts';
import { visitorText } from '../../../../src/projections/situation/visitor-text.ts';
import { frozen } from '../../../support/freezes.ts';
import { a, a6, app, at, b, checked, configured, failing, oneDomain, overridden, stateOf, times } from '../../../support/given.ts';
import { healthyPair, illness } from '../../../support/partial-failures.ts';
import { requestsCounted } from '../../../support/request-counts.ts';
import { servedName, servedZone } from '../../../support/served-zones.ts';
import { incidentsIn, seenByPeers, situationIn } from '../../../support/situations.ts';

const pairWith = (domain: object, ...moments) => stateOf(...healthyPair({ routing_algorithm: 'failover', ...domain }), ...moments);
const pair = (...moments) => pairWith({}, ...moments);
const after = (...events) => pair(at(600_000, ...events));
const bothFail = (domain: object) => pairWith(domain, at(500_000, ...failing(b)), at(600_000, ...failing(a)));
const errors = (...reports) =>
  pair(...reports.map((each, index) => at(600_000 + 2_000 * index, requestsCounted(each, { doubt: 'proxy' }))));
const passed = (lost: number) => requestsCounted({ [a]: 100 }, { passed: { served: 100, lost, agoMs: 0 } });
const keptWith = (report) => after(overridden(a, 'up'), ...failing(a, { status: 502 }), report);
const dualAfter = (...events) =>
  stateOf(at(1_000, ...configured(oneDomain([a, a6])), checked(a, 'ok'), checked(a6, 'ok')), at(9_000, ...events));
/** A peer has held the only server that works, and this overwatch has seen no bad result of it. */
const heldByPeer = () => {
  const outliers = pair(...illness([a])).comparisons.get(app).outliers;
  return pair(at(30_000, ...failing(b), { type: 'outliers.adopted', data: { service: app, peer: 'ns2', outliers } }));
};
const keepsLast = { when_all_unhealthy: 'last_healthy' };

const withRecords = (records, zone = {}) => ({ served: servedZone({ names: new Map([[app, records]]), ...zone }) });
const stale = servedName([a], [b], { differsSince: 0, dead: [a] });
const emergency = ['203.0.113.9'];
const stoppedAt = (address: string) => ({
  unusableLogs: [{ agent: 'web1', reason: 'x', remedy: 'y', stopped: [{ service: app, address }] }],
});
const brokenDelegation = (zone: string) => ({ delegations: [{ zone, status: 'broken', messages: ['no DS'], since: 0 }] });
const lossIn = (region: string) => ({ lossyRegions: [{ region, lossy: 2, measured: 2, since: 0 }] });

/** The last column has the effect, the reason, `down` and `uncertain` if they apply, and the blamed addresses. */
const rows = [
  ['the provider still has the failed primary', after(...failing(a)), withRecords(stale), `harmed unwritten down ${a}`],
  [
    'only one nameserver still has it',
    after(...failing(a)),
    withRecords(servedName([b], [b], { lags: [{ nameserver: 'ns', addresses: [a], dead: [a] }] })),
    `harmed unwritten down ${a}`,
  ],
  [
    'the provider has it beside one that works',
    after(...failing(a)),
    withRecords({ ...stale, addresses: [a, b] }),
    `harmed unwritten ${a}`,
  ],
  ['the zone was never read', after(...failing(a)), withRecords(stale, { readAt: undefined }), `harmed unwritten down uncertain ${a}`],
  ['the fallback is answered', bothFail({ fallback_cname: 'sorry.example.net' }), {}, `harmed fallback down uncertain ${a} ${b}`],
  ['an override keeps the failed primary', after(overridden(a, 'up'), ...failing(a)), {}, `harmed failed down ${a}`],
  ['its check may be wrong', after(overridden(a, 'up'), ...failing(a, { status: 404 })), {}, `harmed failed down uncertain ${a}`],
  ['both fail, and the last one stays', bothFail(keepsLast), {}, `harmed failed down ${a} ${b}`],
  ['a peer confirms a failure in a freeze', after(frozen(), ...failing(a)), {}, `harmed failed uncertain ${a}`, { [a]: 'fails-elsewhere' }],
  ['both fail', bothFail({}), {}, `harmed no-address down ${a} ${b}`],
  ['both are set down', after(overridden(a, 'down'), overridden(b, 'down')), {}, 'harmed no-address down'],
  ['the delegation is broken', pair(), brokenDelegation('example.com'), 'harmed fault down'],
  ['its region loses packets', pair(), lossIn('eu'), 'harmed fault'],
  ['the log of the primary has errors', errors({ [a]: 38 }, { [a]: 38 }), {}, `harmed errors ${a}`],
  ['a manual primary is an outlier', pairWith({ failback: 'manual' }, ...illness([a])), {}, `harmed errors ${a}`],
  ['both are slow', pairWith({ routing_algorithm: 'round-robin' }, ...illness([a, b], 'slow')), {}, `harmed errors uncertain ${a} ${b}`],
  ['the only IPv4 address fails', dualAfter(...failing(a)), {}, `harmed no-ipv4 ${a}`],
  ['both fail, and a manual record stays', bothFail({}), withRecords(servedName(emergency, [a])), `unknown manual-record down ${a} ${b}`],
  ['a freeze has announced the failure', after(frozen(), ...failing(a)), {}, `unknown frozen ${a}`],
  ['the log of the primary has stopped', pair(), stoppedAt(a), `unknown stopped-log ${a}`],
  ['no server was checked yet', stateOf(healthyPair()[0]), {}, 'unknown unchecked'],
  ['this overwatch cannot ping', pair(), { withoutPing: { error: 'no ICMP', unchecked: [app] } }, 'unknown unchecked'],
  ['an override keeps the failed primary, which passes requests on', keptWith(passed(0)), {}, `moved passed ${a}`],
  ['some of those requests fail', keptWith(passed(1)), {}, `harmed failed down ${a}`],
  [
    'the standby is drained after its takeover',
    pair(at(9_000, ...failing(a)), at(600_000, overridden(b, 'drain'))),
    {},
    `moved drained ${a}`,
  ],
  ['the primary fails', after(...failing(a)), {}, `moved left ${a}`],
  ['the provider has the failover', after(...failing(a)), withRecords(servedName([b])), `moved left ${a}`],
  ['the primary is an outlier', pair(...illness([a])), {}, `moved held ${a}`],
  ['peers reach the last server', bothFail(keepsLast), {}, 'usual reached', { [a]: 'reached', [b]: 'reached' }],
  ['all works', pair(), {}, 'usual none'],
  ['the standby fails', after(...failing(b)), {}, 'usual none'],
  ['the only IPv6 address fails', dualAfter(...failing(a6)), {}, `usual none ${a6}`],
  ['the only IPv4 address is set down', dualAfter(overridden(a, 'down')), {}, 'usual none'],
  ['only the hold of a peer is against the last server', heldByPeer(), {}, 'usual none'],
  ['the standby is an outlier', pair(...illness([b])), {}, 'usual none'],
  ['the primary is drained', after(overridden(a, 'drain')), {}, 'usual none'],
  [
    'the failback is delayed',
    pairWith({ failback: 'delay' }, at(900_000, ...failing(a)), at(920_000, ...times(3, checked(a, 'ok')))),
    {},
    'usual none',
  ],
  ['the next report of the log has no errors', errors({ [a]: 38 }, { [a]: 38 }, { [a]: 0 }), {}, 'usual none'],
  ['the log of the standby has errors', errors({ [b]: 38 }, { [b]: 38 }), {}, 'usual none'],
  ['the log of the standby has stopped', pair(), stoppedAt(b), 'usual none'],
  ['the delegation of another zone is broken', pair(), brokenDelegation('ample.com'), 'usual none'],
  ['another region loses packets', pair(), lossIn('us'), 'usual none'],
] as const;

for (const [title, state, facts, expected, peers] of rows)
  test(`${title}: ${expected}`, () => {
    const situation = situationIn(state, facts, peers && seenByPeers(peers));
    const service = situation.serviceOf(app);
    const { effect, reason, isDown, isCertain, blamed } = service;
    assert.equal([effect, reason, isDown && 'down', !isCertain && 'uncertain', ...blamed.toSorted()].filter(Boolean).join(' '), expected);
    assert.deepEqual(runSteps(problemListOf(situation, 20)).unusual, effect === 'usual' ? [] : [service]);
    assert.match(visitorText(state, [service]), /^app\.example\.com \w.*\. Visitors \w.*\.$/);
  });

test('each reason has a row', () => {
  assert.deepEqual([...new Set(rows.map(([, , , expected]) => expected.split(' ')[1]))], reasons);
});

test('a webhook gets the loss of the only IPv4 address', () => {
  const [incident] = incidentsIn(situationIn(dualAfter(...failing(a))));
  assert.match(incident.describe().effect, /\(only by IPv6\)\. Visitors who have only IPv4 get errors\.$/);
});

test('a failed standby leaves no spare', () => {
  assert.deepEqual(
    [pair(), after(...failing(b))].map((state) => situationIn(state).serviceOf(app).hasSpare),
    [true, false],
  );
});

test('while the log of the primary has stopped, the list of problems does not reassure', () => {
  const { visitors } = runSteps(problemListOf(situationIn(pair(), { isLogWritable: false, ...stoppedAt(a) }), 20));
  assert.match(visitors, /whose access log has stopped\. Visitors may get errors/);
});

test('does not give the number of the judged names as that of all', () => {
  const state = pair();
  const services = Array.from({ length: 100 }, () => situationIn(state, {}).serviceOf(app));
  assert.match(visitorText(state, services), /^100 names /);
  assert.match(visitorText(state, services, { isSample: true }), /^100 or more names /);
});
