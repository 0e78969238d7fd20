import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  agentProof,
  challengeNonce,
  computeMac,
  deriveSharedKey,
  overwatchProof,
  signRotation,
  type Transcript,
  verifyMac,
  verifyRotation,
} from '../../../../src/cluster/identity/proofs.ts';
import { agentKey, agentPublicKey, expected, overwatchKey, overwatchPublicKey, service, token, transcript } from './vectors.ts';

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const fingerprints = [transcript.agentFingerprint, transcript.overwatchFingerprint] as const;
const key = deriveSharedKey(agentKey, overwatchPublicKey, fingerprints);
const heartbeat = Buffer.from('beat');

describe('values of another implementation', () => {
  it('are the same here', () => {
    assert.equal(hex(agentProof(token, transcript, service)), expected.agentProof);
    assert.equal(hex(overwatchProof(token, transcript, service)), expected.overwatchProof);
    assert.equal(hex(key), expected.pairKey);
    assert.equal(hex(computeMac(key, 'from-agent', heartbeat)), expected.macFromAgent);
    assert.equal(hex(computeMac(key, 'from-overwatch', heartbeat)), expected.macFromOverwatch);
    assert.equal(hex(challengeNonce(key, 'web-1', transcript.agentNonce, 7)), expected.challengeNonce);
    assert.ok(verifyRotation(agentPublicKey, ...fingerprints, Buffer.from(expected.rotation, 'hex')));
  });

  it('both sides derive the same key', () => {
    assert.equal(hex(deriveSharedKey(overwatchKey, agentPublicKey, [fingerprints[1], fingerprints[0]])), expected.pairKey);
  });
});

describe('token proof', () => {
  const other: Transcript[] = [
    { ...transcript, agentFingerprint: transcript.overwatchFingerprint },
    { ...transcript, overwatchFingerprint: transcript.agentFingerprint },
    { ...transcript, agentNonce: transcript.overwatchNonce },
    { ...transcript, overwatchNonce: transcript.agentNonce },
  ];
  it('differs for each token, certificate, nonce and service', () => {
    const proofs = [
      agentProof(token, transcript, service),
      agentProof(`${token}.`, transcript, service),
      agentProof(token, transcript, 'api.example.com'),
      ...other.map((words) => agentProof(token, words, service)),
      overwatchProof(token, transcript, service),
    ].map(hex);
    assert.equal(new Set(proofs).size, proofs.length);
  });
});

describe('authentication code', () => {
  const mac = computeMac(key, 'from-agent', heartbeat);
  it('is valid only for its message, direction and key', () => {
    assert.ok(verifyMac(key, 'from-agent', heartbeat, mac));
    assert.ok(!verifyMac(key, 'from-overwatch', heartbeat, mac));
    assert.ok(!verifyMac(key, 'from-agent', Buffer.from('beau'), mac));
    assert.ok(!verifyMac(deriveSharedKey(agentKey, overwatchPublicKey, [fingerprints[0], fingerprints[0]]), 'from-agent', heartbeat, mac));
  });
  it('is invalid if truncated', () => {
    assert.ok(!verifyMac(key, 'from-agent', heartbeat, mac.subarray(0, 15)));
    assert.ok(!verifyMac(key, 'from-agent', heartbeat, new Uint8Array()));
  });
});

describe('challenge nonce', () => {
  it('differs for each agent, nonce, period and key', () => {
    const nonces = [
      challengeNonce(key, 'web-1', transcript.agentNonce, 7),
      challengeNonce(key, 'web-2', transcript.agentNonce, 7),
      challengeNonce(key, 'web-1', transcript.overwatchNonce, 7),
      challengeNonce(key, 'web-1', transcript.agentNonce, 8),
      challengeNonce(key.subarray(1), 'web-1', transcript.agentNonce, 7),
    ].map(hex);
    assert.equal(new Set(nonces).size, nonces.length);
  });
});

describe('rotation signature', () => {
  const [old, next] = fingerprints;
  const signature = signRotation(agentKey, old, next);
  it('is valid only for its key and both certificates', () => {
    assert.ok(verifyRotation(agentPublicKey, old, next, signature));
    assert.ok(!verifyRotation(overwatchPublicKey, old, next, signature));
    assert.ok(!verifyRotation(agentPublicKey, next, old, signature));
    assert.ok(!verifyRotation(agentPublicKey, old, old, signature));
    assert.ok(!verifyRotation(agentPublicKey, old, next, new Uint8Array(3)));
  });
});
