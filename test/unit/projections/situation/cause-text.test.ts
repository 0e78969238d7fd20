/** The texts about causes and their ends, as a person reads them in a chat. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { worstFirst } from '../../../../src/history/problems/reading-order.ts';
import { causeTemplates } from '../../../../src/outputs/notifications/cause-templates.ts';
import { slack } from '../../../../src/outputs/notifications/formats.ts';
import { backendKey } from '../../../../src/projections/agents/claims.ts';
import { textOfWords } from '../../../../src/projections/problems/words.ts';
import { problemsOf } from '../../../../src/projections/situation/problem-list.ts';
import { recoveryOf } from '../../../../src/projections/situation/recovery-text.ts';
import { frozen } from '../../../support/freezes.ts';
import * as given from '../../../support/given.ts';
import { peer } from '../../../support/problem-cases.ts';
import { servedName, servedZone } from '../../../support/served-zones.ts';
import { incidentsIn, situationIn } from '../../../support/situations.ts';
import { shiftAborted, shifted } from '../../../support/traffic-moves.ts';

const { a, a6, app, at, b, b6, c, checked, failing, stateOf } = given;
const fails = (...addresses: string[]) => addresses.flatMap((address) => failing(address, { error: 'status 502, expected 200' }));
const works = (...addresses: string[]) => addresses.flatMap((address) => given.times(3, checked(address, 'ok')));

/** Each host has an agent, and a region as `add` names it. Returns the state after one moment for each list of events. */
function site(hosts: Record<string, string[]>, domain: object = {}, rest: object = {}) {
  const servers = Object.values(hosts).flatMap((own, index) => own.map((address) => ({ address, region: `site-${index}` })));
  const agents = Object.entries(hosts).flatMap(([agent, publicAddresses]) => {
    const host = { publicAddresses, privateAddress: null, priority: 50, capabilities: [], restarts: [] };
    return [given.pinned(agent), given.received(given.heartbeat(1, { agent, claims: { ...given.claims(), host } }))];
  });
  const start = at(1_000, ...given.configured(given.oneDomain(servers, { routing_algorithm: 'failover', ...domain }, rest)), ...agents);
  const healthy = at(2_000, ...servers.map(({ address }) => checked(address, 'ok')));
  return (...moments: NewEvent[][]) => stateOf(start, healthy, ...moments.map((events, index) => at(3_000 + index * 1_000, ...events)));
}

const two = { web1: [a], web2: [b] };
const [pair, dual] = [site(two), site({ web1: [a, a6], web2: [b, b6] })];
function causeOf(state, { served, ...view } = {}) {
  const situation = situationIn(state, { node: 'ns1', served }, view);
  // A webhook does not get every cause.
  const findings = situation.findings.flatMap((each) => (each.cause ? { ...each, graceMs: 0 } : []));
  const [incident = assert.fail('no cause')] = incidentsIn({ ...situation, findings });
  const words = incident.describe();
  return { ...incident, ...words, words, text: textOfWords(words) };
}
const toldOf = (state, view = {}) => textOfWords(causeOf(state, view).words, 0);
const endOf = (state, failure) => recoveryOf(state, failure, { serviceOf: situationIn(state).serviceOf, price: [], duration: '4m' });
const keepsLast = { dns: { return_last_healthy: true } };

test('a failover names both hosts, and gives the evidence last', () => {
  assert.equal(
    causeOf(dual(fails(a, a6))).text,
    `web1 is down (HTTP 502). ${app} now goes to web2. Visitors are served there, after a short interruption. Repair web1. Details: 2 servers fail on web1 (${a} and ${a6}) with "status 502, expected 200".`,
  );
});

