import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resolveAddress } from '../../../../../src/cluster/gossip/host/gossip-client.ts';
import { advertisedAddress } from '../../../../../src/cluster/gossip/host/start-gossip.ts';
import { normalizeMemberAddress, socketAddress } from '../../../../../src/cluster/gossip/swim/address.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const allIpv4 = { host: '0.0.0.0', port: 7946 };
const allAddresses = { host: '', port: 7946 };

describe('advertisedAddress', () => {
  for (const [what, advertise, bind, own, expected] of [
    ['the configured address', '192.0.2.9:7000', allIpv4, ['10.0.0.1'], { address: '192.0.2.9', port: 7000 }],
    ['the configured IPv6 address', '[2001:DB8::0:9]:7000', allIpv4, [], { address: '2001:db8::9', port: 7000 }],
    ['the bind address', undefined, { host: '203.0.113.5', port: 1 }, ['10.0.0.1'], { address: '203.0.113.5', port: 0 }],
    ['a private address', undefined, allIpv4, ['203.0.113.5', '10.0.0.1', '192.168.0.1'], { address: '10.0.0.1', port: 0 }],
    ['a public address if there is no private one', undefined, allIpv4, ['203.0.113.5'], { address: '203.0.113.5', port: 0 }],
    ['a carrier-grade NAT address', undefined, allIpv4, ['100.64.0.1'], { address: '100.64.0.1', port: 0 }],
    [
      'a private IPv6 address if bound to all addresses',
      undefined,
      allAddresses,
      ['203.0.113.5', 'fd00::1'],
      { address: 'fd00::1', port: 0 },
    ],
  ] as const)
    it(`returns ${what}`, async () =>
      assert.deepEqual(await advertisedAddress(machine, advertise === undefined ? {} : { advertise }, bind, () => own), expected));

  for (const [what, bind, own] of [
    ['no address', allAddresses, []],
    ['only IPv6 addresses, bound to IPv4', allIpv4, ['fd00::1']],
  ] as const)
    it(`fails with ${what}`, async () => {
      await assert.rejects(
        advertisedAddress(machine, {}, bind, () => own),
        { code: 'gossip-no-address', message: /besides loopback/, remedy: /gossip\.advertise_address/ },
      );
    });
});

it('advertises the address from which this machine reaches its peers', async () => {
  const peers = ['no-such-host.invalid:7946', '127.0.0.9:7946'];
  assert.equal((await advertisedAddress(machine, { peers }, allIpv4, () => ['172.17.0.1'])).address, '127.0.0.1');
  assert.equal((await advertisedAddress(machine, { peers: ['[2001:db8::1]:7946'] }, allIpv4, () => ['172.17.0.1'])).address, '172.17.0.1');
});

describe('resolveAddress', () => {
  for (const [text, expected] of [
    ['192.0.2.7', { address: '192.0.2.7', port: 7946 }],
    ['192.0.2.7:7000', { address: '192.0.2.7', port: 7000 }],
    ['2001:DB8:0::7', { address: '2001:db8::7', port: 7946 }],
    ['[2001:db8::7]', { address: '2001:db8::7', port: 7946 }],
    ['[::ffff:192.0.2.7]:1', { address: '192.0.2.7', port: 1 }],
  ] as const)
    it(`parses ${text}`, async () => assert.deepEqual(await resolveAddress(machine.network, text), [expected]));

  for (const text of ['', ':7946', '192.0.2.7:', '192.0.2.7:65536', '[192.0.2.7]:1', 'two words:1', 'a:b:c'])
    it(`rejects "${text}"`, async () => assert.rejects(resolveAddress(machine.network, text), { code: 'gossip-address-invalid' }));
});

it('converts addresses between member and socket notation', () => {
  assert.equal(normalizeMemberAddress('::ffff:192.0.2.7'), '192.0.2.7');
  assert.equal(normalizeMemberAddress('192.0.2.7'), '192.0.2.7');
  assert.equal(normalizeMemberAddress('2001:DB8:0:0::7'), '2001:db8::7');
  assert.equal(normalizeMemberAddress('fe80::1%eth0'), 'fe80::1%eth0');
  assert.equal(socketAddress('192.0.2.7', 6), '::ffff:192.0.2.7');
  assert.equal(socketAddress('192.0.2.7', 4), '192.0.2.7');
  assert.equal(socketAddress('2001:db8::7', 6), '2001:db8::7');
});

it('passes over peers whose names hang in the resolver', async () => {
  const host = { network: { ...machine.network, lookup: () => new Promise(() => {}) }, time: { sleep: async () => {} } };
  const peers = ['one.invalid:7946', 'two.invalid:7946', '127.0.0.9:7946'];
  assert.equal((await advertisedAddress(host, { peers }, allIpv4, () => ['172.17.0.1'])).address, '127.0.0.1');
});
