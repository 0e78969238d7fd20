import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import {
  decodeAgentMessage,
  encodeAuthenticated,
  encodePlain,
  type MessageOf,
  type MessageType,
} from '../../../../src/cluster/identity/agent-messages.ts';
import { makeCertificate, type OwnCertificate } from '../../../../src/cluster/identity/certificate.ts';
import {
  type AgentIdentity,
  createChallenge,
  createEnrollment,
  createHello,
  type KnownAgent,
  type OverwatchIdentity,
  type PendingEnrollment,
  type Trust,
  verifyAcceptance,
  verifyEnrollment,
} from '../../../../src/cluster/identity/handshake.ts';
import { agentProof, deriveSharedKey, nonceBytes, signRotation } from '../../../../src/cluster/identity/proofs.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const now = Date.UTC(2027, 0, 31, 12);
const day = 86_400_000;
const [app, api] = ['app.example.com', 'api.example.com'];
const [appToken, apiToken] = ['a token for app, long', 'a token for api, long'];

const certificates = {
  agent: makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now }),
  next: makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now }),
  old: makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: now - 400 * day }),
  overwatch: makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now }),
  nextOverwatch: makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now }),
  oldOverwatch: makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now: now - 400 * day }),
  otherOverwatch: makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-2', now }),
};
const { agent, next, overwatch, nextOverwatch } = certificates;

const agentSelf: AgentIdentity = {
  agent: 'web-1',
  region: 'eu',
  version: '1',
  certificate: agent,
  rotation: null,
  tokens: new Map([[app, appToken]]),
};
const overwatchSelf: OverwatchIdentity = {
  overwatch: 'ow-1',
  certificate: overwatch,
  rotation: null,
  tokens: new Map([
    [app, appToken],
    [api, apiToken],
  ]),
  nonceKey: randomBytes(32),
  replaceLostCertificate: 'when-stale',
  tokenNameOf: (service) => service,
};
const context = { agentNonce: new Uint8Array(randomBytes(nonceBytes)), mark: { boot: 5, sequence: 1 }, pinned: undefined, now };
const unknown: Trust = { agent: undefined, isSuperseded: () => false, isRevoked: () => false };
const pinned = (words: Partial<KnownAgent> = {}): Trust => {
  return { ...unknown, agent: { fingerprint: agent.fingerprint, mark: undefined, isStale: false, isElsewhere: false, ...words } };
};
const rotation = (from: OwnCertificate, to: OwnCertificate) => {
  return { previousCertificate: from.der, signature: signRotation(from.privateKey, from.fingerprint, to.fingerprint) };
};

/** Decodes a message of the given type. */
function decodeAs<T extends MessageType>(bytes: Uint8Array, type: T) {
  const decoded = decodeAgentMessage(bytes);
  assert.ok('message' in decoded && decoded.message.type === type, JSON.stringify(decoded));
  return { message: decoded.message as unknown as MessageOf<T>, mac: decoded.mac };
}

function challengeOf(self: OverwatchIdentity, at = now): MessageOf<'challenge'> {
  const hello = decodeAs(encodePlain(createHello('web-1', context.agentNonce)), 'hello').message;
  return decodeAs(encodePlain(createChallenge(self, hello, at)), 'challenge').message;
}

function enrollmentOf(
  self: AgentIdentity = agentSelf,
  to: OverwatchIdentity = overwatchSelf,
  words: Partial<typeof context> = {},
): PendingEnrollment {
  const outcome = createEnrollment(self, challengeOf(to), { ...context, ...words });
  assert.ok('bytes' in outcome, JSON.stringify(outcome));
  return outcome;
}

