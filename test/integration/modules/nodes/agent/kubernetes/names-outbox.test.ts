import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeAuthenticated } from '../../../../../../src/cluster/identity/agent-messages.ts';
import { type ClusterName, clusterLimits, type SourceProblem } from '../../../../../../src/events/kubernetes/clusters.ts';
import { createNamesOutbox } from '../../../../../../src/nodes/agent/kubernetes/names-outbox.ts';
import type { OutgoingNames } from '../../../../../../src/nodes/agent/links/outgoing-messages.ts';
import { clusterNameOf } from '../../../../../support/kubernetes/cluster-name.ts';

const hostAt = (index: number) => `h${String(index).padStart(5, '0')}.example.com`;

function given(count: number, fields: Partial<ClusterName> = {}) {
  const names = new Map(Array.from({ length: count }, (_, index) => [hostAt(index), clusterNameOf(hostAt(index), fields)]));
  const problems: SourceProblem[] = [];
  let [sequence, reads] = [0, 0];
  const counted = new Proxy(names, {
    get(target, key) {
      reads += key === 'get' || key === 'has' ? 1 : target.size;
      const value = Reflect.get(target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  const cluster = { names: () => counted, kinds: () => ['Ingress' as const], problems: () => problems };
  const outbox = createNamesOutbox({ cluster, nextSequence: () => ++sequence, intervalMs: 10_000 });
  outbox.add('o1', 0);

  /** Acknowledges each message to o1 until none is due, and returns them. */
  function exchange(now: number): readonly OutgoingNames[] {
    const message = outbox.take(now).find(({ overwatch }) => overwatch === 'o1');
    if (message === undefined) return [];
    outbox.acknowledge('o1', message.sequence, now);
    return [message, ...exchange(now)];
  }

  function drain(index: number, now: number): void {
    names.set(hostAt(index), clusterNameOf(hostAt(index), { draining: 'no endpoint' }));
    outbox.change([hostAt(index)], now);
  }

  return { outbox, problems, exchange, drain, reads: () => reads };
}

const summaries = (messages: readonly OutgoingNames[]) => messages.map(({ kind, content }) => `${kind} ${content.names.length}`);

test('sends all names in pages after an enrollment, and one page for an empty cluster', () => {
  const messages = given(1_001).exchange(0);
  assert.deepEqual(summaries(messages), ['page 500', 'page 500', 'page 1', 'poll 0']);
  assert.deepEqual(
    messages.map(({ content }) => content.range),
    [{ after: null, through: hostAt(499) }, { after: hostAt(499), through: hostAt(999) }, { after: hostAt(999), through: null }, null],
  );
  assert.deepEqual(given(0).exchange(0)[0]?.content.range, { after: null, through: null });
});

test('keeps the largest names and problems within the size of a message', () => {
  const addresses = Array.from({ length: clusterLimits.addressesMax }, (_, index) => `2001:db8:1:2:3:4:5:${index + 1}`);
  const { outbox, problems, exchange } = given(600, { addresses, healthPath: '/'.repeat(512), draining: 'ü'.repeat(256) });
  problems.push(...Array(clusterLimits.problemsMax).fill({ reason: 'x'.repeat(1_000), remedy: 'x'.repeat(1_000) }));
  outbox.change([], 0);
  const messages = exchange(0);
  for (const { sequence, content } of messages)
    encodeAuthenticated({ type: 'names', agent: 'eu', boot: 1, sequence, ...content }, new Uint8Array(32));
  assert.equal(messages.flatMap(({ content }) => content.names).length, 600);
});

test('reads as many names for a change among 5,000 as among 50', () => {
  const [few, many] = [50, 5_000].map((count) => {
    const { exchange, drain, reads } = given(count);
    exchange(0);
    const before = reads();
    drain(7, 1);
    assert.deepEqual(summaries(exchange(1)), ['changes 1']);
    return reads() - before;
  });
  assert.equal(many, few);
});

test('sends a drain between two pages', () => {
  const { outbox, exchange, drain } = given(1_500);
  const [page] = outbox.take(0);
  drain(1_400, 1);
  assert.deepEqual(outbox.take(1), []);
  outbox.acknowledge('o1', page!.sequence, 2);
  assert.equal(outbox.deliveries()[0]?.confirmed, 500);
  assert.deepEqual(summaries(exchange(2)), ['changes 1', 'page 500', 'page 500', 'poll 0']);
});

test('sends a drain at once while another overwatch is unreachable', () => {
  const { outbox, exchange, drain } = given(50);
  outbox.add('away', 0);
  exchange(0);
  drain(7, 1);
  assert.deepEqual(summaries(exchange(1)), ['changes 1']);
});

test('repeats with a growing delay, which a change ends', () => {
  const { outbox, drain } = given(1);
  const times = Array.from({ length: 7 }, () => {
    const at = outbox.nextDeadline()!;
    outbox.take(at);
    return at;
  });
  assert.deepEqual(times, [0, 500, 1_500, 3_500, 7_500, 15_500, 25_500]);
  drain(0, 27_000);
  assert.deepEqual(
    outbox.take(27_000).map(({ kind, repeats, waitingSince }) => [kind, repeats, waitingSince]),
    [['changes', 7, 0]],
  );
});

test('advances with an overwatch that answers only after the repetition', () => {
  const { outbox } = given(600);
  const [first] = outbox.take(0);
  assert.equal(outbox.take(2_000).length, 1);
  assert(outbox.acknowledge('o1', first!.sequence, 3_000));
  assert.deepEqual(summaries(outbox.take(3_000)), ['page 100']);
});

test('polls two seconds after the last change, each interval, and when the problems change', () => {
  const { outbox, problems, exchange, drain } = given(1);
  exchange(0);
  drain(0, 1_000);
  exchange(1_000);
  assert.equal(outbox.nextDeadline(), 3_000);
  assert.deepEqual(summaries(exchange(3_000)), ['poll 0']);
  assert.equal(outbox.nextDeadline(), 13_000);
  problems.push({ reason: 'forbidden', remedy: 'allow it' });
  outbox.change([], 4_000);
  assert.deepEqual(exchange(4_000)[0]?.content.problems, problems);
});

test('replaces the removals for an absent overwatch by pages when they exceed a limit', () => {
  const { outbox, exchange } = given(1);
  exchange(0);
  outbox.change(
    Array.from({ length: 2 * clusterLimits.namesMax + 1 }, (_, index) => `gone${index}.example.com`),
    1,
  );
  assert.deepEqual(summaries(exchange(1)), ['page 1']);
});

test('sends all changes to an overwatch that acknowledges none', () => {
  const { outbox, exchange, drain } = given(600);
  exchange(0);
  for (let index = 0; index < 600; index += 1) drain(index, 1);
  const messages = [1, 2, 3, 4].flatMap((round) => outbox.take(round * 20_000));
  assert.equal(new Set(messages.flatMap(({ content }) => content.names.map(({ name }) => name))).size, 600);
});
