/** Enrollment with real messages, against a state that events were applied to, and an engine whose answers can be delayed. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { beforeEach, describe, test } from 'node:test';
import { type AgentMessage, decodeAgentMessage, type Mark, type MessageOf } from '../../../../src/cluster/identity/agent-messages.ts';
import { makeCertificate } from '../../../../src/cluster/identity/certificate.ts';
import { createChallenge, createEnrollment, type OverwatchIdentity } from '../../../../src/cluster/identity/handshake.ts';
import { memberNameOf, writeMetadata } from '../../../../src/cluster/identity/member-metadata.ts';
import { nonceKeyFor } from '../../../../src/cluster/identity/proofs.ts';
import type { CommandEnvelope } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { Outcome } from '../../../../src/engine/engine.ts';
import type { Event, NewEvent } from '../../../../src/events/event.ts';
import { type AgentMessenger, createAgentMessenger, type Sender } from '../../../../src/inputs/agents/agent-messenger.ts';
import { type CommandQueue, createAgentCommandQueue } from '../../../../src/inputs/agents/command-queue.ts';
import { createEnrollmentHandler, type EnrollmentHandler } from '../../../../src/inputs/agents/enrollment.ts';
import { createLogBudget } from '../../../../src/inputs/agents/limits.ts';
import { createRejectionLog } from '../../../../src/inputs/agents/rejection-log.ts';
import { createSessions, recordMessage, type Session, type Sessions } from '../../../../src/inputs/agents/sessions.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { clusterTokenName } from '../../../../src/projections/kubernetes/cluster-token.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import { app, applied, believing, configured, oneDomain } from '../../../support/given.ts';

const start = 1_800_000_000_000;
const from = { address: '192.0.2.9', port: 7946 };
const agent = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: start });
const own = makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow', now: start });
const token = 'a token, long enough';
const first: OverwatchIdentity = {
  overwatch: 'ow',
  certificate: own,
  rotation: null,
  tokens: new Map([[app, token]]),
  nonceKey: randomBytes(32),
  replaceLostCertificate: 'when-stale',
  tokenNameOf: (service) => service,
};

let self: OverwatchIdentity;
let state: State;
let sessions: Sessions;
let commands: CommandQueue;
let handler: EnrollmentHandler;
let messenger: AgentMessenger;
let sent: AgentMessage[];
let executed: string[];
let discarded: string[];
/** Lets the engine continue; undefined: it executes commands immediately. */
let release: (() => void) | undefined;
let held: Promise<void> | undefined;

function evolveAll(newEvents: readonly NewEvent[]): Event[] {
  return newEvents.map((newEvent) => {
    const event = { ...newEvent, position: state.position + 1, at: Math.max(start, state.at), node: 'ow', v: 1 } as Event;
    evolve(state, event);
    return event;
  });
}

async function execute(order: CommandEnvelope): Promise<Outcome> {
  executed.push(order.command.kind);
  await held;
  const decision = decide(order, state);
  return 'facts' in decision ? { events: evolveAll(decision.facts), repeated: false } : (decision as Outcome);
}

const settle = () => new Promise((resolve) => setImmediate(resolve));

beforeEach(() => {
  // The clock of the log is years ahead: certificates are compared with the system clock.
  const clock = { ...virtualClock(start + 3 * 365 * 86_400_000), systemNow: () => start };
  state = initialState();
  self = first;
  discarded = [];
  [sent, executed, held, release] = [[], [], undefined, undefined];
  evolveAll(configured(oneDomain([], {}, believing)));
  sessions = createSessions(state, () => self.certificate);
  commands = createAgentCommandQueue(execute);
  const send = (_to: unknown, bytes: Uint8Array) => {
    const decoded = decodeAgentMessage(bytes);
    assert('message' in decoded);
    sent.push(decoded.message);
  };
  messenger = createAgentMessenger(() => ({ send, answer: send, authenticated: () => {} }));
  handler = createEnrollmentHandler({
    state,
    clock,
    self: () => self,
    sessions,
    commands,
    budget: createLogBudget(clock),
    batcher: { discard: (name) => void discarded.push(name) },
    rejections: createRejectionLog({ clock, isPinned: () => true, observe: () => {} }),
    messenger,
  });
});

