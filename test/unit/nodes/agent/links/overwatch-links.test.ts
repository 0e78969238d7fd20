/** Links of an agent with the enrollment functions of an overwatch, with a virtual clock and without a network. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import {
  type AgentMessage,
  type Claims,
  decodeAgentMessage,
  encodeAuthenticated,
  encodePlain,
  isAuthentic,
  type MessageOf,
} from '../../../../../src/cluster/identity/agent-messages.ts';
import { makeCertificate, type OwnCertificate } from '../../../../../src/cluster/identity/certificate.ts';
import { encryptCredentials } from '../../../../../src/cluster/identity/credentials.ts';
import { createChallenge, type OverwatchIdentity, verifyEnrollment } from '../../../../../src/cluster/identity/handshake.ts';
import { signRotation } from '../../../../../src/cluster/identity/proofs.ts';
import { isAccepted } from '../../../../../src/nodes/agent/control/control-messages.ts';
import type { Carrier, LinkEvent, LinkOptions } from '../../../../../src/nodes/agent/links/link.ts';
import { createOutbox, type Outbox } from '../../../../../src/nodes/agent/links/outbox.ts';
import { createOverwatchLinks, type OverwatchLinks } from '../../../../../src/nodes/agent/links/overwatch-links.ts';
import { createReconnect } from '../../../../../src/nodes/agent/links/reconnect.ts';
import { openPins, openStateFolder, type Pins } from '../../../../../src/nodes/agent/state-folder.ts';
import { type VirtualClock, virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const start = Date.UTC(2027, 0, 31, 12);
const service = 'app.example.com';
const token = 'a token of the service';
const node = '192.0.2.53:7946';
const address = { address: '192.0.2.53', port: 7946 };
const claims: Claims = {
  missedThreshold: 3,
  predictive: null,
  host: null,
  backends: [{ service, address: '192.0.2.7', port: 80, weight: 100, healthy: true, draining: null }],
};

interface Sent {
  readonly at: number;
  readonly message: AgentMessage;
  readonly over: Carrier;
  readonly bytes: Uint8Array;
}

describe('links', () => {
  const agentCertificate = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now: start });
  let folder: string;
  let clock: VirtualClock;
  let outbox: Outbox<Claims>;
  let pins: Pins;
  let links: OverwatchLinks;
  let sent: Sent[];
  let events: LinkEvent[];
  let isReachable: boolean;
  let isUdpOpen: boolean;
  let overwatch: OverwatchIdentity;
  let key: Uint8Array | undefined;
  let version: string;
  let further: Partial<LinkOptions> = {};
  let rotations: object;

  const overwatchWith = (certificate: OwnCertificate, changes: Partial<OverwatchIdentity> = {}): OverwatchIdentity => ({
    overwatch: 'ow-1',
    certificate,
    rotation: null,
    tokens: new Map([[service, token]]),
    nonceKey: randomBytes(32),
    replaceLostCertificate: 'when-stale' as const,
    tokenNameOf: (service: string) => service,
    ...changes,
  });
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  const newest = <T extends AgentMessage['type']>(type: T) =>
    sent.findLast((one): one is Sent & { message: MessageOf<T> } => one.message.type === type);
  const kinds = () => events.map(({ kind }) => kind);

  /** Answers the latest `hello` and `enroll` messages like an overwatch. */
  function enroll(changed = (accept: Uint8Array) => accept): void {
    const hello = newest('hello');
    assert(hello !== undefined, 'no hello message was sent');
    links.receive(encodePlain(createChallenge(overwatch, hello.message, clock.now())));
    const enrollment = newest('enroll');
    const decoded = enrollment && decodeAgentMessage(enrollment.bytes);
    if (decoded === undefined || 'rejected' in decoded || decoded.message.type !== 'enroll') return;
    const trust = { agent: undefined, isSuperseded: () => false, isRevoked: () => false };
    const result = verifyEnrollment(overwatch, { message: decoded.message, mac: decoded.mac }, trust, clock.now());
    if (!('rejected' in result)) key = result.key;
    links.receive('rejected' in result ? encodePlain(result.response) : changed(result.accept));
  }
  const acknowledge = (
    sequence: number,
    withKey = key as Uint8Array,
    ttlSeconds: number | null = 30,
    rejected: MessageOf<'ack'>['rejected'] = null,
  ) => links.receive(encodeAuthenticated({ type: 'ack', overwatch: 'ow-1', boot: 7, sequence, ttlSeconds, rejected }, withKey));

  function open(): void {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-links-'));
    [sent, events, isReachable, isUdpOpen, key] = [[], [], true, true, undefined];
    version = '0.8.0';
    rotations = { rotation: null };
    clock = virtualClock(start);
    pins = openPins(openStateFolder(machine, join(folder, 'state')));
    const { intervalMs = 1_000 } = further;
    outbox = createOutbox({ boot: 7, claims, intervalMs });
    overwatch = overwatchWith(makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now: start }));
    links = createOverwatchLinks({
      isOfContainer: (backend) => backend.service !== service,
      clock,
      boot: 7,
      intervalMs,
      pins,
      outbox,
      random: () => 0.5,
      transport: {
        join: () => (isReachable ? Promise.resolve(address) : Promise.reject(new Error('connection refused'))),
        answersUdp: async () => isUdpOpen,
        port: () => 7946,
        authenticated: () => {},
        send(_to, bytes, over) {
          const decoded = decodeAgentMessage(bytes);
          assert(!('rejected' in decoded));
          sent.push({ at: clock.now() - start, message: decoded.message, over, bytes });
        },
      },
      identity: () => ({
        agent: 'web-1',
        region: '',
        version,
        certificate: agentCertificate,
        ...rotations,
        tokens: new Map([[service, token]]),
      }),
      signals: () => null,
      reconnect: createReconnect({ addresses: [node] }),
      nonce: () => new Uint8Array(randomBytes(16)),
      report: (one) => events.push(one),
      ...further,
    });
  }
  beforeEach(open);
  afterEach(() => {
    links.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const startEnrolled = async () => {
    links.start();
    await settle();
    enroll();
  };

  test('sends nothing to a member that joins before the start, and enrolls after it', async () => {
    const [address = '', port] = node.split(':');
    links.memberJoined({ name: 'ow-1', address, port: Number(port) });
    await settle();
    assert.deepEqual(sent, []);
    await startEnrolled();
    assert.ok(newest('heartbeat'));
  });

  test('sends backends with their labels', async () => {
    const backends = claims.backends.map((backend) => ({ ...backend, labels: ['traefik.http.routers.a.entrypoints=internal'] }));
    outbox.change({ ...claims, backends }, clock.now());
    await startEnrolled();
    assert.deepEqual(newest('heartbeat')?.message.claims?.backends, backends);
  });

  test('ends the session of a removed overwatch whose replacement has its name and address', async () => {
    const received: string[] = [];
    const receive = (_message, onRemoved) => {
      onRemoved('ow-1');
      return true;
    };
    further = {
      known: { addresses: () => [node], nameAt: () => undefined, receive } as never,
      credentials: async (_from, { gossipKey }) => received.push(gossipKey) > 0,
    };
    rmSync(folder, { recursive: true });
    open();
    further = {};
    await startEnrolled();
    const old = key as Uint8Array;
    const head = { overwatch: 'ow-1', boot: 7, sequence: 1 };
    const sendKey = (gossipKey: string) => {
      const encrypted = encryptCredentials(machine.randomness, { version: '1', stage: 'used', gossipKey, tokens: [] }, old);
      links.receive(encodeAuthenticated({ type: 'credentials', ...head, encrypted }, old));
    };
    sendKey('before');
    links.receive(encodeAuthenticated({ type: 'peers', ...head, digest: 'a'.repeat(16), members: [], removed: [] }, old));
    sendKey('after');
    assert.deepEqual([received, links.status().length], [['before'], 1]);
  });

  test('pins an overwatch that accepts the agent, and sends authenticated claims', async () => {
    await startEnrolled();
    assert.equal(pins.fingerprintOf('ow-1'), overwatch.certificate.fingerprint);
    const heartbeat = newest('heartbeat');
    assert.deepEqual(heartbeat?.message.claims, claims);
    assert.equal(heartbeat?.over, 'udp');
    assert(isAuthentic(decodeAgentMessage(heartbeat?.bytes as Uint8Array) as never, key as Uint8Array));
    assert.deepEqual(kinds(), ['enrolled', 'sent']);
    assert.deepEqual(links.status()[0], {
      address: node,
      name: 'ow-1',
      reached: true,
      rejected: false,
      failures: 0,
      sent: 2,
      acknowledged: 0,
      current: false,
      problem: null,
    });
  });

  test('reports an overwatch that does not answer, until it accepts the agent', async () => {
    links.start();
    await settle();
    await clock.moveTo(start + 4_999);
    assert.equal(links.status()[0]?.problem, null);
    await clock.moveTo(start + 5_000);
    assert.deepEqual(kinds(), ['unanswered']);
    assert.match(
      links.status()[0]?.problem ?? '',
      /^192\.0\.2\.53:7946 does not answer the enrollment: Check that the node is a running overwatch/,
    );
    enroll();
    assert.equal(links.status()[0]?.problem, null);
  });

  test('advises no upgrade of an overwatch that has accepted the agent before, and then stops', async () => {
    await startEnrolled();
    links.memberLost({ ...address, name: 'ow-1' }, 'it left');
    await clock.moveTo(start + 1_000);
    await settle();
    await clock.moveTo(start + 7_000);
    const problem = links.status()[0]?.problem ?? '';
    assert.match(problem, /does not answer the enrollment: The overwatch may have stopped/);
    assert.doesNotMatch(problem, /upgrade/);
  });

  test('reports no missing answer after an acceptance', async () => {
    await startEnrolled();
    await clock.moveTo(start + 6_000);
    assert(!kinds().includes('unanswered'));
  });

  test('knows when no overwatch uses its reports, so that a stop does not wait', async () => {
    assert.equal(links.longestTtlSeconds(), 0, 'not enrolled');
    await startEnrolled();
    assert.equal(links.longestTtlSeconds(), undefined, 'not reported yet');
    acknowledge(newest('heartbeat')?.message.sequence as number, key, null);
    assert.equal(links.longestTtlSeconds(), 0, 'all backends are rejected');
    assert.equal(links.status()[0]?.problem, null, 'an agent without backends');
  });

  test('shows why an overwatch rejects a backend, also if it accepts others', async () => {
    await startEnrolled();
    const sequence = newest('heartbeat')?.message.sequence as number;
    acknowledge(sequence, key, 30, { reason: 'region-unknown', service, address: '192.0.2.7' });
    const problem = links.status()[0]?.problem ?? '';
    assert.match(problem, /^192\.0\.2\.53:7946 rejects app\.example\.com at 192\.0\.2\.7 \(region-unknown\): .* agent\.identity\.region/);
  });

  test('stays accepted if an overwatch rejects only a container, and shows why', async () => {
    await startEnrolled();
    for (const [ttlSeconds, reason, name, expected] of [
      [30, 'region-unknown', 'container.example.com', true],
      [null, 'address-not-allowed', 'container.example.com', true],
      [null, 'region-unknown', 'container.example.com', false],
      [30, 'address-not-allowed', service, false],
    ] as const) {
      const before = newest('heartbeat');
      for (let step = 0; step < 100 && newest('heartbeat') === before; step += 1) await clock.moveTo(clock.now() + 200);
      acknowledge(newest('heartbeat')?.message.sequence as number, key, ttlSeconds, { reason, service: name, address: '192.0.2.7' });
      assert.equal(isAccepted({ overwatches: links.status() }), expected, `${reason} of ${name}`);
      assert(links.status()[0]?.problem?.includes(`rejects ${name}`));
    }
  });

  test('repeats claims until they are acknowledged, then sends heartbeats without claims', async () => {
    await startEnrolled();
    await clock.moveTo(start + 650);
    assert.deepEqual(
      sent.filter(({ message }) => message.type === 'heartbeat').map(({ at }) => at),
      [0, 200, 600],
    );
    acknowledge(newest('heartbeat')?.message.sequence as number, new Uint8Array(32));
    assert.equal(links.status()[0]?.current, false, 'an acknowledgement with another key is ignored');
    acknowledge(newest('heartbeat')?.message.sequence as number);
    assert.equal(links.status()[0]?.current, true);
    assert.deepEqual(events.at(-1), { kind: 'acknowledged', node, afterMs: 650 });
    assert.equal(links.longestTtlSeconds(), 30);
    await clock.moveTo(start + 2_700);
    assert.deepEqual(
      sent
        .filter(({ at, message }) => at > 650 && message.type === 'heartbeat')
        .map(({ at, message }) => [at, (message as MessageOf<'heartbeat'>).claims]),
      [
        [1_600, null],
        [2_600, null],
      ],
    );
  });

  test('an acknowledgement of earlier claims does not acknowledge the latest', async () => {
    await startEnrolled();
    const before = newest('heartbeat')?.message.sequence as number;
    await clock.moveTo(start + 100);
    outbox.change({ ...claims, missedThreshold: 9 }, clock.now());
    links.sendDue();
    acknowledge(before);
    assert.deepEqual(kinds(), ['enrolled', 'sent', 'sent']);
    await clock.moveTo(start + 150);
    acknowledge(newest('heartbeat')?.message.sequence as number);
    assert.deepEqual(events.at(-1), { kind: 'acknowledged', node, afterMs: 150 });
  });

  test('repeats an unanswered hello message with the same nonce', async () => {
    links.start();
    await settle();
    await clock.moveTo(start + 2_000);
    const hellos = sent.filter(({ message }) => message.type === 'hello');
    assert.deepEqual(
      hellos.map(({ at }) => at),
      [0, 250, 750, 1_750],
    );
    assert.equal(new Set(hellos.map(({ message }) => Buffer.from((message as MessageOf<'hello'>).agentNonce).toString('hex'))).size, 1);
    enroll();
    assert.equal(links.status()[0]?.reached, true);
  });

  test('retries an unreachable node with backoff', async () => {
    isReachable = false;
    links.start();
    await settle();
    for (let at = 100; at <= 8_000; at += 100) {
      await clock.moveTo(start + at);
      await settle();
    }
    // The random value gives 75 % of one, two and four seconds.
    assert.deepEqual(kinds(), ['unreachable', 'unreachable', 'unreachable', 'unreachable']);
    assert.equal(links.status()[0]?.problem, `${node} cannot be reached: connection refused`);
    isReachable = true;
    await clock.moveTo(start + 20_000);
    await settle();
    enroll();
    assert.deepEqual([links.status()[0]?.reached, links.status()[0]?.problem], [true, null]);
  });

  test('does not pin an overwatch without the token, and sends it no claims', async () => {
    overwatch = overwatchWith(makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now: start }), {
      tokens: new Map([[service, 'another one, as long']]),
    });
    await startEnrolled();
    assert.equal(pins.fingerprintOf('ow-1'), undefined);
    assert.deepEqual(events, [{ kind: 'rejected', node, by: 'overwatch', reason: 'wrong-token' }]);
    assert.equal(links.status()[0]?.rejected, true);
    assert.equal(newest('heartbeat'), undefined);
  });

  test('enrolls again with an overwatch that rejected it, because its tokens may have changed', async () => {
    overwatch = overwatchWith(overwatch.certificate, { tokens: new Map([[service, 'another']]) });
    await startEnrolled();
    const before = sent.length;
    links.enrollAgain();
    assert.deepEqual(
      sent.slice(before).map(({ message }) => message.type),
      ['hello'],
    );
  });

  test('sends nothing more to an overwatch that is no longer listed', async () => {
    await startEnrolled();
    const before = sent.length;
    links.replaceNodes([]);
    outbox.change({ ...claims, missedThreshold: 9 }, clock.now());
    links.sendDue();
    await clock.moveTo(start + 60_000);
    assert.deepEqual([sent.length - before, links.status(), outbox.nextDeadline()], [0, [], undefined]);

    links.replaceNodes([node]);
    links.replaceNodes([]);
    await settle();
    assert.equal(sent.length, before, 'it was removed while the agent connected');
  });

  test('rejects another certificate under a pinned name, unless it is signed with the pinned key', async () => {
    await startEnrolled();
    const first = overwatch.certificate;
    const next = makeCertificate(machine.randomness, { role: 'overwatch', id: 'ow-1', now: start });
    links.memberLost({ ...address, name: 'ow-1' }, 'it stopped responding');
    overwatch = overwatchWith(next);
    await clock.moveTo(start + 1_000);
    await settle();
    enroll();
    assert.deepEqual(events.at(-1), { kind: 'rejected', node, by: 'agent', reason: 'fingerprint-mismatch' });
    assert.equal(pins.fingerprintOf('ow-1'), first.fingerprint);

    const signature = signRotation(first.privateKey, first.fingerprint, next.fingerprint);
    overwatch = overwatchWith(next, { rotation: { previousCertificate: first.der, signature } });
    await clock.moveTo(start + 10_000);
    await settle();
    enroll();
    assert.equal(pins.fingerprintOf('ow-1'), next.fingerprint);
    assert.equal(openPins(openStateFolder(machine, join(folder, 'state'))).fingerprintOf('ow-1'), next.fingerprint, 'also after a restart');
  });

  test('offers the signature of an earlier certificate to an overwatch that does not recognize the previous one', async () => {
    const [rotation, ...earlier] = [1, 2].map((mark) => ({
      previousCertificate: agentCertificate.der,
      signature: new Uint8Array(64).fill(mark),
    }));
    rotations = { rotation, earlier };
    links.start();
    const offered = [];
    for (const second of [0, 1, 3]) {
      await clock.moveTo(start + second * 1_000);
      await settle();
      const hello = newest('hello').message;
      links.receive(encodePlain(createChallenge(overwatch, hello, clock.now())));
      offered.push(newest('enroll').message.rotation.signature[0]);
      links.receive(encodePlain({ type: 'reject', overwatch: 'ow-1', agentNonce: hello.agentNonce, reason: 'fingerprint-mismatch' }));
    }
    assert.deepEqual(offered, [1, 2, 1]);
  });

  for (const reason of ['agent-unknown', 'revoked'] as const)
    test(`enrolls again after the hint ${reason}, at most every five seconds, and keeps its session meanwhile`, async () => {
      await startEnrolled();
      acknowledge(newest('heartbeat')?.message.sequence as number);
      const hint = encodePlain({ type: 'reject', overwatch: 'ow-1', agentNonce: new Uint8Array(16), reason });
      const hellos = () => sent.filter(({ message }) => message.type === 'hello').length;
      for (let count = 0; count < 100; count += 1) links.receive(hint);
      assert.equal(hellos(), 1);
      await clock.moveTo(start + 5_000);
      for (let count = 0; count < 100; count += 1) links.receive(hint);
      assert.equal(hellos(), 2);
      assert(newest('heartbeat')?.at === 5_000 && links.status()[0]?.reached === true);
      enroll();
      assert.deepEqual(newest('heartbeat')?.message.claims, claims, 'claims are sent again');
    });

  test('enrolls again with a node that acknowledges nothing', async () => {
    await startEnrolled();
    await clock.moveTo(start + 14_000);
    assert.equal(sent.filter(({ message }) => message.type === 'hello').length, 1);
    await clock.moveTo(start + 16_500);
    assert.equal(sent.filter(({ message }) => message.type === 'hello').length > 1, true);
  });

  test('reconnects to a node that is reported as failed, and continues to send claims', async () => {
    await startEnrolled();
    acknowledge(newest('heartbeat')?.message.sequence as number);
    isReachable = false;
    for (let again = 0; again < 3; again += 1) links.memberLost({ ...address, name: 'ow-1' }, 'it stopped responding');
    assert.deepEqual(kinds().filter((kind) => kind === 'lost').length, 1);
    assert.equal(links.status()[0]?.reached, false);
    await clock.moveTo(start + 10_000);
    assert.equal(newest('heartbeat')?.at, 10_000);
    assert(kinds().includes('unreachable'), 'it reconnects');
    const change = { ...claims, missedThreshold: 5 };
    outbox.change(change, clock.now());
    links.sendDue();
    assert.deepEqual(newest('heartbeat')?.message.claims, change);
    acknowledge(newest('heartbeat')?.message.sequence as number);
    assert.equal(links.status()[0]?.current, true);
  });

  test('enrolls again with a node that returned, and sends nothing after a leave', async () => {
    await startEnrolled();
    links.memberLost({ ...address, name: 'ow-1' }, 'it left the gossip');
    await clock.moveTo(start + 600);
    await settle();
    enroll();
    assert.equal(links.status()[0]?.reached, true);
    links.leave();
    assert.equal(sent.at(-1)?.message.type, 'leave');
    await clock.moveTo(start + 60_000);
    assert.equal(sent.at(-1)?.message.type, 'leave');
  });

  test('uses TCP while UDP is blocked, and reports the blocked direction', async () => {
    await startEnrolled();
    acknowledge(newest('heartbeat')?.message.sequence as number);
    const moveTo = async (at: number) => {
      await clock.moveTo(start + at);
      await settle();
    };
    isUdpOpen = false;
    await moveTo(2_000);
    assert.equal(newest('hello')?.at, 2_000, 'a hello message over UDP shows whether it arrives');
    await moveTo(3_100);
    assert(!kinds().includes('udp-blocked'), 'an overwatch that does not answer over TCP either is stopped');
    await moveTo(17_000);
    enroll();
    acknowledge(newest('heartbeat')?.message.sequence as number);
    await moveTo(18_100);
    assert.equal(newest('heartbeat')?.over, 'tcp');
    const blocked = events.find((event) => event.kind === 'udp-blocked');
    assert.equal(blocked?.blocked, `from this host to ${node}`);
    assert.match(links.status()[0]?.warning ?? '', /^192\.0\.2\.53:7946 is connected over TCP only, because UDP is blocked from this host/);
    isUdpOpen = true;
    await moveTo(32_000);
    await moveTo(34_000);
    assert.equal(newest('heartbeat')?.over, 'udp');
    assert.deepEqual(
      [kinds().filter((kind) => kind.startsWith('udp')), links.status()[0]?.warning],
      [['udp-blocked', 'udp-open'], undefined],
    );
  });

  test('repeats the hello over TCP in time to report blocked UDP, also if no heartbeat is due meanwhile', async () => {
    further = { intervalMs: 10_000 };
    rmSync(folder, { recursive: true });
    open();
    further = {};
    await startEnrolled();
    acknowledge(newest('heartbeat')?.message.sequence as number);
    isUdpOpen = false;
    await clock.moveTo(start + 2_500);
    assert.equal(newest('hello')?.over, 'tcp-with-answer');
    enroll();
    await clock.moveTo(start + 3_100);
    assert.match(links.status()[0]?.warning ?? '', /UDP is blocked from this host/);
  });

  test('repeats claims over TCP', async () => {
    await startEnrolled();
    await clock.moveTo(start + 300);
    const carriers = sent.filter(({ message }) => message.type === 'heartbeat').map(({ over }) => over);
    assert.deepEqual(carriers, ['udp', 'tcp-with-answer']);
  });

  test('repeats latencies until the overwatch acknowledges them, also those from before its enrollment', async () => {
    const latency = { network: '192.0.2.0/24', rttUs: 10_000, samples: 5 };
    const sequence = () => newest('latency')?.message.sequence ?? 0;
    const acknowledgement = { type: 'latency-ack', overwatch: 'ow-1', boot: 7 } as const;
    links.reportLatencies([latency]);
    await startEnrolled();
    links.reportLatencies([]);
    const first = sequence();
    assert.deepEqual(newest('latency')?.message.networks, [latency]);
    // Not authentic.
    links.receive(encodeAuthenticated({ ...acknowledgement, sequence: first }, new Uint8Array(32)));
    links.reportLatencies([]);
    const second = sequence();
    assert.ok(second > first);
    links.receive(encodeAuthenticated({ ...acknowledgement, sequence: second }, key as Uint8Array));
    links.reportLatencies([]);
    assert.equal(sequence(), second);
    assert.equal(kinds().filter((kind) => kind === 'latencies-sent').length, 2);
  });

  test('ignores random input', async () => {
    await startEnrolled();
    const before = JSON.stringify([links.status(), sent.length]);
    for (let size = 0; size < 200; size += 1) links.receive(new Uint8Array(randomBytes(size)));
    for (const type of [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]) links.receive(Uint8Array.of(0x4f, 1, type, 0x90, ...randomBytes(16)));
    assert.equal(JSON.stringify([links.status(), sent.length]), before);
  });
});
