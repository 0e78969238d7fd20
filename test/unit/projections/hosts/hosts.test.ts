import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NewEvent } from '../../../../src/events/event.ts';
import { drainedHosts, hostsOf } from '../../../../src/projections/hosts/hosts.ts';
import { versionOf } from '../../../../src/projections/intent/intent.ts';
import {
  a,
  a6,
  app,
  at,
  b,
  claims,
  configured,
  fingerprintOf,
  heartbeat,
  hostOf,
  oneDomain,
  pinned,
  received,
  registered,
  stateOf,
} from '../../../support/given.ts';

const foreign = '2001:db8::66';
const server = (address: string, region = 'eu') => registered(address, { source: 'api', region });
const agent = (name: string, ...publicAddresses: string[]) => [
  pinned(name),
  received(heartbeat(1, { agent: name, claims: { ...claims(), host: hostOf({ publicAddresses }) } })),
];

function changed(time: number, actor: string, section: string, name: string, value): NewEvent {
  const change = { id: String(time), version: versionOf(time, 'a'), node: 'ns1', at: time, entries: [{ section, name, value }] };
  return { type: 'intent.changed', data: { change: { ...change, actor: { kind: 'tool', name: actor } } } };
}

const overwatch = changed(1, 'admin', 'peer', fingerprintOf('web1'), {
  url: `https://${a}:7947`,
  name: 'web1',
  nameserver: 'ns1',
  address: a,
});
const given = (...facts: readonly NewEvent[]) =>
  stateOf(at(1_000, ...configured(oneDomain([], {}, { regions: [{ name: 'eu' }, { name: 'us' }] })), overwatch, server(a), ...facts));
const listed = (hosts: ReturnType<typeof hostsOf>) => Object.fromEntries(hosts.map(({ name, addresses }) => [name, addresses]));

test('an agent adds no address to the host of an overwatch, but a drain covers it', () => {
  for (const other of [agent('other', a, foreign), agent('web1', foreign)]) {
    assert.deepEqual(listed(hostsOf(given(...other))), { web1: [a] });
    assert.deepEqual(listed(drainedHosts(given(...other))), { web1: [a, foreign] });
  }
});

test('agents take no address from the host of an overwatch', () => {
  for (const others of [agent('one', a6), [...agent('one', a, a6), ...agent('two', a, a6)], [registered(b, { source: 'agent' })]])
    assert.deepEqual(listed(hostsOf(given(server(a6), ...others))), { web1: [a, a6] });
});

test('an agent does not take the name of a host without a node', () => {
  for (const name of ['us', 'US'])
    assert.deepEqual(listed(hostsOf(given(server(b, 'us'), ...agent(name, foreign)))), { us: [b], web1: [a] });
});

test('a server that a limited token has added through 0.6.0 is of no host, but a drain covers it', () => {
  const withToken = (limits: object) =>
    given(
      changed(2, 'admin', 'api-token', '0'.repeat(64), { name: 'team', role: 'operator', kind: 'tool', ...limits }),
      server(foreign),
      changed(3, 'team', 'server', `${app} [${foreign}]:80`, { settings: { region: 'eu', weight: 100 } }),
    );
  assert.deepEqual(listed(hostsOf(withToken({}))), { web1: [a, foreign] });
  assert.deepEqual(listed(hostsOf(withToken({ services: [app] }))), { web1: [a] });
  assert.deepEqual(listed(drainedHosts(withToken({ services: [app] }))), { web1: [a, foreign] });
});