/** An encoded `enroll` message. */
function enrollMessage(mark: Mark, certificate = agent, services = [app], version = '1'): Uint8Array {
  const agentNonce = new Uint8Array(randomBytes(16));
  const identityAtAddress = { ...self, nonceKey: nonceKeyFor(self.nonceKey, from.address) };
  const challenge = createChallenge(identityAtAddress, { type: 'hello', agent: 'web-1', agentNonce }, start);
  const agentIdentity = {
    agent: 'web-1',
    region: 'eu',
    version,
    certificate,
    rotation: null,
    tokens: new Map(services.map((service) => [service, token])),
  };
  const enrollment = createEnrollment(agentIdentity, challenge, { agentNonce, mark, pinned: undefined, now: start });
  assert('bytes' in enrollment);
  return enrollment.bytes;
}

async function enroll(bytes: Uint8Array, source: Sender = from): Promise<string | undefined> {
  const decoded = decodeAgentMessage(bytes);
  assert('message' in decoded && decoded.message.type === 'enroll');
  sent = [];
  handler.receiveEnroll({ message: decoded.message, mac: decoded.mac }, source);
  await settle();
  const [answer] = sent;
  return answer?.type === 'reject' ? answer.reason : answer?.type;
}

test('an agent that was pinned before the start must enroll again if the gossip shows a release that is too old', async () => {
  await enroll(enrollMessage({ boot: 5, sequence: 1 }));
  const mustEnrollAs = (version: string) => {
    const member = { name: memberNameOf('web-1'), ...from, state: 'alive', meta: writeMetadata({ role: 'agent', region: '', version }, 0) };
    messenger.membersChanged([{ change: 'updated', member }]);
    sent = [];
    return [handler.mustEnroll({ agent: 'web-1', boot: 5 }, from), sent[0]?.reason];
  };
  assert.deepEqual(mustEnrollAs('0.7.0'), [false, undefined], 'the enrollment outranks a remembered version');
  sessions.get('web-1').enrollmentMark = undefined;
  assert.deepEqual(mustEnrollAs('0.8.0'), [false, undefined]);
  assert.deepEqual(mustEnrollAs('0.7.0'), [true, 'agent-unknown']);
});

