import assert from 'node:assert/strict';
import { it } from 'node:test';
import { operatorEntries } from '../../../../src/commands/intent/administrator-records.ts';
import { undoEntries } from '../../../../src/commands/intent/intent.ts';
import { replacedMember, seatOf } from '../../../../src/commands/intent/join-rules.ts';
import { joinEntries, ownEntries, plannedEntry, removalEntries } from '../../../../src/commands/intent/member-entries.ts';
import { changeText } from '../../../../src/history/changed-values/difference-text.ts';
import { mergeInto, versionOf } from '../../../../src/projections/intent/intent.ts';
import {
  announcedAddressesOf,
  apiOf,
  membersOf,
  plannedAddressesOf,
  zonesWithNameservers,
} from '../../../../src/projections/intent/peers.ts';
import { at, configurationOf, configured, fingerprintOf, stateOf } from '../../../support/given.ts';

const selfOf = (name: string) => ({ name, fingerprints: [fingerprintOf(name)], hasMerged: true, isRemoved: false });
const memberOf = (name: string, host: number) => ({ name, url: `https://192.0.2.${host}:8443`, fingerprint: fingerprintOf(name) });

/** The overwatch `ams`, which is ns1, and its peer `fra`, which is ns2. */
function pair(more = {}) {
  const overwatch = { ...more, nameserver_address: '192.0.2.1', peer_address: '192.0.2.1:8443' };
  const state: never = stateOf(at(0, ...configured(configurationOf({ dns: { zones: ['example.com'] }, overwatch })))) as never;
  let time = 0;
  const change = (entries) =>
    mergeInto(Object(state).intent, [{ id: String(++time), version: versionOf(time, 'a'), node: '', at: 0, entries }]);
  const join = (member, seat?) => change(joinEntries(state, selfOf('ams'), memberOf('ams', 1).url, member, seat).entries);
  join(memberOf('fra', 2));
  const { url, name } = memberOf('fra', 2);
  const announce = (address: string, addresses?: string[]) =>
    change([{ section: 'peer', name: fingerprintOf('fra'), value: { url, name, nameserver: 'ns2', address, addresses } }]);
  announce('192.0.2.2');
  const peers = () => membersOf(state).map(({ name, fingerprint }) => ({ name: String(name), fingerprint }));
  return {
    state,
    change,
    join,
    announce,
    plan: (...addresses: string[]) => change([plannedEntry(state, memberOf('fra', 2), addresses)]),
    planned: () => plannedAddressesOf(Object(state).intent, memberOf('fra', 2)),
    undo: () => change(undoEntries({ id: String(time) } as never, state)),
    seat: (wanted: string) => seatOf(state, selfOf('ams'), peers(), wanted),
    remove: (name: string) => change(removalEntries(state, fingerprintOf(name), fingerprintOf(name))),
    nameservers: () => zonesWithNameservers(state)[0]?.nameservers.map(({ name, address }) => `${name.slice(0, 3)} ${address}`),
  };
}

it('finds a seat by name, label, URL and fingerprint, also after a removal, but not its own', () => {
  const { seat, remove } = pair();
  const expected = { name: 'fra', fingerprint: fingerprintOf('fra'), nameserver: 'ns2' };
  for (const wanted of ['fra', 'ns2', memberOf('fra', 2).url, fingerprintOf('fra')]) assert.deepEqual(seat(wanted), expected);
  for (const wanted of ['ams', 'ns1']) assert.throws(() => seat(wanted), /ams cannot invite its own replacement/);
  assert.throws(() => seat('ns3'), /there is no overwatch ns3 to replace/);
  remove('fra');
  assert.deepEqual([seat('fra'), seat('ns2')], [expected, expected]);
});

it('keeps the name and the address of a seat in the zone until its replacement is whole', () => {
  const { state, seat, join, remove, nameservers } = pair();
  const taken = seat('fra');
  join(memberOf('new', 3), taken);
  remove('fra');
  assert.deepEqual(nameservers(), ['ns1 192.0.2.1', 'ns2 192.0.2.2']);
  const values = (isWhole: boolean) =>
    ownEntries(state, selfOf('new'), isWhole).map(({ value }) => [Object(value).address, Object(value).joining]);
  // The state has the file of the inviter, so that is the address.
  assert.deepEqual([values(false), values(true)], [[['192.0.2.2', true]], [['192.0.2.1', undefined]]]);
  assert.throws(() => replacedMember(state, taken), /fra was replaced already/);
});

it('lists the replacement of a removed overwatch only when it is whole', () => {
  const { state, seat, join, remove, nameservers } = pair();
  remove('fra');
  assert.equal(replacedMember(state, seat('fra')), undefined);
  join(memberOf('new', 3), seat('fra'));
  assert.deepEqual([nameservers(), seat('new').nameserver], [['ns1 192.0.2.1'], 'ns2']);
});

