import assert from 'node:assert/strict';
import { it } from 'node:test';
import { tokenIdOf } from '../../../../../src/cluster/identity/credentials.ts';
import { openReceivedCredentials } from '../../../../../src/nodes/agent/links/received-credentials.ts';

/** An agent with the token `old` and the gossip key `k0`, which trusts ns1 and ns2. */
function agent() {
  const files = new Map();
  const pins = new Map([
    ['ns1', 'first'],
    ['ns2', 'second'],
  ]);
  let keys = ['k0'];
  const changing = (next) => async (key) => {
    keys = [...new Set<string>(next(key))];
    return {};
  };
  const ring = {
    texts: () => keys,
    install: changing((key) => [...keys, key]),
    use: changing((key) => [key, ...keys]),
    remove: changing((key) => keys.filter((each) => each !== key)),
  };
  const folder = { read: (name) => files.get(name), write: (name, value) => void files.set(name, value) };
  const open = () =>
    openReceivedCredentials({
      folder,
      pins: { fingerprintOf: (name) => pins.get(name) },
      known: { isTrusted: (name) => pins.has(name) },
      keyRing: () => ring as never,
      logger: { info() {}, warn() {} },
    });
  const received = open();
  return {
    pins,
    folder,
    send: (from, version, stage, gossipKey = 'k1', token = 'new') =>
      received.receive(from, { version, stage, gossipKey, tokens: [{ token, replaces: [tokenIdOf('old')] }] }),
    /** Also after a restart. */
    holds(configured = 'old') {
      const [now, later] = [received, open()].map((each) => each.tokensFor(new Map([['app', configured]])).get('app'));
      assert.equal(later, now);
      return [now, ...keys].join(' ');
    },
  };
}

it('passes the stages of the gossip key, also at once, and keeps a token that was not replaced', async () => {
  const { send, holds } = agent();
  for (const [version, stage, expected] of [
    ['1', 'installed', 'new k0 k1'],
    ['2', 'used', 'new k1 k0'],
    ['3', 'alone', 'new k1'],
  ])
    assert.deepEqual([await send('ns1', version, stage), holds()], [true, expected]);
  assert.equal(holds('edited'), 'edited k1');
  const away = agent();
  assert.deepEqual([await away.send('ns1', '3', 'alone'), away.holds()], [true, 'new k1']);
});

it('accepts no credentials from an overwatch that it does not trust, and no earlier ones', async () => {
  const { send, holds } = agent();
  assert.deepEqual([await send('ns3', '9', 'alone'), holds()], [false, 'old k0']);
  await send('ns1', '2', 'used');
  assert.deepEqual([await send('ns2', '1', 'alone', 'k9', 'earlier'), await send('ns2', '2', 'used'), holds()], [false, true, 'new k1 k0']);
});

it('does not keep to the version of an overwatch that was removed or replaced since', async () => {
  for (const leave of [(pins) => pins.delete('ns2'), (pins) => pins.set('ns2', 'replacement')]) {
    const { send, holds, pins } = agent();
    await send('ns2', '9', 'installed', 'k9', 'false');
    leave(pins);
    assert.deepEqual([await send('ns1', '3', 'alone'), holds()], [true, 'new k1']);
  }
});

it('confirms nothing that it cannot store', async () => {
  const { send, folder } = agent();
  folder.write = () => assert.fail('disk full');
  assert.equal(await send('ns1', '1', 'installed'), false);
});
