import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressBytes } from '../../../../../src/cluster/gossip/swim/address.ts';
import type { Output } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { swimLimits } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { timingPresets } from '../../../../../src/cluster/gossip/swim/timing.ts';
import type { Message } from '../../../../../src/cluster/gossip/wire/messages.ts';
import { acknowledged, addressOf, alive, changes, dead, memberA, only, sent, sentOf, suspect, text } from './swim-member.ts';

type A = ReturnType<typeof memberA>;
const ack = (seqNo: number): Message => ({ type: 'ack', seqNo, payload: text('coordinates of some kind') });
const nack = (seqNo: number): Message => ({ type: 'nack', seqNo });
const fromA = { sourceAddr: addressBytes('10.0.0.97'), sourcePort: 7946, sourceNode: 'a' };

/** Advances the time until the next probe of `a`, and returns its target, time and sequence number. */
function nextProbe(a: A): { outputs: readonly Output[]; seqNo: number; node: string; at: number } {
  for (;;) {
    const outputs = a.moveTo(a.swim.nextDeadline());
    const [ping] = sentOf(outputs, 'ping');
    if (ping !== undefined) return { outputs, seqNo: ping.seqNo, node: ping.node, at: a.now() };
  }
}

test('probes each alive or suspect member once per round', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  a.receive(dead('d', 1, 'b'), dead('e', 1, 'e'));
  a.receive(suspect('f', 1, 'b'), alive('f', 2));
  const probed: string[] = [];
  a.moveTo(a.now() + 13_000, (output) => {
    if (output.type !== 'send') return undefined;
    for (const message of output.messages) if (message.type === 'ping') probed.push(message.node);
    return acknowledged(output);
  });
  const counts = ['b', 'c', 'd', 'e', 'f'].map((name) => probed.filter((node) => node === name).length);
  const [b = 0, c = 0, d, e, f = 0] = counts;
  assert.deepEqual([d, e], [0, 0]);
  assert.ok(Math.min(b, c, f) >= 3 && Math.max(b, c, f) - Math.min(b, c, f) <= 1, `${counts}`);
});

test('shuffles the probe order in each round', () => {
  const names = ['b', 'c', 'd', 'e', 'f'];
  const a = memberA({ peers: names });
  const probed = Array.from({ length: 20 }, () => {
    const { node, seqNo } = nextProbe(a);
    a.receive(ack(seqNo));
    return node;
  });
  assert.ok(
    probed.some((name, index) => index >= names.length && name !== probed[index - names.length]),
    `${probed}`,
  );
});

test('sends the suspicion to a suspect together with the ping', () => {
  const a = memberA({ peers: ['b'] });
  a.receive(suspect('b', 1, 'c'));
  const { outputs } = nextProbe(a);
  const packet = only(outputs, 'send').find(({ messages }) => messages.some(({ type }) => type === 'ping'));
  assert.deepEqual(
    packet?.messages.slice(0, 2).map(({ type }) => type),
    ['ping', 'suspect'],
  );
  assert.equal(packet?.crc, true);
});

test('includes the source in a ping, and sends nothing else after an acknowledgement', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e'] });
  const { outputs, seqNo, node, at } = nextProbe(a);
  assert.deepEqual(sent(outputs), [{ type: 'ping', seqNo, node, ...fromA }]);
  a.receive(ack(seqNo));
  assert.deepEqual(a.moveTo(at + 999), []);
});

test('sends indirect and TCP pings after the timeout, and suspects the member after the interval', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f', 'g'] });
  const { seqNo, node, at } = nextProbe(a);
  // Other messages do not change the timing.
  a.receive(alive('x'));
  const early = a.moveTo(at + 499);
  assert.deepEqual([...sentOf(early, 'indirectPing'), ...only(early, 'open')], []);
  const outputs = a.moveTo(at + 500).filter((output) => output.type !== 'send' || output.messages[0]?.type === 'indirectPing');
  const requests = sentOf(outputs, 'indirectPing');
  assert.equal(requests.length, 3);
  for (const request of requests) {
    assert.deepEqual([request.seqNo, request.node, request.nack], [seqNo, node, true]);
    assert.deepEqual([request.target, request.port], [addressBytes(addressOf(node).address), 7946]);
    assert.deepEqual([request.sourceAddr, request.sourcePort, request.sourceNode], Object.values(fromA));
  }
  assert.equal(new Set(only(outputs, 'send').map(({ to }) => to.address)).size, 3, 'three different relays');
  assert.ok(!only(outputs, 'send').some(({ to }) => to.address === addressOf(node).address), 'the target is not a relay');
  const [stream] = only(outputs, 'open');
  assert.deepEqual([stream?.to, stream?.deadline], [addressOf(node), at + 1_000]);
  assert.deepEqual(stream?.message, { type: 'ping', seqNo, node, ...fromA });
  assert.deepEqual(changes(a.moveTo(at + 999)), []);
  assert.deepEqual(changes(a.moveTo(at + 1_000)), [`suspected ${node}`]);
});