describe('after renewals of the overwatch', () => {
  test('each new attempt of an agent is offered another signature, and a repeated hello the same', async () => {
    await enroll(enrollMessage({ boot: 5, sequence: 1 }));
    const [rotation, ...earlier] = [1, 2, 3].map((mark) => ({ previousCertificate: own.der, signature: new Uint8Array(64).fill(mark) }));
    self = { ...first, rotation, earlier };
    const offered = (nonce) => {
      handler.receiveHello({ type: 'hello', agent: 'web-1', agentNonce: new Uint8Array(16).fill(nonce) }, from);
      return sent.at(-1).rotation.signature[0];
    };
    assert.deepEqual([1, 1, 2, 3, 4, 5].map(offered), [1, 1, 2, 3, 1, 2]);
    await enroll(enrollMessage({ boot: 5, sequence: 2 }));
    assert.equal(offered(6), 1);
  });

  test('a session keeps its key until the agent enrolls again', async () => {
    await enroll(enrollMessage({ boot: 5, sequence: 1 }));
    const { key } = sessions.get('web-1');
    self = { ...first, certificate: makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow', now: start }) };
    assert.deepEqual(sessions.get('web-1').key, key);
    await enroll(enrollMessage({ boot: 5, sequence: 2 }));
    assert.deepEqual(sessions.get('web-1').key, createSessions(state, () => self.certificate).get('web-1').key);
  });
});

describe('an enroll message', () => {
  test('does not count for a token that arrives before it is accepted', async () => {
    held = new Promise((resolve) => (release = resolve));
    await enroll(enrollMessage({ boot: 5, sequence: 1 }));
    evolveAll([applied(oneDomain([], { ttl: 7 }, believing))]);
    release();
    await settle();
    assert.equal(sessions.get('web-1').hasSameTokens(), false);
  });

  test('does not count for a token that a peer shares later', async () => {
    const shared = [];
    self = { ...first, sharedTokens: (name) => (name === 'db.example.com' ? shared : []) };
    await enroll(enrollMessage({ boot: 5, sequence: 1 }, agent, [app, 'db.example.com']));
    assert.equal(sessions.get('web-1').hasSameTokens(), true);
    shared.push(token);
    assert.equal(sessions.get('web-1').hasSameTokens(), false);
  });

  test('is accepted after heartbeats that were sent later, but only once', async () => {
    assert.equal(await enroll(enrollMessage({ boot: 5, sequence: 1 })), 'accept');
    recordMessage(sessions.get('web-1') as Session, { boot: 5, sequence: 40 });
    const again = enrollMessage({ boot: 5, sequence: 39 });
    assert.equal(await enroll(again), 'accept');
    assert.equal(await enroll(again), 'replayed');
    assert.equal(await enroll(enrollMessage({ boot: 5, sequence: 38 })), 'replayed');
    assert.equal(await enroll(enrollMessage({ boot: 4, sequence: 99 })), 'too-old-boot');
    assert.deepEqual(sessions.get('web-1')?.mark, { boot: 5, sequence: 40 }, 'heartbeats must be newer than the latest one');
  });

  test('of the next boot is accepted with any sequence', async () => {
    await enroll(enrollMessage({ boot: 5, sequence: 9 }));
    assert.equal(await enroll(enrollMessage({ boot: 6, sequence: 1 })), 'accept');
  });

  test('with a revoked certificate is rejected, and with a new one is accepted', async () => {
    await enroll(enrollMessage({ boot: 5, sequence: 1 }));
    evolveAll([{ type: 'agent.revoked', data: { agent: 'web-1', fingerprint: agent.fingerprint, reason: 'stolen' } }]);
    assert.equal(sessions.get('web-1'), undefined);
    assert.equal(await enroll(enrollMessage({ boot: 6, sequence: 1 })), 'revoked');
    const next = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: start });
    assert.equal(await enroll(enrollMessage({ boot: 1, sequence: 1 }, next)), 'accept');
    assert.equal(await enroll(enrollMessage({ boot: 7, sequence: 1 })), 'superseded-certificate');
  });

  test('is not replaced by claims of the same agent', async () => {
    held = new Promise((resolve) => {
      release = resolve;
    });
    const claims = { kind: 'forgetAgent', agent: 'web-1' } as const;
    const actor = { kind: 'agent', name: 'web-1' } as const;
    const dropped: number[] = [];
    commands.submit('web-1', { command: claims, actor }, () => {});
    assert.equal(await enroll(enrollMessage({ boot: 5, sequence: 1 })), undefined);
    for (let count = 0; count < 3; count += 1) commands.submit('web-1', { command: claims, actor }, () => dropped.push(count));
    release?.();
    await settle();
    assert.deepEqual([executed, sent.map(({ type }) => type)], [['forgetAgent', 'pinAgent', 'forgetAgent'], ['accept']]);
    assert.deepEqual(dropped, [2]);
  });
});

