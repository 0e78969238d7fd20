/** Listen addresses: their format, the addresses behind a wildcard, and the error for each server and cause. */
import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { machine } from '../../../src/platform/host/machine.ts';
import {
  listenAddressesOf,
  listenAddressInvalid,
  listenError,
  parseListenAddress,
  reachableListenAddresses,
} from '../../../src/platform/listen.ts';

it('accepts an address and a port, or a port alone', () => {
  assert.deepEqual(parseListenAddress('127.0.0.1:53'), { host: '127.0.0.1', port: 53 });
  assert.deepEqual(parseListenAddress('[::1]:5353'), { host: '::1', port: 5353 });
  assert.deepEqual(parseListenAddress('::1:8081'), { host: '::1', port: 8081 });
  assert.deepEqual(parseListenAddress(':::8081'), { host: '::', port: 8081 });
  assert.deepEqual(parseListenAddress(':0'), { host: '', port: 0 });
  for (const text of ['', '53', 'localhost:53', '127.0.0.1', '127.0.0.1:', '127.0.0.1:x', '127.0.0.1:65536', '::1:53x', '[::1:53']) {
    assert.equal(parseListenAddress(text), undefined, text);
  }
});

/* The addresses behind a wildcard, one case for each row of the table, and the ones that others reach. */

const entry = { netmask: '', mac: '', internal: false, cidr: null };
const ip4 = (address: string) => ({ ...entry, family: 'IPv4' as const, address });
const ip6 = (address: string, scopeid = 0) => ({ ...entry, family: 'IPv6' as const, address, scopeid });

const interfaces = {
  lo: [ip4('127.0.0.1'), ip6('::1')],
  eth0: [ip4('192.0.2.1'), ip6('2001:db8::1'), ip6('fe80::1', 2)],
  eth1: [ip4('192.0.2.1'), ip6('fe80::1', 3)],
  veth5f0c2a9: [ip6('fe80::2', 4)],
  down: undefined,
};

describe('listen addresses', () => {
  const all = ['127.0.0.1', '::1', '192.0.2.1', '2001:db8::1', 'fe80::1%eth0', 'fe80::1%eth1'];
  const cases: Readonly<Record<string, readonly string[]>> = {
    '0.0.0.0': ['127.0.0.1', '192.0.2.1'],
    '::': all,
    '': all,
    '192.0.2.77': ['192.0.2.77'],
    '::1': ['::1'],
  };
  for (const [host, addresses] of Object.entries(cases)) {
    test(`of "${host}"`, () => assert.deepEqual(listenAddressesOf(machine.network, host, interfaces), addresses));
  }

  test('include the addresses of this machine', () => {
    assert.ok(listenAddressesOf(machine.network, '0.0.0.0').includes('127.0.0.1'));
  });

  const reachable: readonly (readonly [
    what: string,
    setting: string | string[],
    found: Parameters<typeof listenAddressesOf>[2],
    addresses: readonly string[],
  ])[] = [
    [
      'are themselves where they are no wildcard',
      ['192.0.2.53:53', '[2001:db8::53]:53'],
      interfaces,
      ['192.0.2.53:53', '[2001:db8::53]:53'],
    ],
    [
      'are one public address of each family for a wildcard',
      ':53',
      { ...interfaces, eth0: [ip4('10.0.0.1'), ip4('8.8.8.8'), ip6('2600::1')] },
      ['8.8.8.8:53', '[2600::1]:53'],
    ],
    [
      'are private ones without public ones, and none of containers',
      ':53',
      { lo: interfaces.lo, docker0: [ip4('172.17.0.1')], eth0: [ip4('10.0.0.1')] },
      ['10.0.0.1:53'],
    ],
    ['are loopback if there is nothing else', '0.0.0.0:53', { lo: interfaces.lo }, ['127.0.0.1:53']],
  ];
  for (const [what, setting, found, addresses] of reachable) {
    test(`that others reach ${what}`, () => assert.deepEqual(reachableListenAddresses(machine.network, setting, found), addresses));
  }
});

/* Every cause for every server: its code, a message with the address, and a remedy with the setting. */

for (const [what, name, setting] of [
  ['dns', 'DNS', 'dns.listen_address'],
  ['api', 'the API', 'api.address'],
] as const) {
  describe(`${name} cannot listen`, () => {
    const rows: readonly [code: string, why: string, sentence: string, remedy: RegExp][] = [
      ['EADDRINUSE', 'address-in-use', 'address already in use', what === 'dns' ? /systemd-resolved/ : /ss -lntp/],
      ['EACCES', 'address-not-permitted', 'permission denied', /CAP_NET_BIND_SERVICE/],
      ['EADDRNOTAVAIL', 'address-not-available', 'address not available on this machine', /ip address/],
      ['EIO', 'listen-failed', 'Error: I/O error', /check/],
    ];
    for (const [code, why, sentence, remedy] of rows) {
      it(`because of ${code}`, () => {
        const cause = Object.assign(new Error('I/O error'), { code });
        const error = listenError(what, { host: '::1', port: 53 }, cause);
        assert.deepEqual([error.listener, error.code, error.cause], [what, `${what}-${why}`, cause]);
        assert.equal(error.message, `${name} cannot listen on [::1]:53: ${sentence}`);
        assert.match(error.remedy, remedy);
        assert(error.remedy.includes(setting));
      });
    }

    it('because the setting is not an address', () => {
      const error = listenAddressInvalid(what, 'localhost');
      assert.deepEqual([error.code, error.message], [`${what}-listen-address-invalid`, `${name} cannot listen on "localhost"`]);
      assert(error.remedy.startsWith(`set ${setting} to an address and a port, such as `));
    });
  });
}