test('selects only alive members as relays', () => {
  const a = memberA({ peers: ['b', 'c', 'd'] });
  let probe = nextProbe(a);
  while (probe.node !== 'b') {
    a.receive(ack(probe.seqNo));
    probe = nextProbe(a);
  }
  a.receive(suspect('c', 1, 'b'));
  const relays = only(a.moveTo(probe.at + 500), 'send').filter(({ messages }) => messages.some(({ type }) => type === 'indirectPing'));
  assert.deepEqual(
    relays.map(({ to }) => to),
    [addressOf('d')],
  );
});

test('accepts an acknowledgement over any path before the deadline', () => {
  const rows: readonly (readonly [name: string, answer: (a: A, seqNo: number, stream: number, node: string) => void])[] = [
    ['direct and late', (a, seqNo, _, node) => a.receiveFrom(node, ack(seqNo))],
    ['relayed', (a, seqNo) => a.receiveFrom('relay', ack(seqNo))],
    ['over TCP', (a, seqNo, stream) => a.step({ type: 'response', stream, message: ack(seqNo) })],
  ];
  for (const [name, answer] of rows) {
    const a = memberA({ peers: ['b', 'c', 'd', 'e'] });
    const { seqNo, node, at } = nextProbe(a);
    const [stream] = only(a.moveTo(at + 500), 'open');
    answer(a, seqNo, stream?.stream ?? 0, node);
    assert.deepEqual(changes(a.moveTo(at + 1_000)), [], name);
    assert.equal(a.stateOf(node), 'alive', name);
    assert.equal(a.swim.counters().probesFailed, 0, name);
  }
});

test('ignores acknowledgements with a wrong sequence number, stream or type', () => {
  const byTcp = (wrong: (seqNo: number) => Message, off: number) => (a: A, seqNo: number, stream: number) =>
    a.step({ type: 'response', stream: stream + off, message: wrong(seqNo) });
  const rows = [
    (a: A, seqNo: number) => a.receive(ack(seqNo + 1)),
    byTcp((seqNo) => ack(seqNo + 1), 0),
    byTcp((seqNo) => nack(seqNo), 0),
    byTcp((seqNo) => ack(seqNo), 1),
  ];
  for (const answer of rows) {
    const a = memberA({ peers: ['b', 'c', 'd', 'e'] });
    const { seqNo, node, at } = nextProbe(a);
    const [stream] = only(a.moveTo(at + 500), 'open');
    answer(a, seqNo, stream?.stream ?? 0);
    assert.deepEqual(changes(a.moveTo(at + 1_000)), [`suspected ${node}`]);
  }
});

test('sends only requests that the protocol versions of the target support', () => {
  const { lan } = timingPresets;
  const rows: readonly (readonly [most: number, tcpPings: boolean, isPingedByTcp: boolean, isAskedForNack: boolean])[] = [
    [5, false, false, true],
    [4, true, true, true],
    [3, true, true, false],
    [2, true, false, false],
  ];
  for (const [most, tcpPings, isPingedByTcp, isAskedForNack] of rows) {
    const a = memberA({ timing: { ...lan, tcpPings } });
    const vsn = Uint8Array.of(1, most, 2, 0, 0, 0);
    a.receive(alive('b', 1, { vsn }), alive('c', 1, { vsn }));
    const { at } = nextProbe(a);
    const outputs = a.moveTo(at + 500);
    assert.equal(only(outputs, 'open').length, isPingedByTcp ? 1 : 0, `TCP, up to ${most}`);
    assert.deepEqual(
      sentOf(outputs, 'indirectPing').map((request) => request.nack),
      [isAskedForNack],
      `nack, up to ${most}`,
    );
  }
});