it('publishes a second address also beside a stored member without a list of addresses', () => {
  const { state, nameservers } = pair({ second_nameserver_address: '2001:db8::1' });
  assert.deepEqual(announcedAddressesOf(Object(state).intent, memberOf('ams', 1)), ['192.0.2.1', '2001:db8::1']);
  assert.deepEqual(nameservers(), ['ns1 192.0.2.1', 'ns1 2001:db8::1', 'ns2 192.0.2.2']);
});

it('announces nothing after an upgrade, until a member has two addresses', () => {
  const { state, change, announce } = pair();
  const value = { url: memberOf('ams', 1).url, name: 'ams', nameserver: 'ns1', address: '192.0.2.1' };
  change([{ section: 'peer', name: fingerprintOf('ams'), value }]);
  const announced = () => ownEntries(state, selfOf('ams'), true).map(({ value }) => Object(value).addresses);
  assert.deepEqual(announced(), []);
  announce('192.0.2.2', ['192.0.2.2', '2001:db8::2']);
  assert.deepEqual(announced(), [['192.0.2.1']]);
});

it('publishes a planned address of a known family until the member has moved', () => {
  const { announce, plan, planned, nameservers } = pair();
  announce('192.0.2.2', ['192.0.2.2']);
  plan('192.0.2.7', '2001:db8::7');
  assert.deepEqual(nameservers(), ['ns1 192.0.2.1', 'ns2 192.0.2.2', 'ns2 192.0.2.7']);
  announce('192.0.2.8', ['192.0.2.8']);
  assert.deepEqual([planned(), nameservers()], [undefined, ['ns1 192.0.2.1', 'ns2 192.0.2.8']]);
});

it('ignores a plan that is invalid, changes nothing, or has the address of another member', () => {
  const { announce, plan, planned } = pair();
  announce('192.0.2.2', ['192.0.2.2', '2001:db8::2']);
  for (const addresses of [['web1'], ['192.0.2.7', '192.0.2.8'], ['2001:db8::2', '192.0.2.2'], ['192.0.2.1', '2001:db8::7']]) {
    plan(...addresses);
    assert.equal(planned(), undefined, String(addresses));
  }
  plan('192.0.2.2');
  assert.deepEqual(planned(), ['192.0.2.2']);
});

it('undoes a plan, accepts a later one, and words both', () => {
  const { state, plan, planned, undo } = pair();
  const entry = plannedEntry(state, memberOf('fra', 2), ['192.0.2.7', '2001:db8::7']);
  const text = changeText([{ ...entry, previous: entry.previous?.value }]);
  assert.equal(text, '~ peer fra: no planned move -> moves to 192.0.2.7 and 2001:db8::7');
  plan('192.0.2.7');
  undo();
  assert.equal(planned(), undefined);
  plan('192.0.2.8');
  plan('192.0.2.9');
  undo();
  assert.deepEqual(planned(), ['192.0.2.8']);
});

it('plans the way back if a change is undone after its member has moved', () => {
  const { state, change, announce, planned } = pair();
  const drain = { section: 'address-drain', name: '* 192.0.2.7 human', value: { reason: 'x' }, previous: { value: null } };
  change([drain, plannedEntry(state, memberOf('fra', 2), ['192.0.2.7'])]);
  const { id } = Object(state).intent.get(drain.section).get(drain.name)[0].change;
  announce('192.0.2.7');
  change(undoEntries({ id } as never, state));
  assert.deepEqual(planned(), ['192.0.2.2']);
});

it('keeps both addresses and the plan of a seat while its replacement joins', () => {
  const { announce, plan, seat, join, remove, nameservers } = pair();
  announce('192.0.2.2', ['192.0.2.2', '2001:db8::2']);
  plan('192.0.2.3');
  join(memberOf('new', 3), seat('fra'));
  remove('fra');
  assert.deepEqual(nameservers(), ['ns1 192.0.2.1', 'ns2 192.0.2.2', 'ns2 2001:db8::2', 'ns2 192.0.2.3']);
});

it('announces its API again after a time without a certificate for its address', () => {
  const { state, change } = pair();
  const api = { url: 'https://192.0.2.1:8080', certificate: 'PEM' };
  for (const present of [api, undefined, api]) {
    change(ownEntries(state, { ...selfOf('ams'), api: present }, true));
    assert.deepEqual(apiOf(Object(state).intent, memberOf('ams', 1)), present);
  }
});

it('lets no operator undo the move of a nameserver', () => {
  const { state } = pair();
  const entries = [plannedEntry(state, memberOf('fra', 2), ['192.0.2.77'])];
  assert.equal(operatorEntries({ kind: 'undoChange' }, entries, state).rejected, 'role-insufficient');
});