describe('enrollment', () => {
  it('both sides pin each other and derive one key', () => {
    const hello = enrollmentOf();
    const result = verifyEnrollment(overwatchSelf, decodeAs(hello.bytes, 'enroll'), unknown, now);
    assert.ok('accept' in result, JSON.stringify(result));
    assert.deepEqual([result.as, result.services, result.mark], ['first-use', [app], { boot: 5, sequence: 1 }]);
    assert.equal(result.certificate.fingerprint, agent.fingerprint);
    const accepted = verifyAcceptance(agentSelf, hello, decodeAgentMessage(result.accept));
    assert.ok('services' in accepted, JSON.stringify(accepted));
    assert.deepEqual([accepted.services, accepted.declined], [[app], []]);
    assert.equal(accepted.certificate.fingerprint, overwatch.fingerprint);
    assert.deepEqual(accepted.key, result.key);
  });

  const enrollAs = (version: string) =>
    verifyEnrollment(overwatchSelf, decodeAs(enrollmentOf({ ...agentSelf, version }).bytes, 'enroll'), unknown, now);

  it('sends the flag that an agent of 0.8.0 requires, and accepts an overwatch with all flags or none', () => {
    const hello = enrollmentOf();
    const { accept, key } = verifyEnrollment(overwatchSelf, decodeAs(hello.bytes, 'enroll'), unknown, now);
    const { flag7, ...plain } = decodeAs(accept, 'accept').message;
    assert.equal(flag7, true);
    const flags = Object.fromEntries([1, 2, 3, 4, 5, 6, 7].map((number) => [`flag${number}`, true]));
    for (const message of [plain, { ...plain, ...flags }])
      assert.deepEqual(verifyAcceptance(agentSelf, hello, decodeAgentMessage(encodeAuthenticated(message, key))).services, [app]);
  });

  it('rejects an agent before 0.8.0, also that of a cluster', () => {
    const reasons = ['0.1.0', '0.7.0', '0.7.0+cluster.abc', '0.8.0+cluster.abc', '0.10.0'].map((each) => enrollAs(each).response?.reason);
    assert.deepEqual(reasons, ['unknown-version', 'unknown-version', 'unknown-version', undefined, undefined]);
  });

  it('never sends the token, nor the same proof twice', () => {
    const bytes = Buffer.from(enrollmentOf().bytes);
    assert.equal(bytes.includes(appToken), false);
    const proof = decodeAs(bytes, 'enroll').message.proofs[0]?.proof;
    const later = { ...overwatchSelf, nonceKey: randomBytes(32) };
    assert.notDeepEqual(decodeAs(enrollmentOf(agentSelf, later).bytes, 'enroll').message.proofs[0]?.proof, proof);
  });

  it('accepts several services', () => {
    const self = { ...agentSelf, tokens: overwatchSelf.tokens };
    const hello = enrollmentOf(self);
    const result = verifyEnrollment(overwatchSelf, decodeAs(hello.bytes, 'enroll'), unknown, now);
    assert.ok('accept' in result);
    const accepted = verifyAcceptance(self, hello, decodeAgentMessage(result.accept));
    assert.ok('services' in accepted);
    for (const { services } of [result, accepted]) assert.deepEqual(services, [app, api]);
  });

  it('accepts the services whose token both know', () => {
    const tokens = new Map([
      [app, 'a wrong token, long too'],
      [api, apiToken],
      ['x.example.com', appToken],
    ]);
    const self = { ...agentSelf, tokens };
    const hello = enrollmentOf(self);
    const result = verifyEnrollment(overwatchSelf, decodeAs(hello.bytes, 'enroll'), unknown, now);
    assert.ok('accept' in result);
    const accepted = verifyAcceptance(self, hello, decodeAgentMessage(result.accept));
    assert.ok('services' in accepted);
    assert.deepEqual(accepted.services, [api]);
    assert.deepEqual(accepted.declined, [
      { service: app, reason: 'wrong-token' },
      { service: 'x.example.com', reason: 'unknown-service' },
    ]);
  });
});

it('the token of a wildcard proves each service that it covers by its name, and the pin names the wildcard', () => {
  const wildcard = '*.example.com';
  const self: OverwatchIdentity = {
    ...overwatchSelf,
    tokens: new Map([[wildcard, appToken]]),
    tokenNameOf: (service) => (service.endsWith('.example.com') ? wildcard : service),
  };
  const known = { ...agentSelf, tokens: new Map([app, api, 'x.test'].map((service) => [service, appToken])) };
  const enrollment = enrollmentOf(known, self);
  const result = verifyEnrollment(self, decodeAs(enrollment.bytes, 'enroll'), unknown, now);
  assert.ok('accept' in result, JSON.stringify(result));
  assert.deepEqual(result.services, [wildcard]);
  const accepted = verifyAcceptance(known, enrollment, decodeAgentMessage(result.accept));
  assert.ok('services' in accepted, JSON.stringify(accepted));
  assert.deepEqual([accepted.services, accepted.declined], [[app, api], [{ service: 'x.test', reason: 'unknown-service' }]]);
});

