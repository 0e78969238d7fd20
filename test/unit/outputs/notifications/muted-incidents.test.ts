/** The rows of the table in `muted-incidents.ts`, as the overwatch on web2 sees them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mutedIncidents } from '../../../../src/outputs/notifications/muted-incidents.ts';
import * as given from '../../../support/given.ts';
import { muted } from '../../../support/mutes.ts';
import { peer } from '../../../support/problem-cases.ts';
import { servedZone } from '../../../support/served-zones.ts';
import { incidentsIn, situationIn } from '../../../support/situations.ts';

const { a, b, at, checked, failing } = given;
const [www, api, wiki] = ['www', 'api', 'wiki'].map((label) => `${label}.example.com`);
/** The wiki runs only on web1. */
const servers = [www, api].flatMap((service) => [a, b].map((address) => ({ service, address, port: 80 })));
servers.push({ service: wiki, address: a, port: 80 });
const configuration = given.configurationOf({
  regions: [a, b].map((address, index) => ({ name: `site${index + 1}`, servers: servers.filter((each) => each.address === address) })),
  domains: [www, api, wiki].map((name) => ({
    name,
    regions: name === wiki ? ['site1'] : ['site1', 'site2'],
    routing_algorithm: 'failover',
  })),
});
const [web1, web2] = [muted('web1', [a]), muted('web2', [b])];

function stateWith(mutes, fails = (_server) => false) {
  const of = ({ service, port }) => ({ service, port });
  return given.stateOf(
    at(1_000, ...given.configured(configuration), ...mutes),
    at(2_000, ...servers.map((server) => checked(server.address, 'ok', of(server)))),
    at(9_000, ...servers.filter(fails).flatMap((server) => failing(server.address, of(server)))),
  );
}

const onWeb1 = ({ address }) => address === a;
const ofWww = ({ service }) => service === www;
const both = ['region:site1', 'region:site2'];

for (const [title, mutes, fails, sent] of [
  ['sends all without a mute', [], onWeb1, ['region:site1']],
  ['a mute of everything covers the loss of all servers', [muted('*')], () => true, []],
  ['a mute of a host covers its loss, also for a name that only it serves', [web1], onWeb1, []],
  ['a mute of a host does not cover the other host', [web2], onWeb1, ['region:site1']],
  ['a mute of a host does not cover a name without a working server', [web1], ofWww, [`name:${www}`]],
  ['a mute of a host covers nothing when the other host fails too', [web1], () => true, both],
  ['mutes of both hosts do not cover the loss of both', [web1, web2], () => true, both],
  ['a mute of a name covers the loss of all its servers', [muted(www)], ofWww, []],
  ['a mute of a name does not cover a host with other names', [muted(www)], onWeb1, ['region:site1']],
  ['mutes of all its names cover a host', [www, api, wiki].map((name) => muted(name)), onWeb1, []],
  ['an expired mute covers nothing', [muted('*', undefined, 9_000)], onWeb1, ['region:site1']],
  ['a mute that a wrong clock has made too long covers nothing', [muted('*', undefined, 90_000_000)], onWeb1, ['region:site1']],
])
  test(title, () => {
    const state = stateWith(mutes, fails);
    const found = incidentsIn(situationIn(state, { node: 'web2' }));
    const isMuted = mutedIncidents(state, 'web2', state.at);
    assert.notEqual(found.length, 0);
    assert.deepEqual(found.flatMap((incident) => (isMuted(incident) ? [] : incident.key)).sort(), sent);
  });

test('a mute that is too long does not begin later', () => {
  const state = stateWith([muted('*', undefined, 200_000_000)]);
  assert.equal(mutedIncidents(state, 'web2', 199_000_000)({ key: 'view:web2', kind: 'view', level: 1 }), false);
});

const mutes = Object.entries({ web1, web2, [www]: muted(www) });
const coversOf = (about) => mutes.flatMap(([target, mute]) => (mutedIncidents(stateWith([mute]), 'web2', 9_000)(about) ? target : []));
const titleOf = (what: string, coveredBy: readonly string[]) => `${what} is covered by ${coveredBy.join(' and ') || 'no host or name'}`;

for (const [key, coveredBy, more] of [
  ['view:web2:cut-off', ['web2']],
  ['view:web2', [], { level: 2 }],
  ['problem:peer-unreachable:*', []],
  ['problem:service-overloaded:*', [www], { names: [www] }],
  [`shift:${www}:1`, [www], { names: [www] }],
  [`takeover:${a}:${b}:1`, ['web1', www], { names: [www] }],
  [`takeover:${b}:${a}:1`, ['web2'], { names: [www, api] }],
])
  test(titleOf(key, coveredBy), () =>
    assert.deepEqual(coversOf({ key, kind: key.split(':')[0], level: 1, names: [], ...more }), coveredBy),
  );

const lost = (name: string) => peer(name, { connection: 'unreachable' });

for (const [code, coveredBy, facts] of [
  ['log-not-writable', ['web2'], { isLogWritable: false }],
  ['node-cut-off', ['web2'], { peers: [lost('web1'), lost('web3')] }],
  ['webhook-failing', [], { webhooks: [{ name: 'pager', error: 'refused' }] }],
  ['delegation-differs', [], { delegations: [{ zone: www, status: 'broken', messages: ['no DS'], since: 0 }] }],
  ['peer-unreachable', ['web1'], { peers: [lost('web1')] }],
  ['hosts-cut-off', ['web1', 'web2'], { served: servedZone({ union: { hosts: ['web1', 'web2'], isCutOff: true } }) }],
  ['answers-differ', ['web2', www], { answerDifferences: [{ service: www, address: b, since: 0, answers: [] }] }],
])
  test(titleOf(code, coveredBy), () => {
    const incident = incidentsIn(situationIn(stateWith([]), { node: 'web2', ...facts })).find(({ finding }) => finding.code === code);
    assert.deepEqual(coversOf(incident), coveredBy);
  });

for (const [code, subject, coveredBy, more] of [
  ['service-overloaded', www, [www]],
  ['service-overloaded', wiki, ['web1']],
  ['server-outlier', `server ${a}`, ['web1'], { addresses: [a] }],
  ['server-errors', `server ${a}`, ['web1', www], { addresses: [a], names: [www] }],
  ['server-errors', `server ${b}`, ['web2'], { addresses: [b], names: [www, api] }],
  ['standby-worse', `server ${a}`, ['web1']],
  ['server-errors', `pages of ${a}`, ['web1'], { addresses: [a], topic: `pages of ${a}` }],
])
  test(titleOf(`${code} of ${subject}`, coveredBy), () => {
    assert.deepEqual(coversOf({ key: `problem:${code}`, kind: 'problem', level: 1, finding: { code, subject, ...more } }), coveredBy);
  });

test('the mute of a host covers a move away from it, but no outage of a name with two hosts', () => {
  assert.deepEqual(coversOf(situationIn(stateWith([], onWeb1)).serviceOf(www)), ['web1', www]);
  assert.deepEqual(coversOf({ ...situationIn(stateWith([], ofWww)).serviceOf(www), blamed: [a] }), [www]);
});

test('silent agents are covered if all are on muted hosts', () => {
  function isMuted(...agents) {
    const state = stateWith([web1, ...agents.map((agent) => given.pinned(agent))]);
    return mutedIncidents(state, 'web2', 9_000)(incidentsIn(situationIn(state)).find(({ finding }) => finding.code === 'agent-stale'));
  }
  assert.deepEqual([isMuted('web1'), isMuted('web1', 'db')], [true, false]);
});