describe('the recorded address', () => {
  const elsewhere = { address: '192.0.2.66', port: 7946 };
  const overTcp = { address: from.address, port: 50_000, stream: 1 };
  const hello: MessageOf<'hello'> = { type: 'hello', agent: 'web-1', agentNonce: new Uint8Array(randomBytes(16)) };
  const joined = (at: typeof from) => {
    const member = {
      name: memberNameOf('web-1'),
      ...at,
      meta: new Uint8Array(),
      vsn: new Uint8Array(6),
      incarnation: 1,
      state: 'alive',
      since: 0,
    } as const;
    messenger.membersChanged([{ change: 'joined', member }]);
  };
  let boot = 1;
  /** Sends `hello` from one source and `enroll` over TCP; returns the recorded address. */
  async function enrollFrom(source: Sender): Promise<string | undefined> {
    sent = [];
    handler.receiveHello(hello, source);
    const [challenge] = sent;
    assert(challenge?.type === 'challenge');
    const agentIdentity = {
      agent: 'web-1',
      region: 'eu',
      version: '1',
      certificate: agent,
      rotation: null,
      tokens: new Map([[app, token]]),
    };
    boot += 1;
    const context = { agentNonce: hello.agentNonce, mark: { boot, sequence: 1 }, pinned: undefined, now: start };
    const enrollment = createEnrollment(agentIdentity, challenge, context);
    assert('bytes' in enrollment);
    assert.equal(await enroll(enrollment.bytes, overTcp), 'accept');
    return sessions.addressOf('web-1');
  }

  for (const [what, member, source, expected] of [
    ['is that of the gossip member that received the challenge', elsewhere, from, '192.0.2.66:7946'],
    ['is that of the gossip member at the source', from, overTcp, '192.0.2.9:7946'],
    ['is the source without a port if another host uses the name in the gossip', elsewhere, overTcp, '192.0.2.9'],
    ['is the source without a port if the agent is not in the gossip', undefined, overTcp, '192.0.2.9'],
  ] as const)
    test(what, async () => {
      if (member !== undefined) joined(member);
      assert.equal(await enrollFrom(source), expected);
    });

  test('remains if a repetition from another source overtakes the challenge to the member', async () => {
    joined(elsewhere);
    await enrollFrom(from);
    assert.equal(await enrollFrom(overTcp), '192.0.2.66:7946');
  });

  test('is tested again when the member appears, but not at each heartbeat', async () => {
    assert.equal(await enrollFrom(overTcp), '192.0.2.9');
    const hints = () => {
      sent = [];
      handler.testAddress('web-1', sessions.get('web-1') as Session);
      return sent.length;
    };
    assert.equal(hints(), 0);
    joined(elsewhere);
    assert.deepEqual([hints(), hints()], [1, 0]);
    assert.equal(await enrollFrom(overTcp), '192.0.2.66:7946');
  });

  test('remains if the agent returns to it while another host uses its name in the gossip', async () => {
    joined(from);
    await enrollFrom(from);
    joined(elsewhere);
    assert.equal(await enrollFrom(overTcp), '192.0.2.9:7946');
  });
});

test('hello messages above the rate limit are dropped and counted', () => {
  const hello = (): MessageOf<'hello'> => ({ type: 'hello', agent: 'web-1', agentNonce: new Uint8Array(randomBytes(16)) });
  for (let count = 0; count < 1_100; count += 1) handler.receiveHello(hello(), from);
  assert.deepEqual([sent.length, handler.counts.skipped], [1_000, 100]);
});

test('no heartbeat of a cluster is recorded once its successor is verified', async () => {
  const service = clusterTokenName('web-1');
  self = { ...first, tokens: new Map([[service, token]]) };
  const enrollAs = (uid: string, boot: number) => enroll(enrollMessage({ boot, sequence: 1 }, agent, [service], `0.8.0+cluster.${uid}`));
  assert.equal(await enrollAs('copy', 9), 'accept');
  const session = sessions.get('web-1');
  assert.deepEqual([await enrollAs('one', 5), session.enrollmentMark.boot, discarded], ['in-use-elsewhere', 9, []]);
  state.at += 60_000;
  held = new Promise((resolve) => (release = resolve));
  await enrollAs('one', 5);
  assert.deepEqual([state.trust.get('web-1').holder.uid, session.enrollmentMark, discarded], ['copy', undefined, ['web-1']]);
  release();
  await settle();
  assert.deepEqual([state.trust.get('web-1').holder.uid, sessions.get('web-1').mark.boot], ['one', 5]);
});
