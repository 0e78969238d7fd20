import assert from 'node:assert/strict';
import { it } from 'node:test';
import { replacedMember, seatOf } from '../../../../src/commands/intent/join-rules.ts';
import { joinEntries, ownEntries, removalEntries } from '../../../../src/commands/intent/member-entries.ts';
import { mergeInto, versionOf } from '../../../../src/projections/intent/intent.ts';
import { membersOf, zonesWithNameservers } from '../../../../src/projections/intent/peers.ts';
import { at, configurationOf, configured, fingerprintOf, stateOf } from '../../../support/given.ts';

const selfOf = (name: string) => ({ name, fingerprints: [fingerprintOf(name)], hasMerged: true, isRemoved: false });
const memberOf = (name: string, host: number) => ({ name, url: `https://192.0.2.${host}:8443`, fingerprint: fingerprintOf(name) });

/** The overwatch `ams`, which is ns1, and its peer `fra`, which is ns2. */
function pair() {
  const overwatch = { nameserver_address: '192.0.2.1', peer_address: '192.0.2.1:8443' };
  const state: never = stateOf(at(0, ...configured(configurationOf({ dns: { zones: ['example.com'] }, overwatch })))) as never;
  let time = 0;
  const change = (entries) => mergeInto(Object(state).intent, [{ id: '', version: versionOf(++time, 'a'), node: '', at: 0, entries }]);
  const join = (member, seat?) => change(joinEntries(state, selfOf('ams'), memberOf('ams', 1).url, member, seat).entries);
  join(memberOf('fra', 2));
  const { url, name } = memberOf('fra', 2);
  change([{ section: 'peer', name: fingerprintOf('fra'), value: { url, name, nameserver: 'ns2', address: '192.0.2.2' } }]);
  const peers = () => membersOf(state).map(({ name, fingerprint }) => ({ name: String(name), fingerprint }));
  return {
    state,
    change,
    join,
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