it('accepts each shared token, and one for enrolled agents only with the pinned certificate', () => {
  const resultWith = (sharedTokens: NonNullable<OverwatchIdentity['sharedTokens']>, trust: typeof unknown) => {
    const self = { ...overwatchSelf, tokens: new Map(), sharedTokens };
    const result = verifyEnrollment(self, decodeAs(enrollmentOf(agentSelf, self).bytes, 'enroll'), trust, now);
    return 'rejected' in result ? result.rejected : result.as;
  };
  assert.equal(
    resultWith(() => ['the token of another peer', appToken], unknown),
    'first-use',
  );
  const replaced = (_name: string, enrolled: string | undefined) => (enrolled === undefined ? ['a newer token'] : [appToken]);
  assert.equal(resultWith(replaced, pinned()), 'known');
  assert.equal(resultWith(replaced, unknown), 'wrong-token');
  assert.equal(resultWith(replaced, pinned({ fingerprint: next.fingerprint, isStale: true })), 'wrong-token');
});

describe('verifyEnrollment', () => {
  const rotated: AgentIdentity = { ...agentSelf, certificate: next, rotation: rotation(agent, next) };
  const replaced: AgentIdentity = { ...agentSelf, certificate: next };
  const expired: AgentIdentity = { ...agentSelf, certificate: certificates.old };
  const marked = pinned({ mark: { boot: 5, sequence: 1 } });
  const from = (self: AgentIdentity, words: Partial<typeof context> = {}) =>
    decodeAs(enrollmentOf(self, overwatchSelf, words).bytes, 'enroll');
  const withName = (name: string) => from({ ...agentSelf, agent: name });
  const good = from(agentSelf);
  const withoutKey = { ...good, mac: { over: good.mac?.over ?? new Uint8Array(), mac: new Uint8Array(16) } };
  const forged = rotation(next, next);
  /** Names the pinned certificate, but is signed with another key. */
  const selfSigned = { previousCertificate: next.der, signature: signRotation(next.privateKey, agent.fingerprint, next.fingerprint) };

  const rows: readonly (readonly [string, typeof good, Trust, string])[] = [
    ['the name of another agent', withName('web-2'), unknown, 'replayed'],
    ['a certificate for another name', from({ ...agentSelf, certificate: { ...overwatch } }), unknown, 'certificate-invalid'],
    ['a revoked certificate', good, { ...unknown, isRevoked: (fingerprint) => fingerprint === agent.fingerprint }, 'revoked'],
    [
      'a superseded certificate',
      good,
      { ...unknown, isSuperseded: (fingerprint) => fingerprint === agent.fingerprint },
      'superseded-certificate',
    ],
    ['a certificate without its key', withoutKey, pinned(), 'wrong-mac'],
    ['a service without a token', from({ ...agentSelf, tokens: new Map([['x.example.com', appToken]]) }), unknown, 'unknown-service'],
    ['no service', from({ ...agentSelf, tokens: new Map() }), unknown, 'unknown-service'],
    ['the token of another service', from({ ...agentSelf, tokens: new Map([[app, apiToken]]) }), unknown, 'wrong-token'],
    ['a wrong token of the pinned agent', from({ ...agentSelf, tokens: new Map([[app, apiToken]]) }), pinned(), 'wrong-token'],
    ['a repeated message', good, marked, 'replayed'],
    ['an earlier boot', from(agentSelf, { mark: { boot: 4, sequence: 9 } }), marked, 'too-old-boot'],
    ['the pinned certificate', good, pinned(), 'known'],
    ['the pinned certificate after it expired', from(expired), pinned({ fingerprint: certificates.old.fingerprint }), 'known'],
    ['an expired certificate without a pin', from(expired), unknown, 'certificate-invalid'],
    ['no pin', good, unknown, 'first-use'],
    ['a legacy agent under the same name', good, pinned({ fingerprint: null }), 'first-use'],
    ['another certificate that expired', from(expired), pinned({ isStale: true }), 'certificate-invalid'],
    ['the signed successor of the pinned certificate', from(rotated), pinned(), 'rotated'],
    ['a signed successor with wrong dates', from({ ...expired, rotation: rotation(agent, certificates.old) }), pinned(), 'rotated'],
    ['another certificate of a stale agent', from(replaced), pinned({ isStale: true }), 'replaced'],
    [
      'another certificate and a lower boot number of a stale agent',
      from(replaced),
      pinned({ isStale: true, mark: { boot: 6, sequence: 1 } }),
      'replaced',
    ],
    [
      'a later boot at another address while the agent is alive',
      good,
      pinned({ isElsewhere: true, mark: { boot: 4, sequence: 9 } }),
      'in-use-elsewhere',
    ],
    ['the same boot at another address', good, pinned({ isElsewhere: true, mark: { boot: 5, sequence: 0 } }), 'known'],
    ['the successor with a lower boot number', from(rotated), pinned({ mark: { boot: 6, sequence: 1 } }), 'too-old-boot'],
    ['another certificate while the agent is alive', from(replaced), pinned(), 'fingerprint-mismatch'],
    ['a successor signed by itself', from({ ...replaced, rotation: forged }), pinned(), 'fingerprint-mismatch'],
    [
      'a successor of the pinned certificate signed by itself',
      from({ ...replaced, rotation: selfSigned }),
      pinned(),
      'fingerprint-mismatch',
    ],
    [
      'a signature for another successor',
      from({ ...replaced, rotation: rotation(agent, certificates.old) }),
      pinned(),
      'fingerprint-mismatch',
    ],
  ];
  for (const [what, hello, trust, answer] of rows) {
    it(`${what}: ${answer}`, () => {
      const result = verifyEnrollment(overwatchSelf, hello, trust, now);
      assert.equal('rejected' in result ? result.rejected : result.as, answer);
      assert.equal('accept' in result, ['known', 'first-use', 'rotated', 'replaced'].includes(answer));
      if ('rejected' in result) assert.deepEqual([result.response.reason, result.response.agentNonce], [answer, context.agentNonce]);
    });
  }

  it('replaces no certificate if the configuration forbids it', () => {
    const strict: OverwatchIdentity = { ...overwatchSelf, replaceLostCertificate: 'never' };
    const result = verifyEnrollment(strict, from(replaced), pinned({ isStale: true }), now);
    assert.equal('rejected' in result && result.rejected, 'fingerprint-mismatch');
  });

  it('accepts nonces for 30 to 60 s, from the same overwatch', () => {
    const at = (moment: number, self = overwatchSelf) => {
      const result = verifyEnrollment(self, good, unknown, moment);
      return 'rejected' in result ? result.rejected : result.as;
    };
    assert.deepEqual(
      [now, now + 59_999, now + 60_000, now - 1].map((moment) => at(moment)),
      ['first-use', 'first-use', 'replayed', 'replayed'],
    );
    assert.equal(at(now, { ...overwatchSelf, nonceKey: randomBytes(32) }), 'replayed');
  });

  it('tolerates a clock that is an hour off', () => {
    for (const off of [-3_600_000, 3_600_000]) {
      const self = { ...agentSelf, certificate: makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: now + off }) };
      const result = verifyEnrollment(overwatchSelf, from(self, { now: now + off }), unknown, now);
      assert.equal('as' in result && result.as, 'first-use');
    }
  });
});

