/** Changes that would take the address of a nameserver. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import { replacedMember, seatOf } from '../../../../src/commands/intent/join-rules.ts';
import { joinEntries, removalEntries } from '../../../../src/commands/intent/member-entries.ts';
import { staticRecord } from '../../../../src/events/settings/zones.ts';
import { nameserverLabels, withoutClaims } from '../../../../src/projections/intent/nameserver-names.ts';
import { zonesWithNameservers } from '../../../../src/projections/intent/peers.ts';
import { a, app, applying, b, changing, domainChanged, fingerprintOf, oneDomain, order, unchecked } from '../../../support/given.ts';
import { overwatchState } from '../../../support/traffic-moves.ts';

const [ns1, ns2] = ['ns1.example.com', 'ns2.example.com'];
const file = (zones: unknown[] = ['example.com'], domain = {}) =>
  oneDomain([a], domain, { dns: { zones }, overwatch: { ...unchecked.overwatch, nameserver_address: a } } as never);
const member = (name: string, nameserver: string, address?: string) => ({
  section: 'peer',
  name: fingerprintOf(name),
  value: { url: `https://${name}:8443`, name, nameserver, ...(address && { address }) },
});
const self = { name: 'ams', fingerprints: [fingerprintOf('ams')], hasMerged: true, isRemoved: false };

/** ns1 and ns2 answer, and ns3 is joining. */
function members(configuration = file()) {
  const node = overwatchState(configuration);
  node.execute({ kind: 'setEntries', entries: [member('ams', 'ns1', a), member('fra', 'ns2', b), member('sin', 'ns3')], force: true });
  return node;
}

const domain = (name: string) => changing('domain', name, { action: 'add', settings: { regions: ['eu'] } }, true);
const setting = (owner: string, type: string, fields: object | null = { target: 'other.example.net' }) => {
  const records = fields && [staticRecord.parse({ name: `${owner}.`, type, ...fields })];
  return { kind: 'setRecords', owner, type, records, force: true } as const;
};
const errorOf = (command, { state }) => Object(decide(order(command), state)).error;

for (const [what, command, error] of [
  ['a domain', domain(ns1), `name ${ns1}: ${ns1} is the name`],
  ['a domain with the name of a joining member', domain('ns3.example.com'), 'is the name of a nameserver'],
  ['an alias', changing('domain', app, { aliases: [ns2] }, true), `name ${app}: ${ns2} is the name`],
  ['a CNAME', setting(ns2, 'CNAME'), `record ${ns2} CNAME: `],
  ['a delegation', setting(ns1, 'NS'), `record ${ns1} NS: `],
  ['a zone', { kind: 'setZone', zone: 'ns3.example.com', isServed: true, force: true }, 'zone ns3.example.com: '],
  ['an applied file', { kind: 'applyFile', file: file(undefined, { aliases: [ns2] }), prune: false, force: true }, `name ${app}: `],
  ['a reload', applying(file(undefined, { aliases: [ns2] }), { force: true }), `name ${app}: `],
  ['a start', applying(file(undefined, { aliases: [ns2] }), { force: true, isStart: true })],
  ['a free name', domain('ns4.example.com')],
  ['a wildcard', domain('*.example.com')],
  ['a name below a nameserver', domain(`*.${ns1}`)],
  ['an address of the other family', setting(ns1, 'AAAA', { address: '2001:db8::1' })],
] as const) {
  it(`${what} is ${error === undefined ? 'accepted' : 'rejected, also with force'}`, () => {
    const found = errorOf(command, members());
    assert.ok(error === undefined ? found === undefined : found?.includes(error), found);
  });
}

it('rejects a zone whose nameserver has the name of a domain', () => {
  const node = members();
  node.execute(domain('ns2.eu.example.com'));
  const error = errorOf({ kind: 'setZone', zone: 'eu.example.com', isServed: true, force: true }, node);
  assert.match(error, /^zone eu.example.com: the name of its nameserver, ns2.eu.example.com, is taken by name/);
});

it('suspends the claim of a peer, and applies its other changes', () => {
  const [node, peer] = [members(), overwatchState(file(), 'sin')];
  for (const name of [ns2, 'www.example.com']) peer.execute(domain(name));
  node.mergeFrom(peer.state);
  assert.deepEqual([...(node.state.configuration?.domains.keys() ?? [])], [app, 'www.example.com']);
});

it('accepts other changes beside a stored claim, and its removal but not the undo of that', () => {
  const node = members();
  node.record(domainChanged(ns2, { regions: ['eu'] }));
  assert.equal(errorOf(domain('www.example.com'), node), undefined);
  assert.deepEqual(node.execute(changing('domain', ns2, { action: 'remove' })), ['domain.changed']);
  assert.equal(node.undo(), 'configuration-inconsistent');
});

it('leaves stored claims out of the served zones', () => {
  const records = [
    { name: 'ns1', type: 'NS', target: 'other.example.net' },
    { type: 'TXT', text: 'kept' },
  ];
  const { state } = members(file([{ name: 'example.com', records }, ns2], { aliases: ['ns3.example.com', 'www.example.com'] }));
  const active = state.configuration as never as { configuration };
  const served = { dns: { zones: zonesWithNameservers(state) }, domains: active.configuration.domains };
  const { dns, domains } = withoutClaims(served as never, active as never, nameserverLabels(state));
  assert.deepEqual(domains[0]?.aliases, ['www.example.com']);
  assert.deepEqual(
    dns.zones.map((zone) => zone.records),
    [[{ name: '@', type: 'TXT', text: 'kept' }], [{ name: '@', type: 'A', address: b }]],
  );
});

it('keeps the address of a nameserver that another zone lists', () => {
  const host = 'a.dns.example.com';
  const own = { name: 'example.com', records: [{ name: 'a.dns', type: 'A', address: b }] };
  const node = members(file([own, { name: 'example.org', nameservers: [{ name: host }] }]));
  assert.match(errorOf(setting(host, 'A', null), node), /^record a.dns.example.com A: the nameserver .* would lose its address/);
  assert.match(errorOf(setting('dns.example.com', 'NS'), node), /^record dns.example.com NS: the nameserver/);
  assert.equal(errorOf(setting(host, 'A', { address: a }), node), undefined);
});

it('gives a joiner a free name, and rejects a replacement whose name is taken', () => {
  const { state, execute } = members() as never as { state: never; execute };
  execute({ kind: 'setZone', zone: 'ns4.example.com', isServed: true, force: true });
  assert.equal(
    joinEntries(state, self, 'https://ams:8443', { url: 'https://new:8443', fingerprint: fingerprintOf('new') }).nameserver,
    'ns5',
  );
  execute({ kind: 'setEntries', entries: removalEntries(state, fingerprintOf('fra'), fingerprintOf('fra')), force: true });
  const seat = seatOf(state, self, [], 'fra');
  execute(domain(ns2));
  assert.throws(() => replacedMember(state, seat), /ns2.example.com, the nameserver of fra, is taken by name ns2/);
  assert.throws(() => seatOf(state, self, [], 'fra'), /is taken/);
});