for (const [incident, told, text] of [
  ['a lost standby', () => toldOf(pair(fails(b))), /^web2 is down .* stays on web1, with no standby left\. Visitors are served there/],
  ['both hosts', () => toldOf(pair(fails(a, b))), /^web1 is down .* has no working server left\. Visitors get errors, .* Repair web1\.$/],
  [
    'only IPv6',
    () => toldOf(dual(fails(a6))),
    /^IPv6 of web1 is down .* goes to web1 \(only by IPv4\)\. Visitors are served, unless they have only IPv6\./,
  ],
  ['the only IPv6', () => toldOf(site({ web1: [a, a6], web2: [b] })(fails(a6))), /Visitors are served, unless they have only IPv6/],
  ['a fallback', () => toldOf(site(two, { fallback_cname: 'sorry.example.net' })(fails(a, b))), /Visitors are sent to the fallback/],
  [
    'a drained standby that works',
    () => toldOf(pair([given.overridden(b, 'drain')], fails(a))),
    /Visitors get errors, .* Repair web1, or end the drain of web2 if /,
  ],
  [
    'a standby that is drained after its takeover',
    () => toldOf(pair(fails(a), [given.overridden(b, 'drain')])),
    /now goes to web2, which is drained but still works\. .* Repair web1, or end the drain of web2 if /,
  ],
  ['a silent host', () => toldOf(pair(failing(a, { error: 'no answer within 4s' }))), /Repair web1, or the network to it\.$/],
  [
    'a closed firewall',
    () =>
      toldOf(
        pair([
          { type: 'outside.reported', data: { service: app, address: a, port: 80, kind: 'outside', peers: ['web2'], error: 'timeout' } },
        ]),
      ),
    /Check the firewall and the network of web1/,
  ],
  [
    'a standby that may not take over yet',
    () => toldOf(site(two, { failback: 'manual' })(fails(a))),
    /^web1 is down .* still goes to web1\. Visitors get errors there/,
  ],
  [
    'a blind overwatch',
    () => {
      const peerResults = new Map([a, b].map((address) => [backendKey({ service: app, address, port: 80 }), 'reached']));
      return toldOf(site(two, {}, keepsLast)(fails(b), fails(a)), { reachedByPeers: ['A'], peerResults });
    },
    /^overwatch ns1 reaches no server, unlike its peers .* Visitors are not affected\. Check the network/,
  ],
  [
    'a silent agent',
    () => {
      const start = at(1_000, ...given.configured(given.oneDomain([c])), checked(c, 'ok'), ...given.joined('web-1', a));
      return toldOf(stateOf(start, at(200_000, checked(c, 'ok'))));
    },
    /^web-1 has stopped reporting \(no heartbeat\)\. \S+ now goes to 192\.0\.2\.3\. .* short interruption\. Repair web-1\.$/,
  ],
] as const)
  test(`describes ${incident}`, () => assert.match(told(), text));

test('calls a machine without a name by its address, and never by a generated region', () => {
  const file = given.oneDomain([a, b].map((address) => ({ address, region: `site-${address.replaceAll('.', '-')}` })));
  const { text } = causeOf(stateOf(at(1_000, ...given.configured(file)), at(2_000, ...works(a, b), ...fails(a))));
  assert.match(text, /^192\.0\.2\.1 is down /);
  assert.doesNotMatch(text, /site-/);
});

const message = (change: object, more = {}) =>
  causeTemplates.summary({ overwatch: 'ns2', sentAt: 86_400_000 * 400 + 86_340_000, causes: [{ outage: 0, ...change } as never], ...more });

test('the first sentence has at most 140 characters, also in a reminder', () => {
  const long = (letter: string) => letter.repeat(63);
  const service = `${long('x')}.${long('y')}.${long('z')}.example.com`;
  const addresses = Array.from({ length: 9 }, (_, index) => `2001:db8:aaaa:bbbb:cccc:dddd:eeee:fff${index}`);
  const errors = ['e'.repeat(45), `One. Two. ${'e'.repeat(200)}`];
  for (const [count, error] of [1, 2, 3, 8, 9].flatMap((each) => errors.map((text) => [each, text] as const))) {
    const regions = [{ name: long('r'), servers: addresses.map((address) => ({ service, address })) }];
    const file = given.configurationOf({ regions, domains: [{ name: service, regions: [long('r')] }] });
    const results = addresses.flatMap((address, index) =>
      index < count ? failing(address, { service, error }) : checked(address, 'ok', { service }),
    );
    const { title } = message({ ...causeOf(stateOf(at(1_000, ...given.configured(file)), at(2_000, ...results))), isReminder: true });
    assert.ok(title.startsWith('Reminder after ') && title.length < 140 && / (is|are) down|has lost/.test(title), title);
  }
});

