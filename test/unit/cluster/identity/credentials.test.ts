import assert from 'node:assert/strict';
import { it } from 'node:test';
import { makeCertificate } from '../../../../src/cluster/identity/certificate.ts';
import { type Credentials, decryptCredentials, encryptCredentials } from '../../../../src/cluster/identity/credentials.ts';
import { deriveSharedKey } from '../../../../src/cluster/identity/proofs.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const [agent, survivor, stolen] = ['web-1', 'ns1', 'ns2'].map((id) =>
  makeCertificate(machine.randomness, { role: 'agent', id, now: 1_800_000_000_000 }),
);
const keyOf = (own, other) => deriveSharedKey(own.privateKey, other.publicKey, [own.fingerprint, other.fingerprint]);
const plain: Credentials = { version: '1', stage: 'used', gossipKey: 'the gossip key', tokens: [{ token: 'the token', replaces: ['ab'] }] };
const encrypted = encryptCredentials(machine.randomness, plain, keyOf(survivor, agent));

it('is readable only by the agent, and not with the key of another overwatch', () => {
  assert.deepEqual(decryptCredentials(encrypted, keyOf(agent, survivor)), plain);
  assert.doesNotMatch(Buffer.from(encrypted).toString('latin1'), /the gossip key|the token/);
  for (const other of [agent, survivor]) assert.equal(decryptCredentials(encrypted, keyOf(stolen, other)), undefined);
  assert.notDeepEqual(encryptCredentials(machine.randomness, plain, keyOf(survivor, agent)), encrypted);
});

it('rejects each changed or shortened message', () => {
  const key = keyOf(agent, survivor);
  for (const [index, byte] of encrypted.entries()) {
    assert.equal(decryptCredentials(encrypted.with(index, byte ^ 1), key), undefined);
    assert.equal(decryptCredentials(encrypted.subarray(0, index), key), undefined);
  }
});