test('changes the health score by missing nacks, and extends only the probe deadline', () => {
  const rows: readonly (readonly [nacks: number, score: number])[] = [
    [3, 0],
    [2, 1],
    [0, 3],
  ];
  for (const [nacks, score] of rows) {
    const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
    const first = nextProbe(a);
    a.moveTo(first.at + 500);
    for (let count = 0; count < nacks; count++) a.receive(nack(first.seqNo));
    a.receive(nack(first.seqNo + 1));
    assert.equal(a.rejected()['unknown-acknowledgement'], 1, 'an unexpected nack does not count');
    a.moveTo(first.at + 999);
    const outputs = a.moveTo(first.at + 1_000);
    assert.equal(a.swim.awareness(), score, `${nacks} of 3 nacks`);
    // The next probe starts when the first one expires.
    const [ping] = sentOf(outputs, 'ping');
    assert.ok(ping);
    const second = { at: a.now(), node: ping.node };
    const suspectedAt = second.at + 1_000 * (score + 1);
    assert.equal(sentOf(a.moveTo(second.at + 500), 'indirectPing').length > 0, true, 'the direct timeout does not change');
    assert.ok(!changes(a.moveTo(suspectedAt - 1)).includes(`suspected ${second.node}`));
    assert.ok(changes(a.moveTo(suspectedAt)).includes(`suspected ${second.node}`));
  }
});

test('improves the health score with each acknowledgement', () => {
  const a = memberA({ peers: ['b', 'c'] });
  a.receive(suspect('a', 1, 'b'), suspect('a', 2, 'b'));
  const scores = [1, 2, 3].map(() => {
    const { seqNo } = nextProbe(a);
    a.receive(ack(seqNo));
    return a.swim.awareness();
  });
  assert.deepEqual(scores, [1, 0, 0]);
});

test('counts probes and failed probes', () => {
  const a = memberA({ peers: ['b', 'c'] });
  const { probes } = a.swim.counters();
  a.receive(ack(nextProbe(a).seqNo));
  a.moveTo(nextProbe(a).at + 999);
  assert.deepEqual([a.swim.counters().probes - probes, a.swim.counters().probesFailed], [2, 0]);
  a.moveTo(a.now() + 1);
  assert.equal(a.swim.counters().probesFailed, 1);
});

test('does not suspect a member that refuted during the probe', () => {
  const a = memberA({ peers: ['b', 'c', 'd'] });
  const { node, at } = nextProbe(a);
  a.receive(alive(node, 2));
  assert.deepEqual(changes(a.moveTo(at + 1_000)), []);
});

test('sends indirect pings after a remote send failure, and cancels the probe after a local one', () => {
  for (const remote of [true, false]) {
    const a = memberA({ peers: ['b', 'c', 'd'] });
    const { node, at } = nextProbe(a);
    const outputs = a.step({ type: 'sendFailed', to: addressOf(node), remote });
    assert.equal(sentOf(outputs, 'indirectPing').length, remote ? 2 : 0, 'indirect pings only after a remote failure');
    assert.deepEqual(a.step({ type: 'sendFailed', to: addressOf(node), remote }), [], 'only once');
    assert.deepEqual(changes(a.moveTo(at + 1_000)), remote ? [`suspected ${node}`] : []);
  }
});

test('ignores a send failure to another address during a probe', () => {
  for (const remote of [true, false]) {
    const a = memberA({ peers: ['b', 'c', 'd'] });
    const { node, at } = nextProbe(a);
    assert.deepEqual(a.step({ type: 'sendFailed', to: addressOf('x'), remote }), []);
    assert.deepEqual(changes(a.moveTo(at + 1_000)), [`suspected ${node}`]);
  }
});

test('replies to the address in the ping, or else to its source address', () => {
  const rows: readonly (readonly [change: object, to: string])[] = [
    [{}, '10.0.0.98:7946'],
    [{ sourceAddr: addressBytes('10.1.1.1'), sourcePort: 9_000 }, '10.1.1.1:9000'],
    [{ sourceAddr: addressBytes('10.1.1.1') }, '10.0.0.98:7946'],
    [{ sourcePort: 9_000 }, '10.0.0.98:7946'],
    [{ sourceAddr: addressBytes('10.1.1.1'), sourcePort: 0 }, '10.0.0.98:7946'],
  ];
  for (const [change, to] of rows) {
    const a = memberA();
    for (const node of ['a', '']) {
      const [answer] = only(a.receive({ type: 'ping', seqNo: 77, node, ...change }), 'send');
      assert.equal(`${answer?.to.address}:${answer?.to.port}`, to);
      assert.deepEqual(answer?.messages[0], { type: 'ack', seqNo: 77, payload: new Uint8Array() });
    }
  }
});

test('rejects a ping for another member, over UDP and TCP', () => {
  const a = memberA();
  const ping: Message = { type: 'ping', seqNo: 1, node: 'b' };
  assert.deepEqual(a.receive(ping), []);
  assert.deepEqual(a.step({ type: 'request', stream: 5, message: ping, from: addressOf('b') }), [{ type: 'close', stream: 5 }]);
  assert.equal(a.rejected()['not-for-us'], 2);
});