describe('createEnrollment', () => {
  const rows: readonly (readonly [string, Partial<OverwatchIdentity>, Partial<{ pinned: string; agentNonce: Uint8Array }>, string])[] = [
    ['an answer to another hello', {}, { agentNonce: new Uint8Array(nonceBytes) }, 'replayed'],
    ['a certificate for another name', { certificate: certificates.otherOverwatch }, {}, 'certificate-invalid'],
    ['the certificate of an agent', { certificate: agent }, {}, 'certificate-invalid'],
    ['an expired certificate', { certificate: certificates.oldOverwatch }, {}, 'certificate-invalid'],
    [
      'an expired certificate that is pinned',
      { certificate: certificates.oldOverwatch },
      { pinned: certificates.oldOverwatch.fingerprint },
      'enroll',
    ],
    ['the pinned certificate', {}, { pinned: overwatch.fingerprint }, 'enroll'],
    [
      'the signed successor',
      { certificate: nextOverwatch, rotation: rotation(overwatch, nextOverwatch) },
      { pinned: overwatch.fingerprint },
      'enroll',
    ],
    [
      'a signed successor with wrong dates',
      { certificate: certificates.oldOverwatch, rotation: rotation(overwatch, certificates.oldOverwatch) },
      { pinned: overwatch.fingerprint },
      'enroll',
    ],
    ['another certificate', { certificate: nextOverwatch }, { pinned: overwatch.fingerprint }, 'fingerprint-mismatch'],
    ['no pin', {}, {}, 'enroll'],
  ];
  for (const [what, self, words, answer] of rows) {
    it(`${what}: ${answer}`, () => {
      const outcome = createEnrollment(agentSelf, challengeOf({ ...overwatchSelf, ...self }), { ...context, ...words });
      assert.equal('rejected' in outcome ? outcome.rejected : decodeAs(outcome.bytes, 'enroll').message.type, answer);
    });
  }
});