test('a reminder does not lengthen a long first sentence', () => {
  const words = { title: 'x'.repeat(139), effect: '', advice: 'Repair it.' };
  assert.ok(message({ words, level: 1, key: 'k', isReminder: true }).notices[0]?.text.startsWith(`${textOfWords(words)} Reminder after `));
});

test('the summary of a missed outage tells the failure and the present state', () => {
  const before = { ...causeOf(pair(fails(a))), isMissed: true, seen: { at: 240_000 } };
  const state = pair(fails(a), works(a));
  const { notices } = message({ ...before, level: 0, before }, { recoveries: new Map([[before.key, endOf(state, before.failure)]]) });
  assert.match(notices[0]?.text ?? '', /^Earlier, for 4m: web1 is down \(HTTP 502\)\. web1 works again after 4m\. \S+ goes to web1\./);
});

test('the sender comes last, and is in no title of a single message', () => {
  const { title, notices } = message(causeOf(pair(fails(a))));
  assert.equal(title, 'web1 is down (HTTP 502)');
  assert.match(notices[0]?.text ?? '', /^web1 is down .*\(reported by ns2\)$/);
});

test('a recovery tells only what is true now', () => {
  const after = (of: typeof pair, failed: string[], ...events: NewEvent[]) =>
    textOfWords(endOf(of(fails(...failed), events), causeOf(of(fails(...failed))).failure));
  const calm = 'Visitors are served. Nothing needs to be done.';
  assert.equal(after(pair, [a], ...works(a)), `web1 works again after 4m. ${app} goes to web1. ${calm}`);
  assert.equal(after(pair, [b], ...works(b)), `web2 works again after 4m. ${app} goes to web1. ${calm}`);
  assert.match(
    after(site(two, { failback: 'manual' }), [a], ...works(b, a)),
    /goes to web2\. .* only "opengslb failover" moves visitors back/,
  );
  assert.match(after(pair, [a, b], ...works(a)), /^web1 works again .* Repair what still fails: web2\.$/);
  assert.match(after(pair, [a], given.deregistered(a)), /^The alert about web1, which is no longer in use, has ended /);
  assert.match(after(pair, [a]), /^The alert about web1 has ended after 4m\. .* Repair what still fails: web1\.$/);
});

test('the recovery of the standby is no good news while the checks of a frozen primary fail', () => {
  const state = pair(fails(b), [frozen()], works(b), fails(a));
  const { isComplete, ...words } = endOf(state, causeOf(pair(fails(b))).failure);
  assert.match(
    textOfWords(words),
    /^web2 works again after 4m\. \S+ still goes to web1, whose checks fail .* Visitors may get errors there\.$/,
  );
  assert.equal(isComplete, false);
});

test('errors in the log of a server that has no visitors are not called resolved', () => {
  const { failure } = causeOf(pair(fails(a)));
  const endIn = (state) => recoveryOf(state, failure, { serviceOf: situationIn(state).serviceOf, price: [], needsVisitors: true });
  const drained = endIn(pair([given.overridden(a, 'drain')]));
  assert.deepEqual([endIn(pair()).isComplete, drained.isComplete], [true, false]);
  assert.match(textOfWords(drained), /^The alert about web1 has ended\. .* No visitors go to web1, so try its pages yourself\.$/);
});

test('a rolled-back shift names its target', () => {
  const state = pair([shifted('site-1'), shiftAborted('site-1')]);
  assert.match(toldOf(state), /^web2 failed, so the shift of visitors to it was rolled back at \d+ %\. \S+ goes to web1\./);
});

test('a warning that harms visitors comes before a lost standby', () => {
  const standby = { code: 'servers-failed', severity: 'warning', clients: 'moved', cause: { kind: 'host', counts: {} } } as const;
  const harmful = { code: 'a-record-missing', severity: 'warning', clients: 'harmed' } as const;
  assert.deepEqual([standby, harmful].sort(worstFirst), [harmful, standby]);
  const flapping = { ...harmful, code: 'server-flapping' };
  assert.deepEqual([flapping, standby].sort(worstFirst), [standby, flapping]);
});