test('replies to a TCP ping on its stream', () => {
  for (const node of ['a', '']) {
    const outputs = memberA().step({ type: 'request', stream: 5, message: { type: 'ping', seqNo: 9, node }, from: addressOf('b') });
    assert.deepEqual(outputs, [{ type: 'reply', stream: 5, message: { type: 'ack', seqNo: 9, payload: new Uint8Array() } }]);
  }
});

const indirect = (wantsNack: boolean, seqNo = 500, port = 7946): Message => ({
  type: 'indirectPing',
  seqNo,
  target: addressBytes('10.0.0.120'),
  port,
  node: 'x',
  nack: wantsNack,
});

test('relays an indirect ping and its acknowledgement with the right sequence numbers', () => {
  const a = memberA();
  const [relayed] = sentOf(a.receiveFrom('c', indirect(true)), 'ping', 'x');
  assert.ok(relayed);
  assert.deepEqual(relayed, { type: 'ping', seqNo: relayed.seqNo, node: 'x', ...fromA });
  assert.notEqual(relayed.seqNo, 500);
  assert.deepEqual(sent(a.receiveFrom('x', ack(relayed.seqNo)), 'c')[0], { type: 'ack', seqNo: 500, payload: new Uint8Array() });
  assert.deepEqual(sent(a.moveTo(2_000), 'c'), [], 'no nack after an acknowledgement');
  assert.deepEqual(sent(a.receiveFrom('x', ack(relayed.seqNo)), 'c'), [], 'an acknowledgement is relayed once');
});

test('relays an indirect ping to the given port, or to its own port', () => {
  const ports = [9_000, 0].map((port) => only(memberA().receiveFrom('c', indirect(true, 1, port)), 'send')[0]?.to.port);
  assert.deepEqual(ports, [9_000, 7_946]);
});

test('sends a nack to each requester that wants one when the target does not respond', () => {
  for (const wanted of [true, false]) {
    const a = memberA();
    a.receiveFrom('c', indirect(wanted));
    a.receiveFrom('d', indirect(wanted, 501));
    assert.deepEqual(sentOf(a.moveTo(499), 'nack'), []);
    const outputs = a.moveTo(500);
    assert.deepEqual([sentOf(outputs, 'nack', 'c'), sentOf(outputs, 'nack', 'd')], wanted ? [[nack(500)], [nack(501)]] : [[], []]);
  }
});

test('limits concurrent relays', () => {
  const a = memberA({ limits: { ...swimLimits, relays: 2 } });
  const relayed = [1, 2, 3].map((seqNo) => sentOf(a.receiveFrom('c', indirect(true, seqNo)), 'ping').length);
  assert.deepEqual(relayed, [1, 1, 0]);
  assert.equal(a.rejected()['too-many-relays'], 1);
  a.moveTo(600);
  assert.equal(sentOf(a.receiveFrom('c', indirect(true, 4)), 'ping').length, 1, 'expired relays are removed');
});

test('extends all deadlines after a stall', () => {
  const a = memberA({ peers: ['b', 'c', 'd'] });
  a.receive(suspect('b', 1, 'c'), suspect('c', 1, 'b'));
  const { at } = nextProbe(a);
  // A pending broadcast, which is due before the indirect pings.
  a.receive(alive('x'));
  a.stallUntil(at + 60_000);
  const outputs = a.step({ type: 'tick' });
  assert.deepEqual(changes(outputs), [], 'the suspicions are extended');
  assert.equal(a.swim.counters().probesFailed, 0);
  assert.deepEqual(sentOf(outputs, 'indirectPing'), [], 'the acknowledgement may be in the socket buffer');
  assert.equal(a.swim.counters().stalls, 1);
  assert.deepEqual(changes(a.receive(alive('b', 2))), ['cleared b']);
});

test('extends relays after a stall', () => {
  const a = memberA();
  const [relayed] = sentOf(a.receiveFrom('c', indirect(true)), 'ping', 'x');
  a.receiveFrom('d', indirect(true));
  a.stallUntil(a.now() + 60_000);
  assert.deepEqual(sentOf(a.step({ type: 'tick' }), 'nack'), [], 'the acknowledgement may be in the socket buffer');
  assert.equal(sentOf(a.receiveFrom('x', ack(relayed?.seqNo ?? 0)), 'ack', 'c')[0]?.seqNo, 500);
});

test('uses a new sequence number for each ping, starting at 1', () => {
  const a = memberA();
  const numbers = [1, 2, 3].map((seqNo) => sentOf(a.receiveFrom('c', indirect(true, seqNo)), 'ping', 'x')[0]?.seqNo);
  assert.deepEqual(numbers, [1, 2, 3]);
});
