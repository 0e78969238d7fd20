import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createsKey } from '../../../../../src/dns/dnssec/key-sync/key-creation.ts';

const reloaded = { isConfirmed: true, isBootstrap: true, hasJoined: true, isSinceStart: false, fingerprint: 'b' };
const without = { keys: [], bootstrap: false, fingerprint: 'c' };
const [started, other] = [{ isSinceStart: true }, { isBootstrap: false }];

for (const [name, creator, peers, expected] of [
  ['after a reload, although peers are down', {}, ['silent', 'rejects'], true],
  ['before it is confirmed', { isConfirmed: false }, [], false],
  ['if a peer has a key', {}, [without, { ...without, keys: [{}] }], false],
  ['at a start, if no peer has a key', started, [without], true],
  ['at a start, if a member is down', started, [without, 'silent'], false],
  ['at a start, if a peer of the file is down', { ...started, hasJoined: false }, ['silent'], true],
  ['at a start, if a peer of the file rejects it', { ...started, hasJoined: false }, ['rejects'], false],
  ['with the lowest fingerprint, if none has bootstrap', other, [without], true],
  ['with a higher fingerprint', other, [{ ...without, fingerprint: 'a' }], false],
  ['if a peer has bootstrap', other, [{ ...without, bootstrap: true }], false],
  ['if a peer of an earlier release may have bootstrap', other, [{ ...without, bootstrap: undefined }], false],
  ['if a peer that is down may have bootstrap', other, [without, 'silent'], false],
  ['without bootstrap, if files list the peers', { ...other, hasJoined: false }, [without], false],
] as const)
  it(`creates ${expected ? 'the' : 'no'} key ${name}`, () => assert.equal(createsKey({ ...reloaded, ...creator }, peers), expected));
