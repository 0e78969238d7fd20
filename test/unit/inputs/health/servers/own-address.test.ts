/** The check of the own host behind NAT. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkBehindNat, natOf, ownAddressesOf } from '../../../../../src/inputs/health/servers/own-address.ts';
import { configurationOf } from '../../../../support/given.ts';

const [publicAddress, localAddress] = ['203.0.113.1', '10.0.0.1'];

function behindNat(passing: Set<string>, reason = 'peer-reaches', isRefuted = false) {
  const tried = [];
  const inner = async ({ address }) => {
    tried.push(address);
    return { ok: passing.has(address) };
  };
  const { check, isUnreached } = checkBehindNat(
    inner,
    () => ({ publicAddress, localAddress }),
    () => reason ?? undefined,
    () => isRefuted,
  );
  const run = async (address = publicAddress) => [(await check({ address, port: 443 }, undefined)).ok, tried.splice(0).sort()];
  return { run, isUnreached };
}

test('uses the local address from the first check that passes only there', async () => {
  const passing = new Set([localAddress]);
  const { run, isUnreached } = behindNat(passing);
  assert.deepEqual(await run(), [true, [localAddress, publicAddress]]);
  passing.clear();
  assert.deepEqual(await run(), [false, [localAddress]]);
  assert.deepEqual(await run('198.51.100.1'), [false, ['198.51.100.1']]);
  assert.equal(isUnreached(443), true);
});

test('keeps to the public address once that has passed, because that check sees a firewall', async () => {
  const passing = new Set([localAddress, publicAddress]);
  const { run, isUnreached } = behindNat(passing);
  await run();
  passing.delete(publicAddress);
  assert.equal(isUnreached(443), false);
  assert.deepEqual(await run(), [false, [publicAddress]]);
});

for (const [before, after] of [
  [publicAddress, localAddress],
  [localAddress, publicAddress],
])
  test(`changes from ${before} to ${after} if the router changes, and a peer still reaches the server`, async () => {
    const passing = new Set([before]);
    const { run } = behindNat(passing, 'peer-reaches', true);
    await run();
    assert.deepEqual(await run(), [true, [before]]);
    passing.delete(before);
    passing.add(after);
    assert.deepEqual(
      [await run(), await run(), await run()],
      [
        [false, [before]],
        [true, [localAddress, publicAddress]],
        [true, [after]],
      ],
    );
  });

test('goes on trying both addresses while the local one fails, or no peer reaches the public one', async () => {
  for (const { run, isUnreached } of [behindNat(new Set()), behindNat(new Set([localAddress]), null)]) {
    await run();
    assert.deepEqual([await run(), isUnreached(443)], [[false, [localAddress, publicAddress]], true]);
  }
});

test('does not keep to the local address only because no other server passed', async () => {
  const { run } = behindNat(new Set([localAddress]), 'no-alternative');
  await run();
  assert.deepEqual(await run(), [true, [localAddress, publicAddress]]);
});

test('finds NAT if no interface has the public address', () => {
  const find = (address: string, listen: string) => {
    const network = { interfaces: () => ({ eth0: [{ address, family: 'IPv4', internal: false }] }) };
    return natOf(network, configurationOf({ dns: { listen_address: listen }, overwatch: { nameserver_address: publicAddress } }));
  };
  assert.deepEqual(find(localAddress, `${localAddress}:53`), { publicAddress, localAddress });
  assert.deepEqual(find(localAddress, '0.0.0.0:53'), { publicAddress, localAddress });
  assert.equal(find(publicAddress, '0.0.0.0:53'), undefined);
});

test('counts the second address as its own, and finds NAT in front of it', () => {
  const network = { interfaces: () => ({ eth0: [{ address: '2001:db8::1' }, { address: localAddress }] }) };
  const overwatch = { nameserver_address: '2001:db8::1', second_nameserver_address: publicAddress };
  const configuration = configurationOf({ dns: { listen_address: ['[2001:db8::1]:53', `${localAddress}:53`] }, overwatch });
  assert.deepEqual(natOf(network, configuration), { publicAddress, localAddress });
  assert(ownAddressesOf(network, configuration).has(publicAddress));
});
