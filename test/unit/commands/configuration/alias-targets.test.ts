/** The rules of ALIAS records: their settings, their sources, and what a lookup changes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mayAliasPublish } from '../../../../src/commands/servers/server-networks.ts';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { usableForAlias } from '../../../../src/inputs/dns-names/alias-lookups.ts';
import { aliasRecordsOf } from '../../../../src/projections/configuration/alias-records.ts';
import { aliasAddressesOf } from '../../../../src/projections/configuration/alias-targets.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { overwatchesWith } from '../../../support/applied-files.ts';
import { a, a6, app, applying, at, b, configured, oneDomain, restated, stateOf, unchecked } from '../../../support/given.ts';

const target = 'lb.example.net';
const alias = (name: string, to: string) => ({ name, type: 'ALIAS', target: to });
const fileWith = (records, domain = {}) => oneDomain([a], domain, { ...unchecked, dns: { zones: [{ name: 'example.com', records }] } });

describe('an ALIAS record', () => {
  for (const [records, message] of [
    [[alias('@', target), { type: 'A', address: a }], /excludes A and AAAA/],
    [[alias('@', target), alias('@', 'other.example.net')], /a second ALIAS/],
    [[alias('www', target), { name: 'www', type: 'CNAME', target }], /has a CNAME/],
    [[alias('app', target)], /is a load-balanced name/],
    [[alias('@', a)], /is an address/],
    [[alias('a.sub', target), { name: 'sub', type: 'NS', target }], /in the delegated zone/],
  ] as const) {
    it(`is rejected: ${message.source}`, () => {
      const errors = configurationProblems(fileWith(records)).filter(({ severity }) => severity === 'error');
      assert.match(errors[0]?.message ?? '', message);
    });
  }

  const records = [
    { name: 'mail', type: 'A', address: b },
    { name: 'cdn', type: 'CNAME', target },
    { name: 'sub', type: 'NS', target: 'ns.example.net' },
    { name: '*.shops', type: 'AAAA', address: a6 },
    { name: 'a.empty.shops', type: 'TXT', text: 'x' },
    alias('next', 'mail.example.com'),
  ];
  const none = (name: string) => ({ kind: 'lookup', name, isMissingHere: true });
  for (const [to, source, domain] of [
    [target, { kind: 'lookup', name: target }],
    ['x.sub.example.com', { kind: 'lookup', name: 'x.sub.example.com' }],
    ['cdn.example.com', { kind: 'lookup', name: target }],
    ['next.example.com', { kind: 'addresses', addresses: [b] }],
    [app, { kind: 'service', service: app }],
    [app, { kind: 'none', reason: `${app} may answer with a CNAME` }, { fallback_cname: target }],
    ['a.b.shops.example.com', { kind: 'addresses', addresses: [a6] }],
    ['b.empty.shops.example.com', none('b.empty.shops.example.com')],
    ['missing.example.com', none('missing.example.com')],
    ['@', { kind: 'none', reason: 'its chain of aliases is a loop, or has more than 8 names' }],
  ] as const) {
    it(`of ${to} has the source ${source.kind}`, () => {
      const { configuration } = stateOf(at(1_000, ...configured(fileWith([...records, alias('@', to)], domain))));
      assert.deepEqual(aliasRecordsOf(configuration).get('example.com')?.source, source);
    });
  }
});

it('publishes private and special addresses only within dns.alias_networks', () => {
  const addresses = [a, '10.0.0.1', 'fd00::1', '127.0.0.1', '169.254.169.254', '0.0.0.0'];
  const published = (networks?: string[]) => addresses.filter((each) => mayAliasPublish({ dns: { alias_networks: networks } }, each));
  assert.deepEqual(published(), [a]);
  assert.deepEqual(published(['0.0.0.0/0']), [a, '10.0.0.1']);
  assert.deepEqual(published(['127.0.0.0/8']), [a, '127.0.0.1']);
});

it('denies a family only by evidence', () => {
  const found = (...addresses: string[]) => ({ addresses, ttlSeconds: Infinity });
  const [gone, failed] = [{ failure: 'NXDOMAIN' }, { failure: 'SERVFAIL' }];
  const noAddress = { failure: 'the name has no addresses' };
  for (const [A, AAAA, known, expected] of [
    [gone, found(a6), [a], [gone, gone]],
    [found(a), gone, [], [found(a), found()]],
    [failed, gone, [a], [gone, gone]],
    [found(), found(), [a], [noAddress, noAddress]],
    [failed, found(a6), [], [failed, failed]],
    [failed, found(a6), [a], [failed, found(a6)]],
    [found(a, b), failed, [], [found(a), failed]],
  ] as const) {
    assert.deepEqual(Object.values(usableForAlias({ A, AAAA }, known, (address) => address !== b)), expected);
  }
});

describe('the lookups of a target', () => {
  function resolving() {
    const [node] = overwatchesWith(1, fileWith([alias('@', target)]));
    const lookUp = (reason?: string, addresses = [b]) =>
      node.run({ kind: 'recordAliasLookups', lookups: [{ name: target, addresses, reason }] });
    lookUp();
    return { node, lookUp, addresses: () => node.state.aliasTargets.get(target)?.addresses };
  }

  it('keep the addresses for any time while the resolver fails, and record the failure once', () => {
    const { node, lookUp, addresses } = resolving();
    assert.deepEqual([lookUp().length, lookUp('SERVFAIL').length], [0, 1]);
    node.wait(86_400_000);
    assert.deepEqual([lookUp('no response in time'), addresses()], [[], [b]]);
  });

  it('drop them an hour after the first NXDOMAIN, unless the name had addresses since', () => {
    const { node, lookUp, addresses } = resolving();
    for (const reason of ['NXDOMAIN', undefined, 'NXDOMAIN', 'SERVFAIL']) {
      node.wait(3_590_000);
      lookUp(reason);
      assert.deepEqual(addresses(), [b]);
    }
    node.wait(10_000);
    lookUp('NXDOMAIN');
    assert.deepEqual(addresses(), []);
  });

  it('are part of a checkpoint', () => {
    const { node, lookUp } = resolving();
    lookUp('NXDOMAIN');
    const restored = stateOf(at(node.state.at, restated(node.state)));
    assert.deepEqual(restored.aliasTargets, node.state.aliasTargets);
    assert.notEqual(digest(restored), digest({ ...restored, aliasTargets: new Map() }));
  });

  it('begin with the earlier addresses of an alias, which no other alias gets', () => {
    const { node } = resolving();
    const next = 'next.example.net';
    const set = (owner: string) => node.run({ kind: 'setRecords', owner, type: 'ALIAS', records: [alias(`${owner}.`, next)], force: true });
    const answered = (state = node.state) =>
      ['example.com', 'shop.example.com'].map(
        (owner) => aliasAddressesOf(state.aliasTargets, owner, { kind: 'lookup', name: next }).addresses,
      );
    set('example.com');
    node.run({ kind: 'reviewAliasTargets' });
    node.run({ kind: 'recordAliasLookups', lookups: [{ name: next, addresses: [], reason: 'NXDOMAIN' }] });
    set('shop.example.com');
    assert.equal(node.state.aliasTargets.get(next)?.problem?.reason, 'NXDOMAIN');
    assert.deepEqual(answered(), [[b], []]);
    assert.deepEqual(answered(stateOf(at(node.state.at, restated(node.state)))), [[b], []]);
    node.run({ kind: 'recordAliasLookups', lookups: [{ name: next, addresses: [a], reason: undefined }] });
    assert.deepEqual(answered(), [[a], [a]]);
  });

  it('begin with the static addresses that an alias replaces', () => {
    const [node] = overwatchesWith(1, fileWith([{ name: 'shop', type: 'A', address: b }]));
    node.run(applying(fileWith([alias('shop', target)])));
    assert.deepEqual(aliasAddressesOf(node.state.aliasTargets, 'shop.example.com', { kind: 'lookup', name: target }).addresses, [b]);
  });

  it('end with the last alias, so that a later one does not get old addresses', () => {
    const { node, lookUp, addresses } = resolving();
    assert.deepEqual(node.run({ kind: 'reviewAliasTargets' }), []);
    node.run({ kind: 'setRecords', owner: 'example.com', type: 'ALIAS', records: null, force: true });
    node.run({ kind: 'reviewAliasTargets' });
    assert.deepEqual([lookUp(), addresses()], [[], undefined]);
  });
});