test('a dead host explains the loss of its own overwatch and nameserver, and of no other', () => {
  const peers = ['web1', 'web3'].map((name) => peer(name, { connection: 'unreachable', error: 'timeout' }));
  const silent = (zone: string, ...addresses: string[]) => ({
    zone,
    status: 'nameserver-silent',
    messages: addresses.map((address) => `cannot ask ns (${address}): timeout`),
  });
  const facts = { peers, delegations: [silent('example.com', a), silent('example.net', a, c)] };
  const { details } = runSteps(problemsOf(pair(fails(a)), facts as never, 9)).problems.find((each) => each.cause) ?? {};
  assert.deepEqual(details?.explains, ['peer-unreachable:peer web1', 'delegation-unchecked:example.com']);
});

test('a recovery does not seem to end another alert', () => {
  const state = pair(fails(a), works(a));
  const aftermath = { serviceOf: situationIn(state).serviceOf, price: [], duration: '4m', openAlert: 'The token is rejected' };
  assert.equal(recoveryOf(state, causeOf(pair(fails(a))).failure, aftermath).advice, 'Still open: "The token is rejected".');
});

test('a recovery does not vouch for names that it does not list', () => {
  const text = textOfWords(endOf(pair(fails(a), works(a)), { ...causeOf(pair(fails(a))).failure, nameCount: 30 }));
  assert.match(text, /Visitors are served\. "opengslb status" shows 29 more names\.$/);
});

test('the heading names two failed hosts, and a long message still has each of its recoveries', () => {
  const down = (host: string) => ({
    outage: 0,
    level: 1,
    key: host,
    words: { title: `${host} is down`, effect: 'Effect. '.repeat(40), advice: '' },
  });
  const summaryOf = (causes: object[]) => causeTemplates.summary({ overwatch: 'ns2', sentAt: 0, causes: causes as never });
  assert.equal(summaryOf(['web1', 'web2'].map(down)).title, 'web1 is down; web2 is down. (reported by ns2)');
  const recovery = { outage: 0, level: 0, kind: 'problem', key: 'disk', title: 'The disk is full', before: { seen: { at: 9 } } };
  const { text } = JSON.parse(slack(summaryOf([...Array.from({ length: 20 }, (_, index) => down(`web${index}`)), recovery])).body);
  assert.match(text, /^web0 is down; 20 more changes below\..*\n🟡 web19 is down\.\n🟢 Resolved: "The disk is full" is over\.$/s);
});

test('after a change, the text doubts the check and names the undo', () => {
  const state = site(two, {}, keepsLast)([], [], fails(a, b));
  const change = { id: 'abcdef012345', version: '000000000004000-abcdef012345', node: 'two', at: 4_000 };
  state.intent.set('domain', new Map([[app, [{ section: 'domain', name: app, value: {}, change }]]]));
  assert.match(toldOf(state), /get errors\. If that change .* "opengslb undo abcdef012345 --dry-run"/);
});

for (const [incident, records, zone, text] of [
  ['a standby that was served', servedName([a], [a], { former: [b], changedAt: 4_000 }), {}, /^1 moved: /],
  [
    'a standby that was served long ago',
    servedName([a], [a], { former: [b], changedAt: -60_000 }),
    {},
    /^0 moved: .*stays on web1, .*served there\./,
  ],
  ['a dead address beside one that works', servedName([a, b], [a], { dead: [b] }), {}, /still goes to web2\. Visitors get errors until/],
  ['a record of a person', servedName([a, b6], [a]), {}, /stays on web1 and 2001:db8::2/],
  ['a zone that was never read', servedName([a]), { readAt: undefined }, /Visitors are probably served/],
] as const)
  test(`the text follows the records at the provider: ${incident}`, () => {
    const cause = causeOf(pair(fails(b)), { served: servedZone({ names: new Map([[app, records]]), ...zone }) });
    assert.match(`${cause.counts.failover} moved: ${cause.text}`, text);
  });