describe('verifyAcceptance', () => {
  const hello = enrollmentOf();
  const key = hello.key;
  const result = verifyEnrollment(overwatchSelf, decodeAs(hello.bytes, 'enroll'), unknown, now);
  assert.ok('accept' in result);
  const acceptance = decodeAs(result.accept, 'accept').message;
  const proof = acceptance.accepted[0]?.proof ?? new Uint8Array();
  const own = agentProof(appToken, hello.transcript, app);
  const authenticated = (words: Partial<typeof acceptance>, under = key) => encodeAuthenticated({ ...acceptance, ...words }, under);
  const otherKey = deriveSharedKey(nextOverwatch.privateKey, agent.publicKey, [agent.fingerprint, nextOverwatch.fingerprint]);

  const rows: readonly (readonly [string, Uint8Array, string])[] = [
    ['garbage', randomBytes(40), 'malformed'],
    ['another message', encodePlain({ type: 'reject', overwatch: 'ow-1', agentNonce: context.agentNonce, reason: 'revoked' }), 'malformed'],
    ['the message of another overwatch', authenticated({ overwatch: 'ow-2' }), 'malformed'],
    ['a MAC with another key', authenticated({}, otherKey), 'wrong-mac'],
    ['an answer to another hello', authenticated({ agentNonce: new Uint8Array(nonceBytes) }), 'replayed'],
    ['no service', authenticated({ accepted: [] }), 'false-overwatch'],
    ['a service without the token', authenticated({ accepted: [{ service: app, proof: new Uint8Array(32) }] }), 'false-overwatch'],
    ['the reflected proof of the agent', authenticated({ accepted: [{ service: app, proof: own }] }), 'false-overwatch'],
    [
      'a service that was not requested',
      authenticated({
        accepted: [
          { service: app, proof },
          { service: api, proof },
        ],
      }),
      'false-overwatch',
    ],
    ['a proven service', authenticated({}), 'accepted'],
  ];
  for (const [what, bytes, outcome] of rows) {
    it(`${what}: ${outcome}`, () => {
      const accepted = verifyAcceptance(agentSelf, hello, decodeAgentMessage(bytes));
      assert.equal('rejected' in accepted ? accepted.rejected : 'accepted', outcome);
    });
  }
});

describe('a false overwatch with the gossip key', () => {
  const falseSelf: OverwatchIdentity = { ...overwatchSelf, certificate: nextOverwatch, tokens: new Map(), nonceKey: randomBytes(32) };
  it('cannot reuse a proof at the real overwatch', () => {
    const given = decodeAs(enrollmentOf(agentSelf, falseSelf).bytes, 'enroll').message;
    // It sends the proof to the real overwatch, with its own certificate under the name of the agent.
    const impostor = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now });
    const key = deriveSharedKey(impostor.privateKey, overwatch.publicKey, [impostor.fingerprint, overwatch.fingerprint]);
    const { overwatchNonce } = challengeOf(overwatchSelf);
    const relayed = encodeAuthenticated({ ...given, certificate: impostor.der, overwatchNonce }, key);
    const result = verifyEnrollment(overwatchSelf, decodeAs(relayed, 'enroll'), unknown, now);
    assert.equal('rejected' in result && result.rejected, 'wrong-token');
  });
  it('cannot use the certificate of the real overwatch without its key', () => {
    const shown = { ...falseSelf, certificate: { ...overwatch, privateKey: nextOverwatch.privateKey } };
    const hello = enrollmentOf(agentSelf, shown);
    const guess = deriveSharedKey(nextOverwatch.privateKey, agent.publicKey, [agent.fingerprint, overwatch.fingerprint]);
    const accepted = [{ service: app, proof: new Uint8Array(32) }];
    const acceptance = encodeAuthenticated(
      { type: 'accept', overwatch: 'ow-1', agentNonce: context.agentNonce, accepted, declined: [] },
      guess,
    );
    assert.deepEqual(verifyAcceptance(agentSelf, hello, decodeAgentMessage(acceptance)), { rejected: 'wrong-mac' });
  });
});
