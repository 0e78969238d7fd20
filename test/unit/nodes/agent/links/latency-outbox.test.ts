/** Which latencies a report contains: the rows of the table in `latency-outbox.ts`, and its limits. */
import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { encodeAuthenticated, fitsDatagram } from '../../../../../src/cluster/identity/agent-messages.ts';
import { identityLimits } from '../../../../../src/cluster/identity/limits.ts';
import { createLatencyOutbox, type LatencyOutbox, latencyOutboxLimits } from '../../../../../src/nodes/agent/links/latency-outbox.ts';

describe('a report of latencies', () => {
  let outbox: LatencyOutbox;
  let sequence: number;
  const latency = (network: string, rttUs: number) => ({ network, rttUs, samples: 5 });
  const [near, far] = [latency('192.0.2.0/24', 10), latency('2001:db8::/48', 20)];
  const networksOf = (count: number) =>
    Array.from({ length: count }, (_, index) => ({
      network: `2001:${index.toString(16)}:ffff::/48`,
      rttUs: 60_000_000,
      samples: 2 ** 53 - 1,
    }));
  const report = () => [...outbox.take(() => (sequence += 1))];

  beforeEach(() => {
    outbox = createLatencyOutbox();
    sequence = 0;
  });

  test('contains the changed ones', () => {
    assert.deepEqual(report(), []);
    outbox.add([near, far]);
    assert.deepEqual(report(), [{ sequence: 1, networks: [near, far] }]);
  });

  test('repeats those that were not acknowledged', () => {
    outbox.add([near]);
    report();
    outbox.add([far]);
    assert.deepEqual(report(), [{ sequence: 2, networks: [near, far] }]);
    // The acknowledgement of the first report is late.
    outbox.acknowledge(1);
    assert.deepEqual(report(), [{ sequence: 3, networks: [near, far] }]);
  });

  test('begins with the latency that changed first', () => {
    outbox.add([near, far]);
    const changed = latency(near.network, 90);
    outbox.add([changed]);
    assert.deepEqual(report(), [{ sequence: 1, networks: [far, changed] }]);
  });

  test('contains one that changed after it was sent, although the earlier one is acknowledged', () => {
    outbox.add([near, far]);
    report();
    const changed = latency(near.network, 90);
    outbox.add([changed]);
    outbox.acknowledge(1);
    assert.deepEqual(report(), [{ sequence: 2, networks: [changed] }]);
  });

  test('contains nothing that was acknowledged', () => {
    outbox.add([near, far]);
    report();
    outbox.acknowledge(1);
    assert.deepEqual(report(), []);
  });

  test('consists of messages that fit a datagram', () => {
    outbox.add(networksOf(1_000));
    const messages = report();
    assert.equal(messages.flatMap(({ networks }) => networks).length, 1_000);
    const agent = 'a'.repeat(identityLimits.agentBytesMax);
    for (const message of messages)
      assert(
        fitsDatagram(encodeAuthenticated({ type: 'latency', agent, boot: 2 ** 52, ...message, sequence: 2 ** 52 }, new Uint8Array(32))),
      );
    assert(messages.length < 50, `${messages.length} messages`);
  });

  test('is limited; the others wait, and the oldest are removed', () => {
    const { messagesMax, networksMax } = latencyOutboxLimits;
    const all = networksOf(networksMax + 1);
    outbox.add(all);
    let received = 0;
    for (let messages = report(); messages.length > 0; messages = report()) {
      assert(messages.length <= messagesMax);
      received += messages.flatMap(({ networks }) => networks).length;
      assert.notEqual(messages[0]!.networks[0], all[0]);
      for (const message of messages) outbox.acknowledge(message.sequence);
    }
    assert.equal(received, networksMax);
  });
});
